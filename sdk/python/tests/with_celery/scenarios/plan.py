"""Draws a scenario from a seed. What it draws never depends on what a broker does.

A scenario has rounds. In most of them, tasks that wait for a gate first occupy every place of every
worker. Nothing else can start then, so a revocation surely comes in time, and a countdown surely
ends behind a backlog, however slow the machine is.
"""

import itertools
import random
from dataclasses import dataclass, replace

QUEUES = ("celery", "mail", "reports")
OWN_QUEUES = ("first", "second")
"""Each worker has one to itself, and leaves it to the worker that replaces it."""


@dataclass(frozen=True)
class Call:
    label: str
    task: str
    queue: str
    countdown: float | None = None
    priority: int = 0
    retry_after: tuple[float, ...] = ()
    """The countdown of each retry."""
    gate: str | None = None
    then: Call | None = None
    """The next link of its chain."""


@dataclass(frozen=True)
class Send:
    calls: tuple[Call, ...]


@dataclass(frozen=True)
class Occupy:
    """Ends when the call has begun in the worker of that queue."""

    own_queue: str
    call: Call


@dataclass(frozen=True)
class Open:
    gate: str


@dataclass(frozen=True)
class Revoke:
    call: Call
    by_stamp: bool


@dataclass(frozen=True)
class SwitchQueue:
    """All workers add the queue, or remove it."""

    queue: str


@dataclass(frozen=True)
class Start:
    worker: str
    own_queue: str


@dataclass(frozen=True)
class Stop:
    """Begins a warm shutdown."""

    worker: str


@dataclass(frozen=True)
class AwaitExit:
    worker: str


@dataclass(frozen=True)
class LineUp:
    """Waits until all tasks are due. Their order counts from here to the next `CatchUp`."""


@dataclass(frozen=True)
class CatchUp:
    """Waits for the tasks that are due, unless no worker has their queue."""


Step = Send | Occupy | Open | Revoke | SwitchQueue | Start | Stop | AwaitExit | LineUp | CatchUp


class Plan:
    def __init__(self, seed: int) -> None:
        self._random = draw = random.Random(seed)
        self.pool = draw.choice(["prefork", "prefork", "threads"])
        self.concurrency = draw.choice([1, 1, 2])
        self.multiplier = draw.choice([1, 2, 4])
        self.first_queues = QUEUES[: draw.randint(1, 3)]
        self.steps: list[Step] = []
        self._numbers = itertools.count(1)
        self._workers: dict[str, str] = {}
        """By their own queues."""
        self._queues = set(self.first_queues)
        self._has_batches = False
        self._start(*OWN_QUEUES[: draw.choice([1, 1, 2])])
        for _ in range(draw.randint(2, 3)):
            self._round()
        self.steps += [SwitchQueue(one) for one in QUEUES if one not in self._queues]

    @property
    def prefetch(self) -> int:
        return self.concurrency * self.multiplier

    def _round(self) -> None:
        draw = self._random
        for _ in range(draw.randint(0, 3)):
            self._act()
        if draw.random() < 0.8:
            self.steps.append(CatchUp())
            self._occupied_round()
        if draw.random() < 0.5:
            draw.choice([self._restart, self._roll, self._grow])()

    def _occupied_round(self) -> None:
        draw, gate = self._random, self._name("gate")
        running = []
        for own_queue in list(self._workers) * self.concurrency:
            task = draw.choice(["early", "early", "late", "late", "late_batch"])
            running.append(replace(self._call(task), countdown=None, gate=gate))
            self.steps.append(Occupy(own_queue, running[-1]))
        # Celery looks for a revocation when it hands a task to its pool. It does that too soon to
        # tell with threads, and after batches, which confuse its count of the free places.
        may_revoke_reserved = self.pool == "prefork" and not self._has_batches
        waiting: list[Call] = []
        for _ in range(draw.randint(2, 6)):
            waiting += self._act()
        if draw.random() < 0.6:
            backlog = self._backlog(draw.choice([one.queue for one in waiting] or QUEUES))
            if draw.random() < 0.3:
                self._revoke(backlog[-1])  # No worker reserves that many.
        targets = [one.then for one in running + waiting if one.then]
        targets += [one for one in running if one.retry_after]
        if may_revoke_reserved:
            targets += [one for one in waiting if "batch" not in one.task]
        for target in draw.sample(targets, min(len(targets), draw.randint(0, 3))):
            self._revoke(target)
        ending = draw.choice(["open", "open", "open", "restart", "restart", "roll", "grow"])
        if ending in ("open", "restart") and draw.random() < 0.7:
            self.steps.append(LineUp())
        if ending == "restart":
            self._restart(Open(gate))
        elif ending == "roll":
            self._roll(Open(gate))
        else:
            if ending == "grow":
                self._grow()
            self.steps.append(Open(gate))
        self.steps.append(CatchUp())

    def _act(self) -> list[Call]:
        """Returns what it has sent."""
        draw = self._random
        kind = draw.choice(["calls", "calls", "calls", "limited", "batch", "revoked", "queue"])
        if kind == "queue":
            queue = draw.choice(QUEUES)
            self._queues ^= {queue}
            self.steps.append(SwitchQueue(queue))
            return []
        if kind == "limited":
            calls = [self._call("limited") for _ in range(draw.randint(3, 6))]
        elif kind == "batch":
            task = draw.choice(["batch", "late_batch"])
            calls = [self._call(task) for _ in range(draw.randint(2, 6))]
        else:
            calls = [self._call(draw.choice(["early", "late"])) for _ in range(draw.randint(1, 3))]
        if kind == "revoked":
            self._revoke(calls[0])
        self.steps.append(Send(tuple(calls)))
        return calls

    def _call(self, task: str, *, may_chain: bool = True) -> Call:
        draw = self._random
        call = Call(
            self._name(task),
            task,
            queue=draw.choice([*QUEUES, "celery", "celery"]),
            countdown=draw.choice([None, None, 1, 3]),
            priority=draw.choice([0, 0, 0, 6]),
        )
        if "batch" in task:
            self._has_batches = True
        elif draw.random() < 0.35:
            return replace(call, retry_after=draw.choice([(0,), (3,), (3,), (0.2, 1)]))
        elif may_chain and draw.random() < 0.35:
            return replace(call, then=self._call("early", may_chain=False))
        return call

    def _backlog(self, queue: str) -> list[Call]:
        draw = self._random
        task, priority = draw.choice(["early", "late"]), draw.choice([0, 0, 0, 6])
        size = (self.prefetch + 8) * self.concurrency * len(self._workers) + 10
        calls = [Call(self._name("backlog"), task, queue, priority=priority) for _ in range(size)]
        self.steps.append(Send(tuple(calls)))
        return calls

    def _revoke(self, call: Call) -> None:
        self.steps.append(Revoke(call, by_stamp=self._random.random() < 0.3))

    def _restart(self, *meanwhile: Step) -> None:
        old = list(self._workers.values())
        self.steps += [*map(Stop, old), *meanwhile, *map(AwaitExit, old)]
        self._start(*self._workers)

    def _roll(self, *meanwhile: Step) -> None:
        own_queue, old = self._random.choice(list(self._workers.items()))
        self._start(own_queue)
        self.steps += [Stop(old), *meanwhile, AwaitExit(old)]

    def _grow(self) -> None:
        self._start(*OWN_QUEUES[len(self._workers) :])

    def _start(self, *own_queues: str) -> None:
        for queue in own_queues:
            self._workers[queue] = self._name("worker")
            self.steps.append(Start(self._workers[queue], queue))

    def _name(self, kind: str) -> str:
        return f"{kind}-{next(self._numbers)}"

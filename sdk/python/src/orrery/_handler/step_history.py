"""The uses of steps and waits, and how an attempt's steps are matched with the stored ones.

The rules are in spec/worker-protocol-workflows.md.
"""

from __future__ import annotations

import asyncio
import itertools
import math
import time
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping
from concurrent.futures import Future
from contextvars import ContextVar
from dataclasses import dataclass, field
from typing import Any

from .._protocol.keys import BACKOFF_SUFFIX, change_of, is_marker, key_of
from .._protocol.outbox import Verdict
from .._protocol.step_starts import StepTry
from .step_options import RetryPolicy, UndoCall

current_step: ContextVar[Step | None] = ContextVar("orrery_step", default=None)


@dataclass(eq=False)
class Wait:
    """One use of a wait's name."""

    id: str
    identity: dict[str, Any]
    """Its kind, name, turn, check and order."""
    is_new: bool
    outcome: Mapping[str, Any] | None
    unsent: dict[str, Any] | None = None
    """What it waits for, until the node has that."""
    is_awaited: bool = False
    """Only then does it take a signal or wake the job."""
    takes_keyless: bool = False
    """It has a key, but also takes signals without one."""
    is_in_place: bool = False
    """A short backoff, for which the job isn't suspended."""
    given_before: int = 0
    """How many stored results the handler had got when it called this."""
    tries_before: int = 0
    """How many tries of steps this attempt had sent by then."""

    @property
    def change(self) -> str:
        """A backoff counts as its step."""
        kind, name = self.identity["kind"], self.identity["name"]
        if kind == "sleep" and name.endswith(BACKOFF_SUFFIX):
            return change_of("step", name.removesuffix(BACKOFF_SUFFIX))
        return change_of(kind, name)

    @property
    def key(self) -> str | None:
        return key_of(self.identity["name"].removesuffix(BACKOFF_SUFFIX))

    @property
    def position(self) -> float | None:
        return None if self.outcome is None else self.outcome["position"]


@dataclass(eq=False)
class Step:
    """One use of a step's name."""

    name: str
    """As it is stored: with its key."""
    turn: int
    outer: Step | None
    line: Mapping[str, Any] | None = None
    """The last try that an earlier attempt has stored."""
    stored: str | None = None
    """The JSON text of its result, unless its function has yet to run."""
    position: float | None = None
    """Its place among the results of the job's steps and waits."""
    try_number: int = 1
    failures: int = 0
    """How many tries have failed in a row, each with a backoff."""
    backoff: Wait | None = None
    """The sleep before its next try."""
    given_before: int = 0
    """How many stored results the handler had got when it called this."""
    task: asyncio.Task[Any] | None = None
    """The one that awaits it, unless that is the handler's own."""
    retry: RetryPolicy | None = None
    undo: UndoCall | None = None
    timeout_seconds: float = math.inf
    keeps_late_result: bool = False
    deadline: float = math.inf
    """When its running try is told to stop, by `time.monotonic`."""
    run: StepTry | None = None
    """The times of its latest try in this attempt."""
    is_overrun: bool = False
    """The log says that this try goes on after its timeout."""
    is_interrupted: bool = False
    """A child process has interrupted this try."""
    has_chunks: bool = False
    """This try has emitted, or a step inside it has, perhaps in an earlier attempt."""
    has_own_chunks: bool = False
    """This try has emitted outside of inner steps."""
    stop: BaseException | None = None
    """What may have cut this try short before its function returned."""
    has_heard_stop: bool = False
    """This try's code has learnt that it was told to stop."""
    is_given_up: bool = False
    """Its caller's task was cancelled, and has passed that on, so it won't take the result."""
    cursor: str = "null"
    resumes: bool = False
    """It has read its cursor or the checkpoint, so another try may skip a part of it."""
    has_read_checkpoint: bool = False
    is_abandoned: bool = False
    """The attempt leaves in the middle of it, and nothing of this try is stored."""
    has_returned: bool = False
    """Its function has, in this attempt."""
    has_ended_try: bool = False
    """Its latest try has returned or raised."""
    order: dict[str, Any] = field(default_factory=dict)
    """What the handler had received when it called this."""
    has_inner_error: bool = False
    status: str | None = None
    """The last one that was set inside it."""
    own_calls: int = 0
    calls: list[dict[str, Any]] = field(default_factory=list)
    submit_order: list[object] = field(default_factory=list)
    """The places of the attempt's calls up to its last one, if the nodes take them."""
    verdicts: list[Future[Verdict]] = field(default_factory=list)
    inner: list[tuple[str, int]] = field(default_factory=list)

    @property
    def identity(self) -> dict[str, Any]:
        """What tells this try from all others in a report."""
        use = {"name": self.name, "turn": self.turn}
        return use if self.try_number == 1 else use | {"try": self.try_number}

    @property
    def seconds_left(self) -> float:
        """Until its own timeout, or that of a step around it."""
        return min(one.deadline for one in self.outwards()) - time.monotonic()

    @property
    def stored_try(self) -> tuple[str, int, int]:
        """The name, turn and try of its error."""
        return self.name, self.turn, self.try_number

    @property
    def error(self) -> Mapping[str, Any] | None:
        """The stored error that it raises instead of running."""
        return None if self.line is None or _is_due(self.line) else self.line.get("error")

    @property
    def is_retryable(self) -> bool:
        """Whether its stored error allows a retry."""
        return self.line is not None and self.line.get("retryable") is True

    def outwards(self) -> Iterator[Step]:
        """Itself, and the steps around it."""
        yield self
        if self.outer is not None:
            yield from self.outer.outwards()

    def cursor_report(self, value: str) -> dict[str, Any]:
        return {"kind": "cursor", "name": self.name, "turn": self.turn, "value": value}

    def report(self, result: str) -> dict[str, Any]:
        fields = {"kind": "step", **self.identity, "result": result, **self.order}
        if self.order and self.status is not None:
            fields["status"] = self.status
        if self.calls and self.submit_order not in ([], list(map(place_of, self.calls))):
            fields["submitOrder"] = self.submit_order
        lists: dict[str, list[Any]] = {"submitted": self.calls, "inner": self.inner}
        return fields | {name: list(items) for name, items in lists.items() if items}


def place_of(call: Mapping[str, Any]) -> object:
    """What tells a call of `ctx.submit` from the others of its job, in every attempt."""
    return call.get("step", call.get("number"))


class StepHistory:
    """Not thread-safe: the session's lock guards it."""

    def __init__(
        self, stored: Iterable[Mapping[str, Any]], outcomes: Iterable[Mapping[str, Any]] = ()
    ) -> None:
        self.backoffs: Counter[str] = Counter()
        """How many tries with a backoff are stored for each name."""
        self.tries: list[Mapping[str, Any]] = []
        """All that are stored, in order and with their positions."""
        self.last_tries = self._read(stored, {outcome["position"] for outcome in outcomes})
        self._ended = [line for line in self.last_tries.values() if not _is_due(line)]
        self._skipped = {
            (name, turn) for line in self._ended for name, turn in line.get("inner", ())
        }
        self._results: dict[str, dict[int, Mapping[str, Any]]] = {}
        for line in self._ended:
            if (line["name"], line["turn"]) not in self._skipped:
                self._results.setdefault(line["name"], {})[line["turn"]] = line
        self._turns: dict[str, int] = {}

    @property
    def submitted(self) -> list[dict[str, Any]]:
        """The calls of the stored steps that don't run again."""
        lines = (line for line in self._ended if not is_marker(line["name"]))
        return [call for line in lines for call in line.get("submitted", ())]

    @property
    def again(self) -> list[tuple[str, int, int]]:
        """The stored tries that are to run again."""
        lines = self.last_tries.items()
        return [(*use, line["try"]) for use, line in lines if line.get("again")]

    def has_unused_results(self, name: str) -> bool:
        """Whether an earlier attempt has used the name more often than this one so far."""
        return any(turn > self._turns.get(name, 0) for turn in self._results.get(name, ()))

    def has_gap_at(self, name: str, turn: int) -> bool:
        """Whether a later use of the name is stored, but not this one: it has failed."""
        later = (other > turn for other in self._results.get(name, ()))
        return (name, turn) not in self.last_tries and any(later)

    def is_behind(self, use: tuple[str, int]) -> bool:
        """Whether it was called, or lies inside a step that won't run again."""
        return use[1] <= self._turns.get(use[0], 0) or use in self._skipped

    def next_turn(self, name: str) -> int:
        turn = self._turns.get(name, 0) + 1
        while (name, turn) in self._skipped:
            turn += 1
        return turn

    def has_stored(self, name: str, turn: int) -> bool:
        """Whether this use has a stored result, or a try that another will follow."""
        last = self.last_tries.get((name, turn))
        return turn in self._results.get(name, {}) or (last is not None and _is_due(last))

    def use(self, name: str, outer: Step | None) -> Step:
        turn = self._turns[name] = self.next_turn(name)
        for around in () if outer is None else outer.outwards():
            around.inner.append((name, turn))
        if (last := self.last_tries.get((name, turn))) is not None and _is_due(last):
            return Step(
                name, turn, outer, last, try_number=last["try"] + 1, failures=last["failures"]
            )
        if (line := self._results.get(name, {}).get(turn)) is None:
            return Step(name, turn, outer)
        return Step(name, turn, outer, line, line["result"], line["position"], line["try"])

    def _read(
        self, stored: Iterable[Mapping[str, Any]], taken: set[int]
    ) -> dict[tuple[str, int], dict[str, Any]]:
        """The last try of each use, with its position, `failures` and `backoffTurn`."""
        positions = (position for position in itertools.count() if position not in taken)
        last_tries: dict[tuple[str, int], dict[str, Any]] = {}
        for step, position in zip(stored, positions, strict=False):
            use = step["name"], step["turn"]
            before = last_tries.get(use, {"try": 0, "failures": 0})
            line = {"try": 1, **step, "position": position, "failures": 0}
            if "backoffMs" in step:
                self.backoffs[step["name"]] += 1
                line["backoffTurn"] = self.backoffs[step["name"]]
                line["failures"] = before["failures"] + 1
            self.tries.append(line)
            if line["try"] > before["try"]:
                last_tries[use] = line
        return last_tries


def _is_due(line: Mapping[str, Any]) -> bool:
    """Whether another try follows this stored one."""
    return bool(line.get("again")) or "backoffMs" in line

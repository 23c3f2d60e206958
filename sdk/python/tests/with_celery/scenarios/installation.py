"""Takes the steps of a plan with one broker. Each step waits for its effect, never for a time."""

import atexit
import importlib
import multiprocessing
import os
import signal
import tempfile
import time
from collections.abc import Callable
from multiprocessing.connection import Connection
from pathlib import Path
from typing import Any

from redis import Redis

import orrery

from . import plan as steps
from .application import make_app, prefix_of
from .ledger import Entry, Ledger
from .plan import OWN_QUEUES, QUEUES, Call, Plan, Step

FORK = multiprocessing.get_context("fork")


class StuckError(Exception):
    """Its message says what didn't happen."""


def perform(plan: Plan, broker: str, folder: Path, patience: float) -> None:
    """Needs a process of its own, and ends it with all its workers. The ledger has the outcome."""
    os.setpgrp()
    tempfile.tempdir = str(folder)  # Pools leave files behind.
    with (folder / "log").open("a") as log:
        os.dup2(log.fileno(), 1)
        os.dup2(log.fileno(), 2)
    ledger = Ledger(folder / "ledger")
    try:
        installation = _Installation(plan, broker, folder, ledger, patience)
        for step in plan.steps:
            installation.take(step)
        installation.finish()
        ledger.note("finished")
    except Exception as error:
        ledger.note("stuck", repr(error))
    finally:
        os.killpg(0, signal.SIGKILL)


class _Installation:
    def __init__(
        self, plan: Plan, broker: str, folder: Path, ledger: Ledger, patience: float
    ) -> None:
        self._plan, self._folder, self._ledger, self._patience = plan, folder, ledger, patience
        self._prefix = prefix_of(folder)
        self._broker = broker
        self._is_orrery = broker.startswith("http")
        if self._is_orrery:
            importlib.import_module("orrery.celery")
        self._app = make_app(broker, folder, ledger)
        self._queues = set(plan.first_queues)
        self._running: list[str] = []
        # They are forked before this process has connections or threads.
        names = [one.worker for one in plan.steps if isinstance(one, steps.Start)]
        self._pipes = {name: FORK.Pipe(duplex=False) for name in names}
        self._processes = {
            name: FORK.Process(target=self._work, args=(name, self._pipes[name][0]))
            for name in names
        }
        for process in self._processes.values():
            process.start()

    def _work(self, name: str, start: Connection) -> None:
        queues = ",".join(start.recv())
        flags = f"-n {name}@test -Q {queues} -P {self._plan.pool} -c {self._plan.concurrency}"
        flags += f" --prefetch-multiplier {self._plan.multiplier} --loglevel info"
        try:
            self._app.worker_main(["--quiet", "worker", *flags.split()])
        finally:
            atexit._run_exitfuncs()

    def take(self, step: Step) -> None:
        match step:
            case steps.Send(calls):
                for call in calls:
                    self._signature(call, call.queue).delay()
            case steps.Occupy(own_queue, call):
                self._signature(call, own_queue).delay()
                self._await_entry("began", f"{call.label}/0")
            case steps.Open(gate):
                (self._folder / gate).touch()
            case steps.Revoke(call, by_stamp=True):
                self._command("revoke_by_stamped_headers", headers={"order": call.label})
            case steps.Revoke(call):
                self._command("revoke", task_id=self._prefix + call.label)
            case steps.SwitchQueue(queue):
                self._switch(queue)
            case steps.Start(worker, own_queue):
                self._pipes[worker][1].send([own_queue, *sorted(self._queues)])
                self._running.append(worker)
                self._await_entry("ready", worker)
                self._until(f"an answer of {worker}", lambda: self._answers(worker))
            case steps.Stop(worker):
                self._running.remove(worker)
                self._processes[worker].terminate()
                self._await_entry("stopping", worker)
            case steps.AwaitExit(worker):
                self._until(f"the exit of {worker}", lambda: not self._processes[worker].is_alive())
                if code := self._processes[worker].exitcode:
                    raise StuckError(f"{worker} has exited with {code}")
            case steps.LineUp():
                due = max((one.details["due"] for one in self._unfinished()), default=0)
                time.sleep(max(0, due - time.time()))
                self._until("the end of all countdowns", self._has_nothing_scheduled)
                self._ledger.note("lined up")
            case steps.CatchUp():
                self._await_runs(due_by=time.time())
                self._ledger.note("caught up")

    def finish(self) -> None:
        """Whatever would run a second time is still in the broker, and so gets its chance."""
        self._await_runs(due_by=float("inf"))
        self._until("an empty broker", self._is_empty)
        for worker in (last := list(self._running)):
            self.take(steps.Stop(worker))
        for worker in last:
            self.take(steps.AwaitExit(worker))

    def _signature(self, call: Call, queue: str) -> Any:
        signature = self._app.tasks[call.task].si(call.gate, call.retry_after, call.queue)
        signature.set(task_id=self._prefix + call.label, queue=queue, priority=call.priority)
        signature.set(countdown=call.countdown).stamp(order=call.label)
        return signature | self._signature(call.then, call.then.queue) if call.then else signature

    def _switch(self, queue: str) -> None:
        self._queues ^= {queue}
        is_added = queue in self._queues
        if is_added:
            self._ledger.note("adding", queue)
        self._command("add_consumer" if is_added else "cancel_consumer", queue=queue)

        def has_switched() -> bool:
            lists = self._command("active_queues")
            return all(is_added == any(one["name"] == queue for one in each) for each in lists)

        self._until(f"the switch of the queue {queue}", has_switched)
        if not is_added:
            self._ledger.note("removed", queue)

    def _command(self, method: str, **arguments: object) -> list[Any]:
        replies = self._app.control.broadcast(
            method, arguments, reply=True, limit=len(self._running), timeout=self._patience
        )
        if len(replies) < len(self._running):
            raise StuckError(f"only these replies to {method} came: {replies}")
        return [answer for reply in replies for answer in reply.values()]

    def _answers(self, worker: str) -> bool:
        """A worker is ready a moment before it hears commands."""
        return bool(self._app.control.ping([f"{worker}@test"], timeout=2))

    def _unfinished(self) -> list[Entry]:
        done = set(self._ledger.subjects("ended", "dropped"))
        return [one for one in self._ledger.entries("sent") if one.subject not in done]

    def _await_runs(self, due_by: float) -> None:
        def missing() -> list[str]:
            return [
                one.subject
                for one in self._unfinished()
                if one.details["due"] <= due_by
                and one.details["queue"] not in set(QUEUES) - self._queues
            ]

        def await_progress(awaited: list[str]) -> None:
            self._until(f"the end of any of {awaited}", lambda: missing() != awaited)

        while awaited := missing():
            await_progress(awaited)

    def _has_nothing_scheduled(self) -> bool:
        if self._is_orrery:
            return self._count_jobs("scheduled") == 0
        return not any(self._command("scheduled"))

    def _is_empty(self) -> bool:
        if self._is_orrery:
            return self._count_jobs("scheduled", "pending", "running") == 0
        # A message is in neither place for a moment, which could only hide a repetition on Redis.
        lists = [queue + end for queue in QUEUES + OWN_QUEUES for end in ("", "\x06\x166")]
        with Redis.from_url(self._broker) as redis:
            return not redis.exists(*(self._prefix + key for key in [*lists, "unacked"]))

    def _count_jobs(self, *states: str) -> int:
        with orrery.Client(self._broker) as client:
            counts = client.request("GET", "/jobs/counts")["queues"]
        queues = [self._prefix + name for name in QUEUES + OWN_QUEUES]
        return sum(counts.get(queue, {}).get(state, 0) for queue in queues for state in states)

    def _await_entry(self, kind: str, subject: str) -> None:
        self._until(f"the entry {kind} {subject}", lambda: subject in self._ledger.subjects(kind))

    def _until(self, what: str, condition: Callable[[], bool]) -> None:
        deadline, pause = time.monotonic() + self._patience, 0.02
        while not condition():
            if time.monotonic() > deadline:
                raise StuckError(f"{what} didn't come")
            time.sleep(pause := min(0.3, pause * 1.5))

"""Replays waiting jobs with reports that store nothing, and judges how each ends.

Where a replay stops is up to `Attempt.note_work`.
"""

from __future__ import annotations

import threading
import time
from collections.abc import Callable, Mapping
from concurrent.futures import Future, ThreadPoolExecutor
from dataclasses import dataclass, field
from typing import Any

from .._handler.attempt import Attempt
from .._handler.definition import Handler
from .._handler.hooks import Hooks
from .._handler.replay.warnings import REPLAY_WARNING
from .._handler.runners import Runners
from .._protocol.outbox import Report, Verdict
from .._values.durations import Duration, milliseconds
from .report import ReplayedJob, ReplayReport
from .source import Source

_OK: Verdict = {"verdict": "ok"}
_UNDECIDED = "its keys come in another order, or have changed, so only a part of it was replayed"


@dataclass
class _Replay:
    attempt: Attempt
    timer: threading.Timer | None = None
    warnings: list[str] = field(default_factory=list)


class Trial:
    """The host of its attempts, in place of a worker's session. It runs once."""

    _runners: Runners

    def __init__(
        self,
        source: Source,
        handlers: Mapping[str, Handler[Any, Any]],
        hooks: Hooks,
        *,
        slots: int,
        timeout: Duration,
    ) -> None:
        self._seconds = milliseconds(timeout, "the timeout of a trial replay") / 1000
        if self._seconds <= 0:
            raise ValueError(f"the timeout of a trial replay must be above 0, not {timeout}")
        self.lock = threading.RLock()
        self._changed = threading.Condition(self.lock)
        self._source = source
        self._handlers = handlers
        self._hooks = hooks
        self._slots = slots
        self._answers = ThreadPoolExecutor(1, "orrery-trial")
        self._running: dict[str, _Replay] = {}
        self._found = ReplayReport()
        self._failure: Exception | None = None

    def run(self, runners: Runners) -> ReplayReport:
        """Raises if a request fails. Closes the runners."""
        self._runners = runners
        try:
            for name, handler in self._handlers.items():
                for data in self._source.replays_of(name):
                    if "reason" in data:
                        self._found.skipped.append(ReplayedJob(data["jobId"], name, data["reason"]))
                    else:
                        self._start(handler, data)
            self._wait_until(lambda: not self._running)
        finally:
            with self.lock:
                for replay in list(self._running.values()):
                    replay.attempt.stop({"kind": "interrupted"})
                self._changed.wait_for(lambda: not self._running)
            runners.close()
            self._answers.shutdown()
        for job in self._source.other_waiting_jobs():
            reason = "this code has no handler of that name"
            if job["name"] in self._handlers:
                reason = "it began to wait during the trial"
            self._found.skipped.append(ReplayedJob(job["id"], job["name"], reason))
        return self._found

    def break_down(self, error: Exception) -> None:
        """Fails the whole trial, with an error that says nothing about a handler."""
        with self.lock:
            self._failure = self._failure or error
            self._changed.notify()

    def close_slots(self, count: int) -> None:
        with self.lock:
            self._slots -= count
            self._changed.notify()

    # Attempts call these three with the lock held.

    def report(self, report: Report) -> None:
        replay, lines = self._running[report.token], report.fields.get("lines", ())
        replay.warnings += (line for line in lines if line.startswith(REPLAY_WARNING))
        if report.verdict is not None:
            self._answers.submit(self._answer, replay.attempt, report, report.verdict)

    def end(self, attempt: Attempt, fields: dict[str, Any]) -> None:
        replay, found = self._running.pop(attempt.token), self._found
        if replay.timer is not None:
            replay.timer.cancel()
        job = attempt.data["jobId"], attempt.handler.name
        if fields["kind"] == "failed":
            found.replayed += 1
            found.strayed.append(ReplayedJob(*job, _brief(fields["error"])))
        elif (reason := self._why_skipped(fields)) is not None:
            found.skipped.append(ReplayedJob(*job, reason))
        else:
            found.replayed += 1
            found.warned += (ReplayedJob(*job, warning) for warning in replay.warnings)
        self._runners.conclude(attempt, _OK)
        self._changed.notify()

    def set_deadline(self, attempt: Attempt, deadline: float) -> None:
        replay = self._running[attempt.token]
        if replay.timer is not None:
            replay.timer.cancel()
        replay.timer = attempt.start_timer(deadline)

    def _start(self, handler: Handler[Any, Any], data: dict[str, Any]) -> None:
        attempt = Attempt(self, handler, data | {"isTrial": True}, self._hooks)
        with self.lock:
            self._wait_until(lambda: len(self._running) < self._slots)
            self._running[attempt.token] = _Replay(attempt)
            self.set_deadline(attempt, time.monotonic() + self._seconds)
        self._runners.start([attempt])

    def _wait_until(self, condition: Callable[[], bool]) -> None:
        with self.lock:
            self._changed.wait_for(lambda: self._failure or condition())
            if self._failure is not None:
                raise self._failure

    def _answer(self, attempt: Attempt, report: Report, pending: Future[Verdict]) -> None:
        try:
            is_read = report.fields["kind"] in ("submit", "outcomes")
            verdict = self._source.verdict_of(report) if is_read else _OK
        except Exception as error:
            self.break_down(error)
            verdict = {"verdict": "stale"}
        with self.lock:
            if verdict["verdict"] == "stale" or verdict.get("outcomes") == []:
                attempt.stop({"kind": "stale"})
            pending.set_result(verdict)

    def _why_skipped(self, end: dict[str, Any]) -> str | None:
        return {
            "stale": "the node no longer finds it",
            "timeout": f"its replay took longer than {self._seconds:g} s",
            "postponed": "its handler postponed it",
        }.get(end["kind"], _UNDECIDED if end.get("isBehind") else None)


def _brief(error: Mapping[str, Any]) -> str:
    """A mismatch has what the handler raised as its cause."""
    errors = [error, error["cause"]] if "cause" in error else [error]
    return ". Caused by ".join(f"{one['name']}: {one['message']}" for one in errors)

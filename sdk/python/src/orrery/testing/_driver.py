"""Decides which job runs next and when the clock moves, and raises the failures of jobs."""

from __future__ import annotations

import asyncio
import json
import logging
import math
import time
from collections.abc import Callable, Generator, Iterable
from contextvars import ContextVar
from dataclasses import dataclass
from typing import Any, TypeVar, cast

from .._errors import JobNotCompletedError, Stopped, Suspended
from .._handler.definition import Handler
from .._handler.hooks import Hooks
from .._job import read_job
from ._agenda import Agenda
from ._host import Host
from ._jobs import Jobs
from ._running import run, run_in_loop
from ._stand_ins import StandIn
from ._stored_job import StoredJob

logger = logging.getLogger("orrery")

T = TypeVar("T")

Work = Generator[Host | None, None, T]
"""Yields attempts to run, or `None` to wait for those that others run."""

_PAUSE_SECONDS = 0.002
_EAGER_JUMPS_MAX = 1_000
_JUMPS_MAX = 10_000
_DEPTH_MAX = 8
"""Of eager calls within each other. Deeper jobs run afterwards, so that chains have no limit."""
_ENDS_OF_ATTEMPTS = (Exception, SystemExit, asyncio.CancelledError, Stopped, Suspended)
_IN_HANDLER = (
    ". A handler keeps its slot and its keys while it waits for a result: use ctx.call, and don't"
    " wait for a job with the same unique key"
)


@dataclass
class _Call:
    """A call of the test that runs jobs, with all that their handlers call in turn."""

    failure: BaseException | None = None
    is_over: bool = False


_within: ContextVar[tuple[_Call, tuple[StoredJob, ...]] | None] = ContextVar(
    "orrery_testing_within", default=None
)
"""The call, and the jobs whose attempts have led here."""


def _outer() -> tuple[_Call | None, tuple[StoredJob, ...]]:
    within = _within.get()
    return (None, ()) if within is None or within[0].is_over else within


def drive[T](work: Work[T]) -> T:
    try:
        while True:
            if host := next(work):
                run(host)
            else:
                time.sleep(_PAUSE_SECONDS)
    except StopIteration as end:
        return cast(T, end.value)
    finally:
        work.close()


async def drive_async[T](work: Work[T]) -> T:
    try:
        while True:
            await (run_in_loop(host) if (host := next(work)) else asyncio.sleep(_PAUSE_SECONDS))
    except StopIteration as end:
        return cast(T, end.value)
    finally:
        work.close()


class Driver:
    def __init__(self, jobs: Jobs, hooks: Hooks, eager: bool, raise_failures: bool) -> None:
        self.stand_ins: dict[str, Callable[..., Any]] = {}
        self._jobs = jobs
        self._hooks = hooks
        self._is_eager = eager
        self._raises_failures = raise_failures

    def new_agenda(self) -> Agenda[StoredJob]:
        """For the jobs that a call submits."""
        if not self._is_eager:
            return self._jobs.agenda
        with self._jobs.lock:
            self._jobs.catch_up()
        around = _outer()[1]
        return around[-1].agenda if len(around) >= _DEPTH_MAX else Agenda(of=self._jobs.agenda)

    def eagerly(self, agenda: Agenda[StoredJob]) -> Work[None]:
        """Runs the agenda's jobs until all have ended, or one waits for a signal."""
        if not self._is_eager or any(job.agenda is agenda for job in _outer()[1]):
            return

        def next_in_ms() -> float | None:
            awaited = (wait for job in agenda.unfinished for wait in job.awaited)
            if agenda.running or any(wait.terms["kind"] == "signal" for wait in awaited):
                return None
            return None if agenda.next_in_ms == math.inf else agenda.next_in_ms

        jumps_max = _EAGER_JUMPS_MAX * len(agenda.unfinished)
        yield from self._work(lambda: [agenda], agenda, next_in_ms, jumps_max)

    def advance(self, until_ms: int) -> Work[None]:
        """Moves the node's clock, and runs all jobs as they fall due."""
        clock = self._jobs.agenda

        def agendas() -> Iterable[Agenda[StoredJob]]:
            if not self._is_eager:
                return [clock]
            return dict.fromkeys(job.agenda for job in self._jobs.unfinished)

        def next_in_ms() -> float | None:
            if any(map(_is_busy, agendas())):
                return 0
            left_ms = until_ms - clock.now_ms
            return min([left_ms, *(one.next_in_ms for one in agendas())]) if left_ms > 0 else None

        yield from self._work(agendas, clock, next_in_ms, math.inf)

    def until_ended(
        self, job: StoredJob, seconds: float | None, is_enough: Callable[[], bool] = lambda: False
    ) -> Work[BaseException | None]:
        """Returns what its handler has raised, if it fails meanwhile.

        Once `is_enough`, it returns rather than wait or move the clock.
        """
        agenda, began = job.agenda, time.monotonic()

        def next_in_ms() -> float | None:
            if is_enough():
                return None
            if _is_busy(agenda):
                if seconds is not None and time.monotonic() - began > seconds:
                    raise TimeoutError(f"job {job.id} is still {job.shown_state} after {seconds} s")
                return 0
            if agenda.next_in_ms == math.inf:
                advice = _IN_HANDLER if _outer()[1] else ""
                raise TimeoutError(f"job {job.id} would never end: {self._why_stuck(job)}{advice}")
            return agenda.next_in_ms

        if job.is_finished:
            return None
        jumps_max = _JUMPS_MAX + len(agenda.unfinished)
        error = yield from self._work(lambda: [agenda], agenda, next_in_ms, jumps_max, job)
        if job.is_finished:
            yield from self.eagerly(agenda)
        return error

    def _work(
        self,
        agendas: Callable[[], Iterable[Agenda[StoredJob]]],
        clock: Agenda[StoredJob],
        next_in_ms: Callable[[], float | None],
        jumps_max: float,
        awaited: StoredJob | None = None,
    ) -> Work[BaseException | None]:
        """Runs due jobs. When there is none, `next_in_ms` says how far the clock moves, if at all.

        The outermost call raises a failure, so that it doesn't fail the job that submitted it.
        """
        outer, around = _outer()
        call = outer or _Call()
        awaited_error, jumps = None, 0
        try:
            while True:
                with self._jobs.lock:
                    if awaited is not None and awaited.is_finished:
                        break
                    if (host := self._start_next(agendas(), call)) is None:
                        if awaited is not None and awaited.is_finished:
                            break
                        if (ms := next_in_ms()) is None:
                            break
                        if ms > 0:
                            if (jumps := jumps + 1) > jumps_max:
                                raise AssertionError(_endless(clock, jumps_max))
                            clock.move_by(ms)
                            continue
                if host is None:
                    yield None
                    continue
                token = _within.set((call, (*around, host.job)))
                try:
                    yield host
                finally:
                    _within.reset(token)
                error = host.attempt.error
                if error is not None and not isinstance(error, _ENDS_OF_ATTEMPTS):
                    raise error  # Ctrl-C, or a test runner's own way to end a test.
                if host.job is awaited:
                    awaited_error = error
                elif host.ended.result()["state"] == "failed" and not _is_awaited(host.job):
                    self._note_failure(call, _failure_of(host))
        except TimeoutError:
            if outer or call.failure is None:  # Otherwise that may be why the job is stuck.
                raise
        finally:
            call.is_over = outer is None
        if outer is None and call.failure is not None:
            raise call.failure
        return awaited_error

    def _start_next(self, agendas: Iterable[Agenda[StoredJob]], call: _Call) -> Host | None:
        for agenda in agendas:
            while (job := agenda.take()) is not None:
                if job.started_ms is None and job.expires_ms <= agenda.now_ms:
                    job.error = {"name": "JobExpired", "message": "it did not start in time"}
                    self._jobs.finish(job, "cancelled")
                elif job.cooldown_end_ms > agenda.now_ms:
                    job.wake_at(job.cooldown_end_ms)
                elif (handler := self._handler_of(job)) is not None:
                    return Host(self._jobs, job, handler, self._hooks)
                elif self._is_eager:
                    job.error = {"name": "LookupError", "message": _no_handler(job)}
                    logger.error("Job %s can't run: %s", job.id, _no_handler(job))
                    self._note_failure(call, LookupError(_no_handler(job)))
                    self._jobs.finish(job, "failed")
                elif job.started_ms is None:
                    agenda.put(job, job.expires_ms)
        return None

    def _note_failure(self, call: _Call, error: BaseException) -> None:
        if self._raises_failures and call.failure is None:
            call.failure = error

    def _handler_of(self, job: StoredJob) -> Handler[Any, Any] | None:
        handler, function = self._jobs.handlers.get(job.name), self.stand_ins.get(job.name)
        return handler if function is None else StandIn(job.name, handler, function)

    def _why_stuck(self, job: StoredJob) -> str:
        if self._handler_of(job) is None:
            return _no_handler(job)
        for wait in job.awaited:
            for child in (child for child in wait.children if not child.is_finished):
                return f"it waits for the job {child.id}, and {self._why_stuck(child)}"
        signals = [f'"{wait.terms["signal"]}"' for wait in job.awaited if "signal" in wait.terms]
        return f"it waits for the signal {' or '.join(signals)}" if signals else "nothing wakes it"


def _is_busy(agenda: Agenda[StoredJob]) -> bool:
    """Whether another thread or task runs one of its jobs. The clock stands still meanwhile."""
    return not agenda.running.issubset(_outer()[1])


def _is_awaited(job: StoredJob) -> bool:
    """Whether the handler of its parent gets its failure."""
    parent, wait = job.parent or (job, None)
    return wait is not None and wait.is_awaited and not parent.is_finished


def _failure_of(host: Host) -> BaseException:
    if host.attempt.error is not None and "error" not in host.ended.result():
        return host.attempt.error
    return JobNotCompletedError(read_job(json.loads(host.job.text())))


def _no_handler(job: StoredJob) -> str:
    return (
        f'the test node has no handler "{job.name}". Submit the handler instead of its name, or'
        " pass it to TestNode(handlers=…) or node.add, or use node.stand_in"
    )


def _endless(agenda: Agenda[StoredJob], jumps: float) -> str:
    names = ", ".join(sorted({job.name for job in agenda.unfinished}))
    return (
        f"the jobs of {names} still go on after the clock has jumped ahead {jumps} times. Test an"
        " endless loop on a node that isn't eager, with node.advance"
    )

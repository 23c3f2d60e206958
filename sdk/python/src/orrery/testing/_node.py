"""A node inside the test's process."""

from __future__ import annotations

import threading
from collections.abc import Callable, Iterable
from datetime import datetime
from typing import Any, Self

from .._client.async_client import AsyncClient
from .._client.sync_client import Client
from .._handler.defaults import defaults_of
from .._handler.definition import Handler, by_name
from .._handler.middleware import Middleware, hooks_of
from .._protocol import stand_in
from .._tasks.task import Submitter
from .._trial.report import ReplayReport
from .._trial.source import Source
from .._trial.trial import Trial
from .._upgrades import (
    check_drop_late_results,
    check_strict,
    refuse_compat_variable,
    refusing_unknown_keywords,
)
from .._values.durations import Duration, milliseconds, with_time_zone
from .._worker.opentelemetry import opentelemetry_middleware
from ._api import Api, ApiClient, AsyncApiClient
from ._driver import Driver, Work, drive, drive_async
from ._jobs import Jobs
from ._records import Expected, Named, SubmittedJob, name_of
from ._replays import InTestThread
from ._stored_job import time_of

_LISTED_MAX = 20

_entered: list[TestNode] = []
_entering = threading.Lock()


class TestNode:
    """Inside `with`, it gets all jobs that this process submits, and runs them on a virtual clock.

    Args:
        eager: jobs run when they are submitted. Otherwise they wait for `run`, `advance` or a call
            that waits for a job.
        handlers: for the jobs that are submitted by name. They win over others of their names.
        middleware: as for a worker.
        now: the time at the start. Default: the real time.
        raise_failures: a call that has run a job raises its exception if it fails for good.
        strict: as for a worker.
        defaults: as for a worker.
        timeout: as for a worker.
        idle_timeout: as for a worker.
        drop_late_results: as for a worker.
    """

    __test__ = False

    @refusing_unknown_keywords
    def __init__(
        self,
        eager: bool = False,
        handlers: Iterable[Handler[Any, Any]] = (),
        middleware: Iterable[Middleware] = (),
        *,
        now: datetime | None = None,
        raise_failures: bool = True,
        strict: bool | None = None,
        defaults: str | None = None,
        timeout: Duration | None = None,
        idle_timeout: Duration | None = None,
        drop_late_results: bool | None = None,
    ) -> None:
        refuse_compat_variable()
        check_strict(strict)
        check_drop_late_results(drop_late_results)
        self._jobs = Jobs(None if now is None else _ms_of(now))
        self._jobs.prepare = self._prepare
        self._jobs.defaults = defaults_of(
            defaults,
            timeout=timeout,
            idle_timeout=idle_timeout,
        )
        self._hooks = hooks_of([*opentelemetry_middleware(), *middleware])
        self._driver = Driver(self._jobs, self._hooks, eager, raise_failures)
        self._added: set[str] = set()
        api = Api(self._jobs, self._driver)
        self.client: Client = ApiClient(api)
        self.async_client: AsyncClient = AsyncApiClient(api)
        self.add(*handlers)

    def __enter__(self) -> Self:
        with _entering:
            _entered.append(self)
            stand_in.active = self
        return self

    def __exit__(self, *_: object) -> None:
        with _entering:
            del _entered[-1 - _entered[::-1].index(self)]
            stand_in.active = _entered[-1] if _entered else None

    @property
    def now(self) -> datetime:
        """The time of its clock."""
        return time_of(self._jobs.agenda.now_ms)

    def add(self, *handlers: Handler[Any, Any]) -> None:
        """Adds to `handlers`."""
        with self._jobs.lock:
            for one in handlers:
                if not isinstance(one, Handler):
                    raise TypeError(f"{one!r} is not a handler: decorate it with @orrery.task")
                self._added.add(one.name)
                self._jobs.learn(one)

    def _prepare(self, handler: Handler[Any, Any]) -> None:
        """Called whenever a handler is added, or a job is submitted with it."""

    def stand_in(self, job: Handler[Any, Any] | str, function: Callable[..., object]) -> None:
        """Runs `function` for these jobs, with a task's arguments or else with the payload."""
        with self._jobs.lock:
            self._note(job)
            self._driver.stand_ins[name_of(job)] = function
            self._jobs.offer_again(name_of(job))

    def run(self) -> None:
        """Runs the jobs that are due, and those that become so without the clock moving."""
        self.advance("0s")

    async def run_async(self) -> None:
        """As `run`, with `async def` handlers in the caller's loop."""
        await self.advance_async("0s")

    def advance(self, when: Duration | datetime) -> None:
        """Moves the clock forward by a duration, or to a time, and runs all that falls due."""
        drive(self._advance(when))

    async def advance_async(self, when: Duration | datetime) -> None:
        """As `advance`, with `async def` handlers in the caller's loop."""
        await drive_async(self._advance(when))

    def replay(
        self, handlers: Iterable[Handler[Any, Any]], *, timeout: Duration = "10s"
    ) -> ReplayReport:
        """Tries other code on the jobs that wait, as `Worker.replay` does."""
        source, code = Source([self.client]), by_name(handlers)
        trial = Trial(source, code, self._hooks, slots=1, timeout=timeout)
        return trial.run(InTestThread())

    def submitted(self, job: Named | None = None) -> list[SubmittedJob]:
        """All jobs, or those of one task, handler or name, oldest first and in any state."""
        with self._jobs.lock:
            self._note(job._task if isinstance(job, Submitter) else job)
            name = None if job is None else name_of(job)
            return [
                SubmittedJob(self.client, one, self._jobs.handlers.get(one.name))
                for one in self._jobs.by_id.values()
                if name in (None, one.name)
            ]

    def assert_submitted(self, job: Named, /, *args: object, **kwargs: object) -> SubmittedJob:
        """Returns the one job with these values, and raises if there is none or several.

        It takes a task and the arguments of its `delay`, or else those of `Client.submit`. Options
        are compared only if they are given, as in `assert_submitted(send.options(delay="5m"), 7)`.
        """
        __tracebackhide__ = True
        candidates = self.submitted(job)
        expected = Expected(job, self._jobs.handlers.get(name_of(job)), args, kwargs)
        found = [one for one in candidates if expected.matches(one)]
        if len(found) != 1:
            listed = _listed(found or candidates or self.submitted())
            raise AssertionError(f"expected one job {expected}, but found {len(found)}. {listed}")
        return found[0]

    def assert_not_submitted(self, job: Named | None = None) -> None:
        """Raises if there is any job, or one of this task, handler or name."""
        __tracebackhide__ = True
        if found := self.submitted(job):
            what = "no job" if job is None else f"no job {name_of(job)}"
            raise AssertionError(f"expected {what}, but found {len(found)}. {_listed(found)}")

    def _advance(self, when: Duration | datetime) -> Work[None]:
        now_ms = self._jobs.agenda.now_ms
        if isinstance(when, datetime):
            until_ms = _ms_of(when)
        else:
            until_ms = now_ms + milliseconds(when, "the duration")
        if until_ms < now_ms:
            raise ValueError(f"the clock can't go back from {self.now}")
        return self._driver.advance(until_ms)

    def _note(self, job: object) -> None:
        """Learns a handler that is submitted as an object."""
        if isinstance(job, Handler) and job.name not in self._added:
            with self._jobs.lock:
                self._jobs.learn(job)


def _ms_of(time: datetime) -> int:
    return round(with_time_zone(time, "the time").timestamp() * 1000)


def _listed(jobs: list[SubmittedJob]) -> str:
    lines = [f"\n  {job!r}" for job in jobs[:_LISTED_MAX]]
    if len(jobs) > _LISTED_MAX:
        lines.append(f"\n  and {len(jobs) - _LISTED_MAX} more")
    return "Submitted:" + "".join(lines) if jobs else "Nothing was submitted."

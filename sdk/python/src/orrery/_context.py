"""The `ctx` that a handler gets."""

from __future__ import annotations

import asyncio
import inspect
import json
import logging
from collections.abc import Awaitable, Callable, Mapping
from concurrent.futures import Future
from dataclasses import dataclass
from datetime import datetime, timezone
from typing import TYPE_CHECKING, Any, NoReturn, ParamSpec, TypeVar, cast, overload

from ._attempt import Attempt, current_attempt
from ._durations import Duration, milliseconds, with_time_zone
from ._errors import Stopped
from ._handler import Handler
from ._json import to_text
from ._options import JobOptions, job_request
from ._outbox import Verdict

if TYPE_CHECKING:
    from typing_extensions import Unpack

A = ParamSpec("A")
T = TypeVar("T")

_LINE_MAX = 4_096


class HandlerSubmitOptions(JobOptions, total=False):
    key: str


@dataclass(frozen=True)
class Parent:
    """How a job ended that this one depends on in a flow."""

    state: str
    result: Any
    error: Mapping[str, Any] | None


class _BaseContext:
    def __init__(self, attempt: Attempt) -> None:
        self._attempt = attempt
        self._data = attempt.data

    @property
    def job_id(self) -> str:
        return str(self._data["jobId"])

    @property
    def queue(self) -> str:
        return str(self._data["queue"])

    @property
    def attempt(self) -> int:
        """The number of this attempt, from 1."""
        return int(self._data["attempt"])

    @property
    def idempotency_key(self) -> str:
        """The same in every attempt, for services that deduplicate."""
        return str(self._data["idempotencyKey"])

    @property
    def fence(self) -> int:
        """Grows with every attempt, for storage that can reject outdated writers."""
        return int(self._data["fence"])

    @property
    def scheduled_for(self) -> datetime:
        """When the job was due."""
        return datetime.fromtimestamp(self._data["scheduledForMs"] / 1000, timezone.utc)

    @property
    def last_checkpoint(self) -> Any:
        """The last checkpoint of earlier attempts, or `None`."""
        return json.loads(self._data.get("checkpoint", "null"))

    @property
    def parents(self) -> dict[str, Parent]:
        """In a flow: the jobs that this one depends on, by their keys."""
        parents = json.loads(self._data.get("parents", "{}"))
        return {
            key: Parent(parent["state"], parent.get("result"), parent.get("error"))
            for key, parent in parents.items()
        }

    @property
    def traceparent(self) -> str | None:
        """The W3C trace context of the attempt's span."""
        return self._data.get("traceparent")

    @property
    def stopped(self) -> bool:
        """True once the attempt has timed out, was cancelled, or must end for a shutdown."""
        return self._attempt.stop_report is not None

    def raise_if_stopped(self) -> None:
        """Raises `Stopped` if the attempt was told to stop. Call it in long loops."""
        self._attempt.raise_if_stopped()

    def log(self, *values: object) -> None:
        """Writes a line to the job's log. The values are joined as by `print`."""
        _log(self._attempt, " ".join(map(str, values)))

    def progress(self, percent: float) -> None:
        """Reports 0 to 100. Other values are logged and don't fail the job."""
        if isinstance(percent, int | float) and 0 <= percent <= 100:
            self._attempt.notify({"kind": "progress", "percent": float(percent)})
        else:
            self.log(f"progress must be a number from 0 to 100, not {percent!r}")

    def postpone(self, when: Duration | datetime) -> NoReturn:
        """Ends the attempt without using it up, and runs the job later."""
        if isinstance(when, datetime):
            due = {"untilMs": round(with_time_zone(when, "the time").timestamp() * 1000)}
        else:
            due = {"delayMs": max(0, milliseconds(when, "the delay"))}
        self._attempt.stop({"kind": "postponed", **due})
        raise Stopped("postponed")

    def _checkpoint(self, value: object) -> Future[Verdict]:
        return self._attempt.ask({"kind": "checkpoint", "value": to_text(value, "the checkpoint")})


class Context(_BaseContext):
    """The context of a handler that is written with `def`."""

    def step(self, name: str, function: Callable[A, T], /, *args: A.args, **kwargs: A.kwargs) -> T:
        """Calls `function` once and stores its result for later attempts.

        Returns the result as parsed from its JSON, so that every attempt sees the same.
        """
        with self._attempt.step(name) as step:
            if step.stored is None:
                result = function(*args, **kwargs)
                for verdict in step.verdicts:
                    self._wait(verdict)
                self._wait(self._attempt.store_step(step, result))
            return cast(T, json.loads(cast(str, step.stored)))

    def checkpoint(self, value: object) -> None:
        """Stores a value, which later attempts find in `last_checkpoint`."""
        self._wait(self._checkpoint(value))

    @overload
    def submit(
        self, job: Handler[T, Any], payload: T, **options: Unpack[HandlerSubmitOptions]
    ) -> str: ...
    @overload
    def submit(
        self, job: str, payload: object = None, **options: Unpack[HandlerSubmitOptions]
    ) -> str: ...
    def submit(
        self,
        job: Handler[Any, Any] | str,
        payload: object = None,
        **options: Unpack[HandlerSubmitOptions],
    ) -> str:
        """Submits a job, which is created when this one completes. Returns its id."""
        return str(self._wait(self._attempt.submit(job_request(job, options), payload))["id"])

    def sleep(self, seconds: float) -> None:
        """Like `time.sleep`, but raises `Stopped` as soon as the attempt is told to stop."""
        self._attempt.stop_event().wait(seconds)
        self.raise_if_stopped()

    def _wait(self, verdict: Future[Verdict]) -> Verdict:
        return self._attempt.check(verdict.result())


class AsyncContext(_BaseContext):
    """The context of a handler that is written with `async def`. To stop, its task is cancelled."""

    @overload
    async def step(
        self, name: str, function: Callable[A, Awaitable[T]], /, *args: A.args, **kwargs: A.kwargs
    ) -> T: ...
    @overload
    async def step(
        self, name: str, function: Callable[A, T], /, *args: A.args, **kwargs: A.kwargs
    ) -> T: ...
    async def step(
        self, name: str, function: Callable[..., Any], /, *args: Any, **kwargs: Any
    ) -> Any:
        """Calls `function` once, awaits it if needed, and stores its result for later attempts.

        Returns the result as parsed from its JSON, so that every attempt sees the same.
        """
        with self._attempt.step(name) as step:
            if step.stored is None:
                result = function(*args, **kwargs)
                if inspect.isawaitable(result):
                    result = await result
                for verdict in step.verdicts:
                    await self._wait(verdict)
                await self._wait(self._attempt.store_step(step, result))
            return json.loads(cast(str, step.stored))

    async def checkpoint(self, value: object) -> None:
        """Stores a value, which later attempts find in `last_checkpoint`."""
        await self._wait(self._checkpoint(value))

    @overload
    async def submit(
        self, job: Handler[T, Any], payload: T, **options: Unpack[HandlerSubmitOptions]
    ) -> str: ...
    @overload
    async def submit(
        self, job: str, payload: object = None, **options: Unpack[HandlerSubmitOptions]
    ) -> str: ...
    async def submit(
        self,
        job: Handler[Any, Any] | str,
        payload: object = None,
        **options: Unpack[HandlerSubmitOptions],
    ) -> str:
        """Submits a job, which is created when this one completes. Returns its id."""
        verdict = await self._wait(self._attempt.submit(job_request(job, options), payload))
        return str(verdict["id"])

    async def _wait(self, verdict: Future[Verdict]) -> Verdict:
        return self._attempt.check(await asyncio.wrap_future(verdict))


class JobLogHandler(logging.Handler):
    """Add it to a logger, and what is logged during a job also goes to that job's log."""

    def handle(self, record: logging.LogRecord) -> bool:
        # Without the handler's lock: the worker may log while it holds its own.
        accepted = bool(self.filter(record))
        if accepted:
            self.emit(record)
        return accepted

    def emit(self, record: logging.LogRecord) -> None:
        if (attempt := current_attempt.get()) is not None:
            try:
                _log(attempt, self.format(record))
            except Exception:
                self.handleError(record)


def _log(attempt: Attempt, line: str) -> None:
    attempt.notify({"kind": "log", "lines": [line[:_LINE_MAX]]})

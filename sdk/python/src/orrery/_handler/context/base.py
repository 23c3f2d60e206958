"""What the `ctx` of synchronous and of asynchronous handlers have in common."""

from __future__ import annotations

import logging
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from datetime import UTC, datetime
from functools import cached_property
from typing import Any, Literal, NoReturn, TypeVar, cast

from ..._errors import Stopped
from ..._protocol.checks import chars
from ..._protocol.keys import Key, stored_name
from ..._protocol.options import JobOptions, child_text
from ..._protocol.outbox import Verdict
from ..._protocol.trace_context import with_trace
from ..._protocol.value_limit import BYTES_MAX
from ..._values.durations import Duration
from ..._values.json_text import to_text
from ..._values.parsing import parse
from ..attempt import Attempt, current_attempt
from ..postponed_time import postponed_time
from ..step_history import Wait, current_step
from ..wait_calls import WaitCall

R = TypeVar("R")

_LINE_MAX = 4_096
_STATUS_CHARS_MAX = 1_024


class HandlerSubmitOptions(JobOptions, total=False):
    key: str


@dataclass(frozen=True)
class Parent:
    """How a job ended that this one depends on in a flow."""

    state: str
    result: Any
    error: Mapping[str, Any] | None

    # It is no field, so that a `Parent` is still written to JSON with three members.
    omitted = False
    """`result` and `error` are left out, because those of all parents are too large together."""


def _parent_of(told: Mapping[str, Any]) -> Parent:
    parent = Parent(told["state"], told.get("result"), told.get("error"))
    if told.get("omitted"):
        object.__setattr__(parent, "omitted", True)
    return parent


class BaseContext:
    def __init__(self, attempt: Attempt) -> None:
        self._attempt = attempt
        self._data = attempt.data
        self._has_invalid_status = False

    @property
    def job_id(self) -> str:
        return str(self._data["jobId"])

    @property
    def name(self) -> str:
        """The name of the job's handler."""
        return self._attempt.handler.name

    @property
    def payload(self) -> Any:
        """The job's payload as parsed JSON, for middleware."""
        return parse(self._data["payload"])

    @property
    def queue(self) -> str:
        return str(self._data["queue"])

    # A `cached_property` can be assigned: programs from before it may use its name for their own.
    @cached_property
    def tags(self) -> list[str]:
        """The job's."""
        return list(self._data.get("tags", ()))

    @cached_property
    def created_at(self) -> datetime:
        """When the job was submitted."""
        return datetime.fromtimestamp(self._data["createdAtMs"] / 1000, UTC)

    @property
    def attempt(self) -> int:
        """The number of this attempt, from 1."""
        return int(self._data["attempt"])

    @property
    def max_attempts(self) -> int:
        """The number of the job's last attempt."""
        return int(self._data["maxAttempts"]) + self._attempt.recovered_attempts

    @property
    def is_last_attempt(self) -> bool:
        """True if no attempt is left should this one fail; in a step with `retry`, no try."""
        for step in () if (within := current_step.get()) is None else within.outwards():
            if step.retry is not None:
                return step.failures + 1 >= step.retry.attempts
        return self.attempt >= self.max_attempts or self._attempt.is_spent

    @property
    def idempotency_key(self) -> str:
        """The same in every attempt, for services that deduplicate."""
        return str(self._data["idempotencyKey"])

    @cached_property
    def concurrency_key(self) -> str | None:
        """The job's, if it has one."""
        return self._data.get("concurrencyKey")

    @property
    def fence(self) -> int:
        """Grows with every attempt, for storage that can reject outdated writers."""
        return int(self._data["fence"])

    @property
    def scheduled_for(self) -> datetime:
        """When the job was due."""
        return datetime.fromtimestamp(self._data["scheduledForMs"] / 1000, UTC)

    @property
    def last_checkpoint(self) -> Any:
        """The last checkpoint of this attempt or an earlier one, or `None`."""
        return parse(self._attempt.checkpoints.read())

    @property
    def parents(self) -> dict[str, Parent]:
        """In a flow: the jobs that this one depends on, by their keys."""
        parents = parse(self._data.get("parents", "{}"))
        return {key: _parent_of(parent) for key, parent in parents.items()}

    @property
    def metadata(self) -> dict[str, str]:
        """The values of `job_metadata` and of the option `metadata` at the job's submission."""
        return dict(self._data.get("metadata", {}))

    @property
    def traceparent(self) -> str | None:
        """The W3C trace context of the attempt's span."""
        return self._data.get("traceparent")

    @property
    def stopped(self) -> bool:
        """True once the attempt has timed out, was cancelled, or must end for a shutdown.

        Inside a step, also once the step's `timeout` has passed.
        """
        return self._attempt.read_stop()

    @property
    def suspended(self) -> bool:
        """True in `finally` and `with` blocks that are left only because the job has to wait."""
        return self._attempt.is_suspended or self._attempt.must_halt

    def raise_if_stopped(self) -> None:
        """Raises `Stopped` if `stopped` is true. Call it in long loops."""
        if self.stopped:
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

    def status(self, value: object) -> None:
        """Shows a small JSON value in the job and its events. A replay doesn't set it back.

        One that isn't JSON, or has more than 1,024 characters, is logged and doesn't fail the job.
        """
        attempt = self._attempt
        is_repeated = attempt.is_catching_up
        try:
            if (size := chars(text := to_text(value, "it"))) > _STATUS_CHARS_MAX:
                raise ValueError(f"it has {size} characters, but {_STATUS_CHARS_MAX} fit")
        except ValueError as error:
            if not (is_repeated or self._has_invalid_status):
                self._has_invalid_status = True
                self.log(f"the status is ignored: {error}")
            return
        if not attempt.must_halt:
            attempt.note_status(text, is_repeated)

    def postpone(
        self,
        when: Duration | datetime,
        *,
        pause: Literal["queue", "key"] | None = None,
        fallback: Duration | None = None,
    ) -> NoReturn:
        """Ends the attempt without using it up, and runs the job later.

        `when` may also be the text of a `Retry-After` header: seconds, or an HTTP date. If it is
        missing, invalid or not in the future, the delay is `fallback`.

        With `pause`, no job of its queue, or of its concurrency key there, starts until then
        either, for a day at most: for a provider's rate limit.
        """
        if pause not in (None, "queue", "key"):
            raise ValueError(f'pause must be "queue" or "key", not {pause!r}')
        self._attempt.postpone(postponed_time(when, fallback), pause)
        raise Stopped("postponed")

    def continue_as_new(self, payload: object = None) -> R:  # type: ignore[type-var]
        """Return this, and the job begins again with this payload and without steps and waits.

        It keeps its id and its unread signals. For type checkers, it is the handler's result.
        """
        self._attempt.continue_as_new(payload)
        return cast(R, None)

    def patched(self, patch_id: str, /) -> bool:
        """False for a job that passed this place before the call was added, and otherwise true.

        Put new steps and waits behind it, and jobs that are under way keep to the old ones.
        """
        return self._attempt.steps.patched(patch_id)

    def _begin_wait(
        self, title: str, key: Key | None, describe: Callable[[], WaitCall]
    ) -> tuple[Wait, WaitCall]:
        """Gives a wait its turn. The items of a new fan-out have yet to be sent."""
        attempt = self._attempt
        self._check_may_wait(title)
        try:
            call = describe()
            call.name = stored_name(call.name, key)
            if "request" in call.terms:
                request = with_trace(parse(call.terms["request"]))
                call.terms["request"] = child_text(request)
        except ValueError as error:
            raise attempt.refuse_wait(f"{title}: {error}") from None
        with attempt.lock:
            wait = attempt.waits.use(call)
            if wait.is_new and call.refusal is not None:
                raise attempt.refuse_wait(f"{title}: {call.refusal}")
            if wait.is_new and call.kind != "each":
                attempt.waits.prepare(wait, call.terms)
            elif wait.is_new and attempt.is_before("emptyBelow"):
                attempt.waits.prepare(wait, None)  # Up to 0.3.0, no empty fan-out was stored.
        return wait, call

    def _check_may_wait(self, title: str) -> None:
        self._attempt.raise_if_stopped()
        if (step := current_step.get()) is not None:
            raise self._attempt.refuse_wait(
                f'{title}: it was called inside the step "{step.name}", but a step can\'t wait:'
                " call it before or after the step"
            )

    def _check_for_wait(self, verdict: Verdict) -> Verdict:
        if verdict["verdict"] == "refused":
            raise self._attempt.refuse_wait(verdict["message"], verdict.get("retryable") is True)
        return self._attempt.check(verdict)


def context_of(attempt: Attempt) -> BaseContext:
    """The handler's own `ctx`, or a plain one if this process has none."""
    return attempt.ctx if isinstance(attempt.ctx, BaseContext) else BaseContext(attempt)


def current_context() -> BaseContext | None:
    """The `ctx` of the job that this code runs for, or `None` outside of jobs."""
    attempt = current_attempt.get()
    return None if attempt is None else context_of(attempt)


def value_bytes_max() -> int:
    """The limit for a result of the job that this code runs for."""
    attempt = current_attempt.get()
    return BYTES_MAX if attempt is None else int(attempt.data["valueBytesMax"])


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

"""The exceptions of the client and of handlers."""

from __future__ import annotations

from collections.abc import Mapping
from datetime import datetime, timedelta
from functools import cached_property
from typing import Any, Literal, NamedTuple

from ._job import Job


def is_outcome_unknown(status: int) -> bool:
    """Whether a request that was answered with `status` may have been applied.

    From 520 on, proxies such as Cloudflare have their own statuses for a broken or late answer.
    """
    return status in (502, 504) or status >= 520


class OrreryError(Exception):
    """The base of this library's errors."""

    idempotency_key: str | None = None
    """Of a submission that failed: pass it to `submit` to try again without a second job."""


class FieldError(NamedTuple):
    """What is wrong with one field of a request."""

    path: str
    message: str
    """For people; its words may change."""
    code: Literal["unknown-field", "too-large", "taken", "not-for-items", "invalid"] | None = None
    """For programs."""


def field_errors(problem: Mapping[str, Any]) -> list[FieldError]:
    return [
        FieldError(one.get("path", ""), one.get("message", ""), one.get("code"))
        for one in problem.get("errors", ())
    ]


class RefusedError(OrreryError):
    """The node refused a request. `problem` is its whole answer."""

    def __init__(self, status: int, problem: Mapping[str, Any], doubtful: bool = False) -> None:
        super().__init__(status, problem, doubtful)
        self.status = status
        self.problem = problem
        self.doubtful = doubtful or is_outcome_unknown(status)
        """The request may have been applied, because an answer to it was lost."""

    @cached_property
    def field_errors(self) -> list[FieldError]:
        """The wrong fields of the request."""
        return field_errors(self.problem)

    def __str__(self) -> str:
        text = f"{self.status} {self.problem.get('detail') or self.problem.get('title', '')}"
        fields = (
            f"{e['path']}: {e.get('message')}" if e.get("path") else str(e.get("message"))
            for e in self.problem.get("errors", ())
        )
        return "; ".join([text, *(field for field in fields if field not in text)])


class UnreachableError(OrreryError):
    """There was no response. The request may have been applied."""

    _was_sent = True
    """False if it failed before there was a connection."""


class UnsendableError(OrreryError, ValueError):
    """Nothing was sent, because a value isn't JSON or an argument is invalid."""


class JobNotCompletedError(OrreryError):
    """The job whose result was asked for has failed or was cancelled."""

    def __init__(self, job: Job) -> None:
        super().__init__(job)
        self.job = job

    def __str__(self) -> str:
        job = self.job
        ending = "failed" if job.state == "failed" else "was cancelled"
        reason = f": {job.error['name']}: {job.error['message']}" if job.error else ""
        return f"job {job.id} {ending}{reason}"


class JobError(OrreryError):
    """Raise it in a handler to say whether and when the job is retried.

    `name` is what the retry rules `on` and `not_on` match, beside its classes. The default is
    the class's name.
    """

    def __init__(
        self,
        message: str,
        *,
        name: str | None = None,
        retryable: bool = True,
        retry_after: timedelta | datetime | str | None = None,
    ) -> None:
        super().__init__(message)
        self.name = name or type(self).__name__
        self.retryable = retryable
        self.retry_after = retry_after


class InvalidPayloadError(JobError):
    """The payload doesn't fit the handler's annotation. The job fails without a retry."""


class ProcessDiedError(JobError):
    """The child process that ran the attempt has crashed, has exited or was killed."""


class StepRefusedError(JobError):
    """A step doesn't match earlier attempts, its name is in use, or an option or chunk is wrong."""


class AttemptTimeoutError(TimeoutError):
    """An attempt has run longer than its `timeout`. Its job shows the name `TimeoutError`."""


class StepTimeoutError(JobError, TimeoutError):
    """One try of a step has run longer than the step's `timeout`."""


class ReplayMismatchError(JobError):
    """The handler doesn't fit its job's history, or breaks a rule of replays.

    The handler never sees it. A node holds the job, and a test node fails it.
    """

    change: str | None = None
    """What `job.retry(accept_change=True)` accepts, such as `step:pay`. Most rules have none."""


class ReportRefusedError(JobError):
    """The node refused a step, checkpoint or submission, for example because it is too large."""


class WaitRefusedError(JobError):
    """A wait is inside a step, or has a wrong argument. The job fails even if this is caught."""


class ContinueRefusedError(JobError):
    """`ctx.continue_as_new` was used wrongly. The job fails even if this is caught."""


class SignalTimeoutError(JobError, TimeoutError):
    """The `timeout` of `ctx.wait_for` has passed without the signal."""


class ChildError(JobError):
    """A child job failed for good or was cancelled. `name` is that of its error."""

    def __init__(self, report: Mapping[str, Any], child_id: str | None = None) -> None:
        super().__init__(report["message"], name=report["name"], retryable=False)
        self.code: str | int | None = report.get("code")
        self.details: Mapping[str, Any] = report.get("details", {})
        self.child_id: str | None = child_id or self.details.get("childId")


class Suspended(BaseException):
    """Unwinds a `def` handler whose job has to wait. The handler is called again later.

    It passes through `except Exception`, and the job waits even if it is caught.
    """


class Stopped(BaseException):
    """The attempt timed out, was cancelled or postponed, or the worker is shutting down.

    Like `asyncio.CancelledError`, it passes through `except Exception`.
    """

"""Reads and revokes jobs with the calls of Celery. As there, an unknown id is no error."""

from __future__ import annotations

import contextlib
import time
from collections.abc import Iterable, Iterator
from datetime import datetime
from signal import Signals
from typing import Any, Generic, Literal, TypedDict, TypeVar, Unpack, cast, overload
from uuid import UUID

from .._client.calls import Submitted
from .._client.default_client import default_client
from .._client.hidden_values import require_values
from .._client.sync_client import JobHandle
from .._errors import JobNotCompletedError, RefusedError
from .._handler.attempt import current_attempt
from .._job import Job
from .._protocol.task_settings import task_settings
from .expiry import EXPIRED
from .flow_jobs import FlowJob

R = TypeVar("R")

_STATES = {
    "running": "STARTED",
    "retrying": "RETRY",
    "completed": "SUCCESS",
    "failed": "FAILURE",
    "cancelled": "REVOKED",
}


class _Polling(TypedDict, total=False):
    """Further options of Celery's `get`."""

    disable_sync_subtasks: bool
    """True refuses the wait inside a task. By default, only one that would never end is refused."""
    interval: float
    """It has no effect, because results aren't polled."""


class _Outcome(Generic[R]):
    """The members of Celery's result that a job's handle has no other meaning for."""

    id: str
    parent: Any = None
    """In a chain or a chord: the `AsyncResult` or `GroupResult` before it."""
    _handle: JobHandle[R]

    def __str__(self) -> str:
        return self.id

    @property
    def state(self) -> str:
        """`PENDING`, `STARTED`, `RETRY`, `SUCCESS`, `FAILURE` or `REVOKED`."""
        if (job := self._deciding_job()) is None:
            return "PENDING"
        is_expired = job.state == "failed" and (job.error or {}).get("name") == EXPIRED
        return "REVOKED" if is_expired else _STATES.get(job.state, "PENDING")

    @property
    def status(self) -> str:
        return self.state

    @property
    def info(self) -> R | JobNotCompletedError | None:
        """The result or the error, without waiting: `None` until the job has finished.

        What a task gives to `ctx.status` is in the `status` of its `Job` instead.
        """
        try:
            return self._result(0) if self.ready() else None
        except JobNotCompletedError as error:
            return error

    @property
    def traceback(self) -> str | None:
        """That of the job's last error."""
        if (job := self._deciding_job()) is None or job.error is None:
            return None
        require_values(job, "traceback")
        return job.error.get("stack")

    @property
    def date_done(self) -> datetime | None:
        job = self._deciding_job()
        return None if job is None else job.finished_at

    def ready(self) -> bool:
        return self.state in ("SUCCESS", "FAILURE", "REVOKED")

    def successful(self) -> bool:
        return self.state == "SUCCESS"

    def failed(self) -> bool:
        return self.state == "FAILURE"

    def forget(self) -> None:
        """Deletes the job if it has finished."""
        if (job := self._deciding_job()) is not None and job.finished and job.id == self.id:
            with _ignoring("not-found"):
                self._handle.purge()

    @property
    def _in_flow(self) -> FlowJob | None:
        return FlowJob.of(self._handle._client, self.id)

    def _deciding_job(self) -> Job | None:
        with _ignoring("not-found"):
            return self._handle.get()
        with _ignoring("not-found"):
            return self._in_flow and self._in_flow.deciding_job()
        return None

    def _until_created(self, timeout: float | None) -> float | None:
        """Returns the seconds that are left."""
        if self._in_flow is None:
            return timeout
        with _ignoring("not-found"):  # This is cheaper than reading a large flow.
            self._handle.get()
            return timeout
        return self._in_flow.wait(timeout)

    def _result(self, timeout: float | None) -> R:
        return self._handle.result(self._until_created(timeout))

    def _revoke(self, terminate: bool) -> Job:
        """Raises a `RefusedError` for an unknown job."""
        job = None if terminate else self._handle.revoke()
        if job is None or _waits_for_retry(job):
            with _ignoring("conflict"):  # It has finished.
                return self._handle.cancel()
            return self._handle.get()
        return job


class TaskHandle(_Outcome[R], JobHandle[R]):
    """What `.delay` returns: a job's handle, with those members of `AsyncResult` that it lacked.

    For type checkers it stays a `JobHandle`, because a list of a subclass would be another type.
    """

    def __init__(self, job: JobHandle[R]) -> None:
        submitted = Submitted(job.id, job.deduplicated, job.warnings, job._is_signal, job._is_item)
        JobHandle.__init__(self, job._client, submitted, job._handler)
        self._handle = job
        self.task_id = job.id

    def get(self, timeout: None = None) -> Job:
        """The job as it is now."""
        if timeout is not None:
            raise TypeError(
                "get() of a job's handle returns the job as it is now: call result(timeout), or set"
                ' calls="celery" with orrery.configure_tasks'
            )
        return self._handle.get()

    def wait(self, timeout: float | None = None) -> Job:
        return self._handle.wait(self._until_created(timeout))

    def result(self, timeout: float | None = None) -> R:
        return self._result(timeout)

    def revoke(self, *, terminate: bool = False, signal: str | Signals | None = None) -> Job:
        """Cancels the job as `AsyncResult.revoke` does, and returns it either way."""
        return self._revoke(terminate)


class AsyncResult(_Outcome[R]):
    """What `apply_async` returns. It can also be made of a job's id or handle."""

    @overload
    def __init__(self, id: JobHandle[R]) -> None: ...
    @overload
    def __init__(self: AsyncResult[Any], id: str | UUID) -> None: ...
    def __init__(self, id: JobHandle[R] | str | UUID) -> None:
        self.job: JobHandle[R] = id if isinstance(id, JobHandle) else default_client().job(str(id))
        """The handle with Orrery's own calls."""
        self.id = self.task_id = self.job.id
        self._handle = self.job._handle if isinstance(self.job, TaskHandle) else self.job
        if isinstance(id, TaskHandle):
            self.parent = id.parent

    def __repr__(self) -> str:
        return f"<AsyncResult {self.id}>"

    def __eq__(self, other: object) -> bool:
        return self.id == (other.id if isinstance(other, AsyncResult) else other)

    def __hash__(self) -> int:
        return hash(self.id)

    @property
    def result(self) -> R | JobNotCompletedError | None:
        """As `info`."""
        return self.info

    @overload
    def get(
        self,
        timeout: float | None = None,
        propagate: Literal[True] = True,
        **options: Unpack[_Polling],
    ) -> R: ...
    @overload
    def get(
        self, timeout: float | None = None, *, propagate: bool, **options: Unpack[_Polling]
    ) -> R | JobNotCompletedError: ...
    def get(
        self, timeout: float | None = None, propagate: bool = True, **options: Unpack[_Polling]
    ) -> R | JobNotCompletedError:
        """Waits as `JobHandle.result` does. Without `propagate`, it returns the job's error."""
        for name in options.keys() - _Polling.__annotations__.keys():
            raise TypeError(f"get() has no option {name}: it takes timeout and propagate")
        if options.get("disable_sync_subtasks") and current_attempt.get() is not None:
            raise RuntimeError(
                f"a task waits for job {self.id} with disable_sync_subtasks=True: use ctx.call,"
                " which frees the task's slot while it waits, or a chain"
            )
        try:
            return self._result(timeout)
        except JobNotCompletedError as error:
            if propagate:
                raise
            return error

    wait = get

    def revoke(self, *, terminate: bool = False, signal: str | Signals | None = None) -> None:
        """Cancels a job that waits for its start or for a retry; with `terminate`, also any other.

        `signal` has no effect: the job is told to stop, and its process is killed after `grace`.
        """
        with _ignoring("not-found"):
            self._revoke(terminate)
            return
        with _ignoring("not-found", "conflict"):
            if self._in_flow is not None and not self._in_flow.revoke(terminate):
                self._revoke(terminate)


class GroupResult(list[Any]):
    """What `.delay` would return for each member of a group, with the calls of Celery's result."""

    parent: Any = None

    @property
    def results(self) -> list[Any]:
        """An `AsyncResult` for each member, or a `GroupResult` for a chain that ends in a group."""
        return [AsyncResult(one) if isinstance(one, JobHandle) else one for one in self]

    @property
    def children(self) -> list[Any]:
        return self.results

    def get(
        self, timeout: float | None = None, propagate: bool = True, **options: Unpack[_Polling]
    ) -> list[Any]:
        """Waits for the results, in the group's order. `timeout` is for all of them."""
        began, values = time.monotonic(), []
        for one in self.results:
            left = None if timeout is None else max(0, began + timeout - time.monotonic())
            values.append(one.get(left, propagate=propagate, **options))
        return values

    join = get

    def ready(self) -> bool:
        return all(one.ready() for one in reversed(self))

    def waiting(self) -> bool:
        return not self.ready()

    def successful(self) -> bool:
        return all(one.successful() for one in reversed(self))

    def failed(self) -> bool:
        return any(one.failed() for one in self)

    def completed_count(self) -> int:
        return sum(one.successful() for one in self)

    def revoke(self, *, terminate: bool = False, signal: str | Signals | None = None) -> None:
        for one in self.results:
            one.revoke(terminate=terminate)

    def forget(self) -> None:
        for one in self:
            one.forget()


def _waits_for_retry(job: Job) -> bool:
    """A retry that is due is `pending`. A workflow that is due after a wait has no error."""
    return job.state == "retrying" or (job.state == "pending" and job.error is not None)


def result_of_delay[R](job: JobHandle[R]) -> Any:
    """A `TaskHandle`, unless the settings ask for Celery's meanings."""
    # A test may have replaced the client's `submit`, and a mock with a spec passes `isinstance`.
    if not issubclass(type(cast(object, job)), JobHandle):
        return job
    return AsyncResult(job) if task_settings.calls == "celery" else TaskHandle(job)


def revoke(
    ids: str | UUID | Iterable[str | UUID | None] | None,
    *,
    terminate: bool = False,
    signal: str | Signals | None = None,
) -> None:
    """`AsyncResult.revoke` for one id or many. It skips empty ones, as from a blank column."""
    for one in [ids] if isinstance(ids, str | UUID) else ids or ():
        if one:
            AsyncResult(one).revoke(terminate=terminate)


@contextlib.contextmanager
def _ignoring(*kinds: str) -> Iterator[None]:
    """By the problem's type, because a proxy or a node that lacks the route answers 404 too."""
    try:
        yield
    except RefusedError as error:
        if not str(error.problem.get("type")).endswith(kinds):
            raise

"""Reads and revokes jobs with the calls of Celery. As there, an unknown id is no error."""

from __future__ import annotations

import contextlib
from collections.abc import Iterable, Iterator
from typing import Any, Generic, Literal, TypeVar, overload
from uuid import UUID

from .._client.default_client import default_client
from .._client.sync_client import JobHandle
from .._errors import JobNotCompletedError, RefusedError

R = TypeVar("R")

_STATES = {
    "running": "STARTED",
    "retrying": "RETRY",
    "completed": "SUCCESS",
    "failed": "FAILURE",
    "cancelled": "REVOKED",
}


class AsyncResult(Generic[R]):
    """What `apply_async` returns. It can also be made of a job's id or handle."""

    @overload
    def __init__(self, id: JobHandle[R]) -> None: ...
    @overload
    def __init__(self: AsyncResult[Any], id: str | UUID) -> None: ...
    def __init__(self, id: JobHandle[R] | str | UUID) -> None:
        self.job: JobHandle[R] = id if isinstance(id, JobHandle) else default_client().job(str(id))
        """The handle with Orrery's own calls."""
        self.id = self.task_id = self.job.id

    def __str__(self) -> str:
        return self.id

    def __repr__(self) -> str:
        return f"<AsyncResult {self.id}>"

    @property
    def state(self) -> str:
        """`PENDING`, `STARTED`, `RETRY`, `SUCCESS`, `FAILURE` or `REVOKED`."""
        with _ignoring("not-found"):
            return _STATES.get(self.job.get().state, "PENDING")
        return "PENDING"

    status = state

    @property
    def result(self) -> R | JobNotCompletedError | None:
        """The result or the error, without waiting: `None` until the job has finished."""
        return self.get(0, propagate=False) if self.ready() else None

    info = result

    @property
    def traceback(self) -> str | None:
        """That of the job's last error."""
        with _ignoring("not-found"):
            return (self.job.get().error or {}).get("stack")
        return None

    def ready(self) -> bool:
        return self.state in ("SUCCESS", "FAILURE", "REVOKED")

    def successful(self) -> bool:
        return self.state == "SUCCESS"

    def failed(self) -> bool:
        return self.state == "FAILURE"

    @overload
    def get(self, timeout: float | None = None, propagate: Literal[True] = True) -> R: ...
    @overload
    def get(self, timeout: float | None = None, *, propagate: bool) -> R | JobNotCompletedError: ...
    def get(self, timeout: float | None = None, propagate: bool = True) -> R | JobNotCompletedError:
        """Waits as `JobHandle.result` does. Without `propagate`, it returns the job's error."""
        try:
            return self.job.result(timeout)
        except JobNotCompletedError as error:
            if propagate:
                raise
            return error

    wait = get

    def revoke(self, *, terminate: bool = False) -> None:
        """Cancels the job unless it has started; with `terminate`, unless it has finished."""
        with _ignoring("not-found", "conflict") if terminate else _ignoring("not-found"):
            self.job.cancel() if terminate else self.job.revoke()

    def forget(self) -> None:
        """Deletes the job if it has finished."""
        if self.ready():
            self.job.purge()


def revoke(
    ids: str | UUID | Iterable[str | UUID | None] | None, *, terminate: bool = False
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

"""Translates between jobs and the `TaskResult` of `django.tasks`.

A job's payload has the call. A node keeps the traceback only of the last error, and no error's
module, so a failing attempt stores both in the job's checkpoint.
"""

from __future__ import annotations

import dataclasses
import traceback
from collections.abc import Mapping, Sequence
from datetime import datetime
from typing import Any

from django.conf import settings
from django.tasks import Task, TaskResult, TaskResultStatus
from django.tasks.base import TaskError
from django.utils import timezone

from .._errors import AttemptTimeoutError, UnsendableError
from .._job import Job
from .._protocol.task_results import read_any_result

_ERRORS_MAX = 5
_TRACEBACK_CHARS_MAX = 8_000
"""So many errors of this length fit in a checkpoint."""

_CANCELLED = {"name": "JobCancelled", "message": "the job was cancelled"}
_FIELDS = {
    "args": list,
    "kwargs": dict,
    "backend": str,
    "priority": int,
    "enqueued_at": str,
    "run_after": str,
}
_STATUSES = {
    "running": TaskResultStatus("RUNNING"),
    "completed": TaskResultStatus("SUCCESSFUL"),
    "failed": TaskResultStatus("FAILED"),
    "cancelled": TaskResultStatus("FAILED"),
}


@dataclasses.dataclass(frozen=True)
class _NotStored:
    reason: str


class _Result(TaskResult):  # type: ignore[type-arg]
    """A task has succeeded even if its value is too large to store. Only reading that fails."""

    @property
    def return_value(self) -> Any:
        if isinstance(value := super().return_value, _NotStored):
            raise ValueError(value.reason)
        return value


def payload_of(task: Task[..., Any], args: object, kwargs: object) -> dict[str, Any]:
    _check_keys(task, [args, kwargs])
    payload = {
        "args": args,
        "kwargs": kwargs,
        "backend": task.backend,
        "priority": int(task.priority),
        "enqueued_at": aware(timezone.now()).isoformat(),
    }
    if task.run_after is not None:
        payload["run_after"] = aware(task.run_after).isoformat()
    return payload


def aware(moment: datetime) -> datetime:
    """Without `USE_TZ`, a project's times have no zone."""
    zone = timezone.get_default_timezone()
    return moment if timezone.is_aware(moment) else timezone.make_aware(moment, zone)


def call_in(payload: object) -> dict[str, Any] | None:
    """`None` if somebody has submitted a job of this name with another kind of payload."""
    call = {} if payload is None else payload
    if not isinstance(call, dict) or not call.keys() <= _FIELDS.keys():
        return None
    return call if all(isinstance(call[name], _FIELDS[name]) for name in call) else None


def new_result[**P, T](
    task: Task[P, T], job_id: str, queue: str, payload: object, **fields: Any
) -> TaskResult[P, T]:
    """Of a job that hasn't started, unless `fields` say otherwise."""
    call = call_in(payload) or {}
    backend: str = fields.get("backend", call.get("backend", task.backend))
    if backend not in settings.TASKS:
        backend = task.backend
    # `using` would refuse a queue that the job was moved to later.
    as_enqueued = _with(
        dataclasses.replace(task),
        backend=backend,
        queue_name=queue,
        priority=call.get("priority", task.priority),
        run_after=_time(call.get("run_after")),
    )
    result = _Result(
        task=as_enqueued,
        id=job_id,
        status=TaskResultStatus("READY"),
        enqueued_at=_time(call.get("enqueued_at")),
        started_at=None,
        last_attempted_at=None,
        finished_at=None,
        args=call.get("args", []),
        kwargs=call.get("kwargs", {}),
        backend=backend,
        errors=[],
        worker_ids=[],
    )
    return _with(result, **fields)


def result_of_job(task: Task[..., Any], job: Job, backend: str) -> TaskResult[..., Any]:
    history = job.raw.get("attempts", [])  # A test node has none.
    # An interrupted or lost attempt is repeated with its number, and the last one counts.
    ended = {attempt["number"]: attempt for attempt in history}
    nodes = [ended.get(number, job.raw).get("node") or "" for number in range(1, job.attempt + 1)]
    starts = [_time(attempt["startedAt"]) for attempt in history]
    if job.state == "running" or not starts:
        starts.append(_time(job.started_at))
    errors = {
        number: _stored_error(attempt["error"])
        for number, attempt in ended.items()
        if attempt["outcome"] in ("error", "timeout", "lost")
    }
    errors |= {note["attempt"]: _noted_error(note) for note in job.raw.get("checkpoint") or []}
    if job.state == "cancelled":
        errors[job.attempt + 1] = _stored_error(job.error or _CANCELLED)
    elif job.state == "failed" and job.error is not None:
        errors.setdefault(max([job.attempt, *errors]), _stored_error(job.error))
    return new_result(
        task,
        job.id,
        job.queue,
        job.payload,
        backend=backend,
        status=_STATUSES.get(job.state, TaskResultStatus("READY")),
        enqueued_at=_time((call_in(job.payload) or {}).get("enqueued_at", job.created_at)),
        started_at=starts[0],
        last_attempted_at=starts[-1],
        finished_at=_time(job.finished_at),
        errors=[errors[number] for number in sorted(errors)],
        worker_ids=nodes,
        _return_value=_returned(job),
    )


def with_error(notes: Sequence[Any] | None, attempt: int, error: BaseException) -> list[Any]:
    """The checkpoint after this attempt has failed."""
    kind = TimeoutError if isinstance(error, AttemptTimeoutError) else type(error)
    note = {
        "attempt": attempt,
        "class": f"{kind.__module__}.{kind.__qualname__}",
        "traceback": "".join(traceback.format_exception(error))[-_TRACEBACK_CHARS_MAX:],
    }
    earlier = [one for one in notes or [] if one["attempt"] != attempt]
    return [*earlier, note][-_ERRORS_MAX:]


def noted_errors(notes: Sequence[Any] | None) -> list[TaskError]:
    return [_noted_error(note) for note in notes or []]


def _check_keys(task: Task[..., Any], value: object) -> None:
    """Django lets through the keys that JSON would turn into text."""
    if isinstance(value, dict):
        if others := [key for key in value if not isinstance(key, str)]:
            raise UnsendableError(
                f"{task.module_path}: an argument has a dict with a key of type"
                f" {type(others[0]).__name__}, which would arrive as text. Use text as keys"
            )
        value = list(value.values())
    if isinstance(value, list):
        for item in value:
            _check_keys(task, item)


def _returned(job: Job) -> object:
    try:
        return read_any_result(job.result)
    except ValueError as error:
        return _NotStored(str(error))


def _with[T](frozen: T, **fields: Any) -> T:
    for name, value in fields.items():
        object.__setattr__(frozen, name, value)
    return frozen


def _noted_error(note: Mapping[str, Any]) -> TaskError:
    return TaskError(exception_class_path=note["class"], traceback=note["traceback"])


def _stored_error(report: Mapping[str, Any]) -> TaskError:
    path = "builtins.TimeoutError" if report["name"] == "TimeoutError" else "orrery.JobError"
    text = report.get("stack") or f"{report['name']}: {report['message']}\n"
    return TaskError(exception_class_path=path, traceback=text)


def _time(value: str | datetime | None) -> datetime | None:
    """As `timezone.now()` gives it in this project."""
    if value is None:
        return None
    moment = datetime.fromisoformat(value) if isinstance(value, str) else value
    zone = timezone.get_default_timezone()
    return moment if settings.USE_TZ else timezone.make_naive(moment, zone)

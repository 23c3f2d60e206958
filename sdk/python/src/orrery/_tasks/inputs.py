"""The first arguments of a task that follows others in a flow: their results, or an error.

The payload lacks them, and its field `$input` says where they come from: `result` is a source or a
list of such, and `error` is a source, each as `{"job": KEY, "name": TASK}`. With neither, the task
only needs its parents to have completed. `count` is the number of these arguments.

`$types` moves into `$input`, and is text.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from .._client.default_client import default_client
from .._errors import InvalidPayloadError, JobError, OrreryError
from .._handler.context.base import BaseContext, Parent
from .._handler.definition import Handler
from .._protocol.task_results import read_any_result
from .._values.crossing import read
from .._values.sameness import is_plain
from .._values.shapes import Shape
from .arguments import NOTES
from .flow_jobs import is_of_canvas

_INPUT = "$input"
_FORMAT = "input"
ERROR_ARGUMENTS = 3
"""A request, an exception and a traceback. A task without room for them gets the job's id."""


@dataclass(frozen=True)
class FailedRequest:
    """The job whose failure an error callback is told of."""

    id: str
    task: str


class CallWithInput(tuple[tuple[Any, ...], dict[str, Any]]):
    """A task's `args` and `kwargs`, with `...` for each argument that its input has yet to give."""

    input: Mapping[str, Any]


def with_input(payload: Any, input: Mapping[str, Any]) -> dict[str, Any]:
    notes = {"types": payload[NOTES]} if NOTES in payload else {}
    return {**payload, NOTES: _FORMAT, _INPUT: {**input, **notes}}


def has_input(payload: object) -> bool:
    return isinstance(payload, dict) and payload.get(NOTES) == _FORMAT


def without_input(payload: Any) -> tuple[dict[str, Any], dict[str, Any]]:
    """Reverses `with_input`. Raises `ValueError`."""
    input = payload.get(_INPUT)
    if not isinstance(input, dict) or input.get("count") not in (0, 1, ERROR_ARGUMENTS):
        raise ValueError(f"payload.{_INPUT} must be as a chain or a chord has written it")
    fields = {name: one for name, one in payload.items() if name not in (NOTES, _INPUT)}
    return fields | ({NOTES: input["types"]} if "types" in input else {}), input


def refuse_if_revoked(ctx: BaseContext, call: object) -> None:
    """A flow starts an error callback for a cancelled job too. Celery calls none."""
    if not is_of_canvas(ctx.job_id) or (
        isinstance(call, CallWithInput) and "error" not in call.input
    ):
        return
    if any(parent.state == "cancelled" for parent in ctx.parents.values()):
        message = "this error callback was not called, because its task was revoked"
        raise JobError(message, name="TaskRevoked", retryable=False)


class Inputs:
    """Reads the outcomes of a job's parents. `tasks` are those of this process, by their names."""

    def __init__(self, ctx: BaseContext, tasks: Mapping[str, Handler[Any, Any]]) -> None:
        self._flow_id = ctx.job_id.partition("/")[0]
        self._parents = ctx.parents
        self._tasks = tasks
        self._is_typed = True

    def arguments(self, input: Mapping[str, Any], first: Shape) -> tuple[Any, ...]:
        """`first`, the shape of the first parameter, reads the results of unknown tasks."""
        try:
            if "error" in input:
                return self._error(input["error"], input["count"])
            self._require_completed()
            if "result" not in input:
                return ()
            value = self._result(input["result"])
            is_read = self._is_typed or not is_plain(value)
            return (value if is_read else read(value, first, "the result before it"),)
        except KeyError, TypeError:
            message = f"payload.{_INPUT} must name jobs that this one follows in a flow"
            raise InvalidPayloadError(message, retryable=False) from None
        except ValueError as error:
            raise InvalidPayloadError(str(error), retryable=False) from None

    def _require_completed(self) -> None:
        """Names a failure rather than a job that was skipped for one."""
        others = [key for key, parent in self._parents.items() if parent.state != "completed"]
        if others:
            key = min(others, key=lambda key: self._parents[key].state == "skipped")
            parent = self._parent(key)
            ending = "failed" if parent.state == "failed" else f"was {parent.state}"
            reason = f": {parent.error['name']}: {parent.error['message']}" if parent.error else ""
            message = f"job {self._flow_id}/{key} {ending}{reason}"
            raise JobError(message, name="ChordError", retryable=False)

    def _result(self, source: Any) -> Any:
        if isinstance(source, list):
            return [self._result(one) for one in source]
        data = self._parent(source["job"]).result
        task = self._tasks.get(source["name"])
        self._is_typed = self._is_typed and task is not None
        try:
            return read_any_result(data) if task is None else task.read_result(data)
        except ValueError as error:
            raise ValueError(f"the result of {source['name']} can't be read: {error}") from None

    def _error(self, source: Mapping[str, str], count: int) -> tuple[Any, ...]:
        job_id = f"{self._flow_id}/{source['job']}"
        if count != ERROR_ARGUMENTS:
            return (job_id,)
        error = self._parent(source["job"]).error
        error = error or {"name": "JobCancelled", "message": f"job {job_id} was cancelled"}
        exception = JobError(error["message"], name=error["name"])
        return FailedRequest(job_id, source["name"]), exception, None

    def _parent(self, key: str) -> Parent:
        if not self._parents[key].omitted:
            return self._parents[key]
        job_id = f"{self._flow_id}/{key}"
        try:
            job = default_client().job(job_id).get()
        except OrreryError as error:
            raise JobError(
                f"the outcome of job {job_id} is too large to come with this job, and can't be"
                f" read: {error}. The worker's default client needs a key with the scope read"
            ) from error
        return Parent(job.state, job.result, job.error)

"""Submitted jobs as a test sees them, and how they are compared."""

from __future__ import annotations

import math
from collections.abc import Mapping
from datetime import datetime, timedelta
from typing import Any, NamedTuple

from .._client.calls import Submitted
from .._client.sync_client import Client, JobHandle
from .._handler.definition import Handler
from .._job import JobState
from .._protocol.options import _DURATIONS, _DURATIONS_WITHIN, job_request
from .._tasks.job_rules import is_time, moment_ms, snake_case
from .._tasks.task import Submitter, Task
from .._values.durations import milliseconds
from .._values.json_text import to_text
from .._values.parsing import parse
from ._stored_job import StoredJob, time_of

Named = Handler[Any, Any] | Submitter[..., Any] | str


class Waiting(NamedTuple):
    """A wait that a job's handler awaits."""

    kind: str
    """`sleep`, `signal`, `call` or `each`."""
    name: str
    until: datetime | None


class SubmittedJob(JobHandle[Any]):
    """The handle of a job on a test node, with what it was submitted with."""

    def __init__(self, client: Client, job: StoredJob, handler: Handler[Any, Any] | None) -> None:
        super().__init__(client, Submitted(job.id), handler)
        self.name = job.name
        self._job = job

    def __repr__(self) -> str:
        described = describe(self.name, self._handler, self.payload, self.options)
        return f"<{self.state} job {described}>"

    @property
    def payload(self) -> Any:
        """As its handler gets it. For a task: the arguments by name, with their defaults."""
        parsed = parse(self._job.payload)
        try:
            payload = parsed if self._handler is None else self._handler.read_payload(parsed)
        except ValueError:
            return parsed  # The job will fail, and say why.
        return _arguments(self._handler, *payload) if isinstance(self._handler, Task) else payload

    @property
    def options(self) -> dict[str, Any]:
        """Those that were given, with the queue and without the id. Durations are `timedelta`."""
        options = _read_options(self._job.request) | {"queue": self._job.queue}
        return {key: value for key, value in options.items() if key != "id"}

    @property
    def state(self) -> JobState:
        return self._job.shown_state

    @property
    def waiting_for(self) -> list[Waiting]:
        return [
            Waiting(
                one.terms["kind"],
                one.terms["name"],
                time_of(one.until_ms) if one.until_ms < math.inf else None,
            )
            for one in self._job.awaited
        ]


class Expected:
    """A submission that a test looks for."""

    def __init__(
        self,
        job: Named,
        handler: Handler[Any, Any] | None,
        args: tuple[object, ...],
        kwargs: Mapping[str, object],
    ) -> None:
        self.name = name_of(job)
        self._handler = handler
        self._payload: object
        options: Mapping[str, object]
        if isinstance(job, Submitter):
            self._payload, options = _arguments(job._task, args, kwargs), job._options
        elif len(args) <= 1:
            self._payload, options = args[0] if args else None, kwargs
        else:
            raise TypeError(f"{self.name} is not a task, so it takes one payload, and options")
        self._options = _read_options(job_request(self.name, options))
        if "metadata" not in options:  # Not that of a block around the assertion.
            self._options.pop("metadata", None)

    def __str__(self) -> str:
        return describe(self.name, self._handler, self._payload, self._options)

    def matches(self, job: SubmittedJob) -> bool:
        options = job.options | {"id": job.id}
        if any(value != options.get(key) for key, value in self._options.items()):
            return False
        try:
            as_json = parse(to_text(self._payload, "the payload"))
        except ValueError:  # Such as `unittest.mock.ANY`.
            return bool(self._payload == job.payload)
        return bool(self._payload == job.payload or as_json == parse(job._job.payload))


def name_of(job: Named) -> str:
    if isinstance(job, Submitter):
        return job._task.name
    if not isinstance(job, Handler | str):
        raise TypeError(f"{job!r} is not a task, a handler or a name")
    return job if isinstance(job, str) else job.name


def describe(name: str, handler: object, payload: Any, options: Mapping[str, Any]) -> str:
    """Like `send(user_id=7) with delay=0:05:00`."""
    is_call = isinstance(handler, Task) and isinstance(payload, dict)
    given = ", ".join(f"{k}={v!r}" for k, v in payload.items()) if is_call else repr(payload)
    more = ", ".join(f"{key}={value}" for key, value in options.items())
    return f"{name}({given}) with {more}" if more else f"{name}({given})"


def _arguments(task: Task[..., Any], args: Any, kwargs: Any) -> dict[str, Any]:
    return task._arguments.by_name(args, kwargs)


def _read_options(request: Mapping[str, Any], within: str = "") -> dict[str, Any]:
    options = {snake_case(key): value for key, value in request.items()}
    for key, value in options.items():
        if isinstance(value, Mapping) and key != "metadata":
            options[key] = _read_options(value, key)
        elif key == "run_at" or (key == "expires" and is_time(value)):
            options[key] = time_of(moment_ms(value, 0))
        elif key in _DURATIONS or (within, key) in _DURATIONS_WITHIN:
            options[key] = timedelta(milliseconds=milliseconds(value, key))
    options.pop("name", None)
    options.pop("trace_context", None)
    return options

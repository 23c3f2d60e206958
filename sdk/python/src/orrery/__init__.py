"""Client and worker for the Orrery job scheduler.

Each layer imports only those below it, and each package's `__init__.py` says where to begin:

    django             the Django app
    testing            a node in memory, for applications' tests
    _tasks, _worker    functions with `.delay`; the worker and its processes
    _trial             trial replays of waiting jobs
    _client            the clients
    _handler           handlers, attempts and replays
    _protocol          requests, reports and HTTP
    _values            Python values as JSON
    _errors, _job      exceptions, and a job as the API shows it

Only the worker and its helpers are imported lazily. The rest must not be: a first use under
freezegun would leave its `datetime` in `_values` for good.

PYTEST_DONT_REWRITE: so pytest, which finds fixtures here, doesn't warn if this was imported first.
"""

from ._client.async_client import AsyncClient, AsyncJobHandle
from ._client.calls import Outcome
from ._client.default_client import configure, default_client
from ._client.stream_events import StreamChunk, StreamDiscard, StreamEnd, StreamEvent, StreamJob
from ._client.stream_response import StreamResponse
from ._client.sync_client import Client, JobHandle
from ._client.transaction import submit_in, submit_in_async
from ._errors import (
    AttemptTimeoutError,
    ChildError,
    ContinueRefusedError,
    FieldError,
    InvalidPayloadError,
    JobError,
    JobNotCompletedError,
    OrreryError,
    ProcessDiedError,
    RefusedError,
    ReplayMismatchError,
    ReportRefusedError,
    SignalTimeoutError,
    StepRefusedError,
    StepTimeoutError,
    Stopped,
    Suspended,
    UnreachableError,
    UnsendableError,
    WaitRefusedError,
)
from ._handler.context.async_context import AsyncContext
from ._handler.context.base import BaseContext, JobLogHandler, Parent, current_context
from ._handler.context.current_step import AsyncCurrentStep, CurrentStep
from ._handler.context.fan_out import AsyncFanOut, Child, FanOut
from ._handler.context.step_types import Json, from_json
from ._handler.context.sync_context import Context, Pending
from ._handler.decorator import handler
from ._handler.definition import Handler
from ._handler.lists import CollectingHandler
from ._handler.middleware import Middleware
from ._handler.step_options import StepWith, Undo
from ._job import Collected, Job, JobFailure, JobState
from ._protocol.metadata import job_metadata
from ._protocol.options import NO_KEY, NewJob, Retry, SubmitOptions
from ._protocol.task_settings import Submission, configure_tasks
from ._stored_paths import keep_stored_paths as _keep_stored_paths
from ._tasks.canvas import Chain, chain
from ._tasks.celery_results import AsyncResult, GroupResult, revoke
from ._tasks.group import Chord, Group, GroupError, chord, group
from ._tasks.signature import Signature
from ._tasks.task import AsyncTask, Submitter, Task, task
from ._tasks.task_base import TaskBase
from ._values.durations import Duration
from ._version import __version__
lazy from ._tasks.discovery import discover
lazy from ._trial.report import ReplayedJob, ReplayReport
lazy from ._worker.worker import Worker

_keep_stored_paths()

__all__ = [
    "NO_KEY",
    "AsyncClient",
    "AsyncContext",
    "AsyncCurrentStep",
    "AsyncFanOut",
    "AsyncJobHandle",
    "AsyncResult",
    "AsyncTask",
    "AttemptTimeoutError",
    "BaseContext",
    "Chain",
    "Child",
    "ChildError",
    "Chord",
    "Client",
    "Collected",
    "CollectingHandler",
    "Context",
    "ContinueRefusedError",
    "CurrentStep",
    "Duration",
    "FanOut",
    "FieldError",
    "Group",
    "GroupError",
    "GroupResult",
    "Handler",
    "InvalidPayloadError",
    "Job",
    "JobError",
    "JobFailure",
    "JobHandle",
    "JobLogHandler",
    "JobNotCompletedError",
    "JobState",
    "Json",
    "Middleware",
    "NewJob",
    "OrreryError",
    "Outcome",
    "Parent",
    "Pending",
    "ProcessDiedError",
    "RefusedError",
    "ReplayMismatchError",
    "ReplayReport",
    "ReplayedJob",
    "ReportRefusedError",
    "Retry",
    "SignalTimeoutError",
    "Signature",
    "StepRefusedError",
    "StepTimeoutError",
    "StepWith",
    "Stopped",
    "StreamChunk",
    "StreamDiscard",
    "StreamEnd",
    "StreamEvent",
    "StreamJob",
    "StreamResponse",
    "Submission",
    "SubmitOptions",
    "Submitter",
    "Suspended",
    "Task",
    "TaskBase",
    "Undo",
    "UnreachableError",
    "UnsendableError",
    "WaitRefusedError",
    "Worker",
    "__version__",
    "chain",
    "chord",
    "configure",
    "configure_tasks",
    "current_context",
    "default_client",
    "discover",
    "from_json",
    "group",
    "handler",
    "job_metadata",
    "revoke",
    "submit_in",
    "submit_in_async",
    "task",
]

"""Client and worker for the Orrery job scheduler.

PYTEST_DONT_REWRITE: so pytest, which finds fixtures here, doesn't warn if this was imported first.
"""

from ._async_client import AsyncClient, AsyncJobHandle
from ._async_context import AsyncContext
from ._calls import Outcome
from ._celery_results import AsyncResult, revoke
from ._client import Client, JobHandle
from ._context import BaseContext, JobLogHandler, Parent, current_context
from ._current_step import AsyncCurrentStep, CurrentStep
from ._default_client import configure, default_client
from ._discovery import discover
from ._durations import Duration
from ._errors import (
    AttemptTimeoutError,
    ChildError,
    ContinueRefusedError,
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
from ._fan_out import AsyncFanOut, Child, FanOut
from ._group import Group, GroupError, group
from ._handler import Handler, handler
from ._job import Job, JobState
from ._metadata import job_metadata
from ._middleware import Middleware
from ._options import NewJob, Retry, SubmitOptions
from ._step_options import Undo
from ._step_types import Json, from_json
from ._sync_context import Context, Pending
from ._task import AsyncTask, Submitter, Task, task
from ._task_base import TaskBase
from ._task_settings import configure_tasks
from ._transaction import submit_in, submit_in_async
from ._trial.report import ReplayedJob, ReplayReport
from ._version import __version__
from ._worker import Worker

__all__ = [
    "AsyncClient",
    "AsyncContext",
    "AsyncCurrentStep",
    "AsyncFanOut",
    "AsyncJobHandle",
    "AsyncResult",
    "AsyncTask",
    "AttemptTimeoutError",
    "BaseContext",
    "Child",
    "ChildError",
    "Client",
    "Context",
    "ContinueRefusedError",
    "CurrentStep",
    "Duration",
    "FanOut",
    "Group",
    "GroupError",
    "Handler",
    "InvalidPayloadError",
    "Job",
    "JobError",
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
    "StepRefusedError",
    "StepTimeoutError",
    "Stopped",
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

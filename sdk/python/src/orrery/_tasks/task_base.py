"""The hooks of a task's `base`, with the names and arguments that they have in Celery."""

from __future__ import annotations

import contextlib
import copy
import inspect
import traceback
import weakref
from collections import ChainMap
from dataclasses import dataclass
from typing import Any

from .._handler.context.base import BaseContext
from .._handler.definition import Handler
from .._handler.middleware import Middleware

_HOOKS = ("before_start", "on_success", "on_retry", "on_failure", "after_return")
_CELERY_ONLY = frozenset(
    {"__call__", "run", "apply_async", "delay", "retry", "autoretry_for", "max_retries"}
    | {"retry_kwargs", "retry_backoff", "default_retry_delay", "acks_late", "rate_limit"}
    | {"queue", "priority", "expires", "time_limit", "soft_time_limit"}
)


class TaskBase:
    """Override the hooks that you need, and pass the class as a task's `base`.

    Each task has one instance. All hooks but `before_start` are events, like those of middleware.
    Write them with `def`, because they are never awaited.
    """

    name: str
    """The task's name."""

    def before_start(self, task_id: str, args: Any, kwargs: Any) -> None:
        """Before each attempt, inside all middleware. If it raises, the attempt fails."""

    def on_success(self, retval: Any, task_id: str, args: Any, kwargs: Any) -> None:
        """The job has completed."""

    def on_retry(self, exc: Any, task_id: str, args: Any, kwargs: Any, einfo: Any) -> None:
        """The attempt has failed, and another will follow."""

    def on_failure(self, exc: Any, task_id: str, args: Any, kwargs: Any, einfo: Any) -> None:
        """The job has failed for good."""

    def after_return(
        self, status: str, retval: Any, task_id: str, args: Any, kwargs: Any, einfo: Any
    ) -> None:
        """After `on_success` or `on_failure`, with the status `SUCCESS` or `FAILURE`."""


@dataclass(frozen=True)
class _ErrorInfo:
    exception: BaseException

    @property
    def traceback(self) -> str:
        return "".join(traceback.format_exception(self.exception))

    def __str__(self) -> str:
        return self.traceback


def base_for(task: Handler[Any, Any], kind: object) -> TaskBase:
    if not (isinstance(kind, type) and issubclass(kind, TaskBase)):
        raise TypeError(f"the base of {task.name} must be a class derived from orrery.TaskBase")
    if task.is_async:
        raise TypeError(f"a base would block the event loop of {task.name}: use middleware")
    if unused := _CELERY_ONLY.intersection(dir(kind)):
        raise TypeError(
            f"{kind.__name__}.{min(unused)} would have no effect, because a base has only hooks:"
            " use the arguments of @task, or middleware"
        )
    for hook in _HOOKS:
        if inspect.iscoroutinefunction(getattr(kind, hook)):
            raise TypeError(
                f"{kind.__name__}.{hook} would never run, because the hooks of a base aren't"
                " awaited: write it with def, or use orrery.Middleware, whose events may be async"
            )
    base = kind()
    base.name = task.name
    return base


class BaseEvents(Middleware):
    """Calls the hooks of one task's base."""

    def __init__(self, task: Handler[Any, Any], base: TaskBase) -> None:
        self._task = task
        self._base = base
        self._arguments: weakref.WeakKeyDictionary[BaseContext, Any] = weakref.WeakKeyDictionary()

    def before_start(self, ctx: BaseContext, args: Any, kwargs: Any) -> None:
        """Copies the arguments for the events: the task may change or destroy them."""
        copies = {name: _copy_of(value) for name, value in kwargs.items()}
        self._arguments[ctx] = tuple(map(_copy_of, args)), ChainMap(copies, kwargs)
        self._base.before_start(ctx.job_id, args, kwargs)

    def on_completed(self, ctx: BaseContext, result: Any) -> None:
        call = self._call(ctx)
        self._base.on_success(result, *call)
        self._base.after_return("SUCCESS", result, *call, None)

    def on_retry(self, ctx: BaseContext, error: BaseException) -> None:
        self._base.on_retry(error, *self._call(ctx), _ErrorInfo(error))

    def on_failed(self, ctx: BaseContext, error: BaseException) -> None:
        call, info = self._call(ctx), _ErrorInfo(error)
        self._base.on_failure(error, *call, info)
        self._base.after_return("FAILURE", error, *call, info)

    def _call(self, ctx: BaseContext) -> tuple[str, Any, Any]:
        args, kwargs = self._arguments.pop(ctx, None) or self._read_again(ctx)
        return ctx.job_id, args, dict(kwargs)

    def _read_again(self, ctx: BaseContext) -> Any:
        """The attempt has failed before the task was called, or its process has died."""
        with contextlib.suppress(Exception):
            return self._task.read_payload(ctx.payload)
        return (), {}


def _copy_of(argument: object) -> object:
    with contextlib.suppress(Exception):  # It may hold a lock or an open file.
        return copy.deepcopy(argument)
    return argument

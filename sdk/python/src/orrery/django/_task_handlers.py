"""Runs the functions of `django.tasks` as handlers."""

from __future__ import annotations

import contextlib
import inspect
import json
import os
import socket
from contextvars import ContextVar
from datetime import datetime
from typing import Any

from django.tasks import Task, TaskContext, TaskResult, TaskResultStatus
from django.tasks.signals import task_finished, task_started
from django.utils import timezone
from django.utils.json import normalize_json

from .._errors import InvalidPayloadError, ReportRefusedError, Stopped
from .._handler.context.async_context import AsyncContext
from .._handler.context.base import BaseContext, value_bytes_max
from .._handler.context.sync_context import Context
from .._handler.definition import Handler
from .._handler.middleware import Middleware
from .._protocol.task_results import write_task_result
from .._values.shapes import ANY
from ._discovery import import_tasks, loaded
from ._results import call_in, new_result, noted_errors, with_error

_FAILURES = (Exception, SystemExit, KeyboardInterrupt)
_handlers: dict[str, TaskHandler] = {}
"""A job's name is only ever looked up here, so no job can make a process import a module."""
_started_at: ContextVar[datetime | None] = ContextVar("orrery_task_start", default=None)


class TaskHandler(Handler[Any, Any]):
    def __init__(self, task: Task[..., Any]) -> None:
        self.task = task
        run = self._run_async if inspect.iscoroutinefunction(task.func) else self._run
        declared = {"queue": task.queue_name, "retry": {"attempts": 1}}
        super().__init__(run, task.module_path, declared)

    def _run(self, ctx: Context, payload: Any) -> Any:
        result = self._start(ctx)
        try:
            task_started.send(_sender(result), task_result=result)
            return normalize_json(self._call(result))
        except _FAILURES as error:
            with contextlib.suppress(ReportRefusedError, Stopped):
                ctx.checkpoint(with_error(ctx.last_checkpoint, ctx.attempt, error), keep_late=True)
            raise

    async def _run_async(self, ctx: AsyncContext, payload: Any) -> Any:
        result = self._start(ctx)
        try:
            await task_started.asend(_sender(result), task_result=result)
            return normalize_json(await self._call(result))
        except _FAILURES as error:
            with contextlib.suppress(ReportRefusedError, Stopped):
                await ctx.checkpoint(
                    with_error(ctx.last_checkpoint, ctx.attempt, error), keep_late=True
                )
            raise

    def _write_result(self, result: object) -> object:
        as_json = json.loads(json.dumps(result))  # Django leaves keys that aren't text.
        return write_task_result(as_json, ANY, self.name, value_bytes_max())

    def _start(self, ctx: BaseContext) -> TaskResult[..., Any]:
        if call_in(ctx.payload) is None:
            message = f'the payload of {self.name} must be like {{"args": [7], "kwargs": {{}}}}'
            raise InvalidPayloadError(message, retryable=False)
        _started_at.set(timezone.now())
        return self.result(ctx, TaskResultStatus("RUNNING"))

    def _call(self, result: TaskResult[..., Any]) -> Any:
        context = [TaskContext(task_result=result)] if self.task.takes_context else []
        return self.task.func(*context, *result.args, **result.kwargs)

    def result(
        self, ctx: BaseContext, status: TaskResultStatus, **fields: Any
    ) -> TaskResult[..., Any]:
        """As far as the worker knows it."""
        known = {
            "status": status,
            "started_at": _started_at.get(),
            "last_attempted_at": _started_at.get(),
            "worker_ids": [f"{socket.gethostname()}:{os.getpid()}"] * ctx.attempt,
            "errors": noted_errors(ctx.last_checkpoint),
        }
        return new_result(self.task, ctx.job_id, ctx.queue, ctx.payload, **known | fields)


class FinishedSignal(Middleware):
    """Sends `task_finished` once the node has stored the end, and so also after a time-out."""

    def on_completed(self, ctx: BaseContext, result: Any) -> None:
        self._send(ctx, TaskResultStatus("SUCCESSFUL"), _return_value=result)

    def on_failed(self, ctx: BaseContext, error: BaseException) -> None:
        errors = noted_errors(with_error(ctx.last_checkpoint, ctx.attempt, error))
        stack = error.__traceback__
        try:
            raise error  # Receivers find it in `sys.exc_info()`.
        except BaseException:
            error.__traceback__ = stack
            self._send(ctx, TaskResultStatus("FAILED"), errors=errors)

    def _send(self, ctx: BaseContext, status: TaskResultStatus, **fields: Any) -> None:
        if (handler := _handlers.get(ctx.name)) is not None:
            result = handler.result(ctx, status, finished_at=timezone.now(), **fields)
            task_finished.send(_sender(result), task_result=result)


def handler_of(task: Task[..., Any]) -> TaskHandler:
    handler = _handlers.get(task.module_path)
    if handler is None or handler.task.func is not task.func:
        handler = _handlers[task.module_path] = TaskHandler(task)
    return handler


def all_handlers() -> list[TaskHandler]:
    """Also for the tasks of other backends, which `using` can send to this one."""
    for task in loaded(Task):
        handler_of(task)
    return list(_handlers.values())


def find_handler(name: str) -> TaskHandler | None:
    if name not in _handlers:
        import_tasks()
        all_handlers()
    return _handlers.get(name)


def _sender(result: TaskResult[..., Any]) -> type:
    return type(result.task.get_backend())

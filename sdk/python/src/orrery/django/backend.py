"""A backend for `django.tasks`, from Django 6.0 on."""

from __future__ import annotations

import bisect
from typing import Any, ParamSpec, TypeVar, cast

from django.apps import apps
from django.core import checks
from django.tasks import Task, TaskResult
from django.tasks.backends.base import BaseTaskBackend
from django.tasks.exceptions import TaskResultDoesNotExist
from django.tasks.signals import task_enqueued
from django.utils.json import normalize_json

from .._client.default_client import default_client
from .._client.hidden_values import require_values
from .._errors import RefusedError, UnsendableError
from .._handler.definition import allows_retries
from .._protocol.options import JobDefaults, SubmitOptions
from .._tasks.submissions import with_parent_key
from ._results import aware, new_result, payload_of, result_of_job
from ._settings import Advice, unchecked
from ._task_handlers import find_handler, handler_of

__all__ = ["OrreryBackend"]

P = ParamSpec("P")
R = TypeVar("R")

_PRIORITY_STEPS = (-49, -9, 0, 1, 2, 5, 10, 50, 100)
"""Django's priorities at which Orrery's 1 to 9 begin. Projects mostly use those near 0."""
_OPTIONS = (
    "retry",
    "timeout",
    "delivery",
    *sorted(JobDefaults.__annotations__.keys() - {"priority"}),
)
"""A task has its own queue and priority."""


class OrreryBackend(BaseTaskBackend):
    """Enqueues tasks as jobs, at the node that the setting `ORRERY` names."""

    supports_defer = True
    supports_async_task = True
    supports_get_result = True
    supports_priority = True

    def validate_task(self, task: Task[..., Any]) -> None:
        super().validate_task(task)
        handler_of(task)  # Django calls this for each task that is declared.

    def enqueue(self, task: Task[P, R], args: Any, kwargs: Any) -> TaskResult[P, R]:
        self.validate_task(task)
        payload = payload_of(task, normalize_json(args), normalize_json(kwargs))
        options = cast(SubmitOptions, dict(self.options))
        options["queue"] = task.queue_name
        options["priority"] = bisect.bisect_right(_PRIORITY_STEPS, task.priority)
        if task.run_after is not None:
            options["run_at"] = aware(task.run_after)
        job = default_client().submit(handler_of(task), payload, **with_parent_key(options))
        result = new_result(task, job.id, task.queue_name, payload)
        task_enqueued.send(type(self), task_result=result)
        return result

    def get_result(self, result_id: str) -> TaskResult[..., Any]:
        try:
            job = default_client().job(result_id).get()
        except (RefusedError, UnsendableError) as error:
            if isinstance(error, RefusedError) and error.status not in (400, 404, 414, 422):
                raise
            raise TaskResultDoesNotExist(result_id) from None
        if (handler := find_handler(job.name)) is None:
            raise TaskResultDoesNotExist(f"the job {job.id} is no task of this project")
        require_values(job, "get_result")
        return result_of_job(handler.task, job, self.alias)

    def check(self, **kwargs: Any) -> list[checks.CheckMessage]:
        errors: list[checks.CheckMessage] = [
            checks.Error(
                f'TASKS["{self.alias}"]["OPTIONS"] has no key "{name}".',
                f"The keys are {', '.join(_OPTIONS)}.",
                id="orrery.E003",
            )
            for name in self.options
            if name not in _OPTIONS
        ]
        if not apps.is_installed("orrery.django"):
            message = f'TASKS["{self.alias}"] needs "orrery.django" in INSTALLED_APPS.'
            errors.append(checks.Error(message, id="orrery.E004"))
        return errors + self._ignored_settings()

    def _ignored_settings(self) -> list[checks.CheckMessage]:
        """The keys of `ORRERY` that would change how often these tasks run, if they applied."""
        retries = allows_retries(self.options.get("retry"))
        is_ignored = {
            "delivery": unchecked("DELIVERY") == "at-most-once" and not retries,
            "retry": allows_retries(unchecked("RETRY")),
        }
        return [
            Advice(
                f'ORRERY["{name.upper()}"] doesn\'t apply to the tasks of TASKS["{self.alias}"].',
                f'Set "{name}" in the "OPTIONS" of that backend.',
                id="orrery.I003",
            )
            for name in is_ignored
            if is_ignored[name] and name not in self.options
        ]

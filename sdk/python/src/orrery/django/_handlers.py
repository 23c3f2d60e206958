"""All handlers of a project. Modules that need Django 6.0 are imported only where it is there."""

from typing import Any

import django

from .._handler.definition import Handler, declared_tasks
from .._handler.middleware import Middleware
from ._discovery import import_tasks, loaded


def find_handlers() -> list[Handler[Any, Any]]:
    """Those of `import_tasks` and of other imported modules, and `django.tasks`."""
    found = [*import_tasks(), *loaded(Handler), *declared_tasks()]
    if _has_backend():
        from ._task_handlers import all_handlers

        found += all_handlers()
    return list(dict.fromkeys(found))


def task_signals() -> list[Middleware]:
    """The middleware that `django.tasks` needs, in the versions of Django that have it."""
    if not _has_backend():
        return []
    from ._task_handlers import FinishedSignal

    return [FinishedSignal()]


def _has_backend() -> bool:
    if django.VERSION < (6, 0):
        return False
    from django.tasks import task_backends

    from .backend import OrreryBackend

    return any(isinstance(backend, OrreryBackend) for backend in task_backends.all())

"""Finds the tasks of a project."""

import sys
from typing import Any, TypeVar

import django
from django.apps import apps
from django.utils.module_loading import module_has_submodule

from .._discovery import discover, instances_in
from .._handler import Handler
from .._middleware import Middleware
from .._task import declared_tasks
from ._settings import setting

T = TypeVar("T")


def import_tasks() -> list[Handler[Any, Any]]:
    """Imports the module `tasks` of each app, and those of `IMPORTS`."""
    configs = apps.get_app_configs()
    names = [f"{app.name}.tasks" for app in configs if module_has_submodule(app.module, "tasks")]
    excluded = setting("EXCLUDE") or ()
    return discover(*[name for name in names if name not in excluded], *setting("IMPORTS") or ())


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


def loaded(kind: type[T]) -> list[T]:
    """The instances at the top level of the project's modules, as far as these are imported."""
    roots = [*(app.name for app in apps.get_app_configs()), *(setting("IMPORTS") or ())]
    prefixes = tuple(f"{root}." for root in roots)
    modules = [
        module
        for name, module in list(sys.modules.items())
        if f"{name}.".startswith(prefixes) and module is not None
    ]
    return instances_in(modules, kind)


def _has_backend() -> bool:
    if django.VERSION < (6, 0):
        return False
    from django.tasks import task_backends

    from .backend import OrreryBackend

    return any(isinstance(backend, OrreryBackend) for backend in task_backends.all())

"""Finds the tasks of a project."""

import sys
from typing import Any

from django.apps import apps
from django.utils.module_loading import module_has_submodule

from .._handler.definition import Handler
from .._tasks.discovery import discover, instances_in
from ._settings import setting


def import_tasks() -> list[Handler[Any, Any]]:
    """Imports the module `tasks` of each app, and those of `IMPORTS`."""
    configs = apps.get_app_configs()
    names = [f"{app.name}.tasks" for app in configs if module_has_submodule(app.module, "tasks")]
    excluded = setting("EXCLUDE") or ()
    included = [name for name in names if name not in excluded]
    return discover(*included, *setting("IMPORTS") or (), imported=False)


def loaded[T](kind: type[T]) -> list[T]:
    """The instances at the top level of the project's modules, as far as these are imported."""
    roots = [*(app.name for app in apps.get_app_configs()), *(setting("IMPORTS") or ())]
    prefixes = tuple(f"{root}." for root in roots)
    modules = [
        module
        for name, module in list(sys.modules.items())
        if f"{name}.".startswith(prefixes) and module is not None
    ]
    return instances_in(modules, kind)

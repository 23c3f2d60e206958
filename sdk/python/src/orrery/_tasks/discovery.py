"""Finds the handlers and tasks of modules, and the classes of middleware by their names."""

import importlib
import pkgutil
from collections.abc import Iterable, Iterator
from types import ModuleType
from typing import Any

from .._handler.definition import Handler, declared_tasks
from .._handler.middleware import Middleware

_SKIPPED = frozenset({"__main__", "conftest", "migrations", "test", "tests"})


def discover(*module_names: str, imported: bool | None = None) -> list[Handler[Any, Any]]:
    """Imports the modules, and returns their tasks, and the handlers at their top level.

    Of a package, it imports all modules but its tests, its migrations and `__main__`.

    Args:
        imported: whether to add the tasks of all other modules that are imported, as
            `orrery-worker` does. By default they are left out, and a `Worker` without them warns.
    """
    modules = {
        module.__name__: module
        for name in module_names
        for module in _with_submodules(importlib.import_module(name))
    }
    found = instances_in(modules.values(), Handler)
    for task in declared_tasks():
        if imported or task.function.__module__ in modules:
            found.append(task)
        elif imported is None and task not in found:
            task._is_left_out = True
    return list(dict.fromkeys(found))


def instances_in[T](modules: Iterable[ModuleType], kind: type[T]) -> list[T]:
    """Those at the top level of the modules."""
    return [
        value
        for module in modules
        for value in list(vars(module).values())
        # `isinstance` would evaluate lazy objects, such as Django's settings and Flask's request.
        if issubclass(type(value), kind)
    ]


def load_middleware(path: str) -> Middleware:
    """The instance at a path such as `shop.jobs.Audit`, or a new one of the class there."""
    try:
        found = pkgutil.resolve_name(path)
    except (ImportError, AttributeError) as error:
        raise ValueError(f"the middleware {path} can't be imported: {error}") from error
    if isinstance(found, type) and issubclass(found, Middleware):
        return found()
    if not isinstance(found, Middleware):
        raise TypeError(f"{path} is not middleware: derive its class from orrery.Middleware")
    return found


def _with_submodules(module: ModuleType) -> Iterator[ModuleType]:
    yield module
    for _, name, _ in pkgutil.iter_modules(vars(module).get("__path__", [])):
        if name not in _SKIPPED and not name.startswith("test_"):
            yield from _with_submodules(importlib.import_module(f"{module.__name__}.{name}"))

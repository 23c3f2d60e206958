"""Finds the handlers and tasks of modules, and the classes of middleware by their names."""

import importlib
import pkgutil
from collections.abc import Iterator
from types import ModuleType
from typing import Any

from ._handler import Handler
from ._middleware import Middleware

_SKIPPED = frozenset({"__main__", "conftest", "migrations", "setup", "test", "tests"})


def discover(*module_names: str) -> list[Handler[Any, Any]]:
    """Imports the modules, and returns the handlers and tasks at their top level.

    Of a package, it imports all modules but its tests, its migrations and `__main__`.
    """
    found = (
        value
        for name in module_names
        for module in _with_submodules(importlib.import_module(name))
        for value in list(vars(module).values())
        # `isinstance` would evaluate lazy objects, such as Django's settings and Flask's request.
        if issubclass(type(value), Handler)
    )
    return list(dict.fromkeys(found))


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
        if name not in _SKIPPED and not name.startswith("test_") and not name.endswith("_test"):
            yield from _with_submodules(importlib.import_module(f"{module.__name__}.{name}"))

"""The application's code that runs around attempts, and after them."""

from __future__ import annotations

import contextlib
import inspect
from collections.abc import Awaitable, Callable, Iterable
from contextlib import AbstractAsyncContextManager, AbstractContextManager
from typing import Any

from .context.base import BaseContext
from .hooks import NO_HOOKS, Hooks


class Middleware:
    """Override the methods that you need, and pass an instance to the worker.

    The three events come when the node has stored the attempt's end. They may be `async def`. If
    one raises, that is logged, and the job stays as it is.
    """

    def around(
        self, ctx: BaseContext
    ) -> AbstractContextManager[object] | AbstractAsyncContextManager[object]:
        """A context manager around each attempt, in its thread or task."""
        return contextlib.nullcontext()

    def on_completed(self, ctx: BaseContext, result: Any) -> Awaitable[object] | None:
        """The job has completed."""
        return None

    def on_retry(self, ctx: BaseContext, error: BaseException) -> Awaitable[object] | None:
        """The attempt has failed or timed out, and another will follow."""
        return None

    def on_failed(self, ctx: BaseContext, error: BaseException) -> Awaitable[object] | None:
        """The job has failed for good."""
        return None

    def on_process_start(self) -> None:
        """With `processes`: runs in each child process, before its first job."""

    def on_process_stop(self) -> None:
        """With `processes`: runs in a child process that ends in order."""

    def _before_failure_log(self, ctx: BaseContext, error: BaseException) -> None:
        """As `on_failed`, but before the failure is logged."""


def hooks_of(middleware: Iterable[Middleware]) -> Hooks:
    """Raises `TypeError` for anything that isn't valid middleware."""
    given = [_checked(one) for one in middleware]

    def methods(name: str) -> list[Callable[..., Any]]:
        found = [getattr(one, name) for one in given]
        default = getattr(Middleware, name)
        return [one for one in found if getattr(one, "__func__", None) is not default]

    return Hooks(**{name: methods(name) for name in vars(NO_HOOKS)})


def _checked(one: object) -> Middleware:
    if isinstance(one, type) and issubclass(one, Middleware):
        raise TypeError(f"middleware must be an instance: write {one.__name__}()")
    if not isinstance(one, Middleware):
        raise TypeError(f"{one!r} is not middleware: derive its class from orrery.Middleware")
    name = type(one).__name__
    if inspect.isgeneratorfunction(one.around) or inspect.isasyncgenfunction(one.around):
        raise TypeError(f"{name}.around needs @contextlib.contextmanager, or @asynccontextmanager")
    for method in (one.around, one.on_process_start, one.on_process_stop):
        if inspect.iscoroutinefunction(method):
            raise TypeError(f"{name}.{method.__name__} must be written with def, not async def")
    for method_name in dir(type(one)):
        if method_name.startswith("on_") and not hasattr(Middleware, method_name):
            known = ", ".join(other for other in vars(Middleware) if other.startswith("on_"))
            raise TypeError(f"{name}.{method_name} would never be called. The events are {known}")
    return one

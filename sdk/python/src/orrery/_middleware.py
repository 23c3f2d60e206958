"""The application's code that runs around attempts, and after them."""

from __future__ import annotations

import contextlib
import inspect
from collections.abc import Awaitable, Callable, Iterable
from contextlib import AbstractAsyncContextManager, AbstractContextManager
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from ._context import BaseContext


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


class Hooks:
    """The methods that a list of middleware overrides, in its order."""

    def __init__(self, middleware: Iterable[Middleware] = ()) -> None:
        given = [_checked(one) for one in middleware]

        def methods(name: str) -> list[Callable[..., Any]]:
            found = [getattr(one, name) for one in given]
            default = getattr(Middleware, name)
            return [one for one in found if getattr(one, "__func__", None) is not default]

        self.around = methods("around")
        self.on_completed = methods("on_completed")
        self.on_retry = methods("on_retry")
        self.on_failed = methods("on_failed")
        self._before_failure_log = methods("_before_failure_log")
        self.on_process_start = methods("on_process_start")
        self.on_process_stop = methods("on_process_stop")

    def plus(self, last: Middleware) -> Hooks:
        joined = Hooks([last])
        for name, methods in vars(joined).items():
            methods[:0] = getattr(self, name)
        return joined


NO_HOOKS = Hooks()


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

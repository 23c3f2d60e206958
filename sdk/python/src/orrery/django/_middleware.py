"""Does around a job what Django does around a request."""

import contextlib
import functools
import inspect
from collections.abc import Callable, Iterable, Iterator
from contextlib import AbstractAsyncContextManager, AbstractContextManager
from typing import Any

from django.utils import timezone, translation

from .._handler.context.async_context import AsyncContext
from .._handler.context.base import BaseContext
from .._handler.definition import Handler
from .._handler.hooks import Hooks
from .._handler.middleware import Middleware, hooks_of
from ._connections import close_connections, fresh_connections, own_connections

_EVENTS = ("on_completed", "on_retry", "on_failed")


def worker_middleware(others: Iterable[Middleware]) -> list[Middleware]:
    return [_Connections(), DefaultLocale(), *(_WithConnections(hooks_of([one])) for one in others)]


def give_bases_connections(handlers: Iterable[Handler[Any, Any]]) -> None:
    """The hooks of a task's base are events, too."""
    for handler in handlers:
        if handler._hooks is not None:
            handler._hooks = hooks_of([_WithConnections(handler._hooks)])


class DefaultLocale(Middleware):
    """A job starts with the project's language and time zone, and keeps its own to itself."""

    @contextlib.contextmanager
    def around(self, ctx: BaseContext) -> Iterator[None]:
        with translation.override(None), timezone.override(None):
            translation.deactivate()
            yield


class _Connections(Middleware):
    def around(
        self, ctx: BaseContext
    ) -> AbstractContextManager[None] | AbstractAsyncContextManager[None]:
        return own_connections() if isinstance(ctx, AsyncContext) else fresh_connections()

    def on_process_stop(self) -> None:
        close_connections()


class _WithConnections(Middleware):
    """Other middleware. Its events come after the attempt, and so need a clean-up of their own."""

    def __init__(self, inner: Hooks) -> None:
        for name, overridden in vars(inner).items():
            for method in overridden:
                setattr(self, name, _with_connections(method) if name in _EVENTS else method)


def _with_connections(listener: Callable[..., Any]) -> Callable[..., Any]:
    async def call_async(ctx: BaseContext, value: object) -> None:
        async with own_connections():
            await listener(ctx, value)

    if inspect.iscoroutinefunction(listener):
        return functools.wraps(listener)(call_async)
    return fresh_connections()(listener)

"""The `handler` decorator."""

from __future__ import annotations

import functools
import inspect
import typing
from collections.abc import Callable, Coroutine, Mapping
from typing import TYPE_CHECKING, Any, Generic, TypeVar, overload

from ._durations import Duration, milliseconds
from ._json import convert
from ._options import Retry, for_api

if TYPE_CHECKING:
    from ._async_context import AsyncContext
    from ._sync_context import Context

P = TypeVar("P")
R = TypeVar("R")


class Handler(Generic[P, R]):
    """A function that runs jobs with a payload `P` and a result `R`. Made by `handler`."""

    def __init__(
        self, function: Callable[..., Any], name: str | None, declared: Mapping[str, Any]
    ) -> None:
        self.__doc__ = function.__doc__
        self.function = function
        """The undecorated function."""
        self.name: str = name or function.__name__
        self.queue: str | None = declared.get("queue")
        self.is_async = inspect.iscoroutinefunction(function)
        self.grace_seconds = milliseconds(declared.get("grace", "5s"), "grace") / 1000
        self.declaration = for_api({"name": self.name, **declared})
        self._read_signature()

    def __repr__(self) -> str:
        return f"<Handler {self.name}>"

    def run(self, ctx: Any, payload: P) -> Any:
        """Calls the function with what `read_payload` returned."""
        return self.function(ctx, payload)

    def read_payload(self, value: object) -> P:
        """Parsed JSON as the type of the function's second parameter."""
        return typing.cast(P, convert(value, self._payload_type, "payload"))

    def read_result(self, value: object) -> R:
        """Parsed JSON as the function's return type."""
        return typing.cast(R, convert(value, self._result_type, "result"))

    def _read_signature(self) -> None:
        signature = inspect.signature(self.function)
        try:
            signature.bind(None, None)
        except TypeError:
            raise TypeError(f"the handler {self.name} must take (ctx, payload)") from None
        self._payload_name = list(signature.parameters)[:2][-1]

    @functools.cached_property
    def _payload_type(self) -> Any:
        return self._annotation(self._payload_name)

    @functools.cached_property
    def _result_type(self) -> Any:
        return self._annotation("return")

    def _annotation(self, name: str) -> Any:
        """Resolves only this one, because others may be imported for type checkers alone."""
        function = inspect.unwrap(self.function)

        def holder() -> None: ...

        holder.__annotations__ = {name: getattr(function, "__annotations__", {}).get(name, Any)}
        try:
            return typing.get_type_hints(holder, getattr(function, "__globals__", {}))[name]
        except NameError:
            return Any


class _Decorator:
    def __init__(self, name: str | None, declared: Mapping[str, Any]) -> None:
        self._name = name
        self._declared = declared

    @overload
    def __call__(
        self, function: Callable[[AsyncContext, P], Coroutine[Any, Any, R]]
    ) -> Handler[P, R]: ...
    @overload
    def __call__(self, function: Callable[[Context, P], R]) -> Handler[P, R]: ...
    def __call__(self, function: Callable[..., Any]) -> Handler[Any, Any]:
        return Handler(function, self._name, self._declared)


@overload
def handler(name: Callable[[AsyncContext, P], Coroutine[Any, Any, R]], /) -> Handler[P, R]: ...
@overload
def handler(name: Callable[[Context, P], R], /) -> Handler[P, R]: ...
@overload
def handler(
    name: str | None = None,
    *,
    queue: str | None = None,
    retry: Retry | None = None,
    timeout: Duration | None = None,
    grace: Duration | None = None,
    schedule: Mapping[str, Any] | None = None,
) -> _Decorator: ...
def handler(
    name: str | Callable[..., Any] | None = None,
    *,
    queue: str | None = None,
    retry: Retry | None = None,
    timeout: Duration | None = None,
    grace: Duration | None = None,
    schedule: Mapping[str, Any] | None = None,
) -> Handler[Any, Any] | _Decorator:
    """Makes a handler of a function `(ctx, payload)`, with `def` or `async def`.

    Args:
        name: the name of its jobs. Default: the function's name.
        queue: the queue of its jobs.
        retry: the retry rules of jobs without their own.
        timeout: the longest that one attempt may run, for jobs without their own.
        grace: the time to clean up after an attempt was told to stop. Default: 5 s.
        schedule: when it runs by itself, such as `{"cron": "0 2 * * *"}`.
    """
    if callable(name):
        return Handler(name, None, {})
    given = {"queue": queue, "retry": retry, "timeout": timeout, "grace": grace}
    declared = {**given, "schedule": schedule}
    return _Decorator(name, {key: value for key, value in declared.items() if value is not None})

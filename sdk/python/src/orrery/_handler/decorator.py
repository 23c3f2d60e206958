"""The `handler` decorator."""

from __future__ import annotations

from collections.abc import Callable, Coroutine, Mapping
from typing import Any, Generic, Literal, TypeVar, Unpack, overload

from .._protocol.options import DeclaredCollect, JobDefaults, Named, Retry
from .._protocol.task_settings import Delivery
from .._upgrades import check_strict
from .._values.durations import Duration
from .context.async_context import AsyncContext
from .context.sync_context import Context
from .definition import Handler, Schedules, checked_defaults, declared_of, failure_handler_name
from .lists import CollectingHandler

P = TypeVar("P")
R = TypeVar("R")
Collects = TypeVar("Collects")


class _Decorator(Generic[Collects]):
    """One class for both kinds, so that type checkers still know it after `handler(**options)`."""

    def __init__(self, name: str | None, declared: Mapping[str, Any]) -> None:
        self._name = name
        self._declared = declared

    @overload
    def __call__(
        self: _Decorator[Literal[False]],
        function: Callable[[AsyncContext, P], Coroutine[Any, Any, R]],
    ) -> Handler[P, R]: ...
    @overload
    def __call__(
        self: _Decorator[Literal[False]], function: Callable[[Context, P], R]
    ) -> Handler[P, R]: ...
    @overload
    def __call__(
        self: _Decorator[Literal[True]],
        function: Callable[[AsyncContext, list[P]], Coroutine[Any, Any, R]],
    ) -> CollectingHandler[P, R]: ...
    @overload
    def __call__(
        self: _Decorator[Literal[True]], function: Callable[[Context, list[P]], R]
    ) -> CollectingHandler[P, R]: ...
    def __call__(self, function: Callable[..., Any]) -> Handler[Any, Any]:
        kind = CollectingHandler if "collect" in self._declared else Handler
        return kind(function, self._name, self._declared)


@overload
def handler[P, R](
    name: Callable[[AsyncContext, P], Coroutine[Any, Any, R]], /
) -> Handler[P, R]: ...
@overload
def handler[P, R](name: Callable[[Context, P], R], /) -> Handler[P, R]: ...
@overload
def handler(
    name: str | None = None,
    *,
    queue: str | None = None,
    retry: Retry | None = None,
    timeout: Duration | None = None,
    grace: Duration | None = None,
    schedule: Schedules | None = None,
    strict: bool | None = None,
    delivery: Delivery | None = None,
    on_failure: str | Named | None = None,
    **defaults: Unpack[JobDefaults],
) -> _Decorator[Literal[False]]: ...
@overload
def handler(
    name: str | None = None,
    *,
    collect: DeclaredCollect,
    queue: str | None = None,
    retry: Retry | None = None,
    timeout: Duration | None = None,
    grace: Duration | None = None,
    schedule: Schedules | None = None,
    strict: bool | None = None,
    delivery: Delivery | None = None,
    on_failure: str | Named | None = None,
    **defaults: Unpack[JobDefaults],
) -> _Decorator[Literal[True]]: ...
def handler(
    name: str | Callable[..., Any] | None = None,
    *,
    queue: str | None = None,
    retry: Retry | None = None,
    timeout: Duration | None = None,
    grace: Duration | None = None,
    schedule: Schedules | None = None,
    strict: bool | None = None,
    delivery: Delivery | None = None,
    on_failure: str | Named | None = None,
    collect: DeclaredCollect | None = None,
    **defaults: Unpack[JobDefaults],
) -> Handler[Any, Any] | _Decorator[Any]:
    """Makes a handler of a function `(ctx, payload)`, with `def` or `async def`.

    Args:
        name: the name of its jobs. Default: the function's name.
        queue: the queue of its jobs.
        retry: the retry rules of jobs without their own.
        timeout: the longest that one attempt may run, for jobs without their own.
        grace: the time to clean up after an attempt was told to stop. Default: 5 s.
        schedule: when it runs by itself, such as `{"cron": "0 2 * * *"}`. In a list of
            several, each has an `id`. It takes the options of jobs too, except `queue`.
        strict: has no effect, and can only be `True`: every handler is strict.
        delivery: of jobs without their own.
        on_failure: the handler, or its name, that gets a job with a `JobFailure` when a job of
            this one fails for good, or its `cancel_after` cancels it.
        collect: such as `{"wait": "5m", "size": 100}`. Each submission is then one item, and the
            function gets a list of them.
        defaults: likewise `priority`, `expires`, `sla`, `tags`, `retention`, `concurrency_key`,
            `metadata`, `max_postponements` and `idle_timeout`.
    """
    check_strict(strict)
    declared = declared_of(
        queue=queue,
        retry=retry,
        timeout=timeout,
        grace=grace,
        schedule=schedule,
        delivery=delivery,
        on_failure=failure_handler_name(on_failure),
        collect=collect,
        **checked_defaults(defaults, "handler"),
    )
    if callable(name):
        made: Handler[Any, Any] = _Decorator[Any](None, declared)(name)
        return made
    return _Decorator(name, declared)

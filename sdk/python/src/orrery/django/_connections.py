"""Keeps the database and cache connections of a worker usable, as Django does for requests."""

import asyncio
import contextlib
import functools
import threading
import weakref
from collections.abc import AsyncIterator, Callable, Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from typing import Any, ParamSpec, TypeVar

from asgiref.sync import SyncToAsync, ThreadSensitiveContext, sync_to_async
from django.core.cache import caches
from django.db import Error, connections

P = ParamSpec("P")
R = TypeVar("R")

_thread = threading.local()
_loops: weakref.WeakSet[asyncio.AbstractEventLoop] = weakref.WeakSet()


def prepare_connections() -> None:
    """Call it just before a worker starts: its child processes then inherit nothing open."""
    close_connections()
    for connection in connections.all():
        # Without this, each connection that a restart has broken would cost a job an attempt.
        connection.settings_dict["CONN_HEALTH_CHECKS"] = True
        if connection.vendor == "postgresql" and (pool := getattr(connection, "pool", None)):
            # Django opens it with the first query. Before 6.1, it has no setting for the check.
            pool._check = functools.partial(
                _check_pooled, pool, pool._check or pool.check_connection
            )


def close_connections() -> None:
    """Closes those of this thread, and the pools of the process."""
    for connection in connections.all(initialized_only=True):
        connection.close()
    for connection in connections.all():
        if getattr(connection, "pool", None) is not None:
            connection.close_pool()  # type: ignore[attr-defined]
    for cache in caches.all(initialized_only=True):
        cache.close()
        del caches[_alias_of(cache)]


@contextlib.contextmanager
def fresh_connections() -> Iterator[None]:
    """For code that runs in this thread."""
    _close_old()
    # Django keeps caches in the async context. Each job has a new one, and would connect again.
    kept: dict[str, Any] = vars(_thread).setdefault("caches", {})
    for alias, cache in kept.items():
        caches[alias] = cache
    try:
        yield
    finally:
        _close_old()
        for cache in caches.all(initialized_only=True):
            cache.close()
            kept[_alias_of(cache)] = cache


@contextlib.asynccontextmanager
async def own_connections() -> AsyncIterator[None]:
    """Gives async code a thread of its own for `sync_to_async`, as an ASGI request has."""
    loop = asyncio.get_running_loop()
    if loop not in _loops:
        _loops.add(loop)
        loop.set_default_executor(_CleanThreads(thread_name_prefix="orrery-django"))
    async with ThreadSensitiveContext() as context:
        try:
            yield
        finally:
            if context in SyncToAsync.context_to_thread_executor:
                await sync_to_async(connections.close_all)()


class _CleanThreads(ThreadPoolExecutor):
    """Runs `asyncio.to_thread` and `sync_to_async(thread_sensitive=False)`, for all jobs."""

    def submit(self, function: Callable[P, R], /, *args: P.args, **kwargs: P.kwargs) -> Future[R]:
        def call() -> R:
            _close_old()
            try:
                return function(*args, **kwargs)
            finally:
                _close_old()

        return super().submit(call)


def _close_old() -> None:
    for connection in connections.all(initialized_only=True):
        connection.queries_log.clear()
        # Some drivers raise when they close a broken connection, which mustn't fail a job.
        with contextlib.suppress(Error):
            connection.close_if_unusable_or_obsolete()
        if connection.in_atomic_block:
            # A job has left a block open. Django has closed it, and would not connect again.
            del connections[connection.alias]


def _check_pooled(pool: Any, check: Callable[[Any], None], connection: Any) -> None:
    try:
        check(connection)
    except Exception:
        # The pool would find the other broken ones one by one, with pauses up to its time-out.
        pool.check()
        raise


def _alias_of(cache: object) -> str:
    return next(alias for alias in caches if caches[alias] is cache)

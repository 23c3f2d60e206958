"""Calls a handler in the thread of the test, whether or not that runs an event loop."""

import asyncio
import contextlib
import contextvars
import importlib
import sys
from collections.abc import Awaitable, Callable, Coroutine, Iterator
from functools import partial
from typing import Any

from .._handler.attempt import Attempt, current_attempt
from .._handler.events import announce, has_news
from .._handler.invoke import run_async, run_def
from .._handler.step_history import current_step
from ._host import Host


def run(host: Host) -> None:
    """Runs an attempt, and then its events."""
    if host.attempt.handler.is_async or (_asgiref() and asyncio._get_running_loop()):
        return _in_new_loop(run_in_loop, host)
    with _outside_loop():
        _run_def(host)


def run_without_events(attempt: Attempt) -> None:
    if attempt.handler.is_async:
        return _variables().run(_in_new_loop, run_async, attempt)
    with _outside_loop():
        _variables().run(run_def, attempt)


async def run_in_loop(host: Host) -> None:
    """As `run`. An `async def` handler shares the caller's loop."""
    attempt, asgiref = host.attempt, _asgiref()
    if not attempt.handler.is_async:
        if asgiref:
            await asgiref.sync_to_async(_run_def)(host)
        else:
            run(host)
        return
    task = _variables().run(asyncio.create_task, run_async(attempt))
    # A worker can leave the task behind, as after a postponement. Here it would block the test.
    attempt.on_give_up = partial(task.get_loop().call_soon_threadsafe, task.cancel)
    try:
        await asyncio.wait([task])
    except asyncio.CancelledError:
        attempt.stop({"kind": "interrupted"})
        raise
    finally:
        with attempt.lock:
            attempt.on_give_up = None
    verdict = await asyncio.wrap_future(host.ended)
    if not has_news(attempt, verdict):
        return
    if asgiref:
        await asgiref.sync_to_async(_announce)(host)
    else:
        loop = asyncio.get_running_loop()

        def wait_for(listener: Awaitable[object]) -> None:
            asyncio.run_coroutine_threadsafe(_awaited(listener), loop).result()

        await asyncio.to_thread(announce, attempt, verdict, wait_for)


def _run_def(host: Host) -> None:
    _variables().run(run_def, host.attempt)
    _announce(host)


def _announce(host: Host) -> None:
    announce(host.attempt, host.ended.result(), lambda listener: _in_new_loop(_awaited, listener))


def _variables() -> contextvars.Context:
    """The caller's, because test tools keep their state there. But the job is part of no other."""
    variables = contextvars.copy_context()
    variables.run(current_attempt.set, None)
    variables.run(current_step.set, None)
    return variables


def _asgiref() -> Any:
    """Django's way between `def` and `async def` leads to the thread that has its transaction."""
    return importlib.import_module("asgiref.sync") if "django.db" in sys.modules else None


async def _awaited(awaitable: Awaitable[object]) -> None:
    await awaitable


def _in_new_loop(function: Callable[[Any], Coroutine[Any, Any, None]], argument: object) -> None:
    if (asgiref := _asgiref()) and asyncio._get_running_loop() is None:
        return asgiref.async_to_sync(function)(argument)  # type: ignore[no-any-return]
    # `asyncio.run` would unset the loop that the test has set for its thread.
    with _outside_loop(), contextlib.closing(asyncio.new_event_loop()) as loop:
        try:
            loop.run_until_complete(function(argument))
        finally:
            if left := asyncio.all_tasks(loop):
                for task in left:
                    task.cancel()
                loop.run_until_complete(asyncio.wait(left))
            loop.run_until_complete(loop.shutdown_asyncgens())


@contextlib.contextmanager
def _outside_loop() -> Iterator[None]:
    """Hides the loop that the caller blocks: in a worker, a `def` handler's thread has none."""
    if (loop := asyncio._get_running_loop()) is None:
        yield
        return
    if (task := asyncio.current_task()) is not None:
        asyncio._leave_task(loop, task)
    asyncio._set_running_loop(None)
    try:
        yield
    finally:
        asyncio._set_running_loop(loop)
        if task is not None:
            asyncio._enter_task(loop, task)

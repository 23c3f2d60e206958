"""Calls an attempt's middleware and handler, and ends it with what they return or raise.

Call each in a `contextvars.Context` of its own. Middleware doesn't see the exception that unwinds a
job which goes on later: it would roll back the work of steps that don't run again.
"""

import asyncio
import contextlib
import contextvars
import inspect
import itertools
import sys
import threading
import traceback
from collections.abc import Iterator
from types import FrameType
from typing import Any

from .._errors import JobError
from .._protocol.metadata import current_metadata
from .._protocol.outbox import pending_verdict
from .atomic_blocks import AtomicBlocks
from .attempt import PAST_DEADLINE, Attempt, current_attempt
from .context.async_context import AsyncContext
from .context.sync_context import Context


def run_def(attempt: Attempt) -> None:
    current_attempt.set(attempt)
    current_metadata.set(attempt.data.get("metadata"))
    ctx = attempt.ctx = Context(attempt)
    thread = attempt.thread = threading.get_ident()
    attempt.frames = lambda: _frames_of_thread(thread)
    result = None
    try:
        if not attempt.hooks.around:
            result = _call(attempt, ctx)
        else:
            with contextlib.ExitStack() as stack:
                for around in attempt.hooks.around:
                    stack.enter_context(_without_await(around(ctx), around))
                try:
                    result = _call(attempt, ctx)
                finally:
                    if attempt.goes_on_later:
                        stack.close()
    except BaseException as error:
        attempt.raised(error)
    else:
        attempt.returned(result)


async def run_async(attempt: Attempt) -> None:
    loop, task = asyncio.get_running_loop(), asyncio.current_task()
    assert task is not None
    current_attempt.set(attempt)
    current_metadata.set(attempt.data.get("metadata"))
    attempt.task = task
    ctx = attempt.ctx = AsyncContext(attempt)
    attempt.frames = lambda: _frames_of_coroutine(task.get_coro())

    def cancel() -> None:
        task.cancel(PAST_DEADLINE if attempt.is_past_deadline else None)
        ctx._close()
        ctx._note_cancellation()
        ctx._stop_outlasting_steps()

    def on_stop() -> None:
        with contextlib.suppress(RuntimeError):  # The application has closed its loop.
            loop.call_soon_threadsafe(cancel)

    attempt.on_stop = on_stop
    result = None
    try:
        if not attempt.hooks.around:
            result = await _call_async(attempt, ctx)
        else:
            async with contextlib.AsyncExitStack() as stack:
                for around in attempt.hooks.around:
                    if hasattr(manager := around(ctx), "__aenter__"):
                        await stack.enter_async_context(manager)
                    else:
                        stack.enter_context(manager)
                try:
                    result = await _call_async(attempt, ctx)
                finally:
                    if attempt.goes_on_later:
                        await stack.aclose()
    except BaseException as error:
        attempt.raised(error)
    else:
        attempt.returned(result)
    finally:
        ctx._close()
    if tasks := ctx._tasks_in_steps():
        await _until_ended(attempt, tasks)


async def _until_ended(attempt: Attempt, tasks: list[asyncio.Task[Any]]) -> None:
    """Steps have outlived their handler. A child process's loop runs only as long as this."""
    ended = pending_verdict()
    with attempt.lock:
        if attempt.end_report:
            return
        attempt.on_end = lambda: ended.set_result({})
    waiting = [asyncio.wrap_future(ended)]
    try:
        await asyncio.wait(waiting)
    except asyncio.CancelledError:
        for task in tasks:
            task.cancel()
        await asyncio.wait(waiting)


def _call(attempt: Attempt, ctx: Context) -> object:
    # Events see the variables that middleware and the handler have set, or that of a stuck handler.
    attempt.variables = contextvars.copy_context()
    attempt.atomic_blocks = AtomicBlocks()
    try:
        result = attempt.handler.run(ctx, attempt.begin())
    except (Exception, SystemExit) as error:
        ctx._pass_guard(attempt.note_end(error))
        raise
    else:
        ctx._pass_guard(attempt.note_end(None))
    finally:
        attempt.variables = contextvars.copy_context()
    if inspect.iscoroutine(result):
        result.close()
        raise JobError(
            f"{attempt.handler.name} returned a coroutine, which nothing would await: write it, and"
            " the wrappers of its decorators, with async def",
            name="TypeError",
            retryable=False,
        )
    return result


async def _call_async(attempt: Attempt, ctx: AsyncContext) -> object:
    attempt.variables = contextvars.copy_context()
    try:
        result = await attempt.handler.run(ctx, attempt.begin())
    except (Exception, SystemExit) as error:
        await ctx._pass_guard(attempt.note_end(error))
        raise
    else:
        await ctx._pass_guard(attempt.note_end(None))
        return result
    finally:
        attempt.variables = contextvars.copy_context()


def _without_await(manager: Any, around: Any) -> Any:
    if hasattr(manager, "__aenter__") and not hasattr(manager, "__enter__"):
        raise TypeError(
            f"{around.__qualname__} is asynchronous, but this handler is written with def: return"
            " a plain context manager unless ctx is an orrery.AsyncContext"
        )
    return manager


def _frames_of_thread(thread: int) -> Iterator[FrameType]:
    """From the handler inwards."""
    frames = [frame for frame, _ in traceback.walk_stack(sys._current_frames().get(thread))]
    inward = itertools.dropwhile(lambda frame: frame.f_code is not run_def.__code__, frames[::-1])
    return itertools.dropwhile(_is_ours, inward)


def _is_ours(frame: FrameType) -> bool:
    return str(frame.f_globals.get("__name__")).startswith("orrery._")


def _frames_of_coroutine(coroutine: Any) -> Iterator[FrameType]:
    while (frame := getattr(coroutine, "cr_frame", None)) is not None:
        if not _is_ours(frame):
            yield frame
        coroutine = coroutine.cr_await

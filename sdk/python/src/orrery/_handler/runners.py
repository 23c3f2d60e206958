"""Runs handlers in this process: `def` ones in threads, `async def` ones in an event loop."""

import asyncio
import contextlib
import contextvars
import functools
import queue
import threading
from collections.abc import Awaitable, Callable
from typing import Protocol

from .._protocol.outbox import Verdict
from .attempt import Attempt
from .events import announce, has_news
from .invoke import run_async, run_def

LISTENER_SECONDS_AT_STOP = 5


class Runners(Protocol):
    """What a session needs to have its attempts run."""

    def start(self, attempts: list[Attempt]) -> None: ...

    def conclude(self, attempt: Attempt, verdict: Verdict) -> None:
        """The attempt's end has this verdict. Called once, with the session's lock held."""

    def resize(self, slots: int) -> None:
        """So many attempts may run from now on. Called with the session's lock held."""

    def close(self) -> None: ...


class Threads:
    def __init__(self, loop: asyncio.AbstractEventLoop | None) -> None:
        self._loop = loop
        self._closed: asyncio.Event | None = None
        self._tasks: set[asyncio.Task[None]] = set()
        self._queue: queue.SimpleQueue[Callable[[], None] | None] = queue.SimpleQueue()
        self._lock = threading.Condition()
        self._threads = 0
        self._unfinished: set[Callable[[], None]] = set()
        self._announcing = 0

    def start(self, attempts: list[Attempt]) -> None:
        with self._lock:
            if tasks := [attempt for attempt in attempts if attempt.handler.is_async]:
                self._event_loop().call_soon_threadsafe(self._start_tasks, tasks)
            plain = [attempt for attempt in attempts if not attempt.handler.is_async]
            self._run_in_threads([functools.partial(run_def, attempt) for attempt in plain])

    def conclude(self, attempt: Attempt, verdict: Verdict) -> None:
        if not has_news(attempt, verdict):
            return attempt.release()
        # If the system allows no further thread, it waits for a free one.
        with self._lock, contextlib.suppress(RuntimeError):
            self._announcing += 1
            self._run_in_threads([functools.partial(self._announce, attempt, verdict)])

    def resize(self, slots: int) -> None:
        """Threads are started as they are needed."""

    def close(self) -> None:
        with self._lock:
            self._lock.wait_for(lambda: not self._announcing, LISTENER_SECONDS_AT_STOP)
            for _ in range(self._threads):
                self._queue.put(None)
            if self._loop is not None and self._closed is not None:
                self._loop.call_soon_threadsafe(self._closed.set)

    def _run_in_threads(self, works: list[Callable[[], None]]) -> None:
        self._unfinished.update(works)
        for work in works:
            self._queue.put(work)
        # A handler that ignores its stop keeps its thread, so the pool has no fixed size. They
        # are daemon threads, so that such a handler can't keep the process from exiting.
        while self._threads < len(self._unfinished):
            threading.Thread(target=self._serve, name="orrery-handler", daemon=True).start()
            self._threads += 1

    def _serve(self) -> None:
        while (work := self._queue.get()) is not None:
            contextvars.Context().run(work)
            self._unfinished.discard(work)
            del work

    def _announce(self, attempt: Attempt, verdict: Verdict) -> None:
        try:
            announce(attempt, verdict, self._wait_for)
        finally:
            attempt.release()
            with self._lock:
                self._announcing -= 1
                self._lock.notify()

    def _wait_for(self, awaitable: Awaitable[object]) -> None:
        async def run() -> None:
            await awaitable

        with self._lock:
            loop = self._event_loop()
        asyncio.run_coroutine_threadsafe(run(), loop).result()

    def _event_loop(self) -> asyncio.AbstractEventLoop:
        if self._loop is None:
            loop, closed = asyncio.new_event_loop(), asyncio.Event()
            threading.Thread(
                target=_run_loop, args=[loop, closed], name="orrery-asyncio", daemon=True
            ).start()
            self._loop, self._closed = loop, closed
        return self._loop

    def _start_tasks(self, attempts: list[Attempt]) -> None:
        for attempt in attempts:
            task = contextvars.Context().run(asyncio.create_task, run_async(attempt))
            self._tasks.add(task)
            task.add_done_callback(self._tasks.discard)


def _run_loop(loop: asyncio.AbstractEventLoop, closed: asyncio.Event) -> None:
    """Like `asyncio.run`, but `sys.exit` in a task of one job doesn't end all others."""

    async def serve() -> None:
        await closed.wait()
        for task in (left := asyncio.all_tasks() - {main}):
            task.cancel()
        await asyncio.gather(*left, return_exceptions=True)
        await loop.shutdown_asyncgens()

    asyncio.set_event_loop(loop)
    main = loop.create_task(serve())
    main.add_done_callback(lambda _: loop.stop())
    with contextlib.closing(loop):
        while not main.done():
            with contextlib.suppress(SystemExit, KeyboardInterrupt):  # The task keeps its error.
                loop.run_forever()

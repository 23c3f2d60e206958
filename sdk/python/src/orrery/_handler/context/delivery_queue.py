"""Hands results to an asynchronous handler in one order, which every replay repeats.

Of the results that its tasks await, the one with the lowest position comes first, and the next
only when the handler has reacted to it. So `asyncio.wait` has the same winner in every replay.
"""

from __future__ import annotations

import asyncio
import contextlib
import math
import time
from collections.abc import Iterator
from typing import Any, TypeVar

from ..._errors import SignalTimeoutError
from ..attempt import Attempt
from ..replay.guard import Work
from ..step_history import Step, Wait
from .asyncio_internals import has_timeout

T = TypeVar("T")

_ROUNDS_TO_REACT = 64
"""Rounds of a busy event loop. A result takes up to four to pass one `gather` or `TaskGroup`."""
_LOST_TIMEOUT = (
    "the job is suspended inside a timeout of asyncio, which ends with this attempt and so never"
    " fires. Use the timeout of ctx.wait_for, or race the wait with ctx.sleep"
)


class DeliveryQueue:
    """Its methods must be called in the handler's event loop."""

    def __init__(self, attempt: Attempt) -> None:
        self.has_new_error = False
        """The handler is still reacting to the error of a step or child."""
        self._attempt = attempt
        self._waits = attempt.waits
        self._loop = asyncio.get_running_loop()
        self._asked: dict[asyncio.Future[None], Step | Wait] = {}
        self._guarded: dict[asyncio.Future[None], Work] = {}
        self._tasks: dict[asyncio.Future[None], asyncio.Task[Any] | None] = {}
        """The one that awaits each turn."""
        self._stored_length = self._waits.length
        self._requests = 0
        self._storing: set[Step] = set()
        self._rounds_left = 0
        self._timer: asyncio.TimerHandle | None = None
        self._closed = False
        self._waits.on_change = self._schedule_from_any_thread

    async def turn_of(self, result: Step | Wait) -> None:
        """Returns when the handler may have this result."""
        if not (self._closed and self._goes_on(result)):
            await self._queue_in(self._asked, result)

    async def turn_of_work(self, work: Work) -> None:
        """Returns when the guard no longer blocks it."""
        await self._queue_in(self._guarded, work)

    async def turn_of_new(self, step: Step) -> None:
        """A step that nothing can race with needs no turn."""
        has_rivals = self._waits.in_use or len(self._attempt.steps.under_way) > 1
        is_alone = not (has_rivals or self._asked or self._rounds_left)
        if not is_alone and not self._closed:
            await self.turn_of(step)

    async def last_turn(self) -> None:
        """Returns when the other tasks have replayed as far as they can."""
        await self.turn_of(Step("", 0, None, position=math.inf))

    async def halt(self) -> None:
        """Never returns: the task is cancelled when the attempt has left."""
        await self.turn_of(Step("", 0, None))

    @contextlib.contextmanager
    def request(self) -> Iterator[None]:
        """Encloses a request to the node. The job isn't suspended meanwhile."""
        self._requests += 1
        try:
            yield
        finally:
            self._requests -= 1
            if self._asked or self._guarded or self._waits.in_use:
                self.schedule()

    @contextlib.contextmanager
    def storing(self, step: Step) -> Iterator[None]:
        """Encloses the storing of a step's result. Later results wait for it, as in a replay."""
        self._storing.add(step)
        try:
            yield
        finally:
            self._storing.discard(step)

    @contextlib.contextmanager
    def noting_errors(self) -> Iterator[None]:
        """Encloses what gives the handler a result."""
        try:
            yield
        except Exception as error:
            self.has_new_error = not isinstance(error, SignalTimeoutError)
            self.schedule()
            raise

    def schedule(self) -> None:
        """Looks at the handler again when it has run as far as it can."""
        if not self._rounds_left and not self._closed:
            self._loop.call_soon(self._count_round)
        self._rounds_left = _ROUNDS_TO_REACT

    def close(self) -> None:
        """Cancels the tasks that await results, except inside running steps."""
        self._closed = True
        if self._timer is not None:
            self._timer.cancel()
        for turn, result in self._asked.items():
            if self._goes_on(result) and not turn.done():
                turn.set_result(None)
        for turn in (*self._asked, *self._guarded):
            turn.cancel()

    async def _queue_in(self, queue: dict[asyncio.Future[None], T], item: T) -> None:
        if self._closed:
            raise asyncio.CancelledError
        turn = self._loop.create_future()
        queue[turn], self._tasks[turn] = item, asyncio.current_task()
        self.schedule()
        try:
            await turn
        finally:
            del queue[turn], self._tasks[turn]
            self.schedule()

    def _schedule_from_any_thread(self) -> None:
        with contextlib.suppress(RuntimeError):  # The application has closed its loop.
            self._loop.call_soon_threadsafe(self.schedule)

    def _count_round(self) -> None:
        # asyncio's own loop shows when it has nothing else to run. That only saves rounds.
        self._rounds_left = self._rounds_left - 1 if getattr(self._loop, "_ready", True) else 0
        if self._rounds_left:
            self._loop.call_soon(self._count_round)
        elif not self._closed:
            with self._attempt.lock:
                self._deliver_next()

    def _deliver_next(self) -> None:
        self.has_new_error = False
        for turn, work in self._guarded.items():
            if not turn.done() and not self._attempt.guard.blocks(work):
                return turn.set_result(None)
        is_leaving = self._attempt.leaving is not None
        ready = {
            turn: position
            for turn, result in self._asked.items()
            if (position := result.position) is not None and not turn.done()
            if not is_leaving or (isinstance(result, Step) and result.outer is not None)
        }
        if not ready:
            return self._advance()
        turn = min(ready, key=ready.__getitem__)
        if any(one.position is not None and one.position < ready[turn] for one in self._storing):
            return
        # Stored results wait for requests to the node, as they did the first time.
        if not self._requests or self._stored_length <= ready[turn] < math.inf:
            turn.set_result(None)

    def _advance(self) -> None:
        if self._guarded:
            if not self._requests:
                self._look_in(self._attempt.guard.insist(next(iter(self._guarded.values()))))
            return
        if not any(isinstance(result, Wait) for result in self._asked.values()):
            if self._waits.has_unsent or self._attempt.leaving is not None:
                self._waits.advance(is_blocked=False)
            return
        if self._attempt.stop_report is not None:
            return self.close()
        if self._storing:
            # The step may be stored already, and win a race. Its losers must ask for no signal.
            return
        now = time.monotonic()
        self._waits.advance(is_blocked=not self._requests)
        self._explain_lost_timeout()
        self._look_in(self._waits.ask_at - now)

    def _explain_lost_timeout(self) -> None:
        attempt = self._attempt
        if attempt.stop_report is not None and attempt.stop_report["kind"] == "waiting":
            tasks = {task for task in (attempt.task, *self._tasks.values()) if task is not None}
            if has_timeout(self._loop, tasks):
                attempt.explain(_LOST_TIMEOUT)

    def _goes_on(self, result: Step | Wait) -> bool:
        """Whether it is inside a step that outlives its handler."""
        is_inner = isinstance(result, Step) and result.outer is not None
        return is_inner and result.position is not None and self._attempt.stop_report is None

    def _look_in(self, seconds: float) -> None:
        if self._timer is not None:
            self._timer.cancel()
        if seconds > 0:
            self._timer = self._loop.call_later(seconds + 0.001, self.schedule)

"""Lets a step finish in its caller's task, although an error or a postponement cancels that.

`asyncio.shield` would need a further task, in which the step would miss what belongs to the
caller's, such as a scoped database session. But `Task.cancel` only asks the future that the task
awaits. So the task awaits stand-ins for the step's futures, which can put a cancellation off.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Coroutine, Generator
from typing import Any

from ..replay.running_steps import RunningSteps
from ..step_history import Step, current_step


class ShieldedTry:
    """Await it in a task of a `TaskGroup`."""

    def __init__(
        self,
        step: Step,
        one_try: Coroutine[Any, Any, None],
        grace_seconds: Callable[[], float | None],
        steps: RunningSteps,
    ) -> None:
        """`grace_seconds` is asked at the first cancellation. `None`: it applies at once."""
        self._step = step
        self._try = one_try
        self._grace_seconds = grace_seconds
        self._steps = steps
        self._task: Any = asyncio.current_task()
        self._is_cancelled = False
        self._message: object = None
        self._timer: asyncio.TimerHandle | None = None
        self._owes_cancellation = False

    def __await__(self) -> Generator[Any]:
        try:
            yield from self._run()
        except asyncio.CancelledError:
            if not self._owes_cancellation:
                raise
        except Exception:
            if not self._is_cancelled:
                raise
        else:
            if self._is_cancelled:
                self._steps.explain_stored_after_cancellation(self._step)
        finally:
            if self._timer is not None:
                self._timer.cancel()
        if self._owes_cancellation:
            self._task.cancel(self._message)
            yield  # The task raises it here.
        if self._is_cancelled:
            raise asyncio.CancelledError

    def _run(self) -> Generator[Any]:
        thrown: BaseException | None = None
        while True:
            try:
                awaited = self._try.send(None) if thrown is None else self._try.throw(thrown)
            except StopIteration:
                return
            try:
                yield from _StandIn(awaited, self._puts_off)
                thrown = None
            except BaseException as error:
                thrown = error

    def _puts_off(self, message: object) -> bool:
        """Runs in the context of whoever cancels, so it knows the step's own timeouts."""
        if (within := current_step.get()) is not None and self._step in within.outwards():
            return False
        seconds = None if self._is_cancelled else self._grace_seconds()
        self._is_cancelled = True
        if seconds is None:
            self._step.is_given_up = self._step.has_heard_stop = True
            return False
        self._owes_cancellation, self._message = True, message
        self._task.uncancel()  # Otherwise those timeouts would take their cancellation for this.
        self._timer = self._task.get_loop().call_later(seconds, self._give_up)
        return True

    def _give_up(self) -> None:
        if (seconds := self._steps.seconds_gained()) > 0:
            self._timer = self._task.get_loop().call_later(seconds, self._give_up)
            return
        if not self._step.has_returned:
            self._steps.explain_left_behind(self._step)
        self._owes_cancellation = False
        self._step.is_given_up = self._step.has_heard_stop = True
        self._task.cancel(self._message)


class _StandIn(asyncio.Future[None]):
    """Is done when `awaited` is, or for `None` in the loop's next round."""

    def __init__(
        self, awaited: asyncio.Future[Any] | None, puts_off: Callable[[object], bool]
    ) -> None:
        super().__init__()
        self._awaited = awaited
        self._puts_off = puts_off
        if awaited is None:
            self.get_loop().call_soon(self.set_result, None)
        else:
            awaited._asyncio_future_blocking = False  # As a task does with what it is handed.
            awaited.add_done_callback(lambda _: self.set_result(None))

    def cancel(self, msg: object = None) -> bool:
        return self._puts_off(msg) or (self._awaited is not None and self._awaited.cancel(msg))

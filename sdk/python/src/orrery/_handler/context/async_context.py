"""The `ctx` of a handler that is written with `async def`."""

# Of the overloads of `step`, the first one that fits is meant.
# mypy: disable-error-code="overload-overlap"

from __future__ import annotations

import asyncio
import inspect
import math
import time
from collections.abc import (
    AsyncIterable,
    AsyncIterator,
    Awaitable,
    Callable,
    Coroutine,
    Generator,
    Iterable,
)
from concurrent.futures import Future
from datetime import datetime
from enum import Enum
from functools import partial
from typing import Any, ParamSpec, TypeVar, TypeVarTuple, Unpack, overload

from ..._errors import Stopped
from ..._protocol.keys import Key
from ..._protocol.options import Named, child_job_request
from ..._protocol.outbox import Verdict
from ..._values.durations import Duration
from .. import wait_calls as calls
from ..attempt import Attempt
from ..definition import Handler
from ..replay.guard import Work
from ..replay.late_results import cancellations
from ..replay.step_runs import call_function
from ..step_history import Step, Wait
from ..step_options import StepOptions, StepWith, Undo, undo_of_call
from ..wait_calls import ChildOptions, WaitCall
from .asyncio_internals import forgotten_tasks, is_in_task_group
from .base import BaseContext, HandlerSubmitOptions
from .current_step import AsyncCurrentStep
from .delivery_queue import DeliveryQueue
from .fan_out import AsyncFanOut, Items, call_each
from .shielded_try import ShieldedTry
from .step_types import Json, P, Record

Args = TypeVarTuple("Args")
A = ParamSpec("A")
T = TypeVar("T")
R = TypeVar("R")


class AsyncContext(BaseContext):
    """The context of a handler that is written with `async def`. To stop, its task is cancelled."""

    def __init__(self, attempt: Attempt) -> None:
        super().__init__(attempt)
        self._started_deliveries: DeliveryQueue | None = None
        self._closed = False
        self._outlasting: list[Step] = []
        """The steps whose cancellation was put off, because the job is postponed."""
        self._calling: dict[Step, asyncio.Task[Any] | None] = {}
        """The steps whose functions are being awaited, and by which tasks."""

    @overload
    async def step(
        self,
        name: str | StepWith,
        function: Callable[A, Awaitable[Enum] | Enum],
        /,
        *args: A.args,
        **kwargs: A.kwargs,
    ) -> Json: ...
    @overload
    async def step(
        self,
        name: str | StepWith,
        function: Callable[A, Awaitable[P] | P],
        /,
        *args: A.args,
        **kwargs: A.kwargs,
    ) -> P: ...
    @overload
    async def step(
        self,
        name: str | StepWith,
        function: Callable[A, Awaitable[Record] | Record],
        /,
        *args: A.args,
        **kwargs: A.kwargs,
    ) -> dict[str, Any]: ...
    @overload
    async def step(
        self,
        name: str | StepWith,
        function: Callable[A, object],
        /,
        *args: A.args,
        **kwargs: A.kwargs,
    ) -> Json: ...
    @overload
    async def step(
        self,
        name: str,
        function: Callable[[Unpack[Args]], Awaitable[Enum] | Enum],
        /,
        *args: *Args,
        **options: Unpack[StepOptions],
    ) -> Json: ...
    @overload
    async def step(
        self,
        name: str,
        function: Callable[[Unpack[Args]], Awaitable[P] | P],
        /,
        *args: *Args,
        **options: Unpack[StepOptions],
    ) -> P: ...
    @overload
    async def step(
        self,
        name: str,
        function: Callable[[Unpack[Args]], Awaitable[Record] | Record],
        /,
        *args: *Args,
        **options: Unpack[StepOptions],
    ) -> dict[str, Any]: ...
    @overload
    async def step(
        self,
        name: str,
        function: Callable[[Unpack[Args]], object],
        /,
        *args: *Args,
        **options: Unpack[StepOptions],
    ) -> Json: ...
    async def step(  # type: ignore[misc]
        self, name: str | StepWith, function: Callable[..., Any], /, *args: Any, **kwargs: Any
    ) -> Any:
        """Calls `function` once, awaits it if needed, and stores its result for later attempts.

        Returns the result as parsed from its JSON, so that every attempt sees the same. The option
        `retry` tries the function again before its error is raised. `undo` names a handler that
        gets the result if the job fails for good or is cancelled. `key` tells the uses of one name
        apart, and `timeout` bounds one try. A valid option that would go to the function is
        refused: then give the options in a `StepWith`, in place of the name.
        """
        steps, deliveries = self._attempt.steps, self._deliveries
        with steps.use(name, function, kwargs) as step, deliveries.noting_errors():
            while True:
                if (backoff := step.backoff) is not None:
                    await deliveries.turn_of(backoff)
                    steps.end_backoff(step, backoff)
                if step.stored is None and step.outer is None:
                    try:
                        await self._begin_work(Work.of("step", step.name, step.given_before))
                    except asyncio.CancelledError as cancellation:
                        steps.fail(step, cancellation)
                        raise
                if step.stored is not None or steps.must_leave(step):
                    await deliveries.turn_of(step)
                    return steps.result_of(step)
                try:
                    one_try = self._try(step, partial(call_function, function, args, kwargs))
                    await self._shielded(step, one_try)
                except BaseException as error:
                    if steps.outlasts_error(step, error):
                        continue
                    if isinstance(error, Exception):
                        await deliveries.turn_of_new(step)
                    raise
                else:
                    await deliveries.turn_of_new(step)
                    return steps.result_of(step)

    def current_step(self) -> AsyncCurrentStep:
        """Inside a step's function: the step's idempotency key and cursor."""
        return AsyncCurrentStep(self._attempt)

    def emit(self, value: object) -> Awaitable[None]:
        """Inside a step's function: adds a JSON value to the job's stream.

        If this try of the step fails, readers are told to discard what it has emitted. The value is
        added at the call, in any thread. Await the call to slow down while the node is behind.
        """
        return _Room(self._attempt.steps.stream.emit(value))

    async def checkpoint(self, value: object, *, keep_late: bool = False) -> None:
        """Stores a value, which later attempts find in `last_checkpoint`.

        It raises `Stopped` after a stop that the code has heard of, since the work before it may be
        incomplete, unless it has `keep_late`.
        """
        if (verdict := self._attempt.checkpoints.write(value, keep_late)) is not None:
            await self._wait(verdict)
        elif self._attempt.must_halt:
            await self._deliveries.halt()

    @overload
    async def submit(
        self, job: Handler[T, Any], payload: T, **options: Unpack[HandlerSubmitOptions]
    ) -> str: ...
    @overload
    async def submit(
        self, job: str, payload: object = None, **options: Unpack[HandlerSubmitOptions]
    ) -> str: ...
    async def submit(
        self,
        job: Handler[Any, Any] | str,
        payload: object = None,
        **options: Unpack[HandlerSubmitOptions],
    ) -> str:
        """Submits a job, which is created when this one completes. Returns its id."""
        verdict = await self._wait(
            self._attempt.calls.send(job, child_job_request(job, options), payload)
        )
        return str(verdict["id"])

    # The waits take their turns when they are called, whichever task awaits them first.

    def sleep(
        self, when: Duration | datetime, *, name: str = "sleep", key: Key | None = None
    ) -> Coroutine[Any, Any, None]:
        """Suspends the job for a duration or until a time. It holds no slot meanwhile."""
        return self._value_of(*self._begin_wait("ctx.sleep", key, lambda: calls.sleep(when, name)))

    def wait_for(
        self,
        signal: str,
        *,
        timeout: Duration | datetime | None = None,
        name: str | None = None,
        key: Key | None = None,
        keyless_signals: bool = False,
    ) -> Coroutine[Any, Any, Any]:
        """Returns the body of the next signal of this name, or raises `SignalTimeoutError`.

        With `keyless_signals`, a wait that has a `key` also takes signals without one.
        """
        begun = self._begin_wait(
            "ctx.wait_for",
            key,
            lambda: calls.wait_for(
                signal, timeout, name, has_key=key is not None, keyless_signals=keyless_signals
            ),
        )
        return self._value_of(*begun)

    @overload
    def call(
        self,
        job: Handler[T, R],
        payload: T,
        *,
        name: str | None = None,
        key: Key | None = None,
        detached: bool = False,
        undo: Named | str | Undo | None = None,
        **options: Unpack[ChildOptions],
    ) -> Coroutine[Any, Any, R]: ...
    @overload
    def call(
        self,
        job: str,
        payload: object = None,
        *,
        name: str | None = None,
        key: Key | None = None,
        detached: bool = False,
        undo: Named | str | Undo | None = None,
        **options: Unpack[ChildOptions],
    ) -> Coroutine[Any, Any, Any]: ...
    def call(
        self,
        job: Handler[Any, Any] | str,
        payload: object = None,
        *,
        name: str | None = None,
        key: Key | None = None,
        detached: bool = False,
        undo: Named | str | Undo | None = None,
        **options: Unpack[ChildOptions],
    ) -> Coroutine[Any, Any, Any]:
        """Runs a child job once and returns its result, or raises `ChildError`."""
        begun = self._begin_wait(
            "ctx.call",
            key,
            lambda: calls.call(
                job,
                payload,
                name,
                detached,
                options,
                has_key=key is not None,
                undo=undo_of_call(undo, detached),
            ),
        )
        return self._value_of(*begun)

    @overload
    def call_each(
        self,
        job: Handler[T, R],
        items: Iterable[T] | AsyncIterable[T],
        *,
        name: str | None = None,
        key: Key | None = None,
        concurrency: int = 100,
        max_failures: int | None = None,
        **options: Unpack[ChildOptions],
    ) -> Coroutine[Any, Any, AsyncFanOut[R]]: ...
    @overload
    def call_each(
        self,
        job: str,
        items: Iterable[object] | AsyncIterable[object],
        *,
        name: str | None = None,
        key: Key | None = None,
        concurrency: int = 100,
        max_failures: int | None = None,
        **options: Unpack[ChildOptions],
    ) -> Coroutine[Any, Any, AsyncFanOut[Any]]: ...
    def call_each(
        self,
        job: Handler[Any, Any] | str,
        items: Iterable[object] | AsyncIterable[object],
        *,
        name: str | None = None,
        key: Key | None = None,
        concurrency: int = 100,
        max_failures: int | None = None,
        **options: Unpack[ChildOptions],
    ) -> Coroutine[Any, Any, AsyncFanOut[Any]]:
        """Runs a child job for each item, and returns when all have ended.

        When `max_failures` children have failed or were cancelled, the items that haven't run
        yet are skipped.
        """
        wait, call = self._begin_wait(
            "ctx.call_each",
            key,
            lambda: call_each(
                job,
                items,
                name,
                concurrency,
                max_failures,
                options,
                lambda outcome: AsyncFanOut(job, outcome, self._ask),
                self._attempt.warn,
            ),
        )

        async def fan_out() -> Any:
            if wait.is_new:
                await self._begin_work(Work.of("each", call.name, wait.given_before))
            if wait.is_new and self._attempt.leaving is None:
                with self._deliveries.request(), Items(self._attempt, wait, call, job) as pages:
                    async for item in _each_of(items):
                        for report in pages.add(item):
                            await self._ask(report)
                    for report in pages.rest():
                        await self._ask(report)
            return await self._value_of(wait, call)

        return fan_out()

    @property
    def _deliveries(self) -> DeliveryQueue:
        """Created when it is first needed: most attempts have no steps and no waits."""
        if self._started_deliveries is None:
            if self._closed:
                raise asyncio.CancelledError  # The task has outlived its handler.
            self._started_deliveries = DeliveryQueue(self._attempt)
        return self._started_deliveries

    def _close(self) -> None:
        """Cancels the handler's tasks that await steps or waits."""
        self._closed = True
        if self._started_deliveries is not None:
            self._started_deliveries.close()

    def _note_cancellation(self) -> None:
        """A stop has cancelled the handler's task. Its code may take that back with `uncancel`."""
        self._attempt.has_heard_stop = True
        for step, task in self._calling.items():
            if task is not None and task.cancelling():
                step.has_heard_stop = True

    def _stop_outlasting_steps(self) -> None:
        """The attempt was told to stop. Their `TaskGroup` doesn't cancel them a second time."""
        with self._attempt.lock:
            for step in self._outlasting:
                if step.task is not None and step in self._attempt.steps.unfinished:
                    step.task.get_loop().call_later(
                        self._grace_seconds(step) or 0, step.task.cancel
                    )

    def _tasks_in_steps(self) -> list[asyncio.Task[Any]]:
        if self._started_deliveries is None:
            return []
        with self._attempt.lock:
            return [step.task for step in self._attempt.steps.unfinished if step.task is not None]

    async def _pass_guard(self, work: Work | None) -> None:
        """Returns when the work may be done, or the attempt is leaving or was told to stop."""
        if work is not None:
            with self._attempt.lock:
                is_blocked = self._attempt.guard.blocks(work)
            if is_blocked:
                await self._deliveries.turn_of_work(work)

    async def _begin_work(self, work: Work) -> None:
        await self._pass_guard(work)
        if self._attempt.is_trial or self._attempt.steps.patches.passed_over():
            await self._deliveries.last_turn()
        self._attempt.note_work()

    async def _try(self, step: Step, function: Callable[[], Any]) -> None:
        steps = self._attempt.steps
        with steps.running(step) as before:
            for verdict in before:
                await self._wait(verdict)
            cancellations_before = cancellations()
            with steps.runs.calling(step):
                result = function()
                if inspect.isawaitable(result):
                    result = await self._result_of(step, result)
            if cancellations() > cancellations_before:
                steps.runs.warn_of_ignored_cancellation(step)
            with self._deliveries.storing(step):
                await self._wait(steps.store(step, result))

    async def _result_of(self, step: Step, running: Awaitable[Any]) -> Any:
        self._calling[step] = asyncio.current_task()
        try:
            return await (running if step.deadline == math.inf else _in_time(step, running))
        finally:
            del self._calling[step]

    def _shielded(self, step: Step, one_try: Coroutine[Any, Any, None]) -> Awaitable[None]:
        """Cut off, a step may have an effect but no result. So some get time to finish."""
        if step.undo is not None:
            return self._outlast_stop(step, one_try)
        if not is_in_task_group(step.task):
            return one_try
        grace_seconds = partial(self._grace_seconds, step)
        return ShieldedTry(step, one_try, grace_seconds, self._attempt.steps.unfinished)

    def _grace_seconds(self, step: Step) -> float | None:
        """Its time, if an error or a postponement cancels it or, with undo, the attempt stops."""
        attempt, stop = self._attempt, self._attempt.stop_report
        if stop is None and attempt.is_postponed:
            self._outlasting.append(step)
            return attempt.steps.unfinished.deadline - time.monotonic()
        is_for_error = stop is None and self._deliveries.has_new_error
        if is_for_error or (step.undo is not None and stop is not None and stop["kind"] != "stale"):
            return min(attempt.deadline - time.monotonic(), attempt.handler.grace_seconds)
        return None

    async def _outlast_stop(self, step: Step, one_try: Coroutine[Any, Any, None]) -> None:
        """A step with undo has a task of its own, which programs may rely on."""
        task = asyncio.create_task(one_try)
        try:
            await asyncio.wait([task])
        except asyncio.CancelledError:
            try:
                if (seconds := self._grace_seconds(step)) is not None:
                    await asyncio.wait([task], timeout=seconds)
            finally:
                step.is_given_up = step.has_heard_stop = True
                task.cancel()
                await asyncio.gather(task, return_exceptions=True)
            raise
        task.result()

    async def _value_of(self, wait: Wait, call: WaitCall) -> Any:
        self._check_may_wait("a wait")
        wait.is_awaited = True
        try:
            await self._deliveries.turn_of(wait)
        finally:
            wait.is_awaited = False
        with self._attempt.lock:
            self._attempt.waits.note_delivery(wait)
            if "byKey" in (wait.outcome or {}) and (tasks := forgotten_tasks(self._attempt.task)):
                self._attempt.waits.lost_signals.note_forgotten(call.terms["signal"], tasks)
        with self._deliveries.noting_errors():
            return call.value_of(wait.outcome or {})

    async def _ask(self, report: dict[str, Any]) -> Verdict:
        with self._deliveries.request():
            return self._check_for_wait(await asyncio.wrap_future(self._attempt.ask(report)))

    async def _wait(self, verdict: Future[Verdict]) -> Verdict:
        with self._deliveries.request():
            return self._attempt.check(await asyncio.wrap_future(verdict))


class _Room:
    """What `ctx.emit` returns. Unlike a coroutine, it needn't be awaited."""

    def __init__(self, obstacle: Future[Verdict] | None) -> None:
        self._obstacle = obstacle

    def __await__(self) -> Generator[Any]:
        if self._obstacle is not None:
            yield from asyncio.wrap_future(self._obstacle).__await__()


async def _in_time[T](step: Step, running: Awaitable[T]) -> T:
    """Cancels a step's function at its timeout. It may return all the same."""
    task = asyncio.ensure_future(running)
    try:
        await asyncio.wait([task], timeout=step.deadline - time.monotonic())
    finally:
        if is_late := task.cancel():
            step.deadline = -math.inf  # The loop's timer may be a little early.
            step.has_heard_stop = True
            await asyncio.gather(task, return_exceptions=True)
    if is_late and task.cancelled():
        raise Stopped("the step has timed out")
    return task.result()


async def _each_of[T](items: Iterable[T] | AsyncIterable[T]) -> AsyncIterator[T]:
    if isinstance(items, AsyncIterable):
        async for item in items:
            yield item
    else:
        for item in items:
            yield item

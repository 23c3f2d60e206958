"""The `ctx` of a handler that is written with `def`."""

# Of the overloads of `step`, the first one that fits is meant.
# mypy: disable-error-code="overload-overlap"

from __future__ import annotations

import threading
import time
from collections.abc import Callable, Iterable
from concurrent.futures import Future
from contextlib import nullcontext
from datetime import datetime
from enum import Enum
from functools import partial
from typing import (
    Any,
    Generic,
    ParamSpec,
    TypeVar,
    TypeVarTuple,
    Unpack,
    cast,
    overload,
)

from ..._errors import Stopped
from ..._protocol.keys import Key
from ..._protocol.options import Named, child_job_request
from ..._protocol.outbox import Verdict
from ..._values.durations import Duration
from .. import wait_calls as calls
from ..attempt import Attempt
from ..definition import Handler
from ..replay.guard import Work
from ..replay.step_runs import call_function
from ..step_history import Step, Wait, current_step
from ..step_options import StepOptions, StepWith, Undo, undo_of_call
from ..wait_calls import ChildOptions, WaitCall
from .base import BaseContext, HandlerSubmitOptions
from .current_step import CurrentStep
from .fan_out import FanOut, Items, call_each
from .step_types import Json, P, Record

Args = TypeVarTuple("Args")
A = ParamSpec("A")
T = TypeVar("T")
R = TypeVar("R")

_WAKE_SECONDS_MIN = 0.05


class Pending(Generic[T]):
    """A wait that has been started, and whose value is a `T`."""

    def __init__(self, ctx: Context, wait: Wait, call: WaitCall) -> None:
        self._ctx = ctx
        self._wait = wait
        self._call = call

    def result(self) -> T:
        """Waits for its end, and returns or raises what the plain call would."""
        self._ctx._await_first("result()", [self._wait])
        return cast(T, self._call.value_of(self._wait.outcome or {}))


class Context(BaseContext):
    """The context of a handler that is written with `def`."""

    def __init__(self, attempt: Attempt) -> None:
        super().__init__(attempt)
        self._thread = threading.get_ident()
        self._changed: threading.Condition | None = None

    @overload
    def step(
        self,
        name: str | StepWith,
        function: Callable[A, Enum],
        /,
        *args: A.args,
        **kwargs: A.kwargs,
    ) -> Json: ...
    @overload
    def step(
        self, name: str | StepWith, function: Callable[A, P], /, *args: A.args, **kwargs: A.kwargs
    ) -> P: ...
    @overload
    def step(
        self,
        name: str | StepWith,
        function: Callable[A, Record],
        /,
        *args: A.args,
        **kwargs: A.kwargs,
    ) -> dict[str, Any]: ...
    @overload
    def step(
        self,
        name: str | StepWith,
        function: Callable[A, object],
        /,
        *args: A.args,
        **kwargs: A.kwargs,
    ) -> Json: ...
    @overload
    def step(
        self,
        name: str,
        function: Callable[[Unpack[Args]], Enum],
        /,
        *args: *Args,
        **options: Unpack[StepOptions],
    ) -> Json: ...
    @overload
    def step(
        self,
        name: str,
        function: Callable[[Unpack[Args]], P],
        /,
        *args: *Args,
        **options: Unpack[StepOptions],
    ) -> P: ...
    @overload
    def step(
        self,
        name: str,
        function: Callable[[Unpack[Args]], Record],
        /,
        *args: *Args,
        **options: Unpack[StepOptions],
    ) -> dict[str, Any]: ...
    @overload
    def step(
        self,
        name: str,
        function: Callable[[Unpack[Args]], object],
        /,
        *args: *Args,
        **options: Unpack[StepOptions],
    ) -> Json: ...
    def step(  # type: ignore[misc]
        self, name: str | StepWith, function: Callable[..., Any], /, *args: Any, **kwargs: Any
    ) -> Any:
        """Calls `function` once and stores its result for later attempts.

        Returns the result as parsed from its JSON, so that every attempt sees the same. The option
        `retry` tries the function again before its error is raised. `undo` names a handler that
        gets the result if the job fails for good or is cancelled. `key` tells the uses of one name
        apart, and `timeout` bounds one try. A valid option that would go to the function is
        refused: then give the options in a `StepWith`, in place of the name.
        """
        steps = self._attempt.steps
        with steps.use(name, function, kwargs) as step:
            while True:
                if (backoff := step.backoff) is not None:
                    self._block([backoff])
                    steps.end_backoff(step, backoff)
                if step.stored is None and step.outer is None:
                    self._pass_guard(Work.of("step", step.name, step.given_before))
                    self._attempt.note_work()
                if steps.must_leave(step):
                    self._block([])
                if step.stored is not None:
                    return steps.result_of(step)
                try:
                    self._try(step, partial(call_function, function, args, kwargs))
                except BaseException as error:
                    if not steps.outlasts_error(step, error):
                        raise
                else:
                    return steps.result_of(step)

    def current_step(self) -> CurrentStep:
        """Inside a step's function: the step's idempotency key and cursor."""
        return CurrentStep(self._attempt)

    def emit(self, value: object) -> None:
        """Inside a step's function: adds a JSON value to the job's stream.

        If this try of the step fails, readers are told to discard what it has emitted. The call
        blocks only while the node is behind.
        """
        if (obstacle := self._attempt.steps.stream.emit(value)) is not None:
            obstacle.result()

    def checkpoint(self, value: object, *, keep_late: bool = False) -> None:
        """Stores a value, which later attempts find in `last_checkpoint`.

        It raises `Stopped` after a stop that the code has heard of, since the work before it may be
        incomplete, unless it has `keep_late`.
        """
        if (verdict := self._attempt.checkpoints.write(value, keep_late)) is not None:
            self._wait(verdict)
        elif self._attempt.must_halt and threading.get_ident() == self._thread:
            self._block([])

    @overload
    def submit(
        self, job: Handler[T, Any], payload: T, **options: Unpack[HandlerSubmitOptions]
    ) -> str: ...
    @overload
    def submit(
        self, job: str, payload: object = None, **options: Unpack[HandlerSubmitOptions]
    ) -> str: ...
    def submit(
        self,
        job: Handler[Any, Any] | str,
        payload: object = None,
        **options: Unpack[HandlerSubmitOptions],
    ) -> str:
        """Submits a job, which is created when this one completes. Returns its id."""
        return str(
            self._wait(self._attempt.calls.send(job, child_job_request(job, options), payload))[
                "id"
            ]
        )

    def sleep(
        self, when: Duration | datetime, *, name: str = "sleep", key: Key | None = None
    ) -> None:
        """Suspends the job for a duration or until a time. It holds no slot meanwhile."""
        self.start_sleep(when, name=name, key=key).result()

    def wait_for(
        self,
        signal: str,
        *,
        timeout: Duration | datetime | None = None,
        name: str | None = None,
        key: Key | None = None,
        keyless_signals: bool = False,
    ) -> Any:
        """Returns the body of the next signal of this name, or raises `SignalTimeoutError`.

        With `keyless_signals`, a wait that has a `key` also takes signals without one.
        """
        return self.start_wait_for(
            signal, timeout=timeout, name=name, key=key, keyless_signals=keyless_signals
        ).result()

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
    ) -> R: ...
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
    ) -> Any: ...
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
    ) -> Any:
        """Runs a child job once and returns its result, or raises `ChildError`."""
        return self.start_call(
            job, payload, name=name, key=key, detached=detached, undo=undo, **options
        ).result()

    @overload
    def call_each(
        self,
        job: Handler[T, R],
        items: Iterable[T],
        *,
        name: str | None = None,
        key: Key | None = None,
        concurrency: int = 100,
        max_failures: int | None = None,
        **options: Unpack[ChildOptions],
    ) -> FanOut[R]: ...
    @overload
    def call_each(
        self,
        job: str,
        items: Iterable[object],
        *,
        name: str | None = None,
        key: Key | None = None,
        concurrency: int = 100,
        max_failures: int | None = None,
        **options: Unpack[ChildOptions],
    ) -> FanOut[Any]: ...
    def call_each(
        self,
        job: Handler[Any, Any] | str,
        items: Iterable[object],
        *,
        name: str | None = None,
        key: Key | None = None,
        concurrency: int = 100,
        max_failures: int | None = None,
        **options: Unpack[ChildOptions],
    ) -> FanOut[Any]:
        """Runs a child job for each item, and returns when all have ended.

        When `max_failures` children have failed or were cancelled, the items that haven't run
        yet are skipped.
        """
        return self.start_call_each(
            job,
            items,
            name=name,
            key=key,
            concurrency=concurrency,
            max_failures=max_failures,
            **options,
        ).result()

    def start_sleep(
        self, when: Duration | datetime, *, name: str = "sleep", key: Key | None = None
    ) -> Pending[None]:
        """Starts a `sleep` without waiting for it."""
        return self._start("ctx.sleep", key, lambda: calls.sleep(when, name))

    def start_wait_for(
        self,
        signal: str,
        *,
        timeout: Duration | datetime | None = None,
        name: str | None = None,
        key: Key | None = None,
        keyless_signals: bool = False,
    ) -> Pending[Any]:
        """Starts a `wait_for` without waiting for it."""
        return self._start(
            "ctx.wait_for",
            key,
            lambda: calls.wait_for(
                signal, timeout, name, has_key=key is not None, keyless_signals=keyless_signals
            ),
        )

    @overload
    def start_call(
        self,
        job: Handler[T, R],
        payload: T,
        *,
        name: str | None = None,
        key: Key | None = None,
        detached: bool = False,
        undo: Named | str | Undo | None = None,
        **options: Unpack[ChildOptions],
    ) -> Pending[R]: ...
    @overload
    def start_call(
        self,
        job: str,
        payload: object = None,
        *,
        name: str | None = None,
        key: Key | None = None,
        detached: bool = False,
        undo: Named | str | Undo | None = None,
        **options: Unpack[ChildOptions],
    ) -> Pending[Any]: ...
    def start_call(
        self,
        job: Handler[Any, Any] | str,
        payload: object = None,
        *,
        name: str | None = None,
        key: Key | None = None,
        detached: bool = False,
        undo: Named | str | Undo | None = None,
        **options: Unpack[ChildOptions],
    ) -> Pending[Any]:
        """Starts a `call` without waiting for it."""
        return self._start(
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

    @overload
    def start_call_each(
        self,
        job: Handler[T, R],
        items: Iterable[T],
        *,
        name: str | None = None,
        key: Key | None = None,
        concurrency: int = 100,
        max_failures: int | None = None,
        **options: Unpack[ChildOptions],
    ) -> Pending[FanOut[R]]: ...
    @overload
    def start_call_each(
        self,
        job: str,
        items: Iterable[object],
        *,
        name: str | None = None,
        key: Key | None = None,
        concurrency: int = 100,
        max_failures: int | None = None,
        **options: Unpack[ChildOptions],
    ) -> Pending[FanOut[Any]]: ...
    def start_call_each(
        self,
        job: Handler[Any, Any] | str,
        items: Iterable[object],
        *,
        name: str | None = None,
        key: Key | None = None,
        concurrency: int = 100,
        max_failures: int | None = None,
        **options: Unpack[ChildOptions],
    ) -> Pending[FanOut[Any]]:
        """Starts a `call_each` without waiting for it."""
        pending = self._start(
            "ctx.call_each",
            key,
            lambda: call_each(
                job,
                items,
                name,
                concurrency,
                max_failures,
                options,
                lambda outcome: FanOut(job, outcome, self._ask),
                self._attempt.warn,
            ),
        )
        if pending._wait.is_new:
            if not self._attempt.waits.was_called_before(pending._wait):
                self._pass_guard(Work.of("each", pending._call.name, pending._wait.given_before))
            self._attempt.note_work()
            if self._attempt.leaving is not None:
                self._block([])
            with Items(self._attempt, pending._wait, pending._call, job) as pages:
                for item in items:
                    for report in pages.add(item):
                        self._ask(report)
                for report in pages.rest():
                    self._ask(report)
        return pending

    def first(self, *pending: Pending[Any]) -> Pending[Any]:
        """Returns the started wait that ends first, which is the same one in every replay.

        The others take no signal and don't wake the job, until you wait for them again.
        """
        if not pending or not all(isinstance(one, Pending) for one in pending):
            raise self._attempt.refuse_wait("ctx.first: it takes one or more started waits")
        return pending[self._await_first("ctx.first", [one._wait for one in pending])]

    def pause(self, seconds: float) -> None:
        """Like `time.sleep`, but raises `Stopped` as soon as `stopped` is true."""
        step, until = current_step.get(), time.monotonic() + seconds
        while not self.stopped and (left := until - time.monotonic()) > 0:
            self._attempt.stop_event().wait(left if step is None else min(left, step.seconds_left))
        self.raise_if_stopped()

    def _try(self, step: Step, function: Callable[[], object]) -> None:
        steps, blocks = self._attempt.steps, self._attempt.atomic_blocks
        is_own = threading.get_ident() == self._thread
        watching = blocks.watching(step.name) if blocks and is_own else nullcontext()
        with watching, steps.running(step) as before:
            for verdict in before:
                self._wait(verdict)
            self._report_started_waits()
            with steps.runs.calling(step):
                result = function()
            self._wait(steps.store(step, result))

    def _pass_guard(self, work: Work | None) -> None:
        """Returns when the work may be done, or the attempt is leaving or was told to stop."""
        if work is not None:
            with self._attempt.lock:
                while seconds := self._attempt.guard.insist(work):
                    self._changes().wait(seconds)

    def _start(self, title: str, key: Key | None, describe: Callable[[], WaitCall]) -> Pending[Any]:
        wait, call = self._begin_wait(title, key, describe)
        with self._changes():
            wait.is_awaited = True
            if self._attempt.leaving is not None:
                self._block([])
        return Pending(self, wait, call)

    def _changes(self) -> threading.Condition:
        """Notified when a wait may have ended. Created when it is first needed."""
        with self._attempt.lock:
            if self._changed is None:
                self._changed = threading.Condition(self._attempt.lock)
                self._attempt.on_stop = self._attempt.waits.on_change = self._changed.notify_all
            return self._changed

    def _check_may_wait(self, title: str) -> None:
        super()._check_may_wait(title)
        if threading.get_ident() != self._thread:
            raise self._attempt.refuse_wait(
                f"{title}: only the handler's own thread can wait. To wait for several things at"
                " once, use ctx.start_call and the other start methods"
            )

    def _await_first(self, title: str, waits: list[Wait]) -> int:
        """Returns the index of the one with the lowest position, or unwinds the handler."""
        self._check_may_wait(title)
        with self._attempt.lock:
            for wait in waits:
                wait.is_awaited = True
            winner = self._block(waits)
            for wait in waits:
                wait.is_awaited = False
            self._attempt.waits.note_delivery(waits[winner])
            return winner

    def _block(self, waits: list[Wait]) -> int:
        """Like `_await_first`, in any thread. While the attempt is leaving, no wait ends.

        Only the handler's own thread suspends the job: another doesn't know what that one does.
        """
        attempt = self._attempt
        is_own_thread = threading.get_ident() == self._thread
        changed = self._changes()
        with changed:
            while attempt.leaving is not None or not (
                ended := {at: p for at, w in enumerate(waits) if (p := w.position) is not None}
            ):
                if attempt.is_postponed:
                    raise Stopped("postponed")
                if attempt.is_over:
                    raise Stopped("the handler has ended")
                if not is_own_thread and (refusal := attempt.refusal()) is not None:
                    raise Stopped(str(refusal))
                attempt.waits.advance(is_blocked=is_own_thread)
                attempt.raise_if_stopped()
                seconds = attempt.waits.ask_at - time.monotonic()
                changed.wait(max(seconds, _WAKE_SECONDS_MIN))
            return min(ended, key=ended.__getitem__)

    def _report_started_waits(self) -> None:
        """Started children and timers run while the step does."""
        if self._changed is not None and threading.get_ident() == self._thread:
            with self._changed:
                while self._attempt.waits.has_unsent:
                    self._attempt.waits.advance(is_blocked=False)
                    self._changed.wait(_WAKE_SECONDS_MIN)

    def _ask(self, report: dict[str, Any]) -> Verdict:
        self.raise_if_stopped()
        return self._check_for_wait(self._attempt.ask(report).result())

    def _wait(self, verdict: Future[Verdict]) -> Verdict:
        return self._attempt.check(verdict.result())

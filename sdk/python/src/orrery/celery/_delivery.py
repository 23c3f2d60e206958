"""One message in a worker, from its arrival to the end of its job.

Celery tells a broker only that a message is done with, by default before its task runs. A job
lasts as long as its task and has its outcome, so a delivery watches Celery's `Request` instead.
"""

import contextlib
import functools
import os
import time
from collections.abc import Callable, Iterator
from typing import Any

from billiard.einfo import ExceptionInfo, ExceptionWithTraceback
from celery import signals, states
from celery.exceptions import (
    Ignore,
    Retry,
    TaskError,
    TaskRevokedError,
    TimeLimitExceeded,
    WorkerLostError,
)
from celery.worker import state

from .._handler.attempt import Attempt
from .._protocol.failure import TEXT_MAX, name_and_message
from .._values.json_text import to_text
from ._chords import counts_once, free_claim, tell_of_success
from ._leases import Leases, warn_of_lost_lease
from ._nodes import logger

STARTED = '"started"'
"""The checkpoint of a task that must not run again, such as a started one without `acks_late`."""
_ERROR_DELAY_MS = 5_000


class Delivery:
    """Its methods may be called from any thread, and only the first end counts."""

    def __init__(self, attempt: Attempt, leases: Leases, on_skip: Callable[[], None]) -> None:
        self.on_skip = on_skip
        self.attempt = attempt
        self.message: Any = None
        self.request: Any = None
        self.is_in_pool = False
        self.started_at: float | None = None
        self.was_started_elsewhere = attempt.data.get("checkpoint") == STARTED
        self._has_checkpoint = self.was_started_elsewhere
        self._leases = leases
        attempt.on_give_up = self._give_up

    @property
    def is_cancelled(self) -> bool:
        return self.attempt.stop_report == {"kind": "cancelled"}

    @property
    def may_start(self) -> bool:
        return not self.attempt.end_report and self.attempt.stop_report is None

    def check_lease(self) -> None:
        if self.may_start and not self._leases.is_held(self.attempt):
            self.give_back()

    @contextlib.contextmanager
    def catching_errors(self) -> Iterator[None]:
        """Celery's loop would end the worker at an error, such as one of the result backend."""
        try:
            yield
        except TaskRevokedError:
            raise
        except Exception as error:
            logger.exception("Celery couldn't handle the job %s", self.attempt.data["jobId"])
            if self.started_at is None:
                self.requeue(_ERROR_DELAY_MS)
            else:
                self.fail(error)

    def start(self, acks_late: bool) -> None:
        self.started_at = time.monotonic()
        if not acks_late:
            self.forbid_repetition()

    def forbid_repetition(self) -> None:
        self._has_checkpoint = True
        self.attempt.notify({"kind": "checkpoint", "value": STARTED})

    def complete(self, celery_state: str, **details: object) -> None:
        result = to_text({"state": celery_state, **details}, "the result")
        self._end({"kind": "completed", "result": result, **self._run_time()})

    def fail(self, error: BaseException, traceback: str | None = None) -> None:
        """Celery retries by a new message, so the node must not repeat the job."""
        described = name_and_message(error)
        if traceback:
            described["stack"] = traceback[-TEXT_MAX:]
        self._end({"kind": "failed", "error": described, "retryable": False, **self._run_time()})

    def revoke(self) -> None:
        """A node takes a cancellation for a failure, unless it has asked for it."""
        if self.is_cancelled:
            self._end({"kind": "cancelled"})
        else:
            self.complete(states.REVOKED)

    def requeue(self, delay_ms: int = 0) -> None:
        self._end({"kind": "postponed", "delayMs": delay_ms})

    def give_back(self) -> None:
        self._end({"kind": "interrupted", "begun": self.started_at is not None})

    def _give_up(self) -> None:
        """The job was told to stop, and its grace period is over."""
        if self.started_at is not None:
            logger.warning(
                "The task %s goes on, although its job was cancelled, timed out or lost its lease",
                self.request.id,
            )
            if self.attempt.stop_report == {"kind": "stale"}:
                warn_of_lost_lease(self.attempt)
        self._end(self.attempt.stop_report or {})

    def _run_time(self) -> dict[str, int]:
        if self.started_at is None:
            return {}
        return {"runMs": round((time.monotonic() - self.started_at) * 1000)}

    def _end(self, report: dict[str, Any]) -> None:
        with self.attempt.lock:
            if self._has_checkpoint and report["kind"] in ("failed", "cancelled"):
                # An operator's retry keeps the checkpoint, and is meant to run the task.
                self.attempt.notify({"kind": "checkpoint", "value": "null"})
            self.attempt.end_with(report)
            self.request = self.message = self.attempt.on_give_up = None


@functools.cache
def _watched(base: Any) -> type:
    """Extends a task's class of requests, which may be the application's own."""

    class Request(base):  # type: ignore[misc]
        delivery: Delivery
        _is_requeued = _is_cut_off = _is_green = False

        def execute_using_pool(self, pool: Any, **options: Any) -> Any:
            self._is_green = pool.is_green
            with self.delivery.catching_errors():
                if self.delivery.may_start:
                    self._take_over()
                if self._confirm_start():
                    self.delivery.is_in_pool = True
                    return super().execute_using_pool(pool, **options)
            state.task_ready(self)
            return self.delivery.on_skip()

        def on_accepted(self, pid: Any, time_accepted: float) -> None:
            # A task that has waited for a thread or greenlet can still be held back.
            if (self._is_green or pid == os.getpid()) and not self._confirm_start():
                state.task_ready(self)
                raise TaskRevokedError(self.id)
            self.delivery.start(self.task.acks_late)
            super().on_accepted(pid, time_accepted)

        def on_success(self, outcome: Any, **options: Any) -> None:
            """Despite its name, it gets every outcome that the task's process could report."""
            if outcome == (False, None, None):  # Its greenlet was killed.
                return self.delivery.give_back() if self._is_cut_off else self.delivery.revoke()
            try:
                super().on_success(outcome, **options)
            except BaseException as error:
                self.delivery.fail(error)
                raise
            self.delivery.complete(states.SUCCESS, result=str(outcome[1])[:TEXT_MAX])

        def on_failure(self, exc_info: Any, *args: Any, **options: Any) -> None:
            is_lost = exc_info.type is WorkerLostError
            if is_lost and state.should_terminate is not None and not self._is_cut_off:
                # In a cold shutdown, Celery 5.3 doesn't call `cancel`, but ends the task's process.
                state.task_ready(self)
                return self.delivery.give_back()
            try:
                if is_lost:
                    with contextlib.suppress(Exception):  # Celery reports a backend that is away.
                        free_claim(self)
                super().on_failure(exc_info, *args, **options)
            finally:
                self._end_with(exc_info.exception, exc_info.traceback)

        def on_timeout(self, soft: bool, timeout: float) -> None:
            try:
                super().on_timeout(soft, timeout)
            finally:
                if not soft:
                    self._end_with(TimeLimitExceeded(timeout), None)

        def reject(self, requeue: bool = False) -> None:
            self._is_requeued |= requeue and not self.acknowledged
            super().reject(requeue)

        def cancel(self, *args: Any, **options: Any) -> None:
            """A cold shutdown cuts the task off. The next worker repeats it or reports its loss."""
            self._is_cut_off = True
            super().cancel(*args, **options)
            self.delivery.give_back()

        def discard(self) -> None:
            if not self._already_revoked:
                self._announce_revoked("revoked", False, None, False)

        def _announce_revoked(self, *args: Any, **options: Any) -> None:
            super()._announce_revoked(*args, **options)
            self.delivery.revoke()

        def _success_was_stored(self) -> Any:
            """Celery 5.7 asks when a child has died, but it may not have told its chord yet."""
            may_repeat = self.task.acks_late and self.task.reject_on_worker_lost
            if self.chord and may_repeat and counts_once(self.task.backend):
                return False
            if stored := super()._success_was_stored():
                self._complete_for_dead_process()
            return stored

        def _retry_worker_lost(self, error: BaseException, *args: Any) -> Any:
            if is_sent := super()._retry_worker_lost(error, *args):
                self.delivery.complete(states.RETRY, reason=str(error))
            return is_sent

        def _take_over(self) -> None:
            """Deals with what a dead process may have left of this task."""
            if is_repeated := self.delivery_info["redelivered"]:
                free_claim(self)
            # With this setting, Celery would skip the task without telling its chord.
            may_skip = self.task.acks_late and self.app.conf.worker_deduplicate_successful_tasks
            if self.delivery.was_started_elsewhere:
                self._fail_as_lost()
            elif is_repeated and may_skip and self._has_succeeded():
                self._complete_for_dead_process()

        def _confirm_start(self) -> bool:
            self.delivery.check_lease()
            if self.delivery.is_cancelled or self._terminate_on_ack:
                with self.delivery.catching_errors():
                    self.discard()
            return self.delivery.may_start

        def _end_with(self, raised: Any, traceback: str | None) -> None:
            error = raised.exc if isinstance(raised, ExceptionWithTraceback) else raised
            if self._is_requeued or not self.acknowledged:
                self.delivery.requeue()
            elif isinstance(error, Retry):
                reason, stack = str(error)[:TEXT_MAX], (traceback or "")[-TEXT_MAX:]
                self.delivery.complete(states.RETRY, reason=reason, traceback=stack)
            elif isinstance(error, Ignore):
                self.delivery.complete(states.IGNORED)
            else:
                self.delivery.fail(error, traceback)

        def _fail_as_lost(self) -> None:
            """Does for a dead worker what Celery does for a dead child process."""
            self.acknowledged = True
            if self._has_succeeded():
                return self._complete_for_dead_process()
            try:
                if self.task.acks_late:  # Celery might repeat it after a WorkerLostError.
                    raise TaskError(
                        "Several workers have died while they ran this task, so it isn't repeated."
                        " Check whether it crashes its process or uses up the memory."
                    )
                raise WorkerLostError(
                    "The worker died while it ran this task. Set acks_late to repeat such tasks."
                    " If it was only frozen or cut off, raise lease in broker_transport_options."
                )
            except TaskError, WorkerLostError:
                self.on_failure(ExceptionInfo())

        def _complete_for_dead_process(self) -> None:
            """After an error, the next delivery tries this again, and doesn't run the task."""
            self.delivery.forbid_repetition()
            self.delivery.started_at = None
            with self.delivery.catching_errors():
                tell_of_success(self)
                self.delivery.complete(states.SUCCESS)

        def _has_succeeded(self) -> bool:
            try:
                return bool(self.task.backend.get_state(self.id) == states.SUCCESS)
            except NotImplementedError:  # There is no result backend.
                return False

    return Request


def _watch(request: Any, **_: object) -> None:
    if (delivery := getattr(request.message, "orrery_delivery", None)) is not None:
        request.__class__ = _watched(request.__class__)
        request.delivery, delivery.request = delivery, request
        # The node has waited for that time, unless an operator wants the task to run now.
        request._eta = None


signals.task_received.connect(_watch)

"""The calls of steps' functions: when each has begun and ended, and its timeout."""

from __future__ import annotations

import asyncio
import logging
import math
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any

from ..._errors import Stopped
from ..._protocol.failure import name_and_message
from ..._protocol.step_starts import StepTry
from ..step_history import Step
from .attempt_state import AttemptState
from .late_results import cut_short_by, timeout_error
from .patience import Patience

logger = logging.getLogger("orrery")

_SECONDS_TO_STOP = 0.1
"""What a function that obeys its timeout may need for that."""


def call_function(function: Callable[..., Any], args: Any, kwargs: Any) -> Any:
    """In a stack, its frame divides the library's code from the step's."""
    return function(*args, **kwargs)


class StepRuns:
    """Its methods may be called from any thread."""

    def __init__(self, attempt: AttemptState, patience: Patience) -> None:
        self.has_begun = False
        self.has_run_in_parts = False
        """A step has used its cursor, the checkpoint or inner steps, and may have skipped some."""
        self.cut_off: set[Step] = set()
        """The steps that the attempt's end would cut off now, and those that it has cancelled."""
        self.timed: list[Step] = []
        """The running steps that have a timeout."""
        self._has_warned_of_timeout = False
        self._attempt = attempt
        self._patience = patience

    @contextmanager
    def calling(self, step: Step) -> Iterator[None]:
        """Encloses the call of the step's function, which its `timeout` bounds."""
        self._begin(step)
        is_cut_off = False
        try:
            yield
        except (Stopped, asyncio.CancelledError) as stop:
            is_ending = self._attempt.is_postponed or self._attempt.stop_report is not None
            is_cut_off = is_ending and isinstance(stop, asyncio.CancelledError)
            if self._attempt.stop_report is not None:
                raise
            self.warn_of_stop(step)
            if isinstance(stop, Stopped) and time.monotonic() >= step.deadline:
                raise timeout_error(step.name, step.timeout_seconds) from stop
            raise
        except Exception:
            self._warn_if_overrun(step, 0)
            raise
        else:
            self._warn_if_overrun(step, 0)
            step.stop = cut_short_by(self._attempt, step)
        finally:
            self._end(step, is_cut_off)

    def note_failure(self, step: Step, error: BaseException) -> None:
        """A try that was only stopped has no error. The caller holds the lock."""
        if step.run is None or step.is_abandoned:
            return
        if isinstance(error, Exception):
            step.run = step.run.failed_with(**name_and_message(error))
        self._attempt.starts.note(step.run)

    def warn_of_overruns(self) -> None:
        for step in list(self.timed):
            self._warn_if_overrun(step, _SECONDS_TO_STOP)

    def warn_of_stop(self, step: Step) -> None:
        if step.undo is not None:
            self._attempt.explain(
                f'the step "{step.name}" was told to stop while it was running. If it still takes'
                " effect, it is not undone unless this log says so"
            )

    def warn_of_ignored_cancellation(self, step: Step) -> None:
        """Its caller gets the result, and may want just what there is after its own timeout."""
        if step.has_chunks and step.stop is None and not step.keeps_late_result:
            self._attempt.explain(
                f'the step "{step.name}" has emitted, and returned although its task was cancelled,'
                " as by asyncio.timeout or asyncio.wait_for. Its result may be incomplete, but it"
                " is stored. To drop it, let the step raise the CancelledError. To keep it without"
                " this warning, give the step the option keep_late_result"
            )

    def log(self, line: str, error: Exception | None = None) -> None:
        """Writes to the application's log."""
        job_id, name = self._attempt.data["jobId"], self._attempt.handler.name
        job = {"orrery_job_id": job_id, "orrery_job_name": name}
        logger.warning("Job %s (%s): %s", job_id, name, line, exc_info=error, extra=job)

    def _begin(self, step: Step) -> None:
        attempt, now = self._attempt, time.monotonic()
        with attempt.lock:
            self.has_begun = True
            step.has_chunks, step.is_given_up, step.stop = False, False, None
            step.has_heard_stop = step.has_own_chunks = False
            self.cut_off.add(step)
            self._patience.note_call(step)
            step.run = StepTry(step.name, step.turn, step.try_number, now, order=step.order)
            attempt.restore_status()
            attempt.starts.note(step.run)
            if step.timeout_seconds < math.inf:
                step.deadline = now + step.timeout_seconds
                step.is_overrun = step.is_interrupted = False
                self.timed.append(step)
                attempt.on_timed_steps(self.timed)
                self._check_timeout(step)

    def _check_timeout(self, step: Step) -> None:
        """Logs once that a step can never get the time of its own timeout."""
        seconds = self._attempt.data.get("timeoutMs", math.inf) / 1000
        if step.timeout_seconds > seconds and not self._has_warned_of_timeout:
            self._has_warned_of_timeout = True
            self._attempt.explain(
                f'the step "{step.name}" has a timeout of {step.timeout_seconds:g} s, but its'
                f" attempt's timeout of {seconds:g} s ends it sooner. Give the handler or the job a"
                " longer `timeout`"
            )

    def _end(self, step: Step, is_cut_off: bool) -> None:
        attempt = self._attempt
        with attempt.lock:
            assert step.run is not None
            if not is_cut_off:
                self.cut_off.discard(step)
            self._patience.note_end_of_call(step)
            self.has_run_in_parts |= step.resumes or bool(step.inner)
            attempt.starts.forget(step.run)
            step.run = StepTry(*step.run[:4], ended_at=time.monotonic(), order=step.order)
            if step.timeout_seconds < math.inf:
                step.deadline = math.inf
                self.timed.remove(step)
                attempt.on_timed_steps(self.timed)

    def _warn_if_overrun(self, step: Step, seconds: float) -> None:
        if step.deadline + seconds > time.monotonic():
            return
        with self._attempt.lock:
            if step.is_overrun or self._attempt.stop_report is not None:
                return
            step.is_overrun = True
            self._attempt.explain(
                f'the step "{step.name}" has gone on after its timeout of'
                f" {step.timeout_seconds:g} s. Only a worker with --processes interrupts a blocking"
                " call, after the handler's grace: give that call a timeout of its own"
            )

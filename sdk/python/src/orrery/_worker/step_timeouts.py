"""Enforces the timeouts of steps in child processes.

A step that goes on for the handler's `grace` after its timeout is interrupted: the worker sends a
signal, and the child raises `Stopped` in the step's function. That fails only the try. If the
function goes on even then, or runs in another thread, the worker kills the process.
"""

from __future__ import annotations

import contextlib
import os
import signal
import time
import traceback
from collections.abc import Iterable
from types import FrameType
from typing import NamedTuple

from .._errors import Stopped
from .._handler.attempt import Attempt, current_attempt
from .._handler.replay.late_results import timeout_error
from .._handler.replay.step_runs import call_function
from .._handler.step_history import Step, current_step
from .._protocol.failure import failure_report

_SECONDS_TO_UNWIND = 5


class TimedStep(NamedTuple):
    """What the worker knows of the step whose timeout comes first."""

    deadline: float
    name: str
    seconds: float

    @staticmethod
    def first_of(steps: Iterable[Step]) -> TimedStep | None:
        runs = ((one.run.began_at, one.name, one.timeout_seconds) for one in steps if one.run)
        return min((TimedStep(at + limit, name, limit) for at, name, limit in runs), default=None)


def enforce(attempt: Attempt, step: TimedStep | None, pid: int) -> None:
    """In the worker, with the lock held."""
    if step is None or attempt.stop_report is not None or attempt.end_report:
        return
    late = time.monotonic() - step.deadline - attempt.handler.grace_seconds
    if late >= _SECONDS_TO_UNWIND:
        outcome = " and could not be interrupted, so its process was killed"
        attempt.error = timeout_error(step.name, step.seconds, outcome)
        attempt.stop_report = failure_report(attempt.error)
        attempt.reach_deadline()
    elif late >= 0:
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, signal.SIGVTALRM)


def accept_interruptions() -> None:
    """In the child. Applications use SIGALRM, but this signal only for profiling."""
    if signal.getsignal(signal.SIGVTALRM) == signal.SIG_DFL:
        signal.signal(signal.SIGVTALRM, _interrupt)


def _interrupt(_: int, frame: FrameType | None) -> None:
    """It runs with the context variables of the code that it interrupts."""
    attempt, step = current_attempt.get(), current_step.get()
    if attempt is None or step is None or step.is_interrupted or not _is_in_function(frame):
        return
    if step.seconds_left + attempt.handler.grace_seconds <= 0:
        step.is_interrupted = True  # Its `finally` blocks may take their time.
        step.has_heard_stop = True
        raise Stopped("the step has timed out")


def _is_in_function(innermost: FrameType | None) -> bool:
    """False in the library's own code, which an exception could leave half done."""
    for frame, _ in traceback.walk_stack(innermost):
        module = str(frame.f_globals.get("__name__"))
        if frame.f_code is call_function.__code__ or module == "asyncio.events":
            return True
        if module.startswith("orrery."):
            return False
    return False

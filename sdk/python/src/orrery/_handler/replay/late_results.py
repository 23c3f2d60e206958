"""Decides about what a handler's code returns or saves after it was told to stop.

A loop may end at a stop without an error, and nothing tells what it returns from a whole result.
But code that hasn't heard of the stop has run to its end, and may be a payment, which must not be
repeated.
"""

import asyncio
import time

from ..._errors import StepTimeoutError, Stopped
from ..step_history import Step
from .attempt_state import AttemptState

_KEEP = "give the step the option keep_late_result"


def timeout_error(name: str, seconds: float, outcome: str = "") -> StepTimeoutError:
    text = f'the step "{name}" ran longer than its timeout of {seconds:g} s'
    return StepTimeoutError(text + outcome)


def cancellations() -> int:
    """How often the running task was cancelled. It is 0 outside of tasks."""
    try:
        task = asyncio.current_task()
    except RuntimeError:
        return 0
    return 0 if task is None else task.cancelling()


def cut_short_by(attempt: AttemptState, step: Step | None) -> BaseException | None:
    """The stop that the calling code has heard of, unless its work counts all the same.

    Here and below, a `step` of `None` is the handler's code outside of steps.
    """
    if step is None:
        has_heard = attempt.has_heard_stop
    elif step.keeps_late_result:
        return None
    else:
        has_heard = step.has_chunks or any(one.has_heard_stop for one in step.outwards())
    has_heard = has_heard or attempt.has_read_stop or cancellations() > 0
    return _stop_of(attempt, step) if has_heard else None


def note_step_error(attempt: AttemptState, step: Step | None) -> None:
    """That code gets an error from a step, and so may skip its work."""
    if _stop_of(attempt, step) is not None:
        (step or attempt).has_heard_stop = True


def judge_saving(attempt: AttemptState, step: Step | None, deed: str) -> None:
    """Comes before the code does that. Raises the reason for the stop if that is refused."""
    report = attempt.stop_report
    if report is not None and report["kind"] == "postponed" and not attempt.is_postponed:
        return  # The code has stopped itself, and no step runs beside it.
    if (stop := cut_short_by(attempt, step)) is None:
        return
    who = "the handler" if step is None else f'the step "{step.name}"'
    cure = "pass keep_late=True to ctx.checkpoint" if step is None else _KEEP
    attempt.explain_once(
        f"{who} {deed} after it was told to stop. The work before that may be incomplete, so it"
        f" is refused. To accept it, {cure}"
    )
    raise stop


def line_of_dropped(step: Step) -> str:
    line = (
        f'the step "{step.name}" returned after it was told to stop. Its result may be incomplete,'
        " so it is dropped, and this try of the step fails"
    )
    if step.inner:
        line += ", but the steps inside it that are stored stay"
    if step.undo is not None:
        line += ". If the step returns again, only its latest result is undone"
    return f"{line}. To store such a result, {_KEEP}"


def _stop_of(attempt: AttemptState, step: Step | None) -> BaseException | None:
    """What the code would have failed with if it had obeyed."""
    if (report := attempt.stop_report) is not None:
        return Stopped(report["kind"])
    if step is None:
        return None
    if time.monotonic() >= step.deadline:
        return timeout_error(step.name, step.timeout_seconds)
    if any(one.is_given_up for one in step.outwards()):
        return asyncio.CancelledError()
    return Stopped("the step has timed out") if step.seconds_left <= 0 else None

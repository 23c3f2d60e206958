"""The outer steps that are running, for which the end of their attempt may have to wait."""

from __future__ import annotations

import math
import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import Future

from ..._protocol.outbox import Verdict, after, pending_verdict
from ..step_history import Step
from .attempt_state import AttemptState

_SECONDS_WITHOUT_TIMEOUT = 600
_PART_OF_TIME_LEFT = 0.9
"""A postponed job waits for this part of the time until its timeout, which would use an attempt."""
_SECONDS_TO_NOTICE = 3


class RunningSteps:
    """Not thread-safe: the host's lock guards it."""

    def __init__(self, attempt: AttemptState) -> None:
        self.deadline = math.inf
        """When the wait for them ends, by `time.monotonic`."""
        self._attempt = attempt
        self._ends: dict[Step, Future[Verdict]] = {}
        self._timer: threading.Timer | None = None
        self._timeout_at = math.inf
        """The attempt's timeout when `deadline` was taken from it."""

    def __iter__(self) -> Iterator[Step]:
        return iter(list(self._ends))

    def add(self, step: Step) -> None:
        self._ends[step] = pending_verdict()

    def remove(self, step: Step | None) -> None:
        """It is stored, or has failed."""
        if step in self._ends:
            self._ends.pop(step).set_result({})
        if self._timer is not None and not self._ends:
            self._timer.cancel()

    def after(self, steps: list[Step], then: Callable[[], object]) -> None:
        after([self._ends[step] for step in steps], lambda _: then())

    def note_stored(self, step: Step) -> None:
        if self._attempt.has_handler_ended and step in self._ends:
            self._attempt.explain(
                f'the step "{step.name}" was stored after its handler had ended. If the handler\'s'
                " clean-up has disturbed it, its result may be wrong: let all steps end before you"
                " clean up"
            )

    def note_wait(self, steps: list[Step]) -> None:
        """The attempt's end waits for these. The job's log names those that take some seconds."""
        cause = "the job is postponed" if self._attempt.is_postponed else "the handler has ended"

        def explain() -> None:
            with self._attempt.lock:
                for step in (one for one in steps if one in self._ends):
                    self._attempt.explain_once(
                        f'{cause}, but its attempt still waits for the step "{step.name}". If that'
                        " step can wait for ever, give it a timeout"
                    )

        if steps:
            timer = threading.Timer(_SECONDS_TO_NOTICE, explain)
            timer.daemon = True
            timer.start()
            self.after(steps, timer.cancel)

    def limit_wait(self, is_cut_short: bool, then: Callable[[], object]) -> None:
        """Sees to it that nothing waits for good for the steps without undo.

        Unless a failure or a postponing step has cut them short, the handler may have given up on
        one that hangs.
        """

        def leave_behind() -> None:
            with self._attempt.lock:
                if self._ends and (seconds := self.seconds_gained()) > 0:
                    return start_timer(seconds)
                left = [step for step in self if step.undo is None and not step.has_returned]
                for step in left:
                    self.explain_left_behind(step)
                for step in left:
                    self.remove(step)
                then()

        def start_timer(seconds: float) -> None:
            self._timer = threading.Timer(seconds, leave_behind)
            self._timer.daemon = True
            self._timer.start()

        attempt = self._attempt
        if self._timer is not None:
            return
        if not is_cut_short:
            seconds = attempt.handler.grace_seconds
        elif attempt.seconds_left == math.inf:
            seconds = _SECONDS_WITHOUT_TIMEOUT
        elif attempt.is_postponed:
            self._timeout_at = attempt.time_at_part(1)
            seconds = _PART_OF_TIME_LEFT * attempt.seconds_left
        else:
            return
        self.deadline = time.monotonic() + seconds
        start_timer(seconds)

    def seconds_gained(self) -> float:
        """How much longer a postponed job waits, because progress has put its idle timeout off."""
        with self._attempt.lock:
            if self._timeout_at == math.inf:
                return 0
            now, timeout_at = time.monotonic(), self._attempt.time_at_part(1)
            if timeout_at > self._timeout_at:
                self._timeout_at = timeout_at
                self.deadline = now + _PART_OF_TIME_LEFT * (timeout_at - now)
            return self.deadline - now

    def explain_left_behind(self, step: Step) -> None:
        self._attempt.explain_once(
            f'the step "{step.name}" was still running when the attempt ended, so a retry runs it'
            " again"
        )

    def explain_stored_after_cancellation(self, step: Step) -> None:
        self._attempt.explain(
            f'the step "{step.name}" was stored, but its task was cancelled, so the code after it'
            " did not run. If that code commits the step's work, commit inside the step instead"
        )

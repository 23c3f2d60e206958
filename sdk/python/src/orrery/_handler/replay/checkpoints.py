"""An attempt's checkpoints, beside its steps, waits and submitted jobs.

No step runs and no wait is reported before what it adds to the checkpoint's note is stored. What a
checkpoint has skipped in a handler that isn't strict is for `guesses` to say.
"""

from __future__ import annotations

import json
from concurrent.futures import Future
from typing import Any, Protocol

from ..._errors import ReplayMismatchError, WaitRefusedError
from ..._protocol.failure import failure_report
from ..._protocol.keys import key_of
from ..._protocol.outbox import Verdict, if_accepted
from ..._values.json_text import to_text
from ..guesses.checkpoint_loops import CheckpointLoops, Finding, Visit
from ..guesses.kept_submissions import KeptSubmissions
from ..guesses.loops_of_0_4 import LoopsOf04
from ..guesses.warnings import SUBMISSION_AFTER_CHECKPOINT, checkpoint_given_up
from ..step_history import current_step
from .attempt_state import AttemptState
from .rules import broken_by_checkpoint
from .step_runs import StepRuns
from .waits import Waits

_SKIPPED_SLEEP = (
    "a checkpoint has skipped a sleep that the replay needs: in a handler that waits, do the work"
    " of each round in a step, or give the sleep a `key`"
)


class _Attempt(AttemptState, Protocol):
    @property
    def waits(self) -> Waits: ...
    @property
    def step_runs(self) -> StepRuns: ...


class Checkpoints:
    """Its methods may be called from any thread."""

    def __init__(self, attempt: _Attempt) -> None:
        data = attempt.data
        self._attempt = attempt
        self._start: str = data.get("checkpoint", "null")
        self._in_force: str = self._start
        self._is_final: bool = data.get("checkpointFinal", False)
        """The job keeps its stored checkpoint for good."""
        has_note = "checkpointNote" in data and not self._is_final
        self._note: dict[str, Any] = json.loads(data["checkpointNote"]) if has_note else {}
        self._has_note = has_note
        batches = self._note.get("submitted", ()) if has_note or self._start == "null" else None
        self.submissions = KeptSubmissions(data.get("steps", ()), batches, attempt.warn)
        self.is_read = False
        """Outside of steps: what a step reads skips nothing outside of it."""
        self._is_used = False
        """It was read or written, also inside a step."""
        self._has_guesses = False
        """The handler isn't strict, and has read its checkpoint."""
        self._loops: CheckpointLoops | None = None
        self._loops_of_0_4: LoopsOf04 | None = None
        """Then it has one of these two; with `ORRERY_COMPAT=0.3`, neither."""
        self._is_unstored = False
        """The one in force was taken for a repetition, and not reported."""
        self._has_warned = False
        self._last_batch: list[Future[Verdict]] = []
        """The verdict of the latest step with submissions, behind which checkpoints are sent."""

    @property
    def may_skip(self) -> bool:
        """Whether the handler has resumed at a checkpoint."""
        return self.is_read and self._start != "null"

    @property
    def is_guessing(self) -> bool:
        """Whether a checkpoint may skip the running code, in a handler that isn't strict."""
        if not self._has_guesses:
            return False
        around = () if (step := current_step.get()) is None else step.outwards()
        return self.is_read or any(one.has_read_checkpoint for one in around)

    @property
    def position(self) -> float:
        """The length of the history when the job's checkpoint was written; infinite if unknown."""
        position: float | None = self._note.get("position")
        return float("inf") if position is None else position

    def lies_ahead_of(self, position: float) -> bool:
        """Whether a handler that has got results up to there has yet to come to its checkpoint."""
        is_unused = self._start != "null" and not self._is_used
        return is_unused and position < (self._note.get("position") or 0)

    def read(self) -> str:
        attempt = self._attempt
        with attempt.lock:
            self._is_used = True
            if (step := current_step.get()) is not None:
                step.has_read_checkpoint = True
                step.resumes |= attempt.is_strict
            else:
                self.is_read = True
            if not (attempt.is_strict or self._has_guesses):
                self._begin_guessing()
            return self._start if attempt.behaves_as("0.4") else self._in_force

    def write(self, value: object) -> Future[Verdict] | None:
        """Returns the verdict of its report, if it is to be stored."""
        attempt, text = self._attempt, to_text(value, "the checkpoint")
        with attempt.lock:
            attempt.raise_if_suspended()
            self._is_used = True
            step, loops = current_step.get(), None if self._is_final else self._loops
            attempt.enforce(broken_by_checkpoint(attempt, step), step)
            if attempt.must_halt:
                return None
            if step is not None:
                attempt.step_runs.judge_saving(step, "saves a checkpoint")
            if loops is not None and _differ(text, self._in_force):
                position = attempt.waits.settled_length
                if finding := loops.changed(position, is_in_step=step is not None):
                    self._act(finding)
                    return None
            if (former := self._loops_of_0_4) is not None and _differ(text, self._in_force):
                former.changed(is_in_step=step is not None)
            self._in_force = text
            self.submissions.note_checkpoint()
            if loops is not None:
                loops.has_gone_on = True
            may_store = not self._is_final
            self._is_unstored = may_store and attempt.is_repeating and not attempt.is_strict
            self._is_unstored |= former is not None and former.is_held_back
            return self._store() if may_store and not self._is_unstored else None

    def note_use(self, use: Visit) -> None:
        """This may make the attempt leave. Hold the lock."""
        if not (self.is_guessing or self._loops_of_0_4) or self._attempt.must_halt:
            return
        has_moved, loops = _differ(self._in_force, self._start), self._loops or self._loops_of_0_4
        if key_of(use.name) is not None:
            if use.position is None and self._is_unstored and not self._is_final:
                self._is_unstored = False
                if has_moved:
                    self._attempt.waits.require(self._store())
        elif self._is_final:
            if use.position is not None:
                self._warn(use)
        elif loops and (finding := loops.visited(use, self._in_force, has_moved)):
            self._act(finding)

    def warn_of_submission(self) -> None:
        """The attempt ends without completing its job. Hold the lock."""
        is_stored = not (self._is_final or self._is_unstored)
        if self.submissions.has_late_call and is_stored and _differ(self._in_force, self._start):
            self._attempt.warn(SUBMISSION_AFTER_CHECKPOINT)

    def _begin_guessing(self) -> None:
        attempt, has_resumed = self._attempt, self._start != "null"
        self._has_guesses = True
        if not attempt.behaves_as("0.4"):
            note = self._note if self._has_note else None
            self._loops = CheckpointLoops(attempt, note, has_resumed)
        elif not attempt.behaves_as("0.3"):
            self._loops_of_0_4 = LoopsOf04(has_resumed)

    def _act(self, finding: Finding) -> None:
        attempt = self._attempt
        if finding.action == "refuse":
            refusal = ReplayMismatchError if self._loops_of_0_4 else WaitRefusedError
            attempt.error = attempt.refuse(refusal(_SKIPPED_SLEEP, retryable=False))
            attempt.leave(failure_report(attempt.error))
        elif finding.action == "go back":
            self._keep_for_good(self._note.get("base", "null"), finding.use)
            attempt.restart()
        elif finding.action == "keep":
            assert self._loops_of_0_4 is not None
            self._keep_for_good(self._loops_of_0_4.base, finding.use)
        elif not attempt.has_revision_3:
            assert self._loops is not None
            self._keep_for_good(self._loops.note["base"], finding.use)
        elif not (self._is_unstored and attempt.is_repeating):
            attempt.waits.require(self._store())

    def _keep_for_good(self, text: str, use: Visit) -> None:
        self._is_final = True
        self._warn(use)
        final = {"final": True} if self._attempt.is_revised else {}
        self._attempt.waits.require(self._send({"value": text, **final}))

    def _warn(self, use: Visit) -> None:
        if not self._has_warned:
            self._has_warned = True
            self._attempt.warn(checkpoint_given_up(use.kind, use.name))

    def _store(self) -> Future[Verdict]:
        if self._attempt.has_revision_3 and (batch := self.submissions.next_batch()):
            waits, before = self._attempt.waits, self._last_batch + batch.verdicts
            stored = if_accepted(before, lambda: waits.store_step(batch, batch.report("true")))
            self._last_batch = [stored]
            waits.require(stored)
        fields = {"value": self._in_force}
        if (note := self._new_note()) is not None and self._attempt.has_revision_3:
            batches = {"submitted": self.submissions.batches} if self.submissions.batches else {}
            fields["note"] = to_text(note | batches, "the checkpoint's note")
        return self._send(fields)

    def _new_note(self) -> dict[str, Any] | None:
        if self._loops is not None:
            return self._loops.note
        length = self._attempt.waits.length if self._attempt.is_strict else 0
        return {"position": length} if length else None

    def _send(self, fields: dict[str, Any]) -> Future[Verdict]:
        report = {"kind": "checkpoint", **fields}
        return if_accepted(self._last_batch, lambda: self._attempt.send(report))


def _differ(one: str, other: str) -> bool:
    return one != other and json.loads(one) != json.loads(other)

"""An attempt's checkpoints, and where in its history the stored one was written."""

from __future__ import annotations

import json
from concurrent.futures import Future
from typing import Any, Protocol

from ..._protocol.outbox import Verdict
from ..._values.json_text import to_text
from ..step_history import current_step
from .attempt_state import AttemptState
from .late_results import judge_saving
from .rules import broken_by_checkpoint
from .stored_submissions import StoredSubmissions
from .waits import Waits


class _Attempt(AttemptState, Protocol):
    @property
    def waits(self) -> Waits: ...


class Checkpoints:
    """Its methods may be called from any thread."""

    def __init__(self, attempt: _Attempt) -> None:
        data = attempt.data
        self._attempt = attempt
        self._start: str = data.get("checkpoint", "null")
        self._in_force: str = self._start
        self._is_final: bool = data.get("checkpointFinal", False)
        """A library up to 0.10.0 has made the job keep its stored checkpoint for good."""
        has_note = "checkpointNote" in data and not self._is_final
        note: dict[str, Any] = json.loads(data["checkpointNote"]) if has_note else {}
        self._position: int = note.get("position") or 0
        """The length of the history when the job's checkpoint was written."""
        batches = note.get("submitted", ()) if has_note or self._start == "null" else None
        self.submissions = StoredSubmissions(data.get("steps", ()), batches)
        self.is_read = False
        """Outside of steps: what a step reads skips nothing outside of it."""
        self.has_resumed = False
        """The handler has read a stored checkpoint, also inside a step."""
        self._is_used = False
        """It was read or written, also inside a step."""

    @property
    def may_skip(self) -> bool:
        """Whether the handler has resumed at a checkpoint."""
        return self.is_read and self._start != "null"

    def lies_ahead_of(self, position: float) -> bool:
        """Whether a handler that has got results up to there has yet to come to its checkpoint."""
        return self._start != "null" and not self._is_used and position < self._position

    def read(self) -> str:
        with self._attempt.lock:
            self._is_used = True
            self.has_resumed = self._start != "null"
            if (step := current_step.get()) is not None:
                step.has_read_checkpoint = step.resumes = True
            else:
                self.is_read = True
            return self._in_force

    def write(self, value: object, keep_late: bool) -> Future[Verdict] | None:
        """Returns the verdict of its report, if it is to be stored."""
        attempt, text = self._attempt, to_text(value, "the checkpoint")
        with attempt.lock:
            attempt.raise_if_suspended()
            self._is_used = True
            step = current_step.get()
            attempt.enforce(broken_by_checkpoint(step), step)
            if attempt.must_halt:
                return None
            if not keep_late:
                judge_saving(attempt, step, "saves a checkpoint")
            self._in_force = text
            if self._is_final:
                return None
            return attempt.send({"kind": "checkpoint", "value": text, **self._note()})

    def _note(self) -> dict[str, str]:
        """The field of a checkpoint's report. A job without a history needs none."""
        if not (position := self._attempt.waits.length):
            return {}
        batches = {"submitted": self.submissions.batches} if self.submissions.batches else {}
        return {"note": to_text({"position": position, **batches}, "the checkpoint's note")}

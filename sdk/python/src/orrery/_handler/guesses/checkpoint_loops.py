"""Guesses whether a checkpoint has skipped rounds of a loop whose steps and waits have no keys.

A handler that resumes at a checkpoint skips code. If that code has used a name which comes again,
the next use gets the result of a skipped one. But a step before the loop gets its own result in
just the same way. So each checkpoint is stored, with a note of what looked like a loop. Only if the
resumed attempt bears that out does the job go back to the checkpoint before the loop, for good.
"""

from __future__ import annotations

import math
from collections.abc import Mapping
from typing import Any, Literal, NamedTuple, Protocol

from .warnings import result_before_checkpoint

_REPEATED_MAX = 20
"""Bounds the note. A round shows by its first names."""


class Visit(NamedTuple):
    """A step or wait that is about to run, or to get its stored result."""

    kind: str
    name: str
    position: float | None
    """`None`: it is new. Infinite: it has begun, and not ended."""
    is_in_step: bool = False
    comes_again: bool = False
    """The next use of this step's name is stored too."""
    has_other_terms: bool = False
    """It was stored for another payload or signal."""

    @property
    def id(self) -> str:
        return f"{self.kind}:{self.name}"

    @property
    def is_work(self) -> bool:
        return self.kind != "sleep"


class Finding(NamedTuple):
    action: Literal["note", "keep", "go back", "refuse"]
    """`note`: the stored one is outdated. `refuse`: going back would repeat all the loop's work.

    `keep`: the checkpoint before the loop becomes final, and the attempt goes on.
    """
    use: Visit


class _FirstUse(NamedTuple):
    changes: int
    """How often the checkpoint had changed."""
    is_old: bool


class _Attempt(Protocol):
    @property
    def is_replaying(self) -> bool: ...
    def warn(self, text: str) -> None: ...


class CheckpointLoops:
    """Created when the handler first reads its checkpoint. The session's lock guards it."""

    def __init__(
        self, attempt: _Attempt, note: Mapping[str, Any] | None, has_resumed: bool
    ) -> None:
        """Versions before 0.5.0 stored no note."""
        self.has_gone_on = False
        """The handler has used something new or written any checkpoint: nothing old follows."""
        self._has_note = note is not None
        self._attempt = attempt
        self._at_start = note = note or {}
        self._has_resumed = has_resumed
        self._position: int | None = note.get("position")
        self._repeated: list[str] = list(note.get("repeated", ()))
        self._is_beside_wait: bool = note.get("besideWait", False)
        self._base: str | None = note.get("base")
        self._first: dict[str, _FirstUse] = {}
        self._coming_again: dict[str, Visit] = {}
        """In place of a note's `repeated`: the steps with old results whose next use is stored."""
        self._changes = 0
        self._has_work: bool = note.get("hasWork", False)
        self._had_work_at_change = self._has_wait_since_change = False
        self._old: Visit | None = None
        """The first use that got an old result: one from before the checkpoint."""

    @property
    def note(self) -> dict[str, Any]:
        note: dict[str, Any] = {} if self._position is None else {"position": self._position}
        if self._repeated or self._is_beside_wait:
            note.update(repeated=self._repeated, besideWait=self._is_beside_wait)
            note.update(hasWork=self._has_work, base=self._base or "null")
        return note

    def changed(self, position: int | None, is_in_step: bool) -> Finding | None:
        """The handler writes another checkpoint, at this position of the history if it is known."""
        if self._coming_again and not is_in_step:
            return Finding("go back", next(iter(self._coming_again.values())))
        is_astray = not is_in_step and self._attempt.is_replaying
        self._changes += 1
        self._position = position
        self._had_work_at_change = self._has_work
        self._is_beside_wait = self._has_wait_since_change and not is_in_step
        self._has_wait_since_change = False
        return self._another_round() if is_astray else None

    def visited(self, use: Visit, text: str, has_moved: bool) -> Finding | None:
        """The handler comes to `use` with the checkpoint `text`, which may have moved on."""
        old_below = math.inf if has_moved else self._at_start.get("position", math.inf)
        is_old = self._has_resumed and use.position is not None and use.position < old_below
        if use.is_in_step:
            if is_old:
                self._attempt.warn(result_before_checkpoint(use.kind, use.name))
            return None
        self._first.setdefault(use.id, _FirstUse(self._changes, is_old))
        if is_old and use.comes_again and not self._has_note:
            self._coming_again[use.id] = use
        else:
            self._coming_again.pop(use.id, None)
        self._base = self._base or ("null" if is_old else text)
        self.has_gone_on |= use.position is None
        self._has_work |= use.is_work
        self._has_wait_since_change |= use.kind != "step" and not is_old
        if self._has_resumed and (finding := self._has_skipped(use, is_old, has_moved)):
            return finding
        if is_old and self._old is None:
            self._old = use
            self._attempt.warn(result_before_checkpoint(use.kind, use.name))
        return Finding("note", use) if self._adds_to_note(use) else None

    def _has_skipped(self, use: Visit, is_old: bool, has_moved: bool) -> Finding | None:
        first, was_beside_wait = self._first[use.id], self._at_start.get("besideWait")
        is_next_round = first.changes < self._changes or (was_beside_wait and use.position is None)
        is_repeated = (first.is_old and is_next_round) or (is_old and use.id in self._repeated)
        is_past_its_history = use.position is not None and has_moved and use.kind != "step"
        # A checkpoint that a step has written isn't written again when that step is replayed.
        may_have_passed = self.has_gone_on or "position" not in self._at_start
        cannot_be_old = use.has_other_terms or (may_have_passed and self._has_work)
        is_misplaced = was_beside_wait and is_old and cannot_be_old
        if (use.is_work and is_repeated) or is_past_its_history or is_misplaced:
            return Finding("go back" if self._has_work else "refuse", use)
        is_early = use.position is None and self._attempt.is_replaying
        return self._another_round() if is_early else None

    def _another_round(self) -> Finding | None:
        """The handler does something new instead of retracing its history."""
        if self._old is not None and self._has_work and self._at_start.get("besideWait"):
            return Finding("go back", self._old)
        return None

    def _adds_to_note(self, use: Visit) -> bool:
        is_repeated = self._first[use.id].changes < self._changes
        if is_repeated and use.is_work:
            if is_new := use.id not in self._repeated and len(self._repeated) < _REPEATED_MAX:
                self._repeated.append(use.id)
            return is_new
        # Only a second round would show whether the steps of the first come again.
        is_first_round = not self._has_resumed and self._changes == 1
        ends_first_round = use.kind != "step" and is_first_round and self._had_work_at_change
        is_in_loop = ends_first_round or (is_repeated and self._has_work)
        self._is_beside_wait |= is_in_loop
        return is_in_loop

"""An attempt's checkpoints, and what keeps them from disturbing its steps and waits.

A handler that resumes from a checkpoint skips uses of names, so their turns no longer fit what is
stored. Where that could happen, the job goes back to an earlier checkpoint and keeps it for good:
later attempts replay from there. The rules are in docs/worker-protocol.md.

That is a guess. None is made about uses with keys, or in strict handlers.
"""

from __future__ import annotations

import json
from concurrent.futures import Future
from typing import TYPE_CHECKING

from ._json import to_text
from ._keys import key_of
from ._outbox import Verdict
from ._rules import broken_by_saving
from ._steps import current_step

if TYPE_CHECKING:
    from ._attempt import Attempt

_SKIPPED_SLEEP = (
    "a checkpoint has skipped a sleep that the replay needs: in a handler that waits, do the work"
    " of each round in a step, or give the sleep a key"
)


class Checkpoints:
    """Its methods may be called from any thread."""

    def __init__(self, attempt: Attempt) -> None:
        self._attempt = attempt
        self._start: str = attempt.data.get("checkpoint", "null")
        self._in_force: str = self._start
        self._is_final: bool = attempt.data.get("checkpointFinal", False)
        self.is_read = False
        """In a strict handler, only reading it outside of steps counts."""
        self._is_replayed = False
        """The one in force wasn't reported, because the handler was replaying."""
        # The rest is about the steps and waits since the handler first read the checkpoint.
        self._base: str | None = None
        """The checkpoint that was in force at the first of them."""
        self._has_worked = self._was_served = False
        self._before_change: set[tuple[str, str]] = set()
        self._since_change: set[tuple[str, str]] = set()
        self._changes = 0
        self._had_worked_at_change = False
        self._is_held_back = False
        """The checkpoint follows a wait, which may be part of the loop. So it isn't stored."""

    @property
    def may_skip(self) -> bool:
        """Whether the handler has resumed at a checkpoint."""
        return self.is_read and self._start != "null"

    def read(self) -> str:
        if self._attempt.is_strict and (step := current_step.get()) is not None:
            step.resumes = True
        else:
            self.is_read = True
        return self._in_force

    def write(self, value: object) -> Future[Verdict] | None:
        """Returns the verdict of its report, if it is to be stored."""
        attempt, text = self._attempt, to_text(value, "the checkpoint")
        with attempt.lock:
            step, before = current_step.get(), self._in_force
            is_like_cursor = attempt.is_strict and step is not None
            if step is not None and is_like_cursor:
                attempt.enforce(broken_by_saving(step, "a checkpoint"), step)
            self._in_force = text
            if self._is_final or (attempt.leaving is not None and not is_like_cursor):
                return None
            if not attempt.is_strict:
                if self.is_read and _differ(text, before):
                    self._note_change()
                self._is_replayed = attempt.is_repeating and not self._is_held_back
                if self._is_replayed or self._is_held_back:
                    return None
            return attempt.ask({"kind": "checkpoint", "value": text})

    def note_use(self, kind: str, name: str, is_stored: bool) -> None:
        """A step or wait outside of steps is about to run or to be served. Hold the lock."""
        attempt = self._attempt
        if self._is_final or attempt.is_strict or attempt.leaving is not None:
            return
        if key_of(name) is None:
            if self.is_read:
                self._guess(kind, name, is_stored)
        elif self._is_replayed and not is_stored:
            self._is_replayed = False
            attempt.waits.require(attempt.send({"kind": "checkpoint", "value": self._in_force}))

    def _note_change(self) -> None:
        used, self._since_change = self._since_change, set()
        self._before_change |= used
        self._changes += 1
        self._had_worked_at_change = self._has_worked
        follows_wait = any(kind != "step" for kind, _ in used)
        self._is_held_back = follows_wait and current_step.get() is None

    def _guess(self, kind: str, name: str, is_stored: bool) -> None:
        self._base = self._base or self._in_force
        self._has_worked |= kind != "sleep"
        self._was_served |= is_stored and kind != "sleep"
        self._since_change.add((kind, name))
        has_resumed = self._start != "null"
        is_stored_wait = is_stored and kind != "step"
        is_misplaced = is_stored_wait and has_resumed and _differ(self._in_force, self._start)
        is_repeated = (kind, name) in self._before_change
        is_in_loop = is_repeated and (self._has_worked or self._is_held_back)
        # Only a second round would show whether the steps of the first come again.
        is_first_round = not has_resumed and self._changes == 1
        waits_in_loop = kind != "step" and is_first_round and self._had_worked_at_change
        if not (is_misplaced or is_in_loop or waits_in_loop):
            return
        if self._has_worked:
            self._replay_in_order(is_misplaced)
        else:
            self._attempt.mismatch(_SKIPPED_SLEEP)

    def _replay_in_order(self, is_misplaced: bool) -> None:
        if is_misplaced or (self._start != "null" and self._was_served):
            self._keep_for_good("null")
            self._attempt.restart()
        else:
            self._keep_for_good(self._base or "null")

    def _keep_for_good(self, text: str) -> None:
        attempt = self._attempt
        self._is_final = True
        final = {"final": True} if attempt.is_revised else {}
        attempt.waits.require(attempt.send({"kind": "checkpoint", "value": text, **final}))


def _differ(one: str, other: str) -> bool:
    return one != other and json.loads(one) != json.loads(other)

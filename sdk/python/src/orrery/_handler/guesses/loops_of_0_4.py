"""What `ORRERY_COMPAT=0.4` guesses in place of `checkpoint_loops`.

As soon as the code around a checkpoint looks like a loop, the job keeps the checkpoint before it
for good. So later attempts replay every round, and repeat the work outside of steps.
"""

import math

from .checkpoint_loops import Finding, Visit


class LoopsOf04:
    """Created when the handler first reads its checkpoint. The session's lock guards it."""

    def __init__(self, has_resumed: bool) -> None:
        self.is_held_back = False
        """The checkpoint follows a wait, which may be part of the loop. So it isn't stored."""
        self.base = ""
        """The checkpoint at the first use."""
        self._has_resumed = has_resumed
        self._changes_at: dict[str, int] = {}
        """How often the checkpoint had changed at the first use of each kind and name."""
        self._changes = 0
        self._has_work = self._has_stored_work = False
        self._had_work_at_change = self._has_wait_since_change = False

    def changed(self, is_in_step: bool) -> None:
        """The handler writes another checkpoint."""
        self._changes += 1
        self._had_work_at_change = self._has_work
        self.is_held_back = self._has_wait_since_change and not is_in_step
        self._has_wait_since_change = False

    def visited(self, use: Visit, text: str, has_moved: bool) -> Finding | None:
        """The handler comes to `use` with the checkpoint `text`, which may have moved on."""
        if use.is_in_step:
            return None
        is_wait = use.kind != "step"
        is_stored = use.position is not None and (is_wait or use.position < math.inf)
        is_repeated = self._changes_at.setdefault(use.id, self._changes) < self._changes
        self.base = self.base or text
        self._has_work |= use.is_work
        self._has_stored_work |= is_stored and use.is_work
        self._has_wait_since_change |= is_wait
        is_in_loop = is_repeated and (self._has_work or self.is_held_back)
        # Only a second round would show whether the steps of the first come again.
        is_first_round = not self._has_resumed and self._changes == 1
        ends_first_round = is_wait and is_first_round and self._had_work_at_change
        is_past_its_history = is_wait and is_stored and self._has_resumed and has_moved
        if not (is_in_loop or ends_first_round or is_past_its_history):
            return None
        if not self._has_work:
            return Finding("refuse", use)
        may_have_skipped = is_past_its_history or (self._has_resumed and self._has_stored_work)
        return Finding("go back" if may_have_skipped else "keep", use)

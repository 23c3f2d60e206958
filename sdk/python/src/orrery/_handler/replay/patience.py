"""How long blocked work waits for a parallel branch that may still reach the missing entry.

Such a branch may await I/O outside of steps, or a limiter whose permits other steps have.
"""

from __future__ import annotations

import math
import time

from ..step_history import Step
from .attempt_state import AttemptState

OTHERS_SECONDS_MAX = 30.0
"""How long the steps of other attempts excuse a missing entry."""
_UNEXCUSED_SECONDS = 300


class _Calls:
    """The functions of steps that are running. Each change is atomic, so it needs no lock."""

    def __init__(self) -> None:
        self._steps: set[Step] = set()
        self._ended_at = -math.inf

    def begin(self, step: Step) -> None:
        self._steps.add(step)

    def end(self, step: Step) -> None:
        self._ended_at = time.monotonic()
        self._steps.discard(step)

    def last_at(self, now: float) -> float:
        return now if self._steps else min(now, self._ended_at)


_in_process = _Calls()
_unexcused_until: dict[tuple[str, str], float] = {}
"""By handler and change. Changed code must be held soon on a busy worker too."""


class Patience:
    """Not thread-safe: the host's lock guards it."""

    def __init__(self, attempt: AttemptState) -> None:
        self._attempt = attempt
        self._own = _Calls()
        self._since: float | None = None

    def note_call(self, step: Step) -> None:
        self._own.begin(step)
        _in_process.begin(step)

    def note_end_of_call(self, step: Step) -> None:
        self._own.end(step)
        _in_process.end(step)

    def renew(self) -> bool:
        """The replay has come further. Returns whether any work was waiting."""
        since, self._since = self._since, None
        return since is not None

    def seconds_left(self, change: str, quiet_seconds: float) -> float:
        """Until it has been quiet for so long while this entry is missing. Ask again by then."""
        now, entry = time.monotonic(), (self._attempt.handler.name, change)
        if self._since is None:
            self._since = now
        idle_since = max(self._since, self._own.last_at(now))
        until = idle_since + quiet_seconds
        if until <= now and _unexcused_until.get(entry, -math.inf) <= now:
            excused_until = self._since + OTHERS_SECONDS_MAX
            until = _in_process.last_at(now) + quiet_seconds
            if excused_until <= now < until:
                _unexcused_until[entry] = now + _UNEXCUSED_SECONDS
            until = min(until, excused_until)
        # A timeout would use up the job's attempts, and then undo its steps.
        halfway = (idle_since + now + self._attempt.seconds_left) / 2
        return max(0, min(until, halfway) - now)

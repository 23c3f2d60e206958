"""The `Arrive-By` of a submission whose node's clock no check has told, as with one address.

A node recognises a first try that comes after its repetition for ten minutes, so a deadline within
that time is enough, and our own clock will do at first. If that is behind or far ahead, the node's
answer tells the right time. From there on, the monotonic clock counts. After a suspension that is
behind, and so is corrected too.

A repetition's deadline isn't much earlier than its first try's: the node judges both by it.
"""

import math
import threading
import time

LATE = "urn:orrery:problem:late-request"
SUBMISSIONS = frozenset(("/job", "/jobs", "/jobs/batch", "/flow"))
_ALLOWED_SECONDS = 120
_SLACK_SECONDS = 10
"""A correction backwards by less needs no care."""


class Arrival:
    def __init__(self) -> None:
        self._origin = time.time() - time.monotonic()
        """The node's clock minus the monotonic one, which no correction of our clock moves."""
        self._ahead = 0.0
        """The latest deadline by a clock that was ahead."""
        self._ahead_until = -math.inf
        """Until when tries got such deadlines, by the monotonic clock."""
        self._lock = threading.Lock()

    def header(self, age: int = 0) -> dict[str, str]:
        """For a submission that is sent now, `age` seconds after its first try."""
        with self._lock:
            deadline, now = self._deadline(), time.monotonic()
            if age > 0 and now - age <= self._ahead_until:
                deadline, self._ahead_until = max(deadline, self._ahead), now
        return {"arrive-by": str(int(deadline * 1_000))}

    def set(self, node_ms: int | None) -> None:
        """Takes the node's time. Without one, as from 0.10.0, it reads our own clock again."""
        with self._lock:
            before, now = self._deadline(), time.monotonic()
            self._origin = (time.time() if node_ms is None else node_ms / 1_000) - now
            if before - self._deadline() >= _SLACK_SECONDS:
                self._ahead, self._ahead_until = max(before, self._ahead), now

    def _deadline(self) -> float:
        return max(0, self._origin + time.monotonic()) + _ALLOWED_SECONDS

"""The `Arrive-By` of a submission whose node's clock no check has told, as with one address.

A node recognises a first try that comes after its repetition for ten minutes, so a deadline within
that time is enough, and our own clock will do for it. If that clock is behind, the node's refusal
tells the right time.
"""

import time
from collections.abc import Mapping
from typing import Any

LATE = "urn:orrery:problem:late-request"
SUBMISSIONS = frozenset(("/job", "/jobs", "/jobs/batch", "/flow"))
_ALLOWED_SECONDS = 120


class Arrival:
    def __init__(self) -> None:
        self._origin: float | None = None
        """The node's clock minus the monotonic one, which no correction of our clock moves."""

    def header(self) -> dict[str, str]:
        now = time.time() if self._origin is None else self._origin + time.monotonic()
        return {"arrive-by": str(int((max(0, now) + _ALLOWED_SECONDS) * 1_000))}

    def after(self, problem: Mapping[str, Any]) -> dict[str, str]:
        """Takes the refusal of a late request. Returns the header with which to send it again."""
        if "nodeTime" not in problem:  # A node of 0.10.0.
            return {}
        self._origin = problem["nodeTime"] / 1_000 - time.monotonic()
        return self.header()

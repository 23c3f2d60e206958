"""While a handler waits for the ends of jobs, asks a node whether they can end at all.

The waits of one attempt share their checks. A check that fails changes nothing, so older nodes do
no harm.
"""

import math
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from .._errors import RefusedError
from .._handler.attempt import Attempt, current_attempt
from .._protocol.http import Response
from .._values.json_text import to_bytes

_FIRST_SECONDS = 0.1
"""Most waits are over before their first check."""
_EVERY_SECONDS = 1.0
_AWAITED_MAX = 100
_DEADLOCK = "urn:orrery:problem:deadlock"


class DeadlockChecks:
    """Whichever of the waits finds a check due sends it."""

    def __init__(self, attempt: Attempt) -> None:
        self.job_id: str = attempt.data["jobId"]
        self.awaited: list[str] = []
        self.refusal: Any = None
        """The node's problem, once it has found a deadlock."""
        self._attempt = attempt.data["attempt"]
        self._due_at = time.monotonic() + _FIRST_SECONDS
        self._lock = threading.Lock()

    def seconds_until(self, deadline: float) -> float:
        """How long a wait may block, up to this monotonic time."""
        now = time.monotonic()
        return max(0, min(deadline, self._due_at, now + _EVERY_SECONDS) - now)

    def due_body(self) -> bytes | None:
        """The check to send now, if any."""
        with self._lock:
            if self.refusal is not None or time.monotonic() < self._due_at:
                return None
            self._due_at = time.monotonic() + _EVERY_SECONDS
            awaited = list(dict.fromkeys(self.awaited.copy()))[:_AWAITED_MAX]
        return to_bytes({"attempt": self._attempt, "awaited": awaited})

    def take(self, response: Response) -> None:
        answer = response.body if isinstance(response.body, dict) else {}
        if answer.get("type") == _DEADLOCK:
            self.refusal = answer
        elif answer.get("running") is False:
            self._due_at = math.inf

    def raise_refusal(self) -> None:
        if self.refusal is not None:
            raise RefusedError(409, self.refusal)


_of_attempts: dict[Attempt, DeadlockChecks] = {}


@contextmanager
def awaiting(job_id: str) -> Iterator[DeadlockChecks | None]:
    """For a wait for the job's end. Outside of handlers it gives None."""
    if (attempt := current_attempt.get()) is None:
        yield None
        return
    checks = _of_attempts.get(attempt)
    if checks is None or checks.refusal is not None:
        checks = _of_attempts[attempt] = DeadlockChecks(attempt)
    checks.awaited.append(job_id)
    try:
        yield checks
    finally:
        checks.awaited.remove(job_id)
        if not checks.awaited and _of_attempts.get(attempt) is checks:
            _of_attempts.pop(attempt, None)

"""While a handler waits for the ends of jobs, asks a node whether they can end at all.

The waits of one attempt share their checks. A check that fails changes nothing, so older nodes do
no harm. A wait is checked at once only if it is known to hold up its handler, and otherwise after a
minute (deadlock.DL3). A wait with a time limit, or a polling loop, may give up by itself. It is
checked only in a job with a concurrency key, which the tasks that it submits inherit.
"""

import asyncio
import math
import threading
import time
import weakref
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from .._errors import RefusedError
from .._handler.attempt import Attempt, current_attempt
from .._handler.context.asyncio_internals import awaiting_futures, has_timeout
from .._protocol.http import Response
from .._values.json_text import to_bytes

_FIRST_SECONDS = 0.1
"""Most waits are over before their first check."""
_EVERY_SECONDS = 1.0
_PATIENCE_SECONDS = 60.0
_POLL_GAP_SECONDS_MAX = 31.0
"""Reads of a job that are further apart are no polling loop."""
_POLLED_MAX = 10_000
_AWAITED_MAX = 100
_DEADLOCK = "urn:orrery:problem:deadlock"


class _Waits:
    """The open waits of one attempt."""

    def __init__(self) -> None:
        self.all: list[CheckedWait] = []
        self.due_at = 0.0
        """When the next check may be sent, in monotonic time."""
        self.polled: dict[str, tuple[float, float]] = {}
        """By a job's id: when the attempt first and last found it unfinished."""
        self.lock = threading.Lock()


class CheckedWait:
    """One wait of a handler. Whichever of an attempt's waits finds a check due sends it."""

    def __init__(
        self, attempt: Attempt, waits: _Waits, awaited: str, has_limit: bool, began_at: float
    ) -> None:
        self.job_id: str = attempt.data["jobId"]
        self._attempt = attempt
        self._waits = waits
        self._awaited = awaited
        self._has_limit = has_limit
        self._began_at = began_at
        self._look_at = self._began_at + _FIRST_SECONDS
        self._refusal: Any = None
        self._is_due = False
        """It counts as holding up its handler."""
        self._is_limited = has_limit
        with waits.lock:
            waits.all.append(self)
        self._look()

    def seconds_until(self, deadline: float) -> float:
        """How long it may block, up to this monotonic time."""
        return max(0, min(deadline, self._look_at) - time.monotonic())

    def due_body(self) -> bytes | None:
        """The check to send now, if any."""
        now, waits, attempt = time.monotonic(), self._waits, self._attempt
        if self._refusal is not None or now < self._look_at:
            return None
        self._look_at = now + _EVERY_SECONDS
        self._look()
        with waits.lock:
            may_give_up = any(one._is_limited for one in waits.all)
            if not self._is_due or now < waits.due_at or (may_give_up and not _has_key(attempt)):
                return None
            waits.due_at = now + _EVERY_SECONDS
            awaited = [one._awaited for one in waits.all[:_AWAITED_MAX]]
        check = {"attempt": attempt.data["attempt"], "awaited": awaited, "mayGiveUp": may_give_up}
        return to_bytes(check)

    def take(self, response: Response) -> None:
        answer = response.body if isinstance(response.body, dict) else {}
        with self._waits.lock:
            if answer.get("type") == _DEADLOCK:
                for one in self._waits.all:
                    if one._is_due:
                        one._refusal = answer
            elif answer.get("running") is False or response.status in (403, 404):
                self._waits.due_at = math.inf

    def raise_refusal(self) -> None:
        if self._refusal is not None:
            raise RefusedError(409, self._refusal)

    def _look(self) -> None:
        """Finds out who waits for it. Only its own thread or task can."""
        if self not in self._waits.all[:_AWAITED_MAX]:
            return
        holds_up = self._attempt.thread == threading.get_ident()
        if (loop := asyncio._get_running_loop()) is not None:
            tasks = [one for one in awaiting_futures() if isinstance(one, asyncio.Task)]
            self._is_limited = self._has_limit or has_timeout(loop, tasks)
            holds_up = holds_up or self._attempt.task in tasks
        self._is_due = holds_up or time.monotonic() >= self._began_at + _PATIENCE_SECONDS


_of_attempts: weakref.WeakKeyDictionary[Attempt, _Waits] = weakref.WeakKeyDictionary()


def _has_key(attempt: Attempt) -> bool:
    return bool(attempt.data.get("concurrencyKey"))


def note_poll(job_id: str) -> float | None:
    """The job was found unfinished. Returns since when its handler polls it, if for a minute."""
    if (attempt := current_attempt.get()) is None or not _has_key(attempt):
        return None
    waits, now = _of_attempts.setdefault(attempt, _Waits()), time.monotonic()
    with waits.lock:
        first, last = waits.polled.pop(job_id, (now, now))
        if now - last > _POLL_GAP_SECONDS_MAX:
            first = now
        waits.polled[job_id] = first, now
        if len(waits.polled) > _POLLED_MAX:
            del waits.polled[next(iter(waits.polled))]
    return first if now - first >= _PATIENCE_SECONDS else None


@contextmanager
def awaiting(
    job_id: str, has_limit: bool, began_at: float | None = None
) -> Iterator[CheckedWait | None]:
    """For a wait for the job's end. Outside of handlers it gives None."""
    if (attempt := current_attempt.get()) is None:
        yield None
        return
    waits = _of_attempts.setdefault(attempt, _Waits())
    wait = CheckedWait(attempt, waits, job_id, has_limit, began_at or time.monotonic())
    try:
        yield wait
    finally:
        with waits.lock:
            waits.all.remove(wait)

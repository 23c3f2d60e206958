"""Jobs in the order in which they fall due, with the virtual clock that they go by."""

from __future__ import annotations

import heapq
import itertools
import math
from typing import Any, Protocol


class _Scheduled(Protocol):
    request: dict[str, Any]
    ticket: int


_tickets = itertools.count(1)


class Agenda[J: _Scheduled]:
    """The node has one. Each eager call has its own, whose clock runs ahead of the node's.

    So a call runs only its own jobs in its thread, and what it skips times no other job out.
    """

    def __init__(self, ahead_ms: int = 0, of: Agenda[J] | None = None) -> None:
        self.unfinished: set[J] = set()
        self.running: set[J] = set()
        self.cooldowns: dict[tuple[str, str | None], int] = {}
        """Their ends, by queue and key. `None` stands for the whole queue."""
        self._ahead_ms = ahead_ms
        self._of = of
        self._later: list[tuple[float, int, J]] = []
        self._due: list[tuple[int, float, int, J]] = []

    @property
    def now_ms(self) -> int:
        return self._ahead_ms + (0 if self._of is None else self._of.now_ms)

    @property
    def next_in_ms(self) -> float:
        """The time until a further job falls due."""
        while self._later and self._later[0][1] != self._later[0][2].ticket:
            heapq.heappop(self._later)
        return self._later[0][0] - self.now_ms if self._later else math.inf

    def move_by(self, ms: float) -> None:
        self._ahead_ms += max(0, int(ms))

    def put(self, job: J, due_ms: float) -> None:
        """Replaces the job's earlier entry."""
        job.ticket = next(_tickets)
        if due_ms < math.inf:
            heapq.heappush(self._later, (due_ms, job.ticket, job))

    def take(self) -> J | None:
        """Removes the due job with the highest priority."""
        while self.next_in_ms <= 0:
            due_ms, ticket, job = heapq.heappop(self._later)
            heapq.heappush(self._due, (-job.request.get("priority", 0), due_ms, ticket, job))
        while self._due:
            *_, ticket, job = heapq.heappop(self._due)
            if ticket == job.ticket:
                return job
        return None

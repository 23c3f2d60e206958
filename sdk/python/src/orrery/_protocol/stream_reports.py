"""Gathers the entries of an attempt's stream into `emit` reports, and sends one at a time.

The rules are in spec/worker-protocol-workflows.md.
"""

from __future__ import annotations

import threading
from collections import deque
from collections.abc import Callable
from concurrent.futures import Future
from dataclasses import dataclass, field
from functools import partial
from typing import Any

from .checks import chars
from .outbox import Verdict, pending_verdict
from .pacer import after_pause

_ENTRIES_MAX = 1_000
_FULL_CHARS = 65_536


@dataclass(eq=False)
class Batch:
    """The entries of one report."""

    first: int
    entries: list[dict[str, Any]] = field(default_factory=list)
    size: int = 0
    is_awaited: bool = False
    """A step's result waits for it, so it needs no pause."""
    verdict: Future[Verdict] = field(default_factory=pending_verdict)

    @property
    def is_full(self) -> bool:
        return len(self.entries) >= _ENTRIES_MAX or self.size >= _FULL_CHARS


class StreamReports:
    """Not thread-safe: call it with `lock` held."""

    def __init__(
        self,
        lock: threading.RLock,
        send: Callable[[dict[str, Any]], Future[Verdict]],
        on_refusal: Callable[[Verdict], object],
    ) -> None:
        self.count = 0
        """The number of the latest entry."""
        self.stored = 0
        """That of the latest one which the node has."""
        self._lock = lock
        self._send = send
        self._on_refusal = on_refusal
        self._waiting: deque[Batch] = deque()
        self._under_way: Batch | None = None
        self._pausing_after: Batch | None = None
        self._last_word: Verdict | None = None
        """The first verdict that wasn't `ok`. No report follows it."""

    @property
    def obstacle(self) -> Future[Verdict] | None:
        """If a full report is waiting: the verdict that must come before it is sent."""
        is_blocked = self._waiting and self._waiting[0].is_full
        return self._under_way.verdict if is_blocked and self._under_way else None

    def add(self, entry: dict[str, Any]) -> Batch:
        """Returns the batch that it is in."""
        self.count += 1
        if not self._waiting or self._waiting[-1].is_full:
            self._waiting.append(Batch(self.count))
        batch = self._waiting[-1]
        batch.entries.append(entry)
        batch.size += chars(entry["name"]) + chars(entry.get("value", ""))
        self._advance()
        return batch

    def hurry(self, batch: Batch) -> Future[Verdict]:
        """Sends it as soon as those before it are stored, and returns its verdict."""
        batch.is_awaited = True
        self._advance()
        return batch.verdict

    def _advance(self) -> None:
        while self._last_word is not None and self._waiting:
            self._waiting.popleft().verdict.set_result(self._last_word)
        if self._under_way is not None or not self._waiting:
            return
        batch = self._waiting[0]
        if self._pausing_after is None or batch.is_full or batch.is_awaited:
            self._under_way = self._pausing_after = self._waiting.popleft()
            after_pause(partial(self._end_pause, batch))
            sent = self._send({"kind": "emit", "first": batch.first, "entries": batch.entries})
            sent.add_done_callback(lambda _: self._receive(batch, sent.result()))

    def _end_pause(self, batch: Batch) -> None:
        with self._lock:
            if self._pausing_after is batch:
                self._pausing_after = None
                self._advance()

    def _receive(self, batch: Batch, verdict: Verdict) -> None:
        with self._lock:
            self._under_way = None
            if verdict["verdict"] == "ok":
                self.stored += len(batch.entries)
            else:
                self._last_word = verdict
            if verdict["verdict"] == "refused":
                self._on_refusal(verdict)
            batch.verdict.set_result(verdict)
            self._advance()

"""Reads Celery's events for a receiver such as Flower, in that receiver's own loop."""

import heapq
import itertools
import time
from collections import deque
from queue import Empty
from typing import ClassVar
from weakref import WeakSet

from ._event_log import Event, EventLog, Unpacker
from ._nodes import NodeAwayError, logger
from ._stored_values import check_event, skipping

_READ_PAUSE_SECONDS = 0.25
_PUT_OFF_PAUSE_SECONDS = 15
_MISSES_MAX = 20
_HOLD_SECONDS = 1
"""Longer than the senders' pause."""


class Sorter:
    """Holds each batch until the earlier events of other senders have arrived.

    Otherwise a task could end as `RETRY` in Flower, although another worker has completed it.
    """

    def __init__(self) -> None:
        self._held: list[tuple[float, int, Event]] = []
        self._numbers = itertools.count()
        self._batches: deque[tuple[float, float]] = deque()
        """When each has arrived, and the time of its last event. The two clocks may differ."""

    def add(self, batch: list[Event], now: float) -> None:
        for event in batch:
            heapq.heappush(self._held, (event.time, next(self._numbers), event))
        if batch:
            self._batches.append((now, max(event.time for event in batch)))

    def release(self, now: float) -> list[Event]:
        events = []
        while self._batches and self._batches[0][0] + _HOLD_SECONDS <= now:
            _, last = self._batches.popleft()
            while self._held and self._held[0][0] <= last:
                events.append(heapq.heappop(self._held)[2])
        return events


class EventReceiver:
    """It listens from the moment at which it is made."""

    open_ones: ClassVar[WeakSet[EventReceiver]] = WeakSet()

    def __init__(self, log: EventLog) -> None:
        self._log = log
        self._unpacker, self._sorter = Unpacker(), Sorter()
        self._ready: deque[Event] = deque()
        self._is_away = False
        self._misses = 0
        self._read_at = self._put_off_at = 0.0
        self._created_at = log.put_off()
        earlier = self._created_at and log.read(0)
        self._last_line = earlier[-1][0] if earlier else 0
        self._put_off()
        self.open_ones.add(self)

    def take(self) -> Event:
        """Raises `Empty`. While no node answers, it keeps its place in the log."""
        now = time.monotonic()
        try:
            if now >= self._put_off_at:
                self._put_off_at = now + _READ_PAUSE_SECONDS
                self._put_off()
            if now >= self._read_at and not (self._ready or self._misses):
                self._read_at = now + _READ_PAUSE_SECONDS
                self._read()
                self._ready.extend(self._sorter.release(now))
        except NodeAwayError as error:
            if not self._is_away:
                logger.warning("The receiver of Celery events waits for a node: %s", error)
            self._is_away = True
        if not self._ready:
            raise Empty
        return self._ready.popleft()

    def close(self) -> None:
        """The job ends by itself, unless another receiver keeps putting it off."""
        self.open_ones.discard(self)

    def _put_off(self) -> None:
        if (created_at := self._log.put_off()) is None:
            self._log.create()
            if (created_at := self._log.put_off()) is None:
                return self._note_miss()
        self._misses = 0
        if self._created_at not in (None, created_at):
            self._last_line = 0
            logger.warning(
                "Celery events may be missing, because the job that carried them was cancelled, or"
                " this receiver hasn't reached a node for a minute. A new job carries them now."
            )
        self._created_at = created_at
        self._put_off_at = time.monotonic() + _PUT_OFF_PAUSE_SECONDS

    def _note_miss(self) -> None:
        """The first few only mean that the earlier job is just ending."""
        self._misses += 1
        if self._misses == _MISSES_MAX:
            logger.warning(
                "This receiver gets no Celery events, because another job has the id %s, which it"
                " needs. Cancel and purge that job, or change event_exchange.",
                self._log.id,
            )

    def _read(self) -> None:
        lines = self._log.read(self._last_line)
        self._is_away = False
        if lines is None:
            self._put_off_at = 0
            return
        if lines and lines[0][0] > self._last_line + 1:
            logger.warning(
                "Celery events are missing, because newer ones have overwritten them before this"
                " receiver read them. Make its handlers quicker, or send fewer events."
            )
        for number, line in lines:
            self._last_line = number
            try:
                batch = self._unpacker.add(line)
            except ValueError as error:
                logger.warning(
                    "A batch of Celery events can't be read, and is skipped."
                    " It is in the log of the job %s: %s",
                    self._log.id,
                    error,
                )
            else:
                self._sorter.add(list(filter(self._is_readable, batch)), time.monotonic())

    def _is_readable(self, event: Event) -> bool:
        with skipping("event", self._log.id):
            check_event(event.time, event.routing_key, event.message)
            return True
        return False

"""Sends a process's events from a thread of its own, so that no task waits or fails for them.

An event is discarded for lack of receivers only if a node has said so after the event.
"""

import contextlib
import math
import threading
import time
from collections import deque
from multiprocessing.util import Finalize
from typing import Any

from celery import signals
from celery.worker import control

from .._protocol.per_process import PerProcess
from ._event_log import BYTES_MAX, Event, EventLog, pack
from ._messages import Message
from ._nodes import NodeAwayError, Nodes, logger

_PAUSE_SECONDS = 0.5
_UNHEARD_PAUSE_SECONDS = 5
_IDLE_PAUSE_SECONDS = 60
"""For a worker that has only heartbeats. A receiver that starts wakes it by remote control."""
_FAILURE_PAUSE_SECONDS = 2
_EXIT_SECONDS = 5
_WARNING_PAUSE_SECONDS = 60
_EARLY_BYTES = BYTES_MAX // 4
"""With more than this, the next round doesn't wait long, even if nobody has listened."""
_BATCH_BYTES = 256 * 1024
_BATCH_LINES_MAX = 500
"""Half of the log, so that receivers can read a batch before it is overwritten."""
_REQUEST_LINES_MAX = 100


class EventSender:
    def __init__(self, log: EventLog) -> None:
        self._log = log
        self._changed = threading.Condition()
        self._thread: threading.Thread | None = None
        self._waiting: deque[Event] = deque()
        self._bytes = 0
        self._overflows = 0
        self._hurried_rounds = 0
        # Only the thread changes the rest.
        self._taken: deque[Event] = deque()
        self._lines: list[str] = []
        """The batch that is being sent. A repetition keeps its name."""
        self._is_heard = self._is_sending = self._has_failed = False
        self._began_at = self._warned_at = -math.inf

    def add(self, event: Event) -> None:
        with self._changed:
            waiting, was_small = self._waiting, self._bytes <= _EARLY_BYTES
            if waiting and _is_heartbeat(event) and _replaces(event, waiting[-1]):
                self._bytes -= _size(waiting.pop())
            waiting.append(event)
            self._bytes += _size(event)
            while self._bytes > BYTES_MAX:
                self._bytes -= _size(waiting.popleft())
                self._overflows += 1
            if self._thread is None:
                self._start()
            elif len(waiting) <= 2 or (was_small and self._bytes > _EARLY_BYTES):
                self._changed.notify_all()  # No other event makes the next round due sooner.

    def hurry(self, wait_seconds: float = 0) -> None:
        """Sends what there is without a pause: the round under way, and one more."""
        with self._changed:
            self._hurried_rounds = 2 if self._is_sending or self._due_at() < math.inf else 0
            self._changed.notify_all()
            self._changed.wait_for(lambda: not self._hurried_rounds, wait_seconds)

    def finish(self) -> None:
        self.hurry(_EXIT_SECONDS)
        if self._is_heard and (self._is_sending or self._due_at() < math.inf):
            logger.warning("No node has taken the last Celery events of this process")

    def _start(self) -> None:
        thread = threading.Thread(target=self._run, name="orrery-events", daemon=True)
        with contextlib.suppress(RuntimeError):  # The process exits, or has too many threads.
            thread.start()
            self._thread = thread
            # Unlike atexit, it also runs in the children of multiprocessing.
            Finalize(None, self.finish, exitpriority=0)

    def _due_at(self) -> float:
        waiting, has_leftovers = self._waiting, self._taken or self._lines
        if not (waiting or has_leftovers):
            return math.inf
        if self._hurried_rounds:
            return -math.inf
        if self._has_failed:
            return self._began_at + _FAILURE_PAUSE_SECONDS
        if self._is_heard or self._bytes > _EARLY_BYTES:
            return self._began_at + _PAUSE_SECONDS
        if not has_leftovers and len(waiting) == 1 and _is_heartbeat(waiting[0]):
            return self._began_at + _IDLE_PAUSE_SECONDS
        return self._began_at + _UNHEARD_PAUSE_SECONDS

    def _run(self) -> None:
        while True:
            with self._changed:
                while (seconds := self._due_at() - time.monotonic()) > 0:
                    self._changed.wait(min(seconds, threading.TIMEOUT_MAX))
            self.send_round()

    def send_round(self) -> None:
        with self._changed:
            self._began_at, self._is_sending, self._has_failed = time.monotonic(), True, False
            if not (self._taken or self._lines):
                self._taken, self._waiting, self._bytes = self._waiting, deque(), 0
        try:
            self._send_taken()
        except NodeAwayError:
            self._has_failed = True
        except Exception as error:
            self._is_heard = False
            self._discard()
            self._warn(f"Celery events are dropped. {error}")
        if self._is_heard and self._overflows:
            self._announce_overflows()
        with self._changed:
            self._is_sending = False
            is_done = self._has_failed or self._due_at() == math.inf
            self._hurried_rounds = 0 if is_done else max(self._hurried_rounds - 1, 0)
            self._changed.notify_all()

    def _send_taken(self) -> None:
        """If the receivers seem to be gone, they get another round, since they may be back soon."""
        was_heard = self._is_heard
        self._is_heard = (was_heard or self._log.may_have_receivers()) and self._append_all()
        if not (was_heard or self._is_heard):
            self._discard()

    def _append_all(self) -> bool:
        while self._lines or self._taken:
            self._lines = lines = self._lines or self._next_batch()
            for at in range(0, len(lines), _REQUEST_LINES_MAX):
                if not self._log.append(lines[at : at + _REQUEST_LINES_MAX]):
                    return False
            self._lines = []
        return True

    def _next_batch(self) -> list[str]:
        batch = [self._taken.popleft()]
        size = _size(batch[0])
        while self._taken and (size := size + _size(self._taken[0])) <= _BATCH_BYTES:
            batch.append(self._taken.popleft())
        if len(lines := pack(batch)) <= _BATCH_LINES_MAX:
            return lines
        self._warn(
            f"The Celery event {batch[0].routing_key} is dropped, because it has over 1.5 MB even"
            " when compressed. Shorten its fields, such as the text of a task's exception."
        )
        return []

    def _discard(self) -> None:
        with self._changed:
            self._taken, self._lines, self._overflows = deque(), [], 0

    def _announce_overflows(self) -> None:
        with self._changed:
            count, self._overflows = self._overflows, 0
        self._warn(
            f"Celery events are dropped, {count} just now, because over 16 MB of them waited for a"
            " node. Monitors such as Flower may show outdated states."
        )

    def _warn(self, text: str) -> None:
        if time.monotonic() > self._warned_at + _WARNING_PAUSE_SECONDS:
            self._warned_at = time.monotonic()
            logger.warning("%s", text)


def _size(event: Event) -> int:
    """With an allowance for the rest of its message."""
    return len(event.message["body"]) + 500


def _is_heartbeat(event: Event) -> bool:
    return event.routing_key == "worker.heartbeat"


def _replaces(event: Event, earlier: Event) -> bool:
    return _is_heartbeat(earlier) and event.message["headers"] == earlier.message["headers"]


_senders: PerProcess[dict[object, EventSender]] = PerProcess(dict)


def send_event(nodes: Nodes, exchange: str, routing_key: str, message: Message) -> None:
    senders, key = _senders(), (nodes.urls, nodes.prefix, exchange)
    sender = senders.get(key) or senders.setdefault(key, EventSender(EventLog(nodes, exchange)))
    sender.add(Event(time.time(), routing_key, message))


def _finish(**_: object) -> None:
    """A pool's children exit without clean-up, and so does a worker that restarts itself."""
    for sender in list(_senders().values()):
        sender.finish()


def _heartbeat(panel: Any, **arguments: Any) -> Any:
    """A receiver sends this command when it starts."""
    answer = control.heartbeat(panel, **arguments)
    for sender in list(_senders().values()):
        sender.hurry()
    return answer


signals.worker_process_shutdown.connect(_finish)
signals.worker_shutdown.connect(_finish)
control.Panel.data["heartbeat"] = _heartbeat

"""Ends the pauses between the reports of streams. One thread does so for all attempts."""

import queue
import threading
import time
from collections.abc import Callable

from .per_process import PerProcess

PAUSE_SECONDS = 0.1


class _Pacer:
    """All pauses are equally long, so they end in the order in which they began."""

    def __init__(self) -> None:
        self._pauses: queue.SimpleQueue[tuple[float, Callable[[], object]]] = queue.SimpleQueue()
        self._has_thread = threading.Lock()

    def add(self, then: Callable[[], object]) -> None:
        self._pauses.put((time.monotonic() + PAUSE_SECONDS, then))
        if self._has_thread.acquire(blocking=False):
            threading.Thread(target=self._serve, name="orrery-streams", daemon=True).start()

    def _serve(self) -> None:
        while True:
            self._end(*self._pauses.get())

    def _end(self, until: float, then: Callable[[], object]) -> None:
        time.sleep(max(0, until - time.monotonic()))
        then()


_pacer = PerProcess(_Pacer)


def after_pause(then: Callable[[], object]) -> None:
    """Calls `then` in another thread."""
    _pacer().add(then)

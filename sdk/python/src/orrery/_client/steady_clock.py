"""The time by which a client measures ages, which must never come out too small.

The wall clock can be set back, and the monotonic one stands still while the machine is suspended.
So this one follows the wall clock, but leaves out its steps backwards.
"""

import math
import threading
import time

from .._protocol.per_process import PerProcess

_SLACK_SECONDS = 1
"""The two clocks may move against each other by so much between two readings."""


class _SteadyClock:
    def __init__(self) -> None:
        self._origin = -math.inf
        self._set_back = 0.0
        self._lock = PerProcess(threading.Lock)

    def now(self) -> float:
        """As `time.time()`, until that is set back."""
        with self._lock():
            now, before = time.time(), self._origin
            self._origin = now - time.monotonic()
            if before - self._origin > _SLACK_SECONDS:
                self._set_back += before - self._origin
            return now + self._set_back


steady_time = _SteadyClock().now

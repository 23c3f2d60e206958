"""Moves a worker whose link to its node stays slow to an address that is far quicker.

A heartbeat's time without the node's `waitedMs` is that of the link. All addresses are then
compared with the same request at the same moment, so that whatever slows them all moves no worker.
"""

import threading
import time

from .connection import Connection
from .slow_requests import GAIN_MIN, SLOW_LINK_SECONDS

_SLOW_IN_A_ROW = 2


class SlowLink:
    def __init__(self, connection: Connection) -> None:
        self._connection = connection
        self._turn = 0
        self._times: list[float] = []

    def note(self, turn: int, seconds: float) -> None:
        """Notes a heartbeat that was sent in this turn. It returns at once."""
        if turn != self._turn or seconds < SLOW_LINK_SECONDS:
            self._turn, self._times = turn, []
        if seconds >= SLOW_LINK_SECONDS:
            self._times.append(seconds)
        if len(self._times) == _SLOW_IN_A_ROW:
            least, self._times = min(self._times), []
            threading.Thread(target=self._compare, args=[turn, least], daemon=True).start()

    def _compare(self, turn: int, least: float) -> None:
        connection, began = self._connection, time.monotonic()
        answered: list[tuple[float, int]] = []

        def probe(other: int) -> None:
            if connection.probe(other):
                answered.append((time.monotonic() - began, other))

        for other in range(turn + 1, turn + connection.addresses):
            threading.Thread(target=probe, args=[other], daemon=True).start()
        connection.probe(turn)
        own = min(least, time.monotonic() - began)
        seconds, quickest = min(answered, default=(own, turn))
        if own >= SLOW_LINK_SECONDS and seconds * GAIN_MIN < own and connection.turn == turn:
            connection.move_past(quickest - 1, is_silent=False)

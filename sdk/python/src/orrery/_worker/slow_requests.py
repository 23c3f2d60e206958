"""Tells the nodes of each request that was long on its way.

Behind a balancer of requests, only they can avoid a slow link; behind one of connections, a new
connection may.
"""

SLOW_LINK_SECONDS = 0.1
GAIN_MIN = 3
"""Another way must be so many times as quick."""
_IN_A_ROW_MAX = 32
"""After so many slow requests in a row, all ways are taken to be slow."""


class SlowRequests:
    def __init__(self) -> None:
        self._header: str | None = None
        self._in_a_row = 0
        self._slow_instance = ""
        """Only its quick answer ends the row: another connection may lead to a quick node."""
        self._instance, self._seconds = "", 0.0
        self._other_seconds = 0.0
        """The latest time to another node than that."""

    def take_header(self) -> str | None:
        """The next request's `Slow-Request`."""
        header, self._header = self._header, None
        return header

    def note(self, instance: str, seconds: float) -> bool:
        """Whether to try new connections. They get two requests: one has their handshake."""
        if instance != self._instance:
            self._other_seconds = self._seconds
        self._instance, self._seconds = instance, seconds
        if seconds < max(SLOW_LINK_SECONDS, GAIN_MIN * self._other_seconds):
            if instance == self._slow_instance:
                self._in_a_row = 0
            return False
        self._slow_instance = instance
        self._in_a_row += 1
        self._header = f"{instance} {round(seconds * 1000)}"
        return self._in_a_row % 2 == 0 and self._in_a_row <= _IN_A_ROW_MAX

"""The open connections of one process to one node."""

import contextlib
import selectors
import socket
import time
from http.client import HTTPConnection

IDLE_SECONDS_MAX = 30
"""Load balancers and firewalls forget idle connections, often without telling either end."""
_IDLE_CONNECTIONS_MAX = 32
_Selector = getattr(selectors, "PollSelector", selectors.SelectSelector)


class Pool:
    """Safe to share between threads."""

    def __init__(self) -> None:
        self.busy: set[HTTPConnection] = set()
        self._idle: list[tuple[HTTPConnection, float]] = []

    def __del__(self) -> None:
        self.close_idle()

    def take(self) -> HTTPConnection | None:
        """The connection that was used last, if it can still be trusted."""
        try:
            connection, since = self._idle.pop()
        except IndexError:
            return None
        # The monotonic clock stands still while a machine sleeps.
        if not 0 <= time.time() - since < IDLE_SECONDS_MAX:
            connection.close()
            self.close_idle()
            return None
        # An idle connection is readable only if the other end has closed it.
        with _Selector() as selector:
            selector.register(connection.sock, selectors.EVENT_READ)
            if selector.select(0):
                connection.close()
        return connection

    def keep(self, connection: HTTPConnection) -> None:
        self.busy.discard(connection)
        if connection.sock is not None and len(self._idle) < _IDLE_CONNECTIONS_MAX:
            self._idle.append((connection, time.time()))
        else:
            connection.close()

    def drop(self, connection: HTTPConnection, is_broken: bool) -> None:
        """What has broken one connection has probably broken the idle ones too."""
        connection.close()
        if is_broken and connection in self.busy:
            self.close_idle()
        self.busy.discard(connection)

    def give_up(self, connection: HTTPConnection, sock: socket.socket | None) -> None:
        """Makes its request fail. A response may have taken `sock` from the connection."""
        self.busy.discard(connection)
        if sock is not None:
            with contextlib.suppress(OSError):
                socket.socket.shutdown(sock, socket.SHUT_RDWR)

    def close_idle(self) -> None:
        with contextlib.suppress(IndexError):
            while True:
                self._idle.pop()[0].close()

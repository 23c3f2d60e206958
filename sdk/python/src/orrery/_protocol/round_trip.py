"""The time between a request and its response, as the kernel saw it.

A thread's own clock also counts the time in which a handler held the interpreter's lock.
"""

import socket
import struct
import sys

_TIMES = struct.Struct("44x I 4x I")
"""The fields of Linux's `tcp_info` that say how many ms ago data was last sent, and received."""


def round_trip_seconds(sock: socket.socket) -> float | None:
    """That of the latest request on this connection. None: the system doesn't tell."""
    if sys.platform != "linux":
        return None
    try:
        info = sock.getsockopt(socket.IPPROTO_TCP, socket.TCP_INFO, _TIMES.size)
        sent_ms, received_ms = _TIMES.unpack(info)
    except OSError, struct.error:
        return None
    return float(sent_ms - received_ms) / 1000

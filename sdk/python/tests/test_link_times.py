"""A worker that is late to read an answer doesn't blame its link."""

import select
import socket
import sys
import time

import pytest

from orrery._protocol.round_trip import round_trip_seconds

TICK_SECONDS = 0.03
"""The kernel's clock is coarse."""


@pytest.mark.skipif(sys.platform != "linux", reason="only Linux tells these times")
def test_a_round_trip_ends_when_the_answer_arrives_not_when_it_is_read() -> None:
    with (
        socket.create_server(("127.0.0.1", 0)) as server,
        socket.create_connection(server.getsockname()) as worker,
        server.accept()[0] as node,
    ):
        began = time.monotonic()
        worker.sendall(b"?")
        node.recv(1)
        time.sleep(0.15)
        node.sendall(b"!")
        select.select([worker], [], [])
        arrived_after = time.monotonic() - began
        time.sleep(0.3)
        worker.recv(1)
        seconds = round_trip_seconds(worker)
    assert seconds is not None
    assert 0.15 - TICK_SECONDS <= seconds <= arrived_after + TICK_SECONDS

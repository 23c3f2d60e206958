"""A submission has a deadline, so that it does nothing long after its repetition."""

import time
from http.client import HTTPMessage
from typing import Any
from unittest.mock import Mock

import pytest

from orrery._client.failover import Failover
from orrery._protocol.arrival import LATE, Arrival
from orrery._protocol.http import Response, Transport
from orrery._protocol.tls import TlsSettings


@pytest.mark.parametrize(
    ("told", "deadlines"),
    [({"nodeTime": 9_000_000}, ["9120000", "9120000"]), ({}, [None, "1120000"])],
)
def test_it_follows_the_nodes_clock_once_that_has_refused_ours(
    monkeypatch: pytest.MonkeyPatch, told: dict[str, int], deadlines: list[str | None]
) -> None:
    sent: list[str | None] = []

    def send_once(*request: Any) -> Response:
        sent.append(request[4].get("arrive-by"))
        return Response(503 if len(sent) == 1 else 202, HTTPMessage(), {"type": LATE, **told})

    transport = Transport("http://node.test", "", TlsSettings())
    monkeypatch.setattr(transport, "_send_once", send_once)
    monkeypatch.setattr(time, "time", lambda: 1_000)
    monkeypatch.setattr(time, "monotonic", lambda: 5)
    assert [transport.send("POST", "/job", b"{}", 30).status for _ in range(2)] == [202, 202]
    assert sent == ["1120000", *deadlines]


def test_a_clock_before_1970_gives_a_deadline_that_a_node_can_read(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(time, "time", lambda: -86_400)
    assert Arrival().header() == {"arrive-by": "120000"}


def test_a_nodes_clock_is_read_again_after_a_suspension(monkeypatch: pytest.MonkeyPatch) -> None:
    wall, allowed = [time.time()], []

    def send_once(_: Transport, method: str, *request: Any) -> Response:
        headers, node_ms = HTTPMessage(), int(wall[0] * 1_000)
        if method == "GET":
            headers["node-time"] = str(node_ms)
        else:
            allowed.append(round((int(request[3]["arrive-by"]) - node_ms) / 1_000))
        return Response(200, headers, {})

    monkeypatch.setattr(Transport, "_send_once", send_once)
    monkeypatch.setattr(time, "time", lambda: wall[0])
    monkeypatch.setattr(time, "monotonic", lambda: 5)
    failover = Failover(["http://a.test", "http://b.test"], "", TlsSettings())
    monkeypatch.setattr(failover, "_stores", Mock())
    for _ in range(2):
        failover.send("POST", "/job", b"{}", 30)
        wall[0] += 600
    assert allowed == [4, 4]

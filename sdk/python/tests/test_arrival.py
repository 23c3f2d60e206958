"""A submission has a deadline, so that it does nothing long after its repetition."""

import time
from http.client import HTTPMessage
from typing import Any

import pytest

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

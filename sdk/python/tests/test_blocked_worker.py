"""What heartbeats say while a handler keeps the worker's threads from running.

A node takes an attempt for lost if one heartbeat lists it and a later one doesn't, unless its end
was reported.
"""

import contextlib
import threading
from collections.abc import Iterator, Mapping
from typing import Any
from unittest import mock

import pytest
from test_worker import LEASE, PATIENCE_SECONDS, Node, eventually, serve

import orrery
from orrery._worker.connection import _FirstLine
from orrery._worker.heartbeat import Heartbeat

LEASE_SECONDS = 3600


@pytest.fixture
def node() -> Iterator[Node]:
    yield from serve(Node())


def heartbeats(node: Node) -> list[dict[str, Any]]:
    return [request["heartbeat"] for request in node.requests if "heartbeat" in request]


def was_listed(node: Node) -> bool:
    return any(heartbeat["held"] for heartbeat in heartbeats(node))


@pytest.mark.parametrize("cause", ["late answer", "blocked while it announces"])
def test_an_attempt_that_is_not_started_goes_back_as_never_begun(node: Node, cause: str) -> None:
    started: list[object] = []
    tell, answer = Heartbeat.tell, node.answer
    has_closed_poll = threading.Event()

    def answer_late(request: dict[str, Any]) -> dict[str, Any]:
        is_late = cause == "late answer" and "poll" in request
        return answer(request) | {"waitedMs": -1000 * LEASE_SECONDS * is_late}

    def tell_and_block(heartbeat: Heartbeat, message: Mapping[str, Any]) -> None:
        """A heartbeat reaches the node right after the tokens were announced."""
        if message.get("add"):
            if cause == "blocked while it announces":
                heartbeat._told_at -= LEASE_SECONDS
            tell(heartbeat, {**message, "now": True})
            eventually(lambda: was_listed(node))
        else:
            tell(heartbeat, message)
        if message["finishedPoll"] > 0:
            has_closed_poll.set()

    node.add("short", 1)
    short: Any = orrery.handler("short")(lambda ctx, payload: started.append(ctx))
    with (
        mock.patch.object(node, "answer", answer_late),
        mock.patch.object(Heartbeat, "tell", tell_and_block),
        orrery.Worker([short], url=node.url, lease=LEASE),
    ):
        assert has_closed_poll.wait(PATIENCE_SECONDS)
    ends = [(report["kind"], report.get("begun")) for report in node.reports]
    expected = (False, []) if cause == "late answer" else (True, [("interrupted", False)])
    assert (was_listed(node), ends) == expected
    assert started == []


def test_an_idle_worker_sends_heartbeats_while_an_answer_is_overdue(node: Node) -> None:
    may_read, answer = threading.Event(), node.answer
    idle: Any = orrery.handler("idle")(lambda ctx, payload: None)
    with (
        mock.patch.object(node, "answer", lambda request: answer(request) | {"pollWaitMs": 1}),
        mock.patch.object(_FirstLine, "read", side_effect=lambda *_: may_read.wait()),
        orrery.Worker([idle], url=node.url, lease=LEASE),
        contextlib.ExitStack() as at_end,
    ):
        at_end.callback(may_read.set)
        assert eventually(lambda: {"held": [], "finishedPoll": 0} in heartbeats(node))

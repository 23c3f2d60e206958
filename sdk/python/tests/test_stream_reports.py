"""When the entries of a stream are sent, and what waits for them."""

import threading
from collections.abc import Callable
from concurrent.futures import Future
from typing import Any

import pytest

from orrery._protocol import stream_reports
from orrery._protocol.outbox import Verdict, pending_verdict
from orrery._protocol.stream_reports import Batch, StreamReports


class Node:
    def __init__(self) -> None:
        self.sent: list[tuple[int, int]] = []
        """The first number of each report, and how many entries it has."""
        self.pauses: list[Callable[[], object]] = []
        self.refusals: list[Verdict] = []
        self.reports = StreamReports(threading.RLock(), self._send, self.refusals.append)
        self._unanswered: list[Future[Verdict]] = []

    def add(self, count: int = 1, value: str = "1") -> Batch:
        entry = {"name": "a", "turn": 1, "value": value}
        return [self.reports.add(entry) for _ in range(count)].pop()

    def answer(self, verdict: str = "ok") -> None:
        self._unanswered.pop().set_result({"verdict": verdict})

    def _send(self, report: dict[str, Any]) -> Future[Verdict]:
        assert not self._unanswered
        self.sent.append((report["first"], len(report["entries"])))
        self._unanswered.append(pending_verdict())
        return self._unanswered[0]


@pytest.fixture
def node(monkeypatch: pytest.MonkeyPatch) -> Node:
    node = Node()
    monkeypatch.setattr(stream_reports, "after_pause", node.pauses.append)
    return node


def test_a_report_waits_for_the_answer_and_the_pause_of_the_one_before(node: Node) -> None:
    node.add(3)
    node.answer()
    assert node.sent == [(1, 1)]
    node.pauses[0]()
    node.add()
    node.pauses[1]()
    assert node.sent == [(1, 1), (2, 2)]
    node.answer()
    assert node.sent == [(1, 1), (2, 2), (4, 1)]


def test_a_step_that_waits_skips_only_its_own_pause(node: Node) -> None:
    stored = node.reports.hurry(node.add(2))
    node.answer()
    assert not stored.done()
    node.answer()
    assert stored.result(0) == {"verdict": "ok"}
    node.add()
    node.pauses[0]()
    assert node.sent == [(1, 1), (2, 1)]


@pytest.mark.parametrize(("count", "value"), [(1_000, "1"), (2, "🔑" * 16_384)], ids=["1", "2"])
def test_a_full_report_holds_the_step_up(node: Node, count: int, value: str) -> None:
    node.add()
    node.add(count - 1, value)
    obstacles = [node.reports.obstacle]
    node.add(1, value)
    obstacles.append(node.reports.obstacle)
    node.add()
    node.answer()
    obstacles.append(node.reports.obstacle)
    assert [one and one.done() for one in obstacles] == [None, True, None]
    assert node.sent == [(1, 1), (2, count)]


@pytest.mark.parametrize("verdict", ["refused", "stale"])
def test_no_report_follows_one_that_was_not_stored(node: Node, verdict: str) -> None:
    earlier = node.add(1_500)
    node.answer(verdict)
    for batch in (earlier, node.add()):
        assert batch.verdict.result(0) == {"verdict": verdict}
    assert (node.sent, node.reports.stored) == ([(1, 1)], 0)
    assert len(node.refusals) == (verdict == "refused")

"""When events are sent, kept and dropped, and in which order they come out. No node is needed."""

import math
import threading
from collections.abc import Iterable
from typing import Any, cast
from unittest import mock

import pytest
from broker_site import PATIENCE
from celery.worker.control import Panel
from kombu.exceptions import OperationalError

from orrery.celery._event_log import BYTES_MAX, Event, Unpacker, pack
from orrery.celery._event_receiver import Sorter
from orrery.celery._event_sender import EventSender, _senders
from orrery.celery._nodes import NodeAwayError


def event(body: str, routing_key: str = "task.multi", time: float = 0) -> Event:
    return Event(time, routing_key, {"body": body, "headers": {"hostname": "w0"}})


def bodies(events: Iterable[Event]) -> list[str]:
    return [one.message["body"].rstrip() for one in events]


class Log:
    """`error` is raised after the lines are stored, as if the answer were lost."""

    def __init__(self) -> None:
        self.has_receivers = True
        self.error: Exception | None = None
        self.requests: list[str] = []
        self.lines: list[str] = []

    def may_have_receivers(self) -> bool:
        self.requests.append("look")
        return self.has_receivers

    def append(self, lines: list[str]) -> bool:
        self.requests.append("append")
        self.lines += lines if self.has_receivers else []
        if self.error:
            raise self.error
        return self.has_receivers

    def received(self) -> list[str]:
        unpacker = Unpacker()
        return bodies(one for line in self.lines for one in unpacker.add(f"TIME {line}"))


class ByHand(EventSender):
    """The test plays its thread."""

    def __init__(self) -> None:
        self.log = Log()
        super().__init__(cast(Any, self.log))

    def _start(self) -> None:
        pass

    def send(self, *events: Event) -> None:
        for one in events:
            self.add(one)
        self.send_round()

    def pause(self) -> float:
        return round(self._due_at() - self._began_at, 3)


def test_without_a_receiver_it_only_looks_and_an_idle_worker_rarely() -> None:
    sender = ByHand()
    sender.log.has_receivers = False
    sender.send(*[event("unheard")] * 1_000)
    assert (sender.log.requests, sender.pause()) == (["look"], math.inf)
    for number in range(30):
        sender.add(event(f"beat {number}", "worker.heartbeat"))
    assert sender.pause() == 60
    sender.add(event("task"))
    assert sender.pause() == 5
    sender.log.has_receivers = True
    sender.send()
    assert sender.log.received() == ["beat 29", "task"]
    sender.add(event("next"))
    assert sender.pause() == 0.5


def test_the_command_of_a_starting_receiver_wakes_an_idle_worker() -> None:
    sender = ByHand()
    sender.log.has_receivers = False
    sender.send(event("first", "worker.heartbeat"))
    sender.add(event("second", "worker.heartbeat"))
    panel = mock.Mock()
    with mock.patch.dict(_senders(), {"only": sender}, clear=True):
        Panel.data["heartbeat"](panel)
    panel.consumer.event_dispatcher.send.assert_called_once()
    assert sender.pause() < 0


def test_it_stops_when_the_receivers_are_gone_but_not_for_a_short_gap() -> None:
    sender = ByHand()
    for body, has_receivers in [("a", True), ("b", False), ("c", True), ("d", True)]:
        sender.log.has_receivers = has_receivers
        sender.send(event(body))
    assert sender.log.received() == ["a", "b", "c", "d"]
    sender.log.has_receivers, sender.log.requests = False, []
    sender.send(event("unheard"))
    sender.send()
    assert (sender.log.requests, sender.pause()) == (["append", "look"], math.inf)


def test_an_outage_repeats_no_event_and_drops_the_oldest(caplog: pytest.LogCaptureFixture) -> None:
    sender = ByHand()
    sender.send(event("before"))
    sender.log.error = NodeAwayError()
    sender.send(event("in doubt"))
    assert (sender.pause(), caplog.text) == (2, "")
    sender.send(*(event(str(number).ljust(BYTES_MAX // 5)) for number in range(7)))
    assert "Celery events are dropped, 3 just now" in caplog.text
    sender.log.error = None
    sender.send()
    sender.send()
    assert sender.log.received() == ["before", "in doubt", "3", "4", "5", "6"]


def test_a_refusal_is_announced_once(caplog: pytest.LogCaptureFixture) -> None:
    sender = ByHand()
    sender.log.error = OperationalError("403 the key may not")
    for _ in range(3):
        sender.send(event("refused"))
    assert caplog.text.count("Celery events are dropped. 403 the key may not") == 1
    assert sender.pause() == math.inf


def test_a_node_that_hangs_holds_up_no_caller() -> None:
    asked, answers = threading.Event(), threading.Event()

    class Hanging(Log):
        def may_have_receivers(self) -> bool:
            asked.set()
            return answers.wait(PATIENCE)

    log = Hanging()
    sender = EventSender(cast(Any, log))
    sender.add(event("first"))
    assert asked.wait(PATIENCE)
    sender.add(event("second"))
    answers.set()
    sender.hurry(PATIENCE)
    assert log.received() == ["first", "second"]


def test_the_lines_of_two_senders_may_mix() -> None:
    texts = [" ".join(str(number**power) for number in range(3_000)) for power in (2, 3)]
    first, second = (pack([event(text)]) for text in texts)
    log = Log()
    log.lines = [first[0], *second[:-1], "a line of the node", *first, second[-1]]
    assert len(first) > 1
    assert log.received() == texts


def test_events_come_out_in_the_order_in_which_they_happened() -> None:
    sorter = Sorter()
    sorter.add([event("started again", time=2), event("succeeded", time=3)], now=100)
    sorter.add([event("retried", time=1), event("later", time=4)], now=100.5)
    assert sorter.release(100.75) == []
    assert bodies(sorter.release(101)) == ["retried", "started again", "succeeded"]
    assert bodies(sorter.release(101.5)) == ["later"]


def test_a_wrong_clock_holds_no_event_back() -> None:
    sorter = Sorter()
    sorter.add([event("ahead", time=9e9), event("set back", time=5)], now=100)
    assert len(sorter.release(101)) == 2

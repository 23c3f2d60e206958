"""`collect` without a node: what is sent and refused, and what the test node makes of it."""

import json
from dataclasses import dataclass
from datetime import date, timedelta
from typing import Any

import pytest

import orrery
from orrery.testing import TestNode


@dataclass
class Event:
    day: date


FIRST, SECOND = Event(date(2030, 1, 1)), Event(date(2030, 1, 2))


@orrery.handler(collect={"wait": "5m", "size": 100})
def digest(ctx: orrery.Context, events: list[Event]) -> list[int]:
    assert ctx.payload == [{"day": str(event.day)} for event in events]
    return [event.day.day for event in events]


def test_the_test_node_runs_each_item_alone_and_says_so(caplog: pytest.LogCaptureFixture) -> None:
    with TestNode(handlers=[digest]) as node:
        first = node.client.submit(digest, FIRST, collect={"key": "ann"})
        again = [node.client.submit("digest", SECOND, idempotency_key="k") for _ in range(2)]
        assert first.get().run_at - first.get().created_at == timedelta(minutes=5)
        assert (first.result(), again[0].result(), again[1].id) == ([1], [2], again[0].id)
        node.assert_submitted(digest, [FIRST])
    assert caplog.text.count("runs each item of digest as a list of one") == 1


def test_the_test_node_passes_whole_lists_and_never_a_bare_item() -> None:
    @orrery.handler
    def undeclared(ctx: orrery.Context, items: list[list[int]]) -> object:
        return items

    @orrery.handler
    def parent(ctx: orrery.Context, _: None) -> list[list[int]]:
        return [ctx.call(digest.whole_list, [FIRST, SECOND]), ctx.call("digest", [], collect=False)]

    with TestNode() as node:
        early = node.client.submit("digest", FIRST)
        assert node.client.submit(digest.whole_list, [SECOND, FIRST], id="own").result() == [2, 1]
        assert early.result() == [1]
        assert node.client.submit(parent, None).result() == [[1, 2], []]
        item: Any = [1]
        assert node.client.submit(undeclared, item, collect={"wait": "1s"}).result() == [[1]]


@pytest.mark.parametrize(
    ("options", "message"),
    [
        ({"id": "own"}, "id: can't be used with collect"),
        ({"delay": "1s"}, "delay: can't be used with collect"),
        ({"unique": {"key": "a"}}, "unique: can't be used with collect"),
        ({"collect": False}, "must be a list of items"),
    ],
)
def test_the_test_node_refuses_what_a_node_does(options: Any, message: str) -> None:
    with TestNode(handlers=[digest]) as node, pytest.raises(orrery.RefusedError, match=message):
        node.client.submit("digest", FIRST, **options)


def test_the_test_node_refuses_an_item_in_a_flow() -> None:
    with TestNode() as node, pytest.raises(orrery.RefusedError, match="flow can't be collected"):
        node.client.submit_flow({"jobs": [{"job": {"name": digest, "payload": FIRST}}]})


def test_a_payload_must_fit_the_item_or_the_whole_list() -> None:
    untyped: Any = digest
    with TestNode() as node:
        with pytest.raises(
            orrery.UnsendableError, match="which is one item of a list, doesn't fit"
        ):
            node.client.submit(untyped, [FIRST])
        with pytest.raises(orrery.UnsendableError, match="the payload doesn't fit"):
            node.client.submit(untyped, FIRST, collect=False)
        assert node.client.submit(untyped, [FIRST], collect=False).result() == [1]


def test_a_transaction_gets_the_item_with_its_rule(monkeypatch: pytest.MonkeyPatch) -> None:
    sent: list[Any] = []
    connection: Any = object()
    monkeypatch.setattr("orrery._client.databases.submit", lambda *args: sent.append(args[2]))
    orrery.submit_in(connection, digest, FIRST, collect={"key": "ann", "size": 5})
    orrery.submit_in(connection, digest.whole_list, [FIRST])
    assert [(json.loads(one[1]), json.loads(one[3])) for one in sent] == [
        ({"day": "2030-01-01"}, {"collect": {"key": "ann", "wait": "5m", "size": 5}}),
        ([{"day": "2030-01-01"}], {"collect": False}),
    ]


@pytest.mark.parametrize("rule", [{}, {"size": 5}, {"wait": "1s", "key": "a"}, False])
def test_a_wrong_declaration_is_refused(rule: Any) -> None:
    with pytest.raises(ValueError, match="digest: collect must have a wait"):
        orrery.handler(collect=rule)(digest.function)


def test_a_handler_that_takes_no_list_is_refused_by_its_worker() -> None:
    def single(ctx: orrery.Context, event: Event) -> None: ...

    function: Any = single
    with pytest.raises(TypeError, match=r"annotate its parameter event as list\["):
        orrery.Worker([orrery.handler(collect={"wait": "1s"})(function)])


def test_tasks_point_to_handlers() -> None:
    @orrery.task
    def remind(user: int) -> None: ...

    options: Any = {"collect": {"wait": "1s"}}
    with pytest.raises(TypeError, match=r"@orrery.handler\(collect="):
        orrery.task(**options)
    with TestNode(), pytest.raises(orrery.UnsendableError, match=r"@orrery.handler\(collect="):
        remind.options(**options).delay(1)


def test_the_test_node_does_not_model_a_required_key() -> None:
    @orrery.handler(collect={"wait": "5m", "require_key": True})
    def keyed(ctx: orrery.Context, numbers: list[int]) -> list[int]:
        return numbers

    refused = pytest.raises(NotImplementedError, match="require_key")
    with TestNode(handlers=[keyed]) as node, refused:
        node.client.submit(keyed, 1)

"""The test node refuses what the library gains later, and points to a real node."""

from collections.abc import Iterator
from typing import Any, get_args, get_type_hints, is_typeddict

import pytest

import orrery
from orrery._protocol import options
from orrery.testing import TestNode

REAL_NODE = r"against a real node, with the fixture orrery_server"


def groups_of(kind: type) -> Iterator[tuple[str, type]]:
    for name, hint in get_type_hints(kind).items():
        yield from ((name, one) for one in (hint, *get_args(hint)) if is_typeddict(one))


@orrery.handler
def idle(_ctx: orrery.Context, _payload: None) -> None:
    pass


@pytest.mark.parametrize(
    ("within", "kind"), [(None, options.SubmitOptions), *groups_of(options.SubmitOptions)]
)
def test_a_new_option_of_a_submission_is_refused(
    monkeypatch: pytest.MonkeyPatch, within: str | None, kind: type
) -> None:
    monkeypatch.setitem(kind.__annotations__, "brand_new", bool)
    given: Any = {"brand_new": True} if within is None else {within: {"brand_new": True}}
    with TestNode() as node:
        name = "signal" if within == "signal" else "brand_new"  # It lacks that whole group.
        refusal = rf"has no option {name}.*{REAL_NODE}"
        with pytest.raises(NotImplementedError, match=refusal):
            node.client.submit("idle", None, **given)
        node.assert_not_submitted()


def test_a_signal_for_a_key_is_refused() -> None:
    job: Any = {"unique": {"key": "a"}, "signal": {"name": "go"}}
    with TestNode() as node:
        with pytest.raises(NotImplementedError, match=rf"option signal.*{REAL_NODE}"):
            node.client.submit(idle, None, **job)
        with pytest.raises(NotImplementedError, match=REAL_NODE):
            node.client.submit_many([job | {"name": idle}] * 2)
        node.assert_not_submitted()


def test_a_new_option_in_a_flow_or_schedule_is_refused(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setitem(options.SubmitOptions.__annotations__, "brand_new", bool)
    job = {"name": "idle", "brandNew": True}
    bodies = {"/flow": {"jobs": [{"job": job}]}, "/schedule": {"every": "1m", "job": job}}
    for path, body in bodies.items():
        with TestNode() as node, pytest.raises(NotImplementedError, match=REAL_NODE):
            node.client.request("POST", path, body)


@pytest.mark.parametrize("call", ["submit", "call"])
def test_a_new_option_fails_the_handler_that_gives_it(
    monkeypatch: pytest.MonkeyPatch, call: str
) -> None:
    monkeypatch.setitem(options.Sla.__annotations__, "brand_new", bool)

    @orrery.handler(retry={"attempts": 1})
    def parent(ctx: orrery.Context, _: None) -> None:
        getattr(ctx, call)(idle, None, sla={"brand_new": True})

    with TestNode() as node, pytest.raises(orrery.JobNotCompletedError, match=REAL_NODE):
        node.client.submit(parent, None).result()


def test_a_handler_that_declares_a_new_option_is_refused(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setitem(options.JobDefaults.__annotations__, "brand_new", bool)
    declared: Any = {"brand_new": True}
    handler = orrery.handler("novel", **declared)(idle.function)
    node = TestNode(handlers=[handler])
    with pytest.raises(NotImplementedError, match=f"option brand_new.*novel.*{REAL_NODE}"):
        node.client.submit(handler, None)


def test_a_new_option_of_a_command_is_refused() -> None:
    with TestNode() as node:
        path = f"/job/{node.client.submit(idle, None).id}"
        for method, rest, body in [
            ("POST", "/retry", {"brandNew": True}),
            ("POST", "/signal/go?brandNew=true", None),
            ("DELETE", "/signal/go?brandNew=true", None),
        ]:
            with pytest.raises(NotImplementedError, match=REAL_NODE):
                node.client.request(method, path + rest, body)


def test_a_new_kind_of_report_fails_its_handler() -> None:
    @orrery.handler(retry={"attempts": 1})
    def novel(ctx: Any, _: None) -> None:
        ctx._attempt.notify({"kind": "brand-new"})

    with TestNode() as node, pytest.raises(orrery.JobNotCompletedError, match=REAL_NODE):
        node.client.submit(novel, None).result()


@pytest.mark.parametrize("items", [[None], []])
def test_max_failures_fails_its_handler(items: list[None]) -> None:
    @orrery.handler(retry={"attempts": 1})
    def parent(ctx: orrery.Context, _: None) -> None:
        ctx.call_each(idle, items, max_failures=1)

    refusal = f"has no max_failures.*{REAL_NODE}"
    with TestNode() as node, pytest.raises(orrery.JobNotCompletedError, match=refusal):
        node.client.submit(parent, None).result()


def test_a_misspelled_option_is_still_a_mistake() -> None:
    with TestNode() as node, pytest.raises(orrery.RefusedError, match="no such option"):
        node.client.request("POST", "/job", {"name": "idle", "priorty": 1})


def test_cancel_after_is_refused() -> None:
    with TestNode() as node, pytest.raises(NotImplementedError, match="cancel_after in sla"):
        node.client.submit(idle, None, sla={"cancel_after": "1h"})

    @orrery.handler(sla={"cancel_after": "1h"})
    def limited(_ctx: orrery.Context, _: None) -> None:
        pass

    with pytest.raises(NotImplementedError, match="cancel_after in sla"), TestNode() as node:
        node.client.submit(limited, None).result()


def test_a_handler_with_cancel_after_is_refused_only_with_its_jobs() -> None:
    @orrery.handler(sla={"cancel_after": "1h"})
    def limited(_ctx: orrery.Context, _: None) -> None:
        pass

    @orrery.handler
    def calls(ctx: orrery.Context, _: None) -> None:
        ctx.call(limited, None)

    @orrery.handler
    def submits(ctx: orrery.Context, _: None) -> None:
        ctx.submit(limited, None)

    named = "cancel_after in sla, which the job limited has"
    with TestNode(handlers=[idle, limited, calls, submits]) as node:
        node.client.submit(idle, None).result()
        with pytest.raises(NotImplementedError, match=named):
            node.client.submit(limited.name, None)
        jobs = [{"key": "a", "job": {"name": limited.name}}]
        with pytest.raises(NotImplementedError, match=named):
            node.client.request("POST", "/flow", {"jobs": jobs})
        for parent in (calls, submits):
            with pytest.raises(orrery.OrreryError, match=named):
                node.client.submit(parent, None).result()

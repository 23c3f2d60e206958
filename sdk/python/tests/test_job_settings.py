"""The idempotency keys and the signals of the test node's jobs."""

from typing import Any

import pytest

import orrery
from orrery.testing import TestNode


def test_a_reused_id_gets_new_keys() -> None:
    keys: list[str] = []

    @orrery.handler
    def pay(ctx: orrery.Context, _: None) -> None:
        keys.append(ctx.idempotency_key)
        keys.append(ctx.step("pay", lambda: ctx.current_step().idempotency_key))

    with TestNode() as node:
        for _ in range(2):
            node.client.submit(pay, None, id="account-7", retention={"completed": "0s"})
            node.run()
    assert (len(keys), len(set(keys))) == (4, 4)


def test_a_signal_without_a_key_ends_no_wait_with_one(caplog: pytest.LogCaptureFixture) -> None:
    @orrery.handler
    def agent(ctx: orrery.Context, _: None) -> Any:
        return ctx.wait_for("ok", key="a")

    with TestNode() as node:
        job = node.client.submit(agent, None)
        node.run()
        job.signal("ok", 1)
        job.signal("ok", 2, key="a")
        assert job.result() == 2
        assert "no wait takes" in caplog.text
        assert str(list(job.logs())).count("no wait takes") == 1


def test_signals_in_reverse_order_get_no_warning(caplog: pytest.LogCaptureFixture) -> None:
    @orrery.handler
    def agent(ctx: orrery.Context, _: None) -> Any:
        return [ctx.wait_for("ok", key=key) for key in range(3)]

    with TestNode() as node:
        job = node.client.submit(agent, None)
        node.run()
        for key in (2, 1, 0):
            job.signal("ok", key, key=key)
        assert job.result() == [0, 1, 2]
        assert (caplog.messages, list(job.logs())) == ([], [])


def test_unread_signals_are_dropped_by_name_key_and_age() -> None:
    @orrery.handler
    def agent(ctx: orrery.Context, _: None) -> Any:
        ctx.wait_for("go")
        return ctx.wait_for("paid", key=2)

    with TestNode() as node:
        job = node.client.submit(agent, None)
        job.signal("paid", "old", key=2)
        node.advance("2h")
        for key in (1, 1, 2):
            job.signal("paid", "new", key=key)
        assert job.drop_signals("other") == 0
        assert job.drop_signals("paid", key=1) == 2
        assert job.drop_signals("paid", older_than="1h") == 1
        job.signal("go")
        assert job.result() == "new"


def test_an_unread_signal_keeps_its_key_in_the_next_run() -> None:
    @orrery.handler
    def agent(ctx: orrery.Context, is_next: bool) -> Any:
        if is_next:
            return [ctx.wait_for("ok", key=key) for key in "ab"]
        ctx.start_wait_for("ok", key="b")
        ctx.sleep("1h")
        return ctx.continue_as_new(True)

    with TestNode() as node:
        job = node.client.submit(agent, False)
        job.signal("ok", 2, key="b")
        node.advance("2h")
        job.signal("ok", 1, key="a")
        assert job.result() == [1, 2]

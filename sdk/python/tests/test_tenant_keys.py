"""The tasks that a tenant's job submits inherit its key."""

import asyncio

import pytest

import orrery
from orrery.testing import TestNode


def test_tasks_inherit_the_key_unless_they_have_or_decline_one(
    caplog: pytest.LogCaptureFixture,
) -> None:
    keys: dict[str, str | None] = {}

    @orrery.task
    def note(way: str) -> None:
        ctx = orrery.current_context()
        assert ctx is not None
        keys[way] = ctx.concurrency_key

    @orrery.task(concurrency_key="smtp")
    def with_own_key() -> None:
        note("declared")

    @orrery.task
    def notify() -> None:
        note.delay("delay")
        note.apply_async(["apply_async"])
        asyncio.run(note.delay_async("delay_async"))
        for _ in range(2):
            note.options(idempotency_key="once").delay("repeated")
        note.s("signature").delay()
        orrery.group(note.s("group")).delay()
        (note.si("first") | note.si("second")).delay()
        with_own_key.delay()
        note.options(concurrency_key="zeta").delay("named")
        note.options(concurrency_key=orrery.NO_KEY).delay("declined")
        orrery.group(note.options(concurrency_key=orrery.NO_KEY).s("declined in a group")).delay()

    with TestNode() as node:
        notify.options(concurrency_key="acme").delay().result()
        note.delay("outside")
        node.advance("1m")
    heirs = ("delay", "apply_async", "delay_async", "signature", "group", "first", "second")
    assert keys == {
        **dict.fromkeys((*heirs, "repeated"), "acme"),
        **dict.fromkeys(("declined", "declined in a group", "outside")),
        "declared": "smtp",
        "named": "zeta",
    }
    assert caplog.messages == []

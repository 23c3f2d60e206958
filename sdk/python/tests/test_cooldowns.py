"""A task pauses its queue or its key on the test node."""

from datetime import timedelta
from typing import Any

import pytest

import orrery
from orrery.testing import TestNode


@pytest.mark.parametrize(
    ("pause", "when", "key", "hours"),
    [
        ("queue", "2h", "acme", [2, 2, 0]),
        ("key", "2h", "acme", [2, 0, 0]),
        ("key", "2h", None, [0, 0, 0]),
        ("queue", "0s", "acme", [0, 0, 0]),
        ("queue", "2d", "acme", [24, 24, 0]),
    ],
)
def test_which_jobs_wait(pause: Any, when: str, key: str | None, hours: list[int]) -> None:
    starts: dict[int, int] = {}

    @orrery.task("call-provider", retry={"attempts": 1})
    def call(number: int) -> None:
        is_first = not starts
        starts[number] = (node.now - began) // timedelta(hours=1)
        if is_first and (ctx := orrery.current_context()):
            ctx.postpone(when, pause=pause)

    with TestNode(handlers=[call]) as node:
        began = node.now
        places: list[Any] = [("a", key), ("a", key), ("a", "zeta"), ("b", key)]
        jobs = [
            node.client.submit(call, call.payload(number), queue=queue, concurrency_key=own)
            for number, (queue, own) in enumerate(places)
        ]
        node.advance("3d")
        assert [starts[number] for number in (1, 2, 3)] == hours
        assert {job.get().state for job in jobs} == {"completed"}

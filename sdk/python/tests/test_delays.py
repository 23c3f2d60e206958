"""A computed delay is rounded, and a past one means now."""

from datetime import timedelta
from typing import Any

import pytest

import orrery
from orrery._protocol.failure import failure_report
from orrery.testing import TestNode

PAST = timedelta(seconds=-5)


@orrery.handler
def child(ctx: orrery.Context, payload: None) -> str:
    return "done"


@orrery.handler
def parent(ctx: orrery.Context, payload: None) -> str:
    ctx.sleep(PAST)
    ctx.submit(child, None, delay=PAST)
    return ctx.call(child, None, delay=PAST)


def test_jobs_with_a_past_delay_run_now() -> None:
    with TestNode() as node:
        start = node.now
        node.client.submit_many([{"name": child, "delay": PAST}])
        assert node.client.submit(parent, None, delay=PAST).result() == "done"
        assert len(node.submitted(child)) == 3
        assert node.now == start


@pytest.mark.parametrize(
    ("after", "ms"),
    [(PAST, 0), (-0.5, 0), (1e-5, 0), (1.0106, 1011), (float("inf"), None), (True, None)],
)
def test_retry_after(after: Any, ms: int | None) -> None:
    assert failure_report(orrery.JobError("busy", retry_after=after)).get("retryAfterMs") == ms

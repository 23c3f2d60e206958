"""The timeout and the idle timeout, beside each other and beside steps."""

import asyncio
from collections.abc import Callable
from typing import Any

import pytest

import orrery
from orrery.testing import TestNode


@pytest.mark.parametrize(
    ("of_node", "of_handler", "of_job", "restarts"),
    [
        ({"defaults": "0.10"}, {}, {}, True),
        ({"timeout": "1h", "idle_timeout": "10m"}, {}, {}, True),
        ({"timeout": "10m"}, {}, {}, False),
        ({"timeout": "10m", "idle_timeout": "1h"}, {}, {}, False),
        ({"defaults": "0.10"}, {"timeout": "1h"}, {}, False),
        ({"defaults": "0.10"}, {"timeout": "none"}, {}, False),
        ({"defaults": "0.10"}, {}, {"timeout": "1h"}, False),
    ],
)
def test_progress_restarts_only_the_idle_timeout(
    of_node: Any, of_handler: Any, of_job: Any, restarts: bool
) -> None:
    @orrery.handler(**of_handler)
    def reports(ctx: orrery.Context, payload: None) -> list[bool]:
        def moves(report: Callable[[], object]) -> bool:
            before = ctx._attempt.time_at_part(1)
            report()
            return ctx._attempt.time_at_part(1) > before

        return [
            moves(lambda: ctx.step("one", lambda: None)),
            ctx.step("two", lambda: moves(lambda: ctx.current_step().save_cursor(1))),
            moves(lambda: ctx.progress(1)),
            moves(lambda: ctx.checkpoint(1)),
            moves(lambda: ctx.status("no progress")),
        ]

    with TestNode(**of_node) as node:
        assert node.client.submit(reports, None, **of_job).result() == [restarts] * 4 + [False]


def test_an_attempt_that_hangs_ends_at_its_idle_timeout() -> None:
    @orrery.handler(retry={"attempts": 1})
    async def hangs(ctx: orrery.AsyncContext, payload: None) -> None:
        await ctx.checkpoint(1)
        await asyncio.Event().wait()

    with TestNode(idle_timeout="50ms") as node:
        node.client.submit(hangs, None)
        with pytest.raises(TimeoutError, match=r"idle_timeout of 0.05 s. That is the default"):
            node.run()


@pytest.mark.parametrize(
    ("own", "of_job", "ms"),
    [("1m", {}, 60_000), ("1m", {"idleTimeoutMs": 5}, 5), ("none", {}, None)],
)
def test_the_jobs_idle_timeout_goes_before_the_handlers(own: str, of_job: Any, ms: Any) -> None:
    handler: Any = orrery.handler(name="a", idle_timeout=own)(lambda ctx, payload: None)
    worker = orrery.Worker([handler], defaults="0.10")
    limits = worker._defaults.limits_of(handler.declaration, of_job)
    assert (of_job | limits).get("idleTimeoutMs") == ms
    assert (" idle-partly/600000" in str(worker._description["sdk"])) == (own == "none")


@pytest.mark.parametrize(("timeout", "lines"), [("30m", 1), ("10m", 0)])
def test_the_log_names_a_step_whose_timeout_exceeds_its_attempts(timeout: str, lines: int) -> None:
    @orrery.handler
    def two_steps(ctx: orrery.Context, payload: None) -> None:
        for name in ("one", "two"):
            ctx.step(name, lambda: None, timeout=timeout)

    with TestNode(timeout="10m") as node:
        job = node.client.submit(two_steps, None)
        job.result()
        assert str(job.logs()).count("ends it sooner") == lines

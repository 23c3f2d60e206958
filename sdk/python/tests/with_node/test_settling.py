"""Jobs that are held instead of failed, and jobs that a person completes."""

import uuid
from typing import Any

import pytest
from rig import Effects, Rig, failure_of, result_of, until

import orrery


def test_a_held_child_is_completed_by_hand(rig: Rig) -> None:
    @orrery.handler(f"pay-{uuid.uuid4().hex}", retry={"attempts": 1, "exhausted": "hold"})
    def pay(_ctx: orrery.Context, _payload: None) -> int:
        raise TimeoutError("no answer")

    async def run(ctx: orrery.AsyncContext, _: None) -> Any:
        return await ctx.call(pay, None)

    with orrery.Worker([pay]):
        parent = rig.start(run)
        until(lambda: any(job.is_held for job in rig.client.jobs(name=pay.name)))
    child = rig.client.job(next(iter(rig.client.jobs(name=pay.name))).id)
    for _ in range(2):
        assert child.complete(2**53 + 1, idempotency_key="once").completed_by == "(anonymous)"
    assert result_of(parent) == 2**53 + 1
    with pytest.raises(orrery.RefusedError, match="already completed"):
        child.complete(1)


def test_a_held_job_is_retried(
    rig: Rig, effects: Effects, caplog: pytest.LogCaptureFixture
) -> None:
    async def run(ctx: orrery.AsyncContext, _: None) -> Any:
        return await ctx.step("pay", effects.do, "pay", 1)

    job = rig.start(run, retry={"attempts": 1, "exhausted": "hold"})
    until(lambda: "is held until you retry" in caplog.text)
    job.retry()
    assert result_of(job) == "pay"


def test_a_step_is_not_held(rig: Rig) -> None:
    async def run(ctx: orrery.AsyncContext, _: None) -> Any:
        return await ctx.step("pay", int, retry={"exhausted": "hold"})

    assert "a step can't be held by itself" in failure_of(rig.start(run))[1]

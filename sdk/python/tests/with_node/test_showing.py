"""What a job shows of its steps and its status, and what its log says of traps."""

import asyncio
from typing import Any

import pytest
from rig import Effects, Rig, log_of, result_of, until, until_waiting

import orrery

pytestmark = pytest.mark.test_node(runs=True)


def test_a_retry_does_not_set_the_status_back(rig: Rig, effects: Effects) -> None:
    async def run(ctx: orrery.AsyncContext, _: None) -> None:
        ctx.status("charging" if ctx.attempt == 1 else "set back")
        await ctx.step("charge", ctx.status, {"charged": True})
        effects.do("outside", fails=1)
        await ctx.wait_for("ship")
        ctx.status(ctx.concurrency_key)
        ctx.status(object())
        ctx.status("x" * 1023)

    job = rig.start(run, concurrency_key="acme")
    until_waiting(job, "ship")
    assert job.get().status == {"charged": True}
    job.signal("ship")
    result_of(job)
    assert (job.get().status, log_of(job).count("the status is ignored: it")) == ("acme", 1)


def test_a_status_from_except_does_not_outlast_the_retry(rig: Rig, effects: Effects) -> None:
    async def run(ctx: orrery.AsyncContext, _: None) -> None:
        ctx.status("processing")
        try:
            await ctx.step("charge", effects.do, "charge")
            await ctx.step("ship", effects.do, "ship", 1)
        except Exception:
            ctx.status("error")
            raise

    result_of(job := rig.start(run))
    assert job.get().status == "processing"


def test_a_step_in_backoff_is_the_jobs_error(rig: Rig, effects: Effects) -> None:
    async def run(ctx: orrery.AsyncContext, _: None) -> None:
        await ctx.step("push", effects.do, "push", 1, retry={"base": "1h"})

    until_waiting(job := rig.start(run), "push (retry)")
    assert (job.get().error or {})["message"] == "push failed"
    job.run_now()
    result_of(job)
    assert job.get().error is None


def test_a_step_that_has_only_failed_is_shown_and_its_successor_is_explained(rig: Rig) -> None:
    async def run(ctx: orrery.AsyncContext, _: None) -> None:
        await (ctx.step("charge", [].pop) if ctx.attempt == 1 else ctx.step("pay", int))

    result_of(job := rig.start(run))
    assert [one["name"] for one in job.timeline()["entries"]] == ["pay", "charge"]
    assert 'the step "charge" had begun in an earlier attempt' in log_of(job)


def test_a_signal_with_a_key_goes_to_its_wait(shared_rig: Rig) -> None:
    async def run(ctx: orrery.AsyncContext, _: None) -> list[Any]:
        return await asyncio.gather(*(ctx.wait_for("ok", key=key) for key in ("a&b", 2)))

    until_waiting(job := shared_rig.start_async(run), "ok [key 2]")
    job.signal("ok", "second", key=2)
    job.signal("ok", "first", key="a&b")
    assert result_of(job) == ["first", "second"]
    with pytest.raises(orrery.UnsendableError, match="the signal's key must be text"):
        job.signal("ok", key="")


def test_the_log_says_once_that_a_submitted_job_waits_for_the_end(rig: Rig) -> None:
    async def run(ctx: orrery.AsyncContext, _: None) -> None:
        await ctx.submit("echo")
        for name in "ab":
            await ctx.wait_for(name)

    job = rig.start(run)
    for name in "ab":
        until_waiting(job, name)
        job.signal(name)
    result_of(job)
    assert log_of(job).count('"echo" from ctx.submit is only created when the job completes') == 1


@pytest.mark.parametrize("how", ["wait_for", "in a task", "wait", "timeout", "elsewhere"])
def test_the_log_says_that_a_timeout_of_asyncio_is_lost(shared_rig: Rig, how: str) -> None:
    async def run(ctx: orrery.AsyncContext, _: None) -> None:
        if how == "wait_for":
            await asyncio.wait_for(ctx.wait_for("go"), 600)
        elif how == "in a task":
            await asyncio.gather(asyncio.wait_for(ctx.wait_for("go"), 600))
        elif how == "elsewhere":
            other = asyncio.create_task(asyncio.wait_for(asyncio.Event().wait(), 600))
            try:
                await ctx.wait_for("go")
            finally:
                other.cancel()
        elif how == "timeout":
            async with asyncio.timeout(600):
                await ctx.wait_for("go")
        else:
            await asyncio.wait([asyncio.create_task(ctx.wait_for("go"))], timeout=600)

    until_waiting(job := shared_rig.start_async(run), "go")
    assert ("inside a timeout of asyncio" in log_of(job)) == (how != "elsewhere")
    job.cancel()


@pytest.mark.parametrize("cancels", [False, True])
def test_the_log_says_that_a_loser_took_a_signal(shared_rig: Rig, cancels: bool) -> None:
    async def run(ctx: orrery.AsyncContext, _: None) -> None:
        approval = asyncio.create_task(ctx.wait_for("approval"))
        reminder = asyncio.create_task(ctx.wait_for("remind"))
        await asyncio.wait([approval, reminder], return_when=asyncio.FIRST_COMPLETED)
        if cancels:
            approval.cancel()
        await ctx.wait_for("reminded")
        await ctx.wait_for("approval", timeout="1ms")

    job = shared_rig.start_async(run)
    for awaited, signals in [("remind", ["remind"]), ("reminded", ["approval", "reminded"])]:
        until_waiting(job, awaited)
        for signal in signals:
            job.signal(signal)
    until(lambda: job.get().finished)
    assert ('the signal "approval" went to an earlier wait_for' in log_of(job)) != cancels
    assert (job.get().state == "completed") == cancels

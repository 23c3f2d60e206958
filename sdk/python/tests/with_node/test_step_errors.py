"""Which errors of steps a retry repeats, and which steps it runs again."""

import asyncio
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from typing import Any

import pytest
from rig import QUICKLY, Effects, Rig, failure_of, log_of, mismatch_of, result_of

import orrery

pytestmark = pytest.mark.test_node(runs=True)


def test_a_step_that_is_awaited_after_a_wait_is_retried(rig: Rig, effects: Effects) -> None:
    async def in_task(ctx: orrery.AsyncContext, _: None) -> Any:
        await ctx.step("open", effects.do, "open")
        fetched = asyncio.create_task(ctx.step("fetch", effects.do, "fetch", fails=1))
        await ctx.call("echo", 1)
        await ctx.call("echo", 2)
        return await fetched

    def in_thread(ctx: orrery.Context, _: None) -> Any:
        ctx.step("open", effects.do, "open")
        with ThreadPoolExecutor() as threads:
            fetched = threads.submit(lambda: ctx.step("fetch", effects.do, "fetch", fails=1))
        ctx.call("echo", 1)
        return fetched.result()

    job = rig.start_def(in_thread) if rig.kind == "def" else rig.start(in_task)
    assert result_of(job) == "fetch"
    assert effects == ["open", "fetch", "fetch"]


def test_a_step_is_retried_before_a_finally_that_waits(rig: Rig, effects: Effects) -> None:
    async def run(ctx: orrery.AsyncContext, _: None) -> Any:
        try:
            return await ctx.step("work", effects.do, "work", 2, retry=QUICKLY)
        finally:
            await ctx.call("echo", "unlock")

    job = rig.start(run)
    assert (result_of(job), job.get().attempt) == ("work", 1)


@pytest.mark.test_node(runs=False)
def test_after_a_compensation_that_waited_only_a_user_retries(rig: Rig, effects: Effects) -> None:
    async def run(ctx: orrery.AsyncContext, _: None) -> None:
        await ctx.step("book", effects.do, "book")
        try:
            await ctx.step("pay", effects.do, "pay", fails=1)
        except ConnectionError:
            await ctx.call("echo", name="unbook")
            raise

    job = rig.start(run)
    assert failure_of(job) == (1, "ConnectionError: pay failed (not retried: see the job's log)")
    assert "used other steps or waits before it raised that error" in log_of(job)
    with pytest.raises(orrery.RefusedError, match="may be a compensation"):
        job.retry()
    job.retry(from_step="book")
    result_of(job)
    assert effects == ["book", "pay", "book", "pay"]


def test_after_a_compensating_step_the_job_is_not_retried(rig: Rig, effects: Effects) -> None:
    async def run(ctx: orrery.AsyncContext, _: None) -> None:
        await ctx.step("book", effects.do, "book")
        try:
            await ctx.step("pay", effects.do, "pay", fails=1)
        except ConnectionError:
            await ctx.step("unbook", effects.do, "unbook")
            raise

    assert failure_of(rig.start(run))[0] == 1
    assert effects == ["book", "pay", "unbook"]


def test_a_caught_error_stays_when_a_later_step_fails(rig: Rig, effects: Effects) -> None:
    async def run(ctx: orrery.AsyncContext, _: None) -> None:
        try:
            await ctx.step("card", effects.do, "card", fails=1)
        except ConnectionError:
            await ctx.step("invoice", effects.do, "invoice")
        await ctx.step("ship", effects.do, "ship", fails=1)

    result_of(rig.start(run))
    assert effects == ["card", "invoice", "ship", "ship"]


def test_an_error_that_gather_has_returned_stays(shared_rig: Rig, effects: Effects) -> None:
    async def run(ctx: orrery.AsyncContext, _: None) -> None:
        pay = ctx.step("pay", effects.do, "pay", fails=1)
        (paid,) = await asyncio.gather(pay, return_exceptions=True)
        next_step = "refund" if isinstance(paid, Exception) else "ship"
        await ctx.step(next_step, effects.do, next_step)
        await ctx.step("close", effects.do, "close", fails=1)

    result_of(shared_rig.start_async(run))
    assert effects == ["pay", "refund", "close", "close"]


def test_a_step_that_an_error_cancelled_runs_in_the_retry(
    shared_rig: Rig, effects: Effects
) -> None:
    async def run(ctx: orrery.AsyncContext, _: None) -> Any:
        slow = asyncio.create_task(ctx.step("slow", asyncio.sleep, 600 if ctx.attempt == 1 else 0))
        try:
            await asyncio.gather(slow, ctx.step("pay", effects.do, "pay", fails=1))
        except ConnectionError:
            slow.cancel()
            await asyncio.wait([slow])
            raise

    result_of(shared_rig.start_async(run))
    assert effects == ["pay", "pay"]


def test_a_postponed_job_runs_its_failed_step_again(rig: Rig, effects: Effects) -> None:
    async def run(ctx: orrery.AsyncContext, _: None) -> None:
        try:
            await ctx.step("check", effects.do, "check", fails=1)
        except ConnectionError:
            effects.do("note")
            ctx.postpone("1ms")

    result_of(rig.start(run))
    assert effects == ["check", "note", "check"]


@pytest.mark.usefixtures("no_patience")
def test_a_replay_that_misses_a_caught_error_is_a_mismatch(rig: Rig, effects: Effects) -> None:
    async def run(ctx: orrery.AsyncContext, _: None) -> None:
        with suppress(KeyError if effects else ConnectionError):
            await ctx.step("pay", effects.do, "pay", fails=1)
        await ctx.sleep("1ms")

    change, message = mismatch_of(rig.start(run))
    assert change == "sleep:sleep"
    assert "about to raise ConnectionError" in message


def test_a_handler_that_repeats_a_failed_step_itself_is_held(rig: Rig, effects: Effects) -> None:
    async def run(ctx: orrery.AsyncContext, _: None) -> None:
        with suppress(ConnectionError):
            await ctx.step("pay", effects.do, "pay", fails=1)
        await ctx.step("pay", effects.do, "pay")

    assert (mismatch_of(rig.start(run))[0], effects) == (None, ["pay"])

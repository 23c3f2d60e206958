"""The options `retry` and `undo` of a step."""

import asyncio
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from typing import Any

import pytest
from rig import (
    HANGS_AFTER_SECONDS,
    QUICKLY,
    Effects,
    Rig,
    TestNodeRig,
    failure_of,
    mismatch_of,
    result_of,
    until,
    until_waiting,
)

import orrery

pytestmark = pytest.mark.test_node(runs=True)


def test_each_step_has_its_own_tries_and_except_sees_the_last(rig: Rig, effects: Effects) -> None:
    async def run(ctx: orrery.AsyncContext, _: None) -> list[str]:
        caught = []
        for item, fails in [("a", 2), ("b", 3), ("c", 1)]:
            try:
                await ctx.step("send", effects.do, item, fails, key=item, retry=QUICKLY)
            except ConnectionError as error:
                caught.append(str(error))
        return caught

    job = rig.start(run)
    assert (result_of(job), job.get().attempt) == (["b failed"], 1)
    assert "".join(effects) == "aaabbbcc"


def test_a_long_backoff_holds_no_slot_and_outlasts_the_worker(rig: Rig, effects: Effects) -> None:
    async def run(ctx: orrery.AsyncContext, _: None) -> None:
        await ctx.step("pay", effects.do, "pay", 9, retry={"attempts": 2, "base": "1d"})

    job = rig.start(run)
    until_waiting(job, "pay (retry)")
    assert result_of(rig.client.submit("echo", 1)) == 1
    rig.restart_worker()
    job.run_now()
    assert failure_of(job) == (1, "ConnectionError: pay failed")
    assert len(effects) == 2
    job.retry()
    until_waiting(job, "pay (retry)")
    assert len(effects) == 3
    job.cancel()


@pytest.mark.test_node(runs=False)
@pytest.mark.parametrize("is_inner", [False, True])
def test_a_keyword_in_doubt_holds_the_job_until_its_code_says_what_it_means(
    rig: Rig, effects: Effects, is_inner: bool
) -> None:
    name: Any = "put"

    def put(key: str) -> None:
        effects.do(key)

    async def run(ctx: orrery.AsyncContext, _: None) -> None:
        await ctx.step("pay", effects.do, "pay", undo="record")
        if is_inner:
            own: Any = orrery.current_context()
            await ctx.step("outer", lambda: own.step(name, put, key="raw"))
        else:
            await ctx.step(name, put, key="raw")

    job = rig.start(run)
    change, message = mismatch_of(job, cancels=False)
    assert (change, "StepWith" in message, list(effects)) == (None, True, ["pay"])
    name = orrery.StepWith("put")
    job.retry()
    result_of(job)
    assert effects == ["pay", "raw"]


def test_only_the_last_try_submits_and_inner_steps_run_once(rig: Rig, effects: Effects) -> None:
    async def with_asyncio(ctx: orrery.AsyncContext, _: None) -> None:
        async def outer() -> None:
            await ctx.submit("echo", await ctx.step("inner", effects.do, "inner"))
            effects.do("outer", fails=1)

        await ctx.step("outer", outer, retry=QUICKLY)

    def in_def(ctx: orrery.Context, _: None) -> None:
        def outer() -> None:
            ctx.submit("echo", ctx.step("inner", effects.do, "inner"))
            effects.do("outer", fails=1)

        ctx.step("outer", outer, retry=QUICKLY)

    job = rig.start_def(in_def) if rig.kind == "def" else rig.start(with_asyncio)
    result_of(job)
    assert (effects, len(job.get().raw["submitted"])) == (["inner", "outer", "outer"], 1)


def test_steps_side_by_side_are_retried(rig: Rig, effects: Effects) -> None:
    async def in_tasks(ctx: orrery.AsyncContext, _: None) -> Any:
        return await asyncio.gather(*[ctx.step(x, effects.do, x, 2, retry=QUICKLY) for x in "ab"])

    def in_threads(ctx: orrery.Context, _: None) -> Any:
        with ThreadPoolExecutor() as threads:
            return list(threads.map(lambda x: ctx.step(x, effects.do, x, 2, retry=QUICKLY), "ab"))

    job = rig.start_def(in_threads) if rig.kind == "def" else rig.start(in_tasks)
    assert result_of(job) == ["a", "b"]
    assert "".join(sorted(effects)) == "aaabbb"


def test_a_wrong_option_fails_the_job_before_the_step_runs(rig: Rig, effects: Effects) -> None:
    async def run(ctx: orrery.AsyncContext, options: Any) -> None:
        with suppress(orrery.StepRefusedError):
            await ctx.step("pay", effects.do, "pay", **options)

    assert failure_of(rig.start(run, {"retry": {"attempts": 0}})) == (
        1,
        'StepRefusedError: the step "pay": retry.attempts must be a number from 1 to 100, not 0',
    )
    assert "undo.name must be" in failure_of(rig.start(run, {"undo": ""}))[1]
    assert effects == []


def test_a_failed_job_is_undone_and_its_retry_begins_anew(rig: Rig, effects: Effects) -> None:
    async def run(ctx: orrery.AsyncContext, _: None) -> None:
        await ctx.step("hotel", effects.do, "hotel", undo="record")
        undo: orrery.Undo = {"name": "record", "payload": lambda car: car.upper()}
        await ctx.step("car", effects.do, "car", undo=undo)
        await ctx.step("pay", effects.do, "pay", 1, retry={"attempts": 1})

    job = rig.start(run)
    failure_of(job)
    until(lambda: len(effects) == 5)
    assert effects == ["hotel", "car", "pay", ["recorded", "CAR"], ["recorded", "hotel"]]
    if isinstance(rig, TestNodeRig):
        with pytest.raises(NotImplementedError, match="retry by hand"):
            job.retry()
        return

    def retries() -> bool:
        with suppress(orrery.RefusedError):  # The last undo may not have ended yet.
            return bool(job.retry())
        return False

    until(retries)
    result_of(job)
    assert effects[5:] == ["hotel", "car", "pay"]


def test_a_job_that_is_cancelled_while_it_waits_is_undone(rig: Rig, effects: Effects) -> None:
    async def run(ctx: orrery.AsyncContext, _: None) -> None:
        await ctx.step("hotel", effects.do, "hotel", undo="record")
        await ctx.wait_for("go")

    job = rig.start(run)
    until_waiting(job, "go")
    job.cancel()
    until(lambda: effects == ["hotel", ["recorded", "hotel"]])


def test_a_step_that_still_runs_when_the_job_fails_is_undone(rig: Rig, effects: Effects) -> None:
    has_begun, may_end = threading.Event(), threading.Event()

    def book() -> str:
        has_begun.set()
        assert may_end.wait(HANGS_AFTER_SECONDS)
        return "hotel"

    def pay() -> None:
        assert has_begun.wait(HANGS_AFTER_SECONDS)
        raise orrery.JobError("declined", retryable=False)

    async def in_tasks(ctx: orrery.AsyncContext, _: None) -> None:
        async def trip() -> None:
            await ctx.step("hotel", lambda: asyncio.to_thread(book), undo="record")
            await ctx.step("car", effects.do, "car")

        try:
            await asyncio.gather(trip(), ctx.step("pay", lambda: asyncio.to_thread(pay)))
        finally:
            ctx.log("ended")

    def in_threads(ctx: orrery.Context, _: None) -> None:
        threading.Thread(target=lambda: ctx.step("hotel", book, undo="record")).start()
        try:
            ctx.step("pay", pay)
        finally:
            ctx.log("ended")

    job = rig.start_def(in_threads) if rig.kind == "def" else rig.start(in_tasks)
    until(job.logs)
    assert job.get().state == "running"
    may_end.set()
    assert failure_of(job) == (1, "JobError: declined")
    until(lambda: effects == [["recorded", "hotel"]])


def test_a_step_that_runs_when_the_job_is_cancelled_is_undone(rig: Rig, effects: Effects) -> None:
    async def run(ctx: orrery.AsyncContext, _: None) -> None:
        def book() -> str:
            effects.do("begun")
            until(lambda: ctx.stopped)
            return "hotel"

        function: Any = book if rig.kind == "def" else lambda: asyncio.to_thread(book)
        await ctx.step("hotel", function, undo="record")
        await ctx.step("car", effects.do, "car")

    job = rig.start(run)
    until(lambda: effects)
    job.cancel()
    until(lambda: effects == ["begun", ["recorded", "hotel"]])


def test_a_step_with_undo_can_lose_a_race(shared_rig: Rig, effects: Effects) -> None:
    async def run(ctx: orrery.AsyncContext, _: None) -> bool:
        slow = asyncio.create_task(ctx.step("slow", asyncio.sleep, 600, undo="record"))
        await ctx.step("fast", effects.do, "fast")
        slow.cancel()
        await asyncio.wait([slow])
        await ctx.sleep("1ms")
        return slow.cancelled()

    assert result_of(shared_rig.start_async(run)) is True


def test_step_with_leaves_all_keywords_to_the_function(rig: Rig, effects: Effects) -> None:
    def get(**keywords: str) -> dict[str, str]:
        effects.do("get", 1)
        return keywords

    async def run(ctx: orrery.AsyncContext, _: None) -> dict[str, str]:
        for key in (1, 2):
            step = orrery.StepWith("get", key=key, timeout="1h", retry=QUICKLY)
            got = await ctx.step(step, get, key="a", timeout="b", undo="c")
        return got

    job = rig.start(run)
    assert result_of(job) == {"key": "a", "timeout": "b", "undo": "c"}
    assert (job.get().attempt, len(effects)) == (1, 3)

"""Keys, rules, and replays that stray. A job's second attempt stands for new code."""

import asyncio
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from types import SimpleNamespace
from typing import Any

import pytest
from rig import (
    HANGS_AFTER_SECONDS,
    QUICKLY,
    Effects,
    Rig,
    failure_of,
    log_of,
    mismatch_of,
    result_of,
    until,
)

import orrery

pytestmark = [pytest.mark.test_node(runs=True), pytest.mark.usefixtures("no_patience")]


class HttpError(Exception):
    def __init__(self) -> None:
        self.response = SimpleNamespace(status_code=402, text="expired")


def decline() -> None:
    raise HttpError


def test_a_stored_error_keeps_the_status_of_its_response(rig: Rig) -> None:
    async def run(ctx: orrery.AsyncContext, _: None) -> Any:
        try:
            await ctx.step("pay", decline)
        except HttpError as error:
            await ctx.call("echo")
            return error.response.status_code

    assert result_of(rig.start(run)) == 402


@pytest.mark.parametrize(
    ("key", "asks", "change"),
    [(None, True, "step:ask"), (7, True, "step:ask"), (7, False, "call:echo")],
)
def test_another_way_after_an_error_must_be_accepted(
    rig: Rig, effects: Effects, key: int | None, asks: bool, change: str
) -> None:
    async def run(ctx: orrery.AsyncContext, _: None) -> None:
        try:
            await ctx.step("pay", decline, key=key)
        except HttpError as error:
            if not hasattr(error.response, "text"):
                await ctx.step("cancel", effects.do, "cancel", key=key)
            elif asks:
                await ctx.step("ask", effects.do, "ask", key=key)
        await ctx.call("echo")

    job = rig.start(run)
    assert mismatch_of(job, cancels=False)[0] == change
    assert "cancel" not in effects
    job.retry(accept_change=True)
    result_of(job)
    assert effects[-1] == "cancel"


def test_a_loop_with_keys_resumes_at_its_checkpoint(rig: Rig, effects: Effects) -> None:
    async def run(ctx: orrery.AsyncContext, _: None) -> Any:
        start = ctx.last_checkpoint
        for at in range(start or 0, 3):
            with suppress(HttpError):
                await ctx.step("pay", decline, key=at)
            await ctx.step("send", effects.do, at, at == 1, key=at, retry=QUICKLY)
            await ctx.checkpoint(at + 1)
            await ctx.call("echo", key=at)
        return [start, ctx.last_checkpoint]

    assert result_of(rig.start(run)) == [3, 3]
    assert effects == [0, 1, 1, 2]


def test_new_work_waits_for_a_parallel_branch(
    rig: Rig, effects: Effects, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("orrery._handler.replay.guard.PATIENCE_SECONDS", HANGS_AFTER_SECONDS)

    async def in_tasks(ctx: orrery.AsyncContext, _: None) -> None:
        new = [asyncio.create_task(ctx.step(x, effects.do, x)) for x in "n" * (ctx.attempt - 1)]
        await ctx.step("a", effects.do, "a")
        await ctx.step("b", effects.do, effects.do("before b")[-1])
        await asyncio.gather(*new)
        effects.do("end", fails=1)

    def in_threads(ctx: orrery.Context, _: None) -> None:
        with ThreadPoolExecutor() as threads:
            threads.map(lambda x: ctx.step(x, effects.do, x), "n" * (ctx.attempt - 1))
            ctx.step("a", effects.do, "a")
            ctx.step("b", effects.do, effects.do("before b")[-1])
        effects.do("end", fails=1)

    result_of(rig.start_def(in_threads) if rig.kind == "def" else rig.start(in_tasks))
    assert effects == ["a", "before b", "b", "end", "before b", "n", "end"]


def test_a_replay_reads_no_items_before_a_stored_step(rig: Rig, effects: Effects) -> None:
    async def run(ctx: orrery.AsyncContext, _: None) -> None:
        if ctx.attempt == 1:
            await ctx.step("old", int)
            raise ConnectionError
        await ctx.call_each("echo", map(effects.do, "ab"))

    assert (mismatch_of(rig.start(run))[0], effects) == ("step:old", [])


def test_a_step_that_hides_a_broken_rule_is_not_stored(shared_rig: Rig) -> None:
    async def run(ctx: orrery.AsyncContext, _: None) -> None:
        is_broken = asyncio.Event()

        async def walk() -> None:
            with suppress(BaseException):
                await ctx.step("row", str, ctx.current_step().cursor)
            is_broken.set()

        await asyncio.gather(
            ctx.step("beside", is_broken.wait), ctx.step("walk", walk, retry=QUICKLY)
        )

    job = shared_rig.start_async(run)
    assert 'the step "row" has no key' in mismatch_of(job)[1]
    assert [one["name"] for one in job.timeline()["entries"] if one["kind"] == "step"] == ["beside"]


@pytest.mark.test_node(runs=False)
def test_a_handler_keeps_an_error_that_it_built_on(rig: Rig, effects: Effects) -> None:
    async def run(ctx: orrery.AsyncContext, _: None) -> None:
        try:
            await ctx.step("card", effects.do, "card", 1)
        except ConnectionError:
            await ctx.step("invoice", effects.do, "invoice")
        effects.do("outside", fails=1)
        try:
            await ctx.step("ship", effects.do, "ship", 1)
        except ConnectionError:
            await ctx.step("sorry", effects.do, "sorry")
            raise
        await ctx.call("echo")

    job = rig.start(run)
    assert failure_of(job)[0] == 2
    assert "Give the step the option retry" in log_of(job)
    job.retry(from_step="ship", only_failed=True)
    result_of(job)
    assert [x for x in effects if x != "outside"] == ["card", "invoice", "ship", "sorry", "ship"]


def test_an_error_stays_while_its_fallback_runs(shared_rig: Rig, effects: Effects) -> None:
    async def run(ctx: orrery.AsyncContext, _: None) -> None:
        has_begun = asyncio.Event()

        async def invoice() -> None:
            has_begun.set()
            await asyncio.sleep(0)

        try:
            await ctx.step("card", effects.do, "card", 1)
        except ConnectionError:
            fallback = asyncio.create_task(ctx.step("invoice", invoice))
            if ctx.attempt == 1:
                await has_begun.wait()
                raise KeyError from None
            await fallback

    result_of(shared_rig.start_async(run))
    assert effects == ["card"]


def test_patched_keeps_its_answers_over_waits(rig: Rig, effects: Effects) -> None:
    async def run(ctx: orrery.AsyncContext, _: None) -> None:
        if ctx.attempt > 1:
            effects.append(ctx.patched("early"))
        await ctx.step("old", int)
        if ctx.attempt == 1:
            raise ConnectionError
        effects.extend([ctx.patched("late"), ctx.patched("early")])
        await ctx.call("echo")

    result_of(rig.start(run))
    assert effects == [False, True, False] * 2


@pytest.mark.test_node(runs=False)
@pytest.mark.parametrize("processes", [None, 1])
def test_a_repeated_name_is_held_and_not_acceptable(processes: int | None) -> None:
    @orrery.handler(f"twice-{processes}")
    def twice(ctx: orrery.Context, _: None) -> list[str]:
        return [ctx.step("send", str, x) for x in "ab"]

    with orrery.Worker([twice], processes=processes), orrery.Client() as client:
        change, message = mismatch_of(job := client.submit(twice, None), cancels=False)
        assert (change, "a second time without a key" in message) == (None, True)
        with pytest.raises(orrery.RefusedError, match="no change that can be accepted"):
            job.retry(accept_change=True)
        job.cancel()


@pytest.mark.test_node(runs=False)
def test_a_held_job_is_not_logged_as_failed(rig: Rig, caplog: pytest.LogCaptureFixture) -> None:
    async def run(ctx: orrery.AsyncContext, _: None) -> None:
        await ctx.step("pay", lambda: 1, key=1)
        await ctx.step("pay", lambda: 1, key=1)

    job = rig.start(run)
    until(lambda: "stopped in attempt 1, and the job is held" in caplog.text)
    mismatch_of(job)

"""A handler that is replayed does what it would do in one run: checkpoints, fan-outs, races."""

import asyncio
import os
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import pytest
from rig import Effects, Rig, failure_of, log_of, mismatch_of, result_of, until_waiting

import orrery

pytestmark = pytest.mark.test_node(runs=True)


@pytest.mark.parametrize("count", [6, 2])
def test_a_loop_with_a_checkpoint_and_a_sleep_skips_nothing(
    rig: Rig, effects: Effects, count: int
) -> None:
    async def run(ctx: orrery.AsyncContext, _: None) -> None:
        for at in range(ctx.last_checkpoint or 0, count):
            await ctx.step("send", effects.do, at, key=at)
            await ctx.checkpoint(at + 1)
            await ctx.sleep("1ms", key=at)

    job = rig.start(run)
    result_of(job)
    assert effects == list(range(count))
    assert sum(entry["kind"] == "sleep" for entry in job.timeline()["entries"]) == count


def test_a_retry_of_a_loop_with_a_checkpoint_skips_nothing(rig: Rig, effects: Effects) -> None:
    async def run(ctx: orrery.AsyncContext, _: None) -> Any:
        start = ctx.last_checkpoint
        for at in range(start or 0, 4):
            await ctx.step("send", effects.do, at, at == 2, key=at)
            await ctx.checkpoint(at + 1)
        return start

    assert result_of(rig.start(run)) == 2
    assert effects == [0, 1, 2, 2, 3]


def test_a_sleep_without_a_key_after_a_checkpoint_is_held(rig: Rig) -> None:
    async def run(ctx: orrery.AsyncContext, _: None) -> None:
        for at in range(ctx.last_checkpoint or 0, 3):
            await ctx.checkpoint(at + 1)
            await ctx.sleep("1ms")

    change, message = mismatch_of(rig.start(run))
    assert (change, 'the sleep "sleep" has no key' in message) == (None, True)


def test_an_empty_fan_out_stays_empty(rig: Rig, effects: Effects) -> None:
    rows: list[int] = []

    async def run(ctx: orrery.AsyncContext, _: None) -> None:
        batch = await ctx.call_each("echo", iter(rows))
        outcome = "ship" if batch.total else "refund"
        await ctx.step(outcome, effects.do, outcome)
        await ctx.wait_for("go")

    job = rig.start(run)
    until_waiting(job, "go")
    rows.append(1)
    job.signal("go")
    result_of(job)
    assert effects == ["refund"]


def lose_in_def(ctx: orrery.Context, _: None) -> Any:
    ctx.first(ctx.start_wait_for("a"), ctx.start_wait_for("b"), ctx.start_sleep("1ms"))
    ctx.wait_for("go")
    return ctx.wait_for("a", timeout="1ms")


async def lose_with_asyncio(ctx: orrery.AsyncContext, _: None) -> Any:
    async def nested() -> Any:
        return await ctx.wait_for("a")

    both = asyncio.gather(ctx.wait_for("a"), ctx.wait_for("b"))
    losers = [both, asyncio.create_task(nested())]
    rivals: list[Any] = [*losers, asyncio.create_task(ctx.sleep("1ms"))]
    try:
        await asyncio.wait(rivals, return_when=asyncio.FIRST_COMPLETED)
    finally:
        for loser in losers:
            loser.cancel()
    await ctx.wait_for("go")
    return await ctx.wait_for("a", timeout="1ms")


def test_the_losers_of_a_race_take_no_signal(rig: Rig) -> None:
    job = rig.start_def(lose_in_def) if rig.kind == "def" else rig.start(lose_with_asyncio)
    until_waiting(job, "go")
    job.signal("a", 7)
    job.signal("go")
    assert result_of(job) == 7


def test_a_job_continues_as_new_with_its_unread_signals(rig: Rig, effects: Effects) -> None:
    async def run(ctx: orrery.AsyncContext, seen: list[int]) -> list[int]:
        try:
            for _ in range(2):
                seen.append(await ctx.wait_for("item"))
                if len(seen) == 5:
                    return seen
            return ctx.continue_as_new(seen)
        finally:
            await ctx.step("note", effects.do, len(seen))

    job = rig.start(run, [])
    for item in range(5):
        job.signal("item", item)
    assert result_of(job) == [0, 1, 2, 3, 4]
    assert effects == [2, 4, 5]


def test_a_signal_that_the_handler_never_got_is_passed_on_or_logged(shared_rig: Rig) -> None:
    def run(ctx: orrery.Context, is_second: bool | None) -> Any:
        ctx.start_wait_for("other" if is_second else "item")
        ctx.wait_for("go")
        return ctx.wait_for("item") if is_second else ctx.continue_as_new(True)

    job = shared_rig.start_def(run)
    until_waiting(job, "go")
    for name, body in [("item", 1), ("item", 2), ("other", 3), ("go", 4), ("go", 5)]:
        job.signal(name, body)
    assert result_of(job) == 1
    assert 'nobody awaited: "other"' in log_of(job)


def test_a_wrong_use_of_continue_as_new_fails_the_job(rig: Rig) -> None:
    async def run(ctx: orrery.AsyncContext, how: str) -> object:
        if how == "inside the step":
            return await ctx.step("next", lambda: ctx.continue_as_new(1))
        ctx.continue_as_new(1)
        return ctx.continue_as_new(2) if how == "twice" else "done"

    for how in ("inside the step", "twice", "returned a result"):
        attempts, error = failure_of(rig.start(run, how))
        assert (attempts, error.split(":")[0]) == (1, "ContinueRefusedError")
        assert how in error


@contextmanager
def worker_with_hash_seed(seed: int) -> Iterator[None]:
    env = os.environ | {"PYTHONHASHSEED": str(seed), "PYTHONPATH": os.pathsep.join(sys.path)}
    program = Path(__file__).with_name("set_worker.py")
    with subprocess.Popen([sys.executable, program], env=env) as worker:
        try:
            yield
        finally:
            worker.terminate()


@pytest.mark.test_node(runs=False)  # It needs other processes.
def test_sets_are_replayed_in_a_process_with_other_hashes(shared_rig: Rig) -> None:
    names = [f"customer {number}" for number in range(12)]
    job = shared_rig.client.submit("pay-each", {"customers": names})
    with worker_with_hash_seed(1):
        until_waiting(job, "go")
    with worker_with_hash_seed(2):
        job.signal("go")
        pairs = result_of(job)
    assert sorted(pairs) == sorted([name, name] for name in names)

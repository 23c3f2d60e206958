"""What a step that postpones its job means for the steps beside it."""

import asyncio
import threading
import time
from typing import Any

import pytest
from rig import HANGS_AFTER_SECONDS, Effects, Rig, log_of, result_of, until
from test_parallel_steps import JOINS

import orrery

pytestmark = pytest.mark.test_node(runs=True)


async def refused_once(ctx: orrery.AsyncContext, effects: Effects) -> None:
    while "ann" not in effects:
        await asyncio.sleep(0.001)
    if effects.count(effects.do("bob")) == 1:
        ctx.postpone("0")


@pytest.mark.parametrize("options", [{}, {"undo": "record"}])
@pytest.mark.parametrize("join", JOINS)
def test_a_neighbour_may_take_longer_than_the_grace(
    shared_rig: Rig, effects: Effects, monkeypatch: pytest.MonkeyPatch, join: Any, options: Any
) -> None:
    for handler in shared_rig.handlers:
        monkeypatch.setattr(handler, "grace_seconds", 0.01)

    async def send() -> None:
        effects.do("ann")
        await asyncio.sleep(0.1)

    async def run(ctx: orrery.AsyncContext, _: None) -> None:
        await join([ctx.step("ann", send, **options), ctx.step("bob", refused_once, ctx, effects)])

    result_of(shared_rig.start_async(run))
    assert effects == ["ann", "bob", "bob"]


@pytest.mark.parametrize("join", JOINS)
def test_a_neighbour_is_waited_for_while_it_makes_progress(
    shared_rig: Rig, effects: Effects, monkeypatch: pytest.MonkeyPatch, join: Any
) -> None:
    # The idle timeout keeps beginning anew, and the wait for a part of it takes 36 ms.
    monkeypatch.setattr(
        "orrery._handler.attempt.Attempt.time_at_part", lambda *_: time.monotonic() + 3600
    )
    monkeypatch.setattr("orrery._handler.replay.running_steps._PART_OF_TIME_LEFT", 1e-5)

    async def send() -> None:
        effects.do("ann")
        await asyncio.sleep(0.3)

    async def run(ctx: orrery.AsyncContext, _: None) -> None:
        await join([ctx.step("ann", send), ctx.step("bob", refused_once, ctx, effects)])

    result_of(shared_rig.start_async(run))
    assert effects == ["ann", "bob", "bob"]


@pytest.mark.parametrize("join", JOINS)
def test_cancelling_the_job_stops_a_neighbour(shared_rig: Rig, effects: Effects, join: Any) -> None:
    is_stopped = threading.Event()

    async def hang() -> None:
        effects.do("ann")
        try:
            await asyncio.Event().wait()
        finally:
            is_stopped.set()

    async def run(ctx: orrery.AsyncContext, _: None) -> None:
        await join([ctx.step("ann", hang), ctx.step("bob", refused_once, ctx, effects)])

    job = shared_rig.start_async(run)
    until(lambda: "bob" in effects)
    job.cancel()
    until(is_stopped.is_set)


def test_a_neighbour_that_the_handler_cancels_is_logged(shared_rig: Rig, effects: Effects) -> None:
    async def send() -> None:
        if effects.count(effects.do("ann")) == 1:
            await asyncio.Event().wait()

    async def run(ctx: orrery.AsyncContext, _: None) -> None:
        sending = asyncio.create_task(ctx.step("ann", send))
        try:
            await ctx.step("bob", refused_once, ctx, effects)
            await sending
        finally:
            sending.cancel()

    job = shared_rig.start_async(run)
    result_of(job)
    assert effects.count("ann") == 2
    assert 'the step "ann" was still running when the attempt ended' in str(log_of(job))


def start_beside_a_hanging_step(rig: Rig, effects: Effects, join: Any) -> orrery.JobHandle[Any]:
    async def hang_once() -> None:
        if effects.count(effects.do("ann")) == 1:
            await asyncio.Event().wait()

    async def run(ctx: orrery.AsyncContext, _: None) -> None:
        await join([ctx.step("ann", hang_once), ctx.step("bob", refused_once, ctx, effects)])

    return rig.start_async(run)


@pytest.mark.parametrize("join", JOINS)
def test_the_wait_for_a_neighbour_is_logged(
    shared_rig: Rig, effects: Effects, monkeypatch: pytest.MonkeyPatch, join: Any
) -> None:
    monkeypatch.setattr("orrery._handler.replay.running_steps._SECONDS_TO_NOTICE", 0.01)
    job = start_beside_a_hanging_step(shared_rig, effects, join)
    try:
        until(lambda: 'still waits for the step "ann"' in log_of(job))
    finally:
        job.cancel()
    job.wait(HANGS_AFTER_SECONDS)
    assert log_of(job).count("still waits") == 1

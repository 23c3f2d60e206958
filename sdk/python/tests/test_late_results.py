"""What a handler's code returns or saves after it was told to stop, on a test node."""

import asyncio
import contextlib
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import pytest

import orrery
from orrery.testing import TestNode


def result_of(function: Any) -> Any:
    with TestNode(eager=True, raise_failures=False) as node:
        node.stand_in("row", str)
        job = node.client.submit(orrery.handler("test", grace="1m")(function), None)
        node.advance("1h")
        return job.result()


def time_out(ctx: orrery.Context | orrery.AsyncContext) -> None:
    """Only in the first attempt."""
    if ctx.attempt == 1:
        ctx._attempt.reach_deadline()


def has_raised(function: Callable[[], object]) -> bool:
    with contextlib.suppress(orrery.Stopped):
        function()
        return False
    return True


def in_pool(ctx: orrery.Context) -> bool:
    with ThreadPoolExecutor(1) as pool:
        return pool.submit(lambda: ctx.stopped).result()


HEARS: dict[str, Callable[[orrery.Context], bool]] = {
    "flag": lambda ctx: ctx.stopped,
    "flag of the step": lambda ctx: ctx.current_step().stopped,
    "flag in a pool": in_pool,
    "pause": lambda ctx: has_raised(lambda: ctx.pause(0)),
    "inner step": lambda ctx: has_raised(lambda: ctx.step("row", int)),
}


@pytest.mark.parametrize("keeps", [False, True])
@pytest.mark.parametrize("how", HEARS)
def test_a_step_that_has_heard_of_a_stop_runs_again(how: str, keeps: bool) -> None:
    def handle(ctx: orrery.Context, _: None) -> int:
        def count() -> int:
            time_out(ctx)
            return 3 if HEARS[how](ctx) else 10

        return ctx.step("count", count, keep_late_result=keeps)

    assert result_of(handle) == (3 if keeps else 10)


@pytest.mark.parametrize("uncancels", [False, True])
def test_a_step_that_swallows_its_cancellation_runs_again(uncancels: bool) -> None:
    async def handle(ctx: orrery.AsyncContext, _: None) -> int:
        async def count() -> int:
            time_out(ctx)
            try:
                await asyncio.sleep(600 if ctx.attempt == 1 else 0)
            except asyncio.CancelledError:
                if uncancels and (task := asyncio.current_task()):
                    task.uncancel()
                return 3
            return 10

        return await ctx.step("count", count)

    assert result_of(handle) == 10


def test_a_payment_that_ignores_the_stop_is_not_repeated() -> None:
    def handle(ctx: orrery.Context, _: None) -> list[Any]:
        def pay() -> int:
            ctx.raise_if_stopped()
            time_out(ctx)
            return ctx.attempt

        paid_in = ctx.step("pay", pay)
        if ctx.attempt == 1:
            ctx.checkpoint("paid")
        return [paid_in, ctx.last_checkpoint]

    assert result_of(handle) == [1, "paid"]


def test_a_payment_that_outlasts_the_cancellation_is_not_repeated() -> None:
    async def handle(ctx: orrery.AsyncContext, _: None) -> int:
        async def pay() -> int:
            time_out(ctx)
            for _ in range(3):
                await asyncio.sleep(0)
            return ctx.attempt

        return await ctx.step("pay", pay, undo="row")

    assert result_of(handle) == 1


@pytest.mark.parametrize("keeps", [False, True])
@pytest.mark.parametrize("how", ["flag", "inner step"])
def test_a_checkpoint_does_not_pass_work_that_a_stop_has_cut_short(how: str, keeps: bool) -> None:
    def handle(ctx: orrery.Context, _: None) -> Any:
        time_out(ctx)
        if ctx.attempt == 1:
            ctx.checkpoint(HEARS[how](ctx), keep_late=keeps)
        return ctx.last_checkpoint

    assert result_of(handle) is (True if keeps else None)


def test_a_handler_can_save_its_place_when_it_postpones_its_job() -> None:
    def handle(ctx: orrery.Context, _: None) -> Any:
        if ctx.last_checkpoint is None:
            try:
                ctx.postpone("1m")
            finally:
                ctx.checkpoint(ctx.stopped)
        return ctx.last_checkpoint

    assert result_of(handle) is True


@pytest.mark.parametrize("is_async", [False, True])
def test_a_fan_out_does_not_begin_with_items_that_a_stop_has_cut_short(is_async: bool) -> None:
    def rows(ctx: orrery.Context | orrery.AsyncContext) -> Iterator[int]:
        time_out(ctx)
        yield from range(3 if ctx.stopped else 10)

    def in_def(ctx: orrery.Context, _: None) -> int:
        return ctx.call_each("row", rows(ctx)).total

    async def with_asyncio(ctx: orrery.AsyncContext, _: None) -> int:
        return (await ctx.call_each("row", rows(ctx))).total

    assert result_of(with_asyncio if is_async else in_def) == 10


def test_drop_late_results_can_only_be_true() -> None:
    TestNode(drop_late_results=True)
    with pytest.raises(ValueError, match=r"keep_late_result.*docs/upgrades\.md"):
        TestNode(drop_late_results=False)

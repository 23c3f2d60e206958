"""Steps beside each other, with the tools that Python has for that."""

import asyncio
import contextlib
import threading
import time
from collections.abc import Callable, Coroutine
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import pytest
from rig import HANGS_AFTER_SECONDS, Effects, Rig, failure_of, log_of, mismatch_of, result_of, until

import orrery
from orrery.testing import TestNode

pytestmark = pytest.mark.test_node(runs=True)

USERS = range(4)
Branches = list[Coroutine[Any, Any, Any]]


async def gather(branches: Branches) -> None:
    await asyncio.gather(*branches)


async def gather_all(branches: Branches) -> None:
    for outcome in await asyncio.gather(*branches, return_exceptions=True):
        if isinstance(outcome, Exception):
            raise outcome


async def as_completed(branches: Branches) -> None:
    for one in asyncio.as_completed(branches):
        await one


async def task_group(branches: Branches) -> None:
    async with asyncio.TaskGroup() as group:
        for one in branches:
            group.create_task(one)


JOINS: list[Callable[[Branches], Coroutine[Any, Any, None]]] = [
    gather,
    gather_all,
    as_completed,
    task_group,
]


@pytest.mark.parametrize("failing", ["render 0", "render 3", "send 0", "send 2"])
@pytest.mark.parametrize("permits", [2, 4])
@pytest.mark.parametrize("join", JOINS)
def test_tasks_finish_their_steps_when_one_fails(
    shared_rig: Rig, effects: Effects, join: Any, permits: int, failing: str
) -> None:
    shared: list[asyncio.Semaphore] = []

    async def slowly(what: str) -> None:
        effects.do(what, fails=what == failing)
        await asyncio.sleep(0.01)

    async def run(ctx: orrery.AsyncContext, _: None) -> None:
        async def serve(user: int) -> None:
            async with limit:
                await ctx.step("render", slowly, f"render {user}", key=user)
                await ctx.step("send", slowly, f"send {user}", key=user)

        # A test node gives each attempt a loop of its own.
        if not shared or hasattr(shared_rig, "node"):
            shared[:] = [asyncio.Semaphore(permits)]
        limit = shared[0]
        await ctx.step("charge", effects.do, "charge", undo="record")
        await join([serve(user) for user in USERS])

    job = shared_rig.start_async(run)
    result_of(job)
    names = ["charge", *(f"{name} {user}" for name in ("render", "send") for user in USERS)]
    assert sorted(effects) == sorted([*names, failing])
    assert (job.get().attempt, other_lines(job), shared[0]._value) == (2, [], permits)


@pytest.mark.parametrize("failing", ["render 0", "render 3", "send 0", "send 2"])
@pytest.mark.parametrize("is_shared", [False, True])
def test_threads_finish_their_steps_when_one_fails(
    shared_rig: Rig, effects: Effects, is_shared: bool, failing: str
) -> None:
    def slowly(what: str) -> None:
        effects.do(what, fails=what == failing)
        time.sleep(0.01)

    def run(ctx: orrery.Context, _: None) -> None:
        def serve(user: int) -> None:
            ctx.step("render", slowly, f"render {user}", key=user)
            ctx.step("send", slowly, f"send {user}", key=user)

        ctx.step("charge", effects.do, "charge", undo="record")
        with contextlib.nullcontext(shared) if is_shared else ThreadPoolExecutor(2) as pool:
            list(pool.map(serve, USERS))

    with ThreadPoolExecutor(2) as shared:
        job = shared_rig.start_def(run)
        result_of(job)
    names = ["charge", *(f"{name} {user}" for name in ("render", "send") for user in USERS)]
    assert sorted(effects) == sorted([*names, failing])
    assert (job.get().attempt, other_lines(job)) == (2, [])


def test_a_step_that_undoes_an_earlier_item_keeps_the_error_final(rig: Rig) -> None:
    async def run(ctx: orrery.AsyncContext, _: None) -> None:
        await ctx.step("book", lambda: 1, key="a")
        try:
            await ctx.step("book", [].pop, key="b")
        except IndexError:
            await ctx.step("release", lambda: 1, key="a")
            raise

    assert failure_of(rig.start(run))[0] == 1


@pytest.mark.parametrize("postpones", [False, True])
def test_inner_steps_go_on_after_the_handler_has_ended(
    shared_rig: Rig, effects: Effects, postpones: bool
) -> None:
    async def run(ctx: orrery.AsyncContext, _: None) -> None:
        has_ended = asyncio.Event()

        async def ship() -> None:
            await has_ended.wait()
            for name in ("pack", "label"):
                ctx.raise_if_stopped()
                await ctx.step(name, effects.do, name)

        try:
            await asyncio.gather(ctx.step("ship", ship), ctx.step("pay", effects.do, "pay", 1))
        except ConnectionError:
            if postpones:
                ctx.postpone("0s")
            raise
        finally:
            has_ended.set()

    result_of(shared_rig.start_async(run))
    assert effects == ["pay", "pack", "label", "pay"]


def test_a_step_that_the_handler_has_given_up_only_gets_the_grace(
    shared_rig: Rig, monkeypatch: pytest.MonkeyPatch
) -> None:
    for handler in shared_rig.handlers:
        monkeypatch.setattr(handler, "grace_seconds", 0.01)
    has_begun, may_end = threading.Event(), threading.Event()

    def hang() -> None:
        has_begun.set()
        may_end.wait()

    def run(ctx: orrery.Context, _: None) -> None:
        if ctx.attempt == 1:
            running = pool.submit(ctx.step, "hang", hang)
            has_begun.wait(HANGS_AFTER_SECONDS)
            running.result(timeout=0)

    with ThreadPoolExecutor() as pool:
        try:
            result_of(job := shared_rig.start_def(run))
        finally:
            may_end.set()
    assert 'the step "hang" was still running when the attempt ended' in log_of(job)


def test_a_timeout_during_the_last_steps_keeps_the_handlers_error(shared_rig: Rig) -> None:
    attempts = []

    async def run(ctx: orrery.AsyncContext, _: None) -> None:
        attempts.append(ctx._attempt)
        await asyncio.gather(ctx.step("hang", asyncio.Event().wait), ctx.step("pay", [].pop))

    job = shared_rig.start_async(run, retry={"attempts": 1}, timeout="1h")
    until(lambda: attempts and attempts[0]._ending)
    attempts[0].stop({"kind": "timeout"})
    assert failure_of(job) == (1, "IndexError: pop from empty list")


def test_a_branch_behind_a_busy_limiter_is_not_held(
    shared_rig: Rig, effects: Effects, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("orrery._handler.replay.guard.PATIENCE_SECONDS", 0.5)
    monkeypatch.setattr("orrery._handler.replay.patience.OTHERS_SECONDS_MAX", 600)
    limit, has_permit = threading.Semaphore(), threading.Event()

    async def run(ctx: orrery.AsyncContext, _: None) -> None:
        async def limited() -> None:
            if ctx.attempt == 2:
                effects.do("queued")
                await asyncio.to_thread(limit.acquire)
            await ctx.step("limited", int)

        if ctx.attempt == 1:
            await limited()
            raise ConnectionError
        await asyncio.gather(ctx.step("new", int), limited())

    def occupy() -> None:
        with limit:
            has_permit.set()
            until(lambda: effects)
            time.sleep(1)

    @orrery.handler
    def other(ctx: orrery.Context, _: None) -> None:
        ctx.step("occupy", occupy)

    with ThreadPoolExecutor() as pool:
        occupied = pool.submit(TestNode(True, [other]).client.submit, other, None)
        has_permit.wait(HANGS_AFTER_SECONDS)
        job = shared_rig.start_async(run)
        until(lambda: job.get().finished or job.get().raw.get("heldSince"))
    assert (occupied.result().get().state, job.get().state) == ("completed", "completed")


def test_changed_code_is_held_on_a_busy_worker_too(
    shared_rig: Rig, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("orrery._handler.replay.guard.PATIENCE_SECONDS", 0.01)
    monkeypatch.setattr("orrery._handler.replay.patience._unexcused_until", {})
    is_busy, may_end = threading.Event(), threading.Event()

    async def run(ctx: orrery.AsyncContext, _: None) -> None:
        await ctx.step("old" if ctx.attempt == 1 else "new", int)
        raise ConnectionError

    def occupy() -> None:
        is_busy.set()
        may_end.wait()

    @orrery.handler
    def other(ctx: orrery.Context, _: None) -> None:
        ctx.step("occupy", occupy)

    with ThreadPoolExecutor() as pool:
        pool.submit(TestNode(True, [other]).client.submit, other, None)
        try:
            assert is_busy.wait(HANGS_AFTER_SECONDS)
            for seconds in (0.1, 600):  # The second job gets no such excuse.
                monkeypatch.setattr("orrery._handler.replay.patience.OTHERS_SECONDS_MAX", seconds)
                assert mismatch_of(shared_rig.start_async(run))[0] == "step:old"
        finally:
            may_end.set()


@pytest.mark.parametrize("name", [None, "echo it"])
def test_calls_in_another_order_get_their_own_results(shared_rig: Rig, name: str | None) -> None:
    orders = iter([[0, 1, 2], [2, 0, 1], [1, 2, 0], [2, 1, 0]])

    async def run(ctx: orrery.AsyncContext, _: None) -> list[bool]:
        async def is_echoed(item: int) -> bool:
            fields = [("a", item), ("b", 0)][:: 1 if order[0] else -1]
            return bool((await ctx.call("echo", dict(fields), name=name))["a"] == item)

        order = next(orders)
        return await asyncio.gather(*map(is_echoed, order))

    job = shared_rig.start_async(run)
    assert (result_of(job), log_of(job)) == ([True] * 3, "")


def other_lines(job: orrery.JobHandle[Any]) -> list[str]:
    """Its log without the lines about steps that have outlived an error."""
    late = "was stored after its handler", "was stored, but its task", "still waits for the step"
    return [line for line in log_of(job).splitlines() if not any(one in line for one in late)]

"""What happens within one step: its cursor, timeout, backoff and undo, on a test node."""

import asyncio
import contextlib
from collections.abc import Iterator
from datetime import timedelta
from typing import Any
from uuid import UUID

import pytest

import orrery
from orrery.testing import TestNode


def run(function: Any, **options: Any) -> tuple[orrery.Job, list[Any], str]:
    """The ended job, the payloads of its jobs `unbook`, and its log."""
    undone: list[Any] = []
    with TestNode(eager=True, raise_failures=False) as node:
        node.stand_in("unbook", undone.append)
        node.stand_in("book", str.upper)
        job = node.client.submit(orrery.handler("test", grace="1m")(function), None, **options)
        return job.get(), undone, "\n".join(job.logs())


def decline() -> None:
    raise orrery.JobError("declined", retryable=False)


@pytest.mark.parametrize("retry", [None, {"base": "1s"}, {"base": "1h"}])
@pytest.mark.parametrize("has_cursor", [True, False])
def test_each_step_resumes_where_it_has_failed(retry: Any, has_cursor: bool) -> None:
    rows: list[str] = []

    def handle(ctx: orrery.Context, _: None) -> None:
        def walk(table: str) -> None:
            step = ctx.current_step()
            for at in range((step.cursor if has_cursor else ctx.last_checkpoint) or 0, 3):
                rows.append(f"{table}{at}")
                if len(rows) == 3:
                    raise ConnectionError
                (step.save_cursor if has_cursor else ctx.checkpoint)(at + 1)
            ctx.checkpoint(0)

        for table in "ab":
            ctx.step("walk", walk, table, key=table, retry=retry)

    assert run(handle)[0].state == "completed"
    assert rows == ["a0", "a1", "a2", "a2", "b0", "b1", "b2"]


@pytest.mark.parametrize(("base", "timeout", "starts"), [(5, None, 1), (6, None, 2), (5, "10s", 2)])
def test_only_a_short_backoff_waits_in_place(
    base: int, timeout: str | None, starts: int, caplog: pytest.LogCaptureFixture
) -> None:
    is_last: list[bool] = []
    backoff = timedelta(seconds=base)

    class Watch(orrery.Middleware):
        @contextlib.contextmanager
        def around(self, ctx: orrery.BaseContext) -> Iterator[None]:
            try:
                yield
            finally:
                is_last.append(ctx.is_last_attempt)

    @orrery.handler(timeout=timeout)
    def pay(ctx: orrery.Context, _: None) -> None:
        ctx.step("pay", lambda: 1 / 0, retry={"attempts": 2, "base": backoff, "jitter": 0})

    with TestNode(middleware=[Watch()]) as node:
        began = node.now
        assert node.client.submit(pay, None).wait().state == "failed"
        assert node.now - began == backoff
    assert is_last == [False] * (starts - 1) + [True]
    assert caplog.text.count('of the step "pay" failed') == 2


@pytest.mark.parametrize(("seconds", "starts"), [(1, 1), (4, 2)])
def test_a_backoff_in_place_leaves_the_next_try_its_idle_timeout(seconds: int, starts: int) -> None:
    began: list[int] = []
    backoff = timedelta(seconds=seconds)

    @orrery.handler
    def pay(ctx: orrery.Context, _: None) -> None:
        began.append(ctx.attempt)
        ctx.step("pay", lambda: 1 / 0, retry={"attempts": 2, "base": backoff, "jitter": 0})

    with TestNode(idle_timeout="10s") as node:
        assert node.client.submit(pay, None).wait().state == "failed"
    assert len(began) == starts


@pytest.mark.parametrize("base", ["1s", "1h"])
@pytest.mark.parametrize("attempts", [1, 3])
def test_a_step_with_retry_learns_of_its_last_try(attempts: int, base: str) -> None:
    seen: list[bool] = []

    def handle(ctx: orrery.Context, _: None) -> None:
        def pay() -> None:
            seen.append(ctx.is_last_attempt)
            if not ctx.is_last_attempt:
                raise OSError("down")
            ctx.step("inner", lambda: seen.append(ctx.is_last_attempt))

        ctx.step("pay", pay, retry={"attempts": 2, "base": base})
        seen.append(ctx.is_last_attempt)

    with TestNode() as node:
        node.client.submit(
            orrery.handler("test", retry={"attempts": attempts})(handle), None
        ).wait()
    assert seen == [False, True, True, attempts == 1]


@pytest.mark.parametrize("is_async", [False, True])
def test_a_timeout_ends_a_try_and_a_kept_late_result_counts(is_async: bool) -> None:
    ignored: list[list[type[BaseException]]] = [[BaseException], []]
    options: Any = {"timeout": "1ms", "undo": "unbook", "retry": {"on": [orrery.StepTimeoutError]}}
    options["keep_late_result"] = True

    def in_def(ctx: orrery.Context, _: None) -> None:
        def book() -> bool:
            with contextlib.suppress(*ignored.pop()):
                ctx.pause(600)
            return ctx.current_step().stopped

        ctx.step("book", book, **options)
        decline()

    async def with_asyncio(ctx: orrery.AsyncContext, _: None) -> None:
        async def book() -> bool:
            with contextlib.suppress(*ignored.pop()):
                await asyncio.sleep(600)
            return ctx.current_step().stopped

        await ctx.step("book", book, **options)
        decline()

    job, undone, log = run(with_asyncio if is_async else in_def)
    assert (job.attempt, undone, log.count('"book" was told to stop')) == (1, [True], 1)


def test_a_step_that_runs_again_after_a_dropped_result_has_the_latest_undo() -> None:
    texts = ["whole", "half"]
    undone: list[Any] = []

    @orrery.handler("test", grace="1m")
    def answer(ctx: orrery.Context, _: None) -> None:
        def reply() -> str:
            ctx.emit("text")
            if len(texts) == 2:
                with contextlib.suppress(orrery.Stopped):
                    ctx.pause(600)
            return texts.pop()

        timeout = "200ms" if len(texts) == 2 else "1h"
        ctx.step("reply", reply, timeout=timeout, undo="refund")
        decline()

    with TestNode(eager=True, raise_failures=False) as node:
        node.stand_in("refund", undone.append)
        node.client.submit(answer, None)
        node.advance("1h")
    assert undone == ["whole"]


@pytest.mark.parametrize(("ignored", "state"), [([], "failed"), ([orrery.Stopped], "completed")])
def test_the_jobs_timeout_uses_up_a_try(ignored: Any, state: str) -> None:
    tries = []

    def handle(ctx: orrery.Context, _: None) -> None:
        def pay() -> None:
            tries.append(ctx.attempt)
            ctx._attempt.reach_deadline()
            with contextlib.suppress(*ignored):
                ctx.raise_if_stopped()

        ctx.step("pay", pay, retry={"attempts": 1}, keep_late_result=True)

    assert (run(handle)[0].state, tries) == (state, [1])


@pytest.mark.parametrize("result", [[7, object()], [7, "x" * 2_100_000]], ids=["not JSON", "large"])
def test_a_result_that_cannot_be_stored_fails_the_job_and_is_undone(result: object) -> None:
    undo = {"name": "unbook", "payload": lambda seat: seat[0]}
    job, undone, _ = run(lambda ctx, _: ctx.step("book", lambda: result, undo=undo))
    assert (job.state, job.attempt, undone) == ("failed", 1, [7])
    assert run(lambda ctx, _: ctx.step("book", lambda: result))[0].attempt == 1


def test_a_task_that_undoes_a_step_gets_its_result_or_the_log_says_why_not() -> None:
    refunded = []

    @orrery.task
    def refund(charge: UUID) -> None:
        refunded.append(charge.int)

    def handle(ctx: orrery.Context, _: None) -> None:
        ctx.step("plain", lambda: UUID(int=1), undo=refund)
        ctx.step("by name", lambda: {"charge": UUID(int=2)}, undo=refund)
        ctx.step("wrong", lambda: [3], undo=refund)
        decline()

    assert run(handle)[2].startswith('undoing the step "wrong" would fail')
    assert refunded == [2, 1]


def test_calls_are_undone_in_line_with_steps() -> None:
    def handle(ctx: orrery.Context, _: None) -> None:
        ctx.call("book", "a", undo="unbook")
        ctx.step("b", lambda: "b", undo="unbook")
        ctx.call("book", "c", undo="unbook")
        ctx.call("book", None, undo="unbook")

    assert run(handle)[1] == ["C", "b", "A"]


def test_a_test_node_raises_a_mismatch() -> None:
    @orrery.handler
    def twice(ctx: orrery.Context, _: None) -> list[str]:
        return [ctx.step("send", str, x) for x in "ab"]

    with TestNode(eager=True) as node, pytest.raises(orrery.ReplayMismatchError):
        node.client.submit(twice, None)


@pytest.mark.parametrize(
    ("pay", "retry", "attempts"),
    [
        (decline, {}, 1),
        ([].pop, {"not_on": [LookupError]}, 1),
        ([].pop, {"on": [IndexError]}, 3),
    ],
)
def test_a_step_whose_sibling_in_a_task_group_fails_is_undone(
    pay: Any, retry: orrery.Retry, attempts: int
) -> None:
    seats = []

    async def handle(ctx: orrery.AsyncContext, _: None) -> None:
        async def book() -> int:
            seats.append(7)
            while not booking.cancelling():
                await asyncio.sleep(0)
            await asyncio.sleep(0.001)
            return 7

        async with asyncio.TaskGroup() as group:
            booking = group.create_task(ctx.step("book", book, undo="unbook"))
            group.create_task(ctx.step("pay", pay))

    job, undone, _ = run(handle, retry=retry)
    assert (job.attempt, seats, undone) == (attempts, [7], [7])

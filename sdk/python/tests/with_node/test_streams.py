"""`ctx.emit` and `job.stream`, on a real node and on the test node."""

import asyncio
import contextlib
import contextvars
import threading
from collections.abc import Callable, Iterable
from concurrent.futures import ThreadPoolExecutor
from types import SimpleNamespace
from typing import Any

import pytest
from rig import (
    HANGS_AFTER_SECONDS,
    QUICKLY,
    Effects,
    Rig,
    TestNodeRig,
    failure_of,
    log_of,
    result_of,
    until,
    until_waiting,
)

import orrery

pytestmark = pytest.mark.test_node(runs=True)


def told(events: Iterable[orrery.StreamEvent]) -> list[Any]:
    """A chunk as its step and value, a discard as its step, and the end as its state."""
    shown: list[Any] = []
    for event in events:
        match event:
            case orrery.StreamChunk(step, value):
                shown.append((step, value))
            case orrery.StreamDiscard(step):
                shown.append(f"discard {step}")
            case orrery.StreamEnd(state):
                shown.append(state)
    return shown


def emitting(ctx: orrery.AsyncContext, *values: object) -> Callable[[], None]:
    def emit() -> None:
        for value in values:
            ctx.emit(value)

    return emit


def test_the_chunks_of_failed_tries_are_taken_back(rig: Rig, effects: Effects) -> None:
    async def run(ctx: orrery.AsyncContext, _: None) -> None:
        def answer() -> None:
            ctx.emit(len(effects))
            effects.do("answer", fails=1)

        await ctx.step("ask", emitting(ctx, "a", "a", None), key=7)
        await ctx.sleep("1ms")
        await ctx.step("answer", answer, retry=QUICKLY)
        await ctx.step("answer", emitting(ctx, {"n": 2**70}), key=2)

    job = rig.start(run)
    expected = [
        *[("ask [key 7]", value) for value in ("a", "a", None)],
        *[("answer", 0), "discard answer", ("answer", 1)],
        *[("answer [key 2]", {"n": 2**70}), "completed"],
    ]
    events = [event for event in job.stream() if event.type != "job"]
    assert told(events) == expected
    assert job.emitted() == ["a", "a", None, 1, {"n": 2**70}]
    for at, event in enumerate(events):
        assert told(job.stream(after=event.event_id)) == expected[at + 1 :]


def test_a_reader_can_answer_what_it_reads(rig: Rig) -> None:
    async def run(ctx: orrery.AsyncContext, _: None) -> None:
        await ctx.step("ask", emitting(ctx, "may I?"))
        await ctx.step("tell", emitting(ctx, await ctx.wait_for("answer", timeout="1d")))

    async def read() -> list[orrery.StreamEvent]:
        client = rig.node.async_client if isinstance(rig, TestNodeRig) else orrery.AsyncClient()
        events = []
        async for event in client.job(job.id).stream():
            events.append(event)
            if event.type == "chunk" and event.step == "ask":
                assert await client.job(job.id).emitted() == ["may I?"]
                job.signal("answer", "yes")
        return events

    job = rig.start(run)
    events = asyncio.run(read())
    assert told(events) == [("ask", "may I?"), ("tell", "yes"), "completed"]
    assert events[0].type == "job"


def test_a_new_run_discards_all(rig: Rig) -> None:
    async def run(ctx: orrery.AsyncContext, number: int) -> None:
        await ctx.step("count", emitting(ctx, number))
        await ctx.wait_for("go")
        if number == 1:
            ctx.continue_as_new(2)

    job = rig.start(run, 1)
    events = []
    for event in job.stream():
        events.append(event)
        if event.type == "chunk":
            job.signal("go")
    assert told(events) == [("count", 1), "discard None", ("count", 2), "completed"]
    assert isinstance(end := events[-1], orrery.StreamEnd)
    job.retry(3, from_start=True)
    until_waiting(job, "go")
    assert job.emitted() == [3]
    job.cancel()
    assert told(job.stream(after=end.event_id)) == ["discard None", ("count", 3), "cancelled"]


def test_code_that_a_failed_try_has_left_running_cannot_emit(rig: Rig, effects: Effects) -> None:
    async def run(ctx: orrery.AsyncContext, _: None) -> None:
        tries: list[contextvars.Context] = []

        def answer() -> None:
            tries.append(contextvars.copy_context())
            ctx.emit(len(tries))
            effects.do("answer", fails=1)
            with pytest.raises(ConnectionError, match="answer failed"):
                tries[0].run(ctx.emit, "late")

        await ctx.step("answer", answer, retry=QUICKLY)
        with pytest.raises(orrery.StepRefusedError, match='after the step "answer" had returned'):
            tries[1].run(ctx.emit, "late")

    job = rig.start(run)
    result_of(job)
    assert told(job.stream()) == [("answer", 1), "discard answer", ("answer", 2), "completed"]


def test_threads_of_a_step_need_its_context(rig: Rig) -> None:
    async def run(ctx: orrery.AsyncContext, _: None) -> None:
        def answer() -> None:
            with ThreadPoolExecutor(4) as pool:
                for number in range(4):
                    emit = emitting(ctx, *([number, at] for at in range(700)))
                    pool.submit(contextvars.copy_context().run, emit)
                pool.submit(ctx.emit, "lost")  # Nobody asks for its error.

        await ctx.step("answer", answer)

    job = rig.start(run)
    attempts, error = failure_of(job)
    assert attempts == 1
    assert "copy_context" in error
    values = [event.value for event in job.stream() if event.type == "chunk"]
    for number in range(4):
        assert [at for of, at in values if of == number] == list(range(700))


def test_a_task_group_keeps_the_chunks_of_the_step_that_finishes(shared_rig: Rig) -> None:
    async def run(ctx: orrery.AsyncContext, _: None) -> None:
        has_begun, has_failed = asyncio.Event(), asyncio.Event()

        async def slow() -> None:
            await ctx.emit("before")
            has_begun.set()
            await has_failed.wait()
            await asyncio.sleep(0.01)
            await asyncio.to_thread(emitting(ctx, "after"))

        async def flaky() -> None:
            if ctx.attempt == 1:
                await has_begun.wait()
            await ctx.emit(ctx.attempt)
            has_failed.set()
            if ctx.attempt == 1:
                raise ConnectionError

        async with vars(asyncio)["TaskGroup"]() as group:
            group.create_task(ctx.step("slow", slow))
            group.create_task(ctx.step("flaky", flaky))

    assert told(shared_rig.start_async(run).stream()) == [
        *[("slow", "before"), ("flaky", 1), "discard flaky"],
        *[("slow", "after"), ("flaky", 2), "completed"],
    ]


def test_a_step_that_loses_a_race_is_discarded(shared_rig: Rig) -> None:
    async def run(ctx: orrery.AsyncContext, _: None) -> None:
        has_begun = asyncio.Event()

        async def slow() -> None:
            await ctx.emit("slow")
            has_begun.set()
            await asyncio.Event().wait()

        loser = asyncio.create_task(ctx.step("slow", slow))
        await has_begun.wait()
        loser.cancel()
        await asyncio.wait([loser])
        await ctx.step("next", lambda: ctx.emit("next"))

    expected = [("slow", "slow"), "discard slow", ("next", "next"), "completed"]
    assert told(shared_rig.start_async(run).stream()) == expected


@pytest.mark.parametrize("result", [object(), "x" * 5_000_000], ids=["no JSON", "too large"])
def test_a_result_that_cannot_be_stored_discards_the_chunks(rig: Rig, result: object) -> None:
    async def run(ctx: orrery.AsyncContext, _: None) -> None:
        def answer() -> object:
            ctx.emit("lost")
            return result

        with contextlib.suppress(orrery.OrreryError):
            await ctx.step("answer", answer)
        await ctx.step("next", emitting(ctx, "next"))

    expected = [("answer", "lost"), "discard answer", ("next", "next"), "completed"]
    assert told(rig.start(run).stream()) == expected


def test_a_step_with_a_bad_chunk_is_still_undone(rig: Rig, effects: Effects) -> None:
    async def run(ctx: orrery.AsyncContext, _: None) -> None:
        def book() -> str:
            with contextlib.suppress(orrery.StepRefusedError):
                ctx.emit(object())
            return "seat 12"

        await ctx.step("book", book, undo="record", retry=QUICKLY)

    attempts, error = failure_of(rig.start(run))
    assert attempts == 1
    assert error.startswith('StepRefusedError: the step "book" can\'t emit a chunk')
    until(lambda: effects == [["recorded", "seat 12"]])


@pytest.mark.parametrize("limit", ["size", "retention"])
def test_a_refused_stream_fails_the_job(rig: Rig, limit: str) -> None:
    async def run(ctx: orrery.AsyncContext, _: None) -> None:
        with contextlib.suppress(orrery.StepRefusedError):
            await ctx.step("answer", emitting(ctx, *["x" * 250_000] * (34 if is_large else 1)))

    is_large = limit == "size"
    job = rig.start(run) if is_large else rig.start(run, retention={"completed": "0s"})
    attempts, error = failure_of(job)
    assert attempts == 1
    assert error.startswith("StepRefusedError: the stream was refused: ")
    assert ("8 MiB" if is_large else "retention") in error


def test_a_late_result_has_all_its_chunks(shared_rig: Rig) -> None:
    def run(ctx: orrery.Context, _: None) -> None:
        def answer() -> None:
            until(lambda: ctx.stopped)
            with pytest.raises(orrery.Stopped):
                ctx.emit("late")

        ctx.step("answer", answer, timeout="1ms", keep_late_result=True)

    job = shared_rig.start_def(run)
    assert told(job.stream()) == [("answer", "late"), "completed"]


def test_a_late_result_fails_a_step_whose_first_chunk_is_late_too(shared_rig: Rig) -> None:
    def run(ctx: orrery.Context, _: None) -> None:
        def answer() -> None:
            until(lambda: ctx.stopped)
            with pytest.raises(orrery.Stopped):
                ctx.emit("late")

        with pytest.raises(orrery.StepTimeoutError):
            ctx.step("answer", answer, timeout="1ms")
        ctx.step("next", ctx.emit, "next")

    job = shared_rig.start_def(run)
    assert told(job.stream()) == [
        ("answer", "late"),
        "discard answer",
        ("next", "next"),
        "completed",
    ]
    assert 'the step "answer" returned after it was told to stop' in log_of(job)


def test_a_replayed_inner_step_has_emitted_for_its_outer_step(shared_rig: Rig) -> None:
    def run(ctx: orrery.Context, _: None) -> None:
        def answer() -> None:
            ctx.step("inner", ctx.emit, "text")
            if ctx.attempt == 1:
                raise ConnectionError
            until(lambda: ctx.stopped)

        if ctx.attempt == 1:
            ctx.step("answer", answer)
        with pytest.raises(orrery.StepTimeoutError):
            ctx.step("answer", answer, timeout="1s")

    result_of(shared_rig.start_def(run))


@pytest.mark.parametrize("has_undo", [False, True])
@pytest.mark.parametrize("drops", [False, True])
def test_a_step_that_swallows_the_cancellation_of_its_group_has_a_late_result(
    shared_rig: Rig, has_undo: bool, drops: bool
) -> None:
    async def run(ctx: orrery.AsyncContext, _: None) -> str:
        has_emitted = asyncio.Event()

        async def answer() -> str:
            await ctx.emit(ctx.attempt)
            if ctx.attempt > 1:
                return "whole"
            has_emitted.set()
            with contextlib.suppress(asyncio.CancelledError):
                await asyncio.Event().wait()
            return "half"

        async def reply() -> str:
            undo = "record" if has_undo else None
            return await ctx.step("answer", answer, undo=undo, keep_late_result=not drops)

        async with asyncio.TaskGroup() as group:  # type: ignore[attr-defined,unused-ignore]
            task = group.create_task(reply())
            if ctx.attempt == 1:
                await has_emitted.wait()
                raise ConnectionError
        return str(task.result())

    job = shared_rig.start_async(run)
    assert result_of(job) == ("whole" if drops else "half")
    again = ["discard answer", ("answer", 2)] if drops else []
    assert told(job.stream()) == [("answer", 1), *again, "completed"]
    assert ("so it is dropped" in log_of(job)) is drops


@pytest.mark.parametrize("is_own", [False, True])
def test_the_log_warns_of_a_step_that_swallows_its_callers_timeout(
    shared_rig: Rig, is_own: bool
) -> None:
    timeout = vars(asyncio)["timeout"]

    async def run(ctx: orrery.AsyncContext, _: None) -> str:
        async def answer() -> str:
            await ctx.emit("text")
            with contextlib.suppress(asyncio.CancelledError, TimeoutError):
                async with timeout(None) as inner:
                    (inner if is_own else outer).reschedule(0)
                    await asyncio.Event().wait()
            return "half"

        async with timeout(None) as outer:
            return await ctx.step("answer", answer)
        raise AssertionError

    job = shared_rig.start_async(run)
    result_of(job)
    assert ("returned although its task was cancelled" in log_of(job)) is not is_own


def test_emit_stops_a_loop_in_a_cancelled_job(shared_rig: Rig) -> None:
    has_emitted, is_stopped = threading.Event(), threading.Event()

    def run(ctx: orrery.Context, _: None) -> None:
        def answer() -> None:
            ctx.emit("first")
            has_emitted.set()
            until(lambda: ctx.stopped)
            with pytest.raises(orrery.Stopped):
                ctx.emit("second")
            is_stopped.set()
            ctx.raise_if_stopped()

        ctx.step("answer", answer)

    job = shared_rig.start_def(run)
    assert has_emitted.wait(HANGS_AFTER_SECONDS)
    until(lambda: "stream" in job.get().raw)
    job.cancel()
    assert told(job.stream())[-2:] == ["discard answer", "cancelled"]
    assert is_stopped.is_set()


def test_the_statuses_for_a_browser(shared_rig: Rig) -> None:
    def answer(job_id: str, last: str | None = None) -> tuple[int, bytes]:
        request = SimpleNamespace(headers={"Last-Event-ID": last})
        body, status, _ = shared_rig.client.job(job_id).stream_response(request)
        return status, b"".join(body)

    def run(ctx: orrery.Context, _: None) -> str:
        ctx.step("answer", ctx.emit, 2**70)
        return "the secret"

    job = shared_rig.start_def(run)
    status, body = answer(job.id)
    assert status == 200
    assert b'data: {"step":"answer","value":1180591620717411303424}\n\n' in body
    assert b"secret" not in body
    *_, end = job.stream()
    assert end.type == "end"
    assert answer(job.id, end.event_id) == (204, b"")
    assert answer(job.id, "no id") == answer(job.id, "é\n") == (400, b"")
    assert answer("missing") == answer("missing/stream") == (404, b"")
    with pytest.raises(orrery.RefusedError, match=r"^404 there is no job missing$"):
        next(shared_rig.client.job("missing").stream())

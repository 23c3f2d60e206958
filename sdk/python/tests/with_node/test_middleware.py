"""Middleware, events, the log of failures, and retry rules that name classes."""

import asyncio
import contextlib
import contextvars
import logging
import threading
import traceback
import uuid
from collections.abc import AsyncIterator, Callable, Iterator
from typing import Any

import pytest
from rig import HANGS_AFTER_SECONDS, QUICKLY, Effects, Rig, failure_of

import orrery

tenant: contextvars.ContextVar[str | None] = contextvars.ContextVar("tenant", default=None)


class Recorder(orrery.Middleware):
    def __init__(self) -> None:
        self.seen: list[tuple[Any, ...]] = []

    @contextlib.contextmanager
    def around(self, ctx: orrery.BaseContext) -> Iterator[None]:
        self.seen.append(("before", ctx.attempt, ctx.is_last_attempt, tenant.get()))
        tenant.set(ctx.payload)
        try:
            yield
        finally:
            self.seen.append(("after", ctx.attempt, ctx.suspended))

    def on_completed(self, ctx: orrery.BaseContext, result: Any) -> None:
        self.seen.append(("completed", result, tenant.get()))

    def on_retry(self, ctx: orrery.BaseContext, error: BaseException) -> None:
        self.seen.append(("retry", error, tenant.get()))

    async def on_failed(self, ctx: orrery.BaseContext, error: BaseException) -> None:
        await asyncio.sleep(0)
        self.seen.append(("failed", error, tenant.get()))

    def of(self, *kinds: str) -> list[tuple[Any, ...]]:
        return [one for one in self.seen if one[0] in kinds]


def run(
    function: Callable[..., Any], *middleware: orrery.Middleware, **declared: Any
) -> orrery.Job:
    """Runs one job to its end. The worker's stop waits for the events."""
    handler = orrery.handler(uuid.uuid4().hex, **{"retry": QUICKLY, **declared})(function)
    with orrery.Client() as client, orrery.Worker([handler], middleware=middleware):
        return client.submit(handler, "acme").wait(HANGS_AFTER_SECONDS)


def as_async(function: Callable[..., Any]) -> Callable[..., Any]:
    async def handler(ctx: orrery.AsyncContext, payload: object) -> Any:
        return function(ctx, payload)

    return handler


both_kinds = pytest.mark.parametrize("kind", [lambda one: one, as_async], ids=["def", "async"])


@both_kinds
def test_each_attempt_is_wrapped_and_announced(kind: Any, caplog: pytest.LogCaptureFixture) -> None:
    errors = [ConnectionError(number) for number in range(3)]

    def fail(ctx: orrery.Context, _: object) -> None:
        assert (orrery.current_context(), ctx.max_attempts) == (ctx, 3)
        raise errors[ctx.attempt - 1]

    job = run(kind(fail), recorder := Recorder())
    assert recorder.of("before") == [("before", n, n == 3, None) for n in (1, 2, 3)]
    assert len(recorder.of("after")) == 3
    assert {*recorder.of("retry")} == {("retry", error, "acme") for error in errors[:2]}
    assert recorder.of("failed", "completed") == [("failed", errors[2], "acme")]
    logged = {one.exc_info[1]: one for one in caplog.records if one.exc_info}
    assert [logged[error].levelname for error in errors] == ["WARNING", "WARNING", "ERROR"]
    assert job.id in logged[errors[2]].getMessage()
    assert orrery.current_context() is None


def test_a_workflow_completes_once() -> None:
    def nap(ctx: orrery.Context, _: object) -> str:
        ctx.sleep("1s")
        return "rested"

    run(nap, recorder := Recorder())
    assert recorder.of("after")[-1] == ("after", 1, False)
    assert recorder.of("completed", "retry", "failed") == [("completed", "rested", "acme")]


def test_a_transaction_around_a_workflow_keeps_the_work_of_its_steps() -> None:
    rows: list[str] = []
    uncommitted: list[str] = []

    class Transaction(orrery.Middleware):
        @contextlib.contextmanager
        def around(self, ctx: orrery.BaseContext) -> Iterator[None]:
            uncommitted.clear()
            yield
            rows.extend(uncommitted)

    def in_def(ctx: orrery.Context, _: object) -> None:
        ctx.step("a", uncommitted.append, "a")
        ctx.sleep("300ms")
        ctx.step("b", uncommitted.append, "b")

    async def with_asyncio(ctx: orrery.AsyncContext, _: object) -> None:
        await ctx.step("a", uncommitted.append, "a")
        await ctx.sleep("300ms")
        await ctx.step("b", uncommitted.append, "b")

    run(in_def, Transaction())
    run(with_asyncio, Transaction())
    assert rows == ["a", "b", "a", "b"]


def test_the_class_timeout_error_stands_for_time_outs() -> None:
    def hang(ctx: orrery.Context, _: object) -> None:
        ctx.pause(HANGS_AFTER_SECONDS)

    attempts = [
        run(hang, timeout="20ms", retry={**QUICKLY, rule: [TimeoutError]}).attempt
        for rule in ("on", "not_on")
    ]
    assert attempts == [3, 1]


def test_the_node_decides_what_is_final() -> None:
    def look_up(*_: object) -> None:
        raise KeyError("plan")

    def return_too_much(*_: object) -> str:
        return "x" * 2_100_000

    def submit_twice(ctx: orrery.Context, _: object) -> None:
        ctx.submit("echo", id=(same := uuid.uuid4().hex))
        ctx.submit("echo", id=same)

    for function in (look_up, return_too_much, submit_twice):
        job = run(function, recorder := Recorder(), retry={"not_on": [LookupError]})
        ((event, error, _),) = recorder.of("completed", "retry", "failed")
        assert job.error is not None
        assert (event, job.attempt, str(error)) == ("failed", 1, job.error["message"])


def test_a_time_out_shows_where_the_handler_was() -> None:
    release = threading.Event()

    def stuck_in_thread(*_: object) -> None:
        release.wait()

    async def stuck_in_task(*_: object) -> None:
        await asyncio.Event().wait()

    for function in (stuck_in_thread, stuck_in_task):
        run(function, recorder := Recorder(), timeout="700ms", grace="1ms", retry={"attempts": 1})
        ((_, error, _),) = recorder.of("failed")
        assert isinstance(error, orrery.AttemptTimeoutError)
        assert str(error) == "the attempt ran longer than its timeout of 0.7 s"
        if recorder.of("before"):  # A very slow machine may not get so far.
            assert traceback.extract_tb(error.__traceback__)[0].name == function.__name__
    release.set()


def test_a_failing_listener_harms_nothing(caplog: pytest.LogCaptureFixture) -> None:
    class Broken(orrery.Middleware):
        def on_completed(self, ctx: orrery.BaseContext, result: Any) -> None:
            raise SystemExit

    # As `logging.config.dictConfig` leaves it.
    logging.getLogger("orrery").disabled = True
    assert run(lambda *_: 7, Broken(), recorder := Recorder()).result == 7
    assert recorder.of("completed") == [("completed", 7, "acme")]
    assert "Broken.on_completed failed for job" in caplog.text


def test_middleware_nests_and_may_be_async_or_refuse() -> None:
    order: list[str] = []

    class Layer(orrery.Middleware):
        def __init__(self, name: str) -> None:
            self.name = name

        @contextlib.asynccontextmanager
        async def around(self, ctx: orrery.BaseContext) -> AsyncIterator[None]:
            if self.name == "closed":
                raise orrery.JobError("the shop is closed", retryable=False)
            order.append(f"<{self.name}>")
            yield
            order.append(f"</{self.name}>")

    handler = as_async(lambda *_: order.append("job"))
    run(handler, Layer("a"), Layer("b"))
    assert run(handler, Layer("closed")).state == "failed"
    refused = run(lambda *_: order.append("job"), Layer("a"))
    assert "around is asynchronous, but this handler is written with def" in str(refused.error)
    assert order == ["<a>", "<b>", "job", "</b>", "</a>"]


class Remote:
    class ConnectionError(Exception):
        """Has the name of a built-in class, as that of `requests` has."""


@pytest.mark.parametrize(
    ("rules", "error", "tries"),
    [
        ({"on": ["OSError"]}, ConnectionRefusedError, 3),
        ({"on": (OSError,)}, ConnectionRefusedError, 3),
        ({"on": [Exception]}, KeyError, 3),
        ({"on": [OSError]}, KeyError, 1),
        ({"not_on": ["LookupError"]}, KeyError, 1),
        ({"on": [Exception], "not_on": [LookupError]}, KeyError, 1),
        ({"not_on": [ConnectionError]}, Remote.ConnectionError, 3),
        ({"not_on": [Remote.ConnectionError]}, Remote.ConnectionError, 1),
    ],
)
def test_rules_match_base_classes(
    shared_rig: Rig, effects: Effects, rules: Any, error: type[Exception], tries: int
) -> None:
    def fail(where: str) -> None:
        effects.append(where)
        raise error

    retry: Any = {**QUICKLY, **rules}
    run(lambda *_: fail("job"), retry=retry)
    in_step = shared_rig.start_def(lambda ctx, _: ctx.step("step", fail, "step", retry=retry))
    failure_of(in_step)
    assert (effects.count("job"), effects.count("step")) == (tries, tries)

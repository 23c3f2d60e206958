"""What a replay says when it may differ from the first run, and how its job is held.

On the test node's virtual time. The conformance cases show the same with real nodes.
"""

import logging
import traceback
from collections.abc import Callable
from http import HTTPStatus
from types import SimpleNamespace
from typing import Any

import pytest
from rig import Effects, Rig, TestNodeRig, mismatch_of, result_of

import orrery


@pytest.fixture
def shared_rig() -> Rig:
    return TestNodeRig()


def warnings_of(job: orrery.JobHandle[Any]) -> str:
    result_of(job)
    return "\n".join(line for line in job.logs() if "ReplayWarning: " in line)


def echoes(rig: Rig) -> dict[str, Any]:
    return {job.id: result_of(rig.client.job(job.id)) for job in rig.client.jobs(name="echo")}


def fail_first(ctx: orrery.BaseContext, when: bool = True) -> None:
    if when and ctx.attempt == 1:
        raise ConnectionError("once")


def nothing() -> None: ...


def test_what_a_step_reads_skips_nothing_outside(shared_rig: Rig, effects: Effects) -> None:
    def run(ctx: orrery.Context, _: None) -> None:
        def walk(table: str) -> None:
            for at in range(ctx.last_checkpoint or 0, 2):
                effects.do(f"{table}{at}", fails=at)
                ctx.checkpoint(at + 1)
            ctx.checkpoint(0)

        for table in "ab":
            ctx.step(f"walk {table}", walk, table)
            ctx.submit("echo")

    assert warnings_of(shared_rig.start_def(run)) == ""
    assert effects == ["a0", "a1", "a1", "b0", "b1", "b1"]
    assert len(echoes(shared_rig)) == 2


def test_a_held_handler_does_not_pass_a_checkpoint(rig: Rig, effects: Effects) -> None:
    async def run(ctx: orrery.AsyncContext, _: None) -> None:
        try:
            await ctx.submit("echo", ctx.last_checkpoint)
        finally:
            effects.do(ctx.suspended)
            await ctx.checkpoint(1)
            effects.do("passed")

    job = rig.start(run)
    assert job.wait().raw["checkpoint"] is None
    assert "Submit it in a step" in mismatch_of(job)[1]
    assert effects == [True]


@pytest.mark.parametrize("error", [ValueError, SystemExit])
def test_a_job_is_held_rather_than_timed_out_or_failed(
    rig: Rig, error: type[BaseException], monkeypatch: pytest.MonkeyPatch
) -> None:
    async def run(ctx: orrery.AsyncContext, _: None) -> None:
        if ctx.attempt == 1:
            await ctx.step("charge", nothing)
        ctx._attempt.began_at -= 60  # Its time is nearly up.
        raise error

    monkeypatch.setattr("orrery._handler.replay.guard.PATIENCE_SECONDS", 120)
    job = rig.start(run, timeout="1m")
    job.wait()
    assert mismatch_of(job)[0] == "step:charge"


def test_a_warning_is_logged_once_for_each_job_and_handler(
    rig: Rig, caplog: pytest.LogCaptureFixture, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(logging.getLogger("orrery"), "handlers", [orrery.JobLogHandler()])

    async def run(ctx: orrery.AsyncContext, _: None) -> None:
        try:
            await ctx.step("ask", lambda: {"a": 1}["b"])
        except KeyError as error:
            ctx.log(error.args, error.args)
        await ctx.sleep("1h")

    for _ in range(2):
        assert warnings_of(rig.start(run)).count("read `args`") == 1
    assert caplog.text.count("ReplayWarning") == 1


@pytest.mark.parametrize("work", ["none", "step", "submit"])
def test_a_loop_with_keys_gets_no_warning(rig: Rig, work: str) -> None:
    def submit(ctx: Any, at: int) -> Any:
        return (ctx._ctx if rig.kind == "def" else ctx).submit("echo", at)

    async def run(ctx: orrery.AsyncContext, _: None) -> None:
        await ctx.step("load", nothing)
        for at in range(ctx.last_checkpoint or 0, 4):
            fail_first(ctx, at == 2)
            if work == "step":
                await ctx.step("send", nothing, key=at)
                await ctx.sleep("1h", key=at)
            elif work == "submit":
                await ctx.step("submit", submit, ctx, at, key=at)
            await ctx.checkpoint(at + 1)
        await ctx.step("finish", nothing, key="last")
        await ctx.sleep("1h", key="last")

    assert warnings_of(rig.start(run)) == ""
    assert sorted(echoes(rig).values()) == ([0, 1, 2, 3] if work == "submit" else [])


class Declined(OSError):
    def __init__(self) -> None:
        super().__init__(13, "declined")
        self.bank, self.hint, self.reasons, self.kind = "b", None, ["limit"], HTTPStatus.GONE
        self.response = SimpleNamespace(status_code=402, text="expired")
        self.__cause__ = KeyError()

    @property
    def code(self) -> object:
        return getattr(self, "reasons", None)


class Sealed(Exception):
    def __init_subclass__(cls) -> None:
        raise TypeError


TWINS = [type("Twin", (Exception,), {}) for _ in range(2)]


@pytest.mark.parametrize(
    ("kind", "decide", "warning"),
    [
        (Declined, lambda e: (str(e), e.bank, e.hint, e.errno, e.response.status_code), None),
        (Declined, lambda e: (hasattr(e, "other"), traceback.format_exception(e)), None),
        (Declined, lambda e: e.code, "read `reasons` of"),
        (Declined, lambda e: e.kind is HTTPStatus.GONE, "read `kind` of"),
        (Declined, lambda e: e.args[0], "read `args` of"),
        (Declined, lambda e: e.strerror, "read `strerror` of"),
        (Declined, lambda e: e.__cause__, "read `__cause__` of"),
        (Declined, lambda e: hasattr(e.response, "text"), "read `response.text` of"),
        (Sealed, str, '"pay" was raised as a JobError'),
        (TWINS[1], str, "several classes have that name"),
    ],
)
def test_the_copy_of_an_error_warns_where_it_differs(
    rig: Rig, kind: type[Exception], decide: Callable[[Any], object], warning: str | None
) -> None:
    def pay() -> None:
        raise kind

    async def run(ctx: orrery.AsyncContext, _: None) -> None:
        try:
            await ctx.step("pay", pay, key=7)
        except Exception as error:
            decide(error)
            await ctx.sleep("1h")
            fail_first(ctx)  # The library describes the copy, as the context of this error.

    warnings = warnings_of(rig.start(run))
    assert warnings == "" if warning is None else warning in warnings

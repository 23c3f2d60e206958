"""Handlers that aren't strict: what their replays guess, and that they say so.

On the test node's virtual time. The conformance cases show the same with real nodes.
"""

import itertools
import logging
import traceback
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from http import HTTPStatus
from types import SimpleNamespace
from typing import Any

import pytest
from rig import Effects, Function, Rig, TestNodeRig, mismatch_of, result_of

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


@pytest.mark.parametrize(
    "program",
    [
        "load stage sleep",
        "load sleep stage fail",
        "load stage call sleep ship",
        "load call stage fail ship sleep",
        "load stage sleep stage sleep stage sleep ship",
        "load sleep stage sleep stage fail",
        "load stage stage sleep fail stage",
        "sleep stage sleep stage sleep",
        "sleep stage fail stage",
        "load call stage fail stage ship",
    ],
)
def test_work_that_a_checkpoint_marks_is_done_once(
    rig: Rig, effects: Effects, program: str
) -> None:
    async def run(ctx: orrery.AsyncContext, _: None) -> None:
        last = ctx.last_checkpoint or 0
        for at, part in enumerate(program.split()):
            if part in ("sleep", "call"):
                await (ctx.sleep("1h") if part == "sleep" else ctx.call("echo"))
            elif part == "fail":
                fail_first(ctx)
            elif part != "stage":
                await ctx.step(part, nothing)
            elif last < at:
                await ctx.checkpoint(effects.do(at))

    assert f'"{program.split()[0]}" got a result that was stored' in warnings_of(rig.start(run))
    assert effects == [at for at, part in enumerate(program.split()) if part == "stage"]


def test_a_step_in_some_rounds_does_not_repeat_the_work_of_all(rig: Rig, effects: Effects) -> None:
    async def run(ctx: orrery.AsyncContext, _: None) -> None:
        for at in range(ctx.last_checkpoint or 0, 10):
            fail_first(ctx, at == 9)
            await ctx.checkpoint(effects.do(at) + 1)
            if at % 3 == 2:
                await ctx.step("report", nothing)
        await ctx.sleep("1h")

    assert '"report" is stored, but the replay never came' in warnings_of(rig.start(run))
    assert effects == list(range(10))


def test_a_loop_goes_back_without_a_pause(rig: TestNodeRig, effects: Effects) -> None:
    async def run(ctx: orrery.AsyncContext, _: None) -> None:
        for at in range(ctx.last_checkpoint or 0, 2):
            text = await ctx.step("render", "for {}".format, at)
            await ctx.step(f"mail {at}", effects.do, f"{at}: {text}")
            await ctx.checkpoint(at + 1)
            await ctx.sleep("1h")

    job = rig.start(run)
    rig.node.advance("1h")
    assert effects == ["0: for 0", "1: for 1"]
    assert 'the step "render" seems to be in a loop' in warnings_of(job)


@pytest.mark.parametrize(
    ("program", "rounds"),
    [("this sleep step", [0, 1]), ("step save sleep", [0, 1]), ("step next sleep", [0, 2])],
)
def test_a_loop_that_sleeps_does_its_last_round(
    shared_rig: Rig, effects: Effects, program: str, rounds: list[int]
) -> None:
    def run(ctx: orrery.Context, _: None) -> None:
        left = range(ctx.last_checkpoint or 0, rounds[-1] + 1)
        for at, part in itertools.product(left, program.split()):
            if part == "sleep":
                ctx.sleep("1h")
            elif part == "save":
                ctx.step("save", ctx.checkpoint, at + 1)
            elif part != "step":
                ctx.checkpoint(at + (part == "next"))
            elif at in rounds:
                ctx.step("send", effects.do, at)

    result_of(shared_rig.start_def(run))
    assert effects == rounds


def test_a_loop_that_fails_between_two_children_goes_on(rig: Rig) -> None:
    async def run(ctx: orrery.AsyncContext, _: None) -> None:
        for at in range(ctx.last_checkpoint or 0, 2):
            await ctx.call("echo", at)
            await ctx.checkpoint(at + 1)
            fail_first(ctx)

    result_of(rig.start(run))
    assert sorted(echoes(rig).values()) == [0, 1]


def test_a_loop_that_an_older_version_left_goes_back(rig: TestNodeRig, effects: Effects) -> None:
    async def run(ctx: orrery.AsyncContext, _: None) -> None:
        # A checkpoint that wasn't read has no note.
        for at in range(0 if ctx.attempt == 1 else ctx.last_checkpoint or 0, 3):
            fail_first(ctx, at == 2)
            await ctx.step("send", effects.do, at)
            await ctx.checkpoint(at + 1)

    result_of(rig.start(run))
    assert effects == [0, 1, 2]


def test_what_a_step_reads_skips_nothing_outside(shared_rig: Rig, effects: Effects) -> None:
    def run(ctx: orrery.Context, _: None) -> None:
        def walk(table: str) -> None:
            for at in range(ctx.last_checkpoint or 0, 2):
                effects.do(f"{table}{at}", fails=at)
                ctx.checkpoint(at + 1)
            ctx.checkpoint(0)

        for table in "ab":
            ctx.step("walk", walk, table)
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

    job = rig.start_strict(run)
    assert job.wait().raw["checkpoint"] is None
    assert "Submit it in a step" in mismatch_of(job)[1]
    assert effects == [True]


def test_a_loop_skips_nothing_while_a_node_takes_no_notes(
    rig: Rig, effects: Effects, monkeypatch: pytest.MonkeyPatch
) -> None:
    async def run(ctx: orrery.AsyncContext, _: None) -> None:
        for at in range(ctx.last_checkpoint or 0, 3):
            await ctx.step("send", effects.do, at)
            await ctx.checkpoint(at + 1)
            await ctx.sleep("1h")

    monkeypatch.setattr("orrery.testing._attempt_data._REVISION", 2)
    assert "seems to be in a loop" in warnings_of(rig.start(run))
    assert effects == [0, 1, 2]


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
    job = rig.start_strict(run, timeout="1m")
    job.wait()
    assert mismatch_of(job)[0] == "step:charge"


def edited(before: str, after: str) -> Function:
    versions = itertools.chain([before], itertools.repeat(after))

    async def run(ctx: orrery.AsyncContext, _: None) -> None:
        for name in next(versions):
            await ctx.step(name, nothing)
        await ctx.sleep("1h")

    return run


def test_changed_code_is_logged_once_for_each_job_and_handler(
    rig: Rig, caplog: pytest.LogCaptureFixture, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(logging.getLogger("orrery"), "handlers", [orrery.JobLogHandler()])
    for _ in range(2):
        assert warnings_of(rig.start(edited("ab", "a"))).count('"b" is stored, but') == 1
        assert warnings_of(rig.start(edited("a", "ab"))).count('"b" is new, although') == 1
        assert warnings_of(rig.start(edited("aab", "aab"))) == ""
    assert caplog.text.count("ReplayWarning") == 2


@pytest.mark.parametrize("work", ["none", "step", "submit"])
def test_a_loop_that_leaves_nothing_to_guess_gets_no_warning(rig: Rig, work: str) -> None:
    async def run(ctx: orrery.AsyncContext, _: None) -> None:
        await ctx.step("load", nothing)
        for at in range(ctx.last_checkpoint or 0, 4):
            fail_first(ctx, at == 2)
            if work == "step":
                await ctx.step("send", nothing, key=at)
                await ctx.sleep("1h", key=at)
            elif work == "submit":
                await ctx.submit("echo", at, key=str(at))
            await ctx.checkpoint(at + 1)
        await ctx.step("finish", nothing)
        await ctx.sleep("1h")

    assert warnings_of(rig.start(run)) == ""


def test_a_retry_that_takes_back_a_caught_error_warns(rig: Rig) -> None:
    async def run(ctx: orrery.AsyncContext, _: None) -> None:
        try:
            await ctx.step("pay", fail_first, ctx)
        except ConnectionError:
            await ctx.step("remind", nothing)
        fail_first(ctx)

    assert 'then ran "remind". A retry runs "pay" again' in warnings_of(rig.start(run))


def test_a_thread_that_began_late_gets_no_warning(shared_rig: Rig, effects: Effects) -> None:
    def run(ctx: orrery.Context, _: None) -> None:
        if effects:
            with ThreadPoolExecutor() as pool:
                pool.submit(lambda: ctx.step("late", nothing)).result()
        effects.do("called")
        ctx.sleep("1h")

    assert warnings_of(shared_rig.start_def(run)) == ""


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


@pytest.mark.parametrize("pause", ["none", "error", "postponement"])
@pytest.mark.parametrize("options", [None, {}, {"retry": {"attempts": 3}}])
def test_jobs_before_a_checkpoint_are_created_once(
    shared_rig: Rig, effects: Effects, pause: str, options: Any
) -> None:
    told = {}

    def run(ctx: orrery.Context, _: None) -> None:
        def submit(payload: str) -> None:
            told[ctx.submit("echo", payload)] = payload

        def walk() -> None:
            first = ctx.last_checkpoint or 0
            submit("before the loop")
            for at in range(first, 5):
                effects.do(at, fails=2 if pause == "error" and at == 2 else 0)
                submit(str(at))
                ctx.checkpoint(at + 1)
                if pause == "postponement":
                    ctx.postpone("1m")

        submit("before the read")
        walk() if options is None else ctx.step("walk", walk, **options)
        ctx.sleep("1h")
        submit("last")

    result_of(shared_rig.start_def(run))
    assert sorted(told.values()) == [*"01234", "before the loop", "before the read", "last"]
    assert echoes(shared_rig) == told


def test_a_loop_that_submits_the_same_job_in_each_round_loses_none(rig: Rig) -> None:
    async def run(ctx: orrery.AsyncContext, _: None) -> None:
        for at in range(ctx.last_checkpoint or 0, 5):
            await ctx.submit("echo", "tick")
            fail_first(ctx, at == 3)
            await ctx.checkpoint(at + 1)

    assert 'ctx.submit("echo") was also called before' in warnings_of(rig.start(run))
    assert len(echoes(rig)) == 5

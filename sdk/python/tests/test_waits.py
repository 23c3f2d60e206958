"""What is particular to Python about waits. tests/sdk/conformance has what all languages share."""

import asyncio
import json
import random
import threading
from collections.abc import Callable
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import suppress
from typing import Any

import pytest

import orrery
from orrery._handler.attempt import Attempt
from orrery._handler.replay.step_errors import StepErrors
from orrery._handler.runners import Threads
from orrery._protocol.outbox import Report, Verdict


class Job:
    """Stands in for a node with one job, and for the worker's session."""

    def __init__(self, function: Callable[..., Any]) -> None:
        self.lock = threading.RLock()
        self.history: list[dict[str, Any]] = []
        self._handler = orrery.handler("test")(function)
        self._open: dict[str, dict[str, Any]] = {}
        self._end: Future[dict[str, Any]] = Future()

    def run(self, empty_below: int | None = None, **fields: object) -> dict[str, Any]:
        """Runs one attempt with these further fields. Returns its end once no task is left."""
        steps = [line for line in self.history if "id" not in line]
        ended = [{**one, "position": at} for at, one in enumerate(self.history) if "id" in one]
        data = {"token": "t", "jobId": "j", "payload": "null", "steps": steps, **fields}
        opened = list(self._open.values())
        waits = {"waits": {"ended": ended, "open": opened, "signals": 0, "emptyBelow": empty_below}}
        session: Any = self
        attempt = Attempt(session, self._handler, data | (waits if ended or self._open else {}))
        self._end = Future()

        async def run() -> dict[str, Any]:
            runners = Threads(asyncio.get_running_loop())
            runners.start([attempt])
            end = await asyncio.wait_for(asyncio.wrap_future(self._end), 120)
            runners.close()
            for _ in range(10):
                await asyncio.sleep(0)
            assert asyncio.all_tasks() == {asyncio.current_task()}
            return end

        return asyncio.run(run())

    def finish(self, wait_id: str, result: object = None) -> None:
        self.history.append(self._open.pop(wait_id) | {"result": json.dumps(result)})

    def report(self, report: Report) -> None:
        fields = report.fields
        self._begin(fields)
        if fields["kind"] == "step":
            self.history.insert(fields.get("position", len(self.history)), fields)
        if report.verdict is not None:
            verdict: Verdict = {"verdict": "ok", "begun": True, "askInMs": 60_000}
            report.verdict.set_result(verdict)

    def end(self, attempt: Attempt, fields: dict[str, Any]) -> None:
        self._begin(fields)
        self._end.set_result(fields)

    def set_deadline(self, attempt: Attempt, deadline: float) -> None:
        pass

    def _begin(self, fields: dict[str, Any]) -> None:
        for wait in fields.get("begin", ()):
            wait_id = f"{wait['kind']}:{wait['turn']}:{wait['name']}"
            self._open[wait_id] = {"id": wait_id, "check": wait.get("check")}


class DeclinedError(Exception):
    def __init__(self, *, reason: str) -> None:
        super().__init__(f"declined: {reason}")
        self.reason = reason


def test_suspending_passes_except_exception_and_runs_finally_without_steps() -> None:
    seen: list[object] = []

    def run(ctx: orrery.Context, payload: None) -> None:
        try:
            ctx.sleep("3d")
        except Exception:
            seen.append("except")
        finally:
            seen.append(ctx.suspended)
            ctx.step("release", seen.append, "released")

    job = Job(run)
    assert job.run()["kind"] == "waiting"
    job.finish("sleep:1:sleep")
    assert job.run()["kind"] == "completed"
    assert seen == [True, False, "released"]


@pytest.mark.parametrize("error", [DeclinedError(reason="expired"), KeyError("a"), OSError(2, "x")])
def test_a_replay_raises_a_steps_error_with_its_class(error: Exception) -> None:
    runs: list[None] = []

    def charge() -> None:
        runs.append(None)
        raise error

    def run(ctx: orrery.Context, payload: None) -> object:
        try:
            ctx.step("charge", charge)
        except type(error) as caught:
            ctx.sleep("1d")
            return [str(caught), getattr(caught, "reason", None), getattr(caught, "errno", None)]
        return "not caught"

    job = Job(run)
    job.run()
    job.finish("sleep:1:sleep")
    expected = [str(error), getattr(error, "reason", None), getattr(error, "errno", None)]
    assert (json.loads(job.run()["result"]), len(runs)) == (expected, 1)


def test_a_bare_number_and_a_wait_in_another_thread_are_refused() -> None:
    def in_thread(ctx: orrery.Context, payload: None) -> None:
        with ThreadPoolExecutor() as threads:
            threads.submit(ctx.sleep, "1h")

    assert "own thread" in Job(in_thread).run()["error"]["message"]
    assert "timedelta" in Job(lambda ctx, _: ctx.sleep(5)).run()["error"]["message"]


def test_a_payload_that_is_too_large_is_refused_by_name() -> None:
    large = "x" * 2_100_000
    error = Job(lambda ctx, _: ctx.call("child", large)).run()["error"]
    assert error["name"] == "WaitRefusedError"
    assert "(limits.valueKiB), but has 2100002" in error["message"]
    error = Job(lambda ctx, _: ctx.call_each("child", [1, large])).run()["error"]
    assert "item 1 must be at most 2097152 bytes" in error["message"]


def test_an_error_of_the_items_fails_the_attempt_even_if_caught() -> None:
    def run(ctx: orrery.Context, payload: None) -> None:
        with suppress(ZeroDivisionError):
            ctx.call_each("child", (1 / number for number in (1, 0)))
        ctx.sleep("1h")

    end = Job(run).run()
    assert (end["error"]["name"], end.get("retryable")) == ("ZeroDivisionError", None)


@pytest.mark.parametrize("seed", range(10))
def test_nested_tasks_get_results_in_the_stored_order_in_a_busy_loop(seed: int) -> None:
    order = random.Random(seed).sample(range(6), 6)

    async def run(ctx: orrery.AsyncContext, payload: None) -> list[int]:
        seen: list[int] = []

        async def nested(number: int, depth: int) -> None:
            await asyncio.gather(nested(number, depth - 1) if depth else ctx.wait_for(f"s{number}"))

        async def branch(number: int) -> None:
            await nested(number, number)
            seen.append(number)

        async def keep_busy() -> None:
            while True:
                await asyncio.sleep(0)

        busy = asyncio.create_task(keep_busy())
        try:
            await asyncio.gather(*map(branch, range(6)), return_exceptions=True)
        finally:
            busy.cancel()
        return seen

    job = Job(run)
    assert len(job.run()["awaited"]) == 6
    for number in order:
        job.finish(f"signal:1:s{number}")
    assert json.loads(job.run()["result"]) == order


def test_a_step_that_lost_a_race_and_was_cancelled_is_not_run_again() -> None:
    runs: list[str] = []

    async def work(name: str, seconds: float) -> str:
        runs.append(name)
        await asyncio.sleep(seconds)
        return name

    async def run(ctx: orrery.AsyncContext, payload: None) -> object:
        steps = [ctx.step("slow", work, "slow", 60), ctx.step("fast", work, "fast", 0)]
        tasks = [asyncio.create_task(one) for one in (*steps, ctx.wait_for("stop"))]
        (winner,), losers = await asyncio.wait(tasks, return_when=asyncio.FIRST_COMPLETED)
        for loser in losers:
            loser.cancel()
        await ctx.sleep("1h")
        return winner.result()

    job = Job(run)
    assert job.run()["awaited"] == ["sleep:1:sleep"]
    job.finish("sleep:1:sleep")
    assert (job.run()["result"], runs) == ('"fast"', ["slow", "fast"])


def test_a_wait_that_has_lost_to_a_stored_step_asks_for_no_signal_in_a_busy_loop() -> None:
    awaited_later: list[str] = []

    class LateJob(Job):
        """Answers a step after so many rounds of the event loop."""

        rounds = 0

        def report(self, report: Report) -> None:
            if self.history:
                awaited_later.extend(report.fields.get("awaited", ()))
            if report.fields["kind"] == "step" and self.rounds > 0:
                self.rounds -= 1
                asyncio.get_running_loop().call_soon(self.report, report)
            else:
                super().report(report)

    async def keep_busy() -> None:
        while True:
            await asyncio.sleep(0)

    async def run(ctx: orrery.AsyncContext, payload: None) -> None:
        racers = [keep_busy(), ctx.wait_for("stop"), ctx.step("book", int, "1")]
        tasks = [asyncio.create_task(one) for one in racers]
        _, losers = await asyncio.wait(tasks, return_when=asyncio.FIRST_COMPLETED)
        for loser in losers:
            loser.cancel()

    for rounds in range(80):
        job = LateJob(run)
        job.rounds = rounds
        assert (job.run()["kind"], awaited_later) == ("completed", []), rounds


def test_an_error_does_not_overtake_a_result_that_is_being_stored() -> None:
    class SlowJob(Job):
        def report(self, report: Report) -> None:
            if report.fields.get("name") == "first":
                asyncio.get_running_loop().call_later(0.02, super().report, report)
            else:
                super().report(report)

    async def run(ctx: orrery.AsyncContext, payload: None) -> object:
        steps = [ctx.step("first", int, "1"), ctx.step("second", int, "not a number")]
        tasks = [asyncio.create_task(step) for step in steps]
        (winner,), _ = await asyncio.wait(tasks, return_when=asyncio.FIRST_COMPLETED)
        await asyncio.gather(*tasks, return_exceptions=True)
        return winner.result()

    assert SlowJob(run).run()["result"] == "1"


def test_a_fan_out_that_an_older_library_found_empty_stays_empty() -> None:
    def run(ctx: orrery.Context, payload: None) -> None:
        for _ in range(2):
            ctx.call_each("child", [1])
            ctx.sleep("1d")

    job = Job(run)
    job.history.append({"id": "sleep:1:sleep"})
    end = job.run(empty_below=0)
    assert (end["awaited"], end["revision"]) == (["each:2:child"], 7)


def test_a_step_beside_an_error_that_is_still_leaving_its_thread_is_no_reaction(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    is_leaving, has_gone_on = threading.Event(), threading.Event()
    note_raised = StepErrors.note_raised

    def slowly(errors: StepErrors, step: Any, error: BaseException) -> None:
        note_raised(errors, step, error)
        job.lock.release()
        is_leaving.set()
        has_gone_on.wait(120)
        job.lock.acquire()

    def run(ctx: orrery.Context, payload: None) -> None:
        with ThreadPoolExecutor() as pool:
            failing = pool.submit(ctx.step, "pay", lambda: 1 / 0)
            assert is_leaving.wait(120)
            ctx.step("print", has_gone_on.set)
        failing.result()

    monkeypatch.setattr(StepErrors, "note_raised", slowly)
    job = Job(run)
    end = job.run()
    assert (end["error"]["name"], end.get("retryable", True)) == ("ZeroDivisionError", True)

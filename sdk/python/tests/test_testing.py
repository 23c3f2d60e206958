"""`orrery.testing` as a test uses it. with_node/ shows that its rules are those of a real node."""

import asyncio
import os
import re
import subprocess
import sys
import threading
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from dataclasses import dataclass
from datetime import UTC, date, datetime, timedelta
from pathlib import Path
from typing import Any
from unittest.mock import ANY, Mock

import pytest

import orrery
from orrery._tasks.job_rules import Refusal
from orrery.testing import TestNode, _driver, _jobs
from orrery.testing._host import Host

ROOT = Path(__file__).parents[1]
EARLY_CLIENT = orrery.Client()
EARLY_ASYNC_CLIENT = orrery.AsyncClient()


@dataclass
class Order:
    number: int
    day: date


@orrery.task("send", queue="mail")
def send(user_id: int, *, force: bool = False) -> str:
    return f"sent to {user_id}"


@orrery.handler
def ship(ctx: orrery.Context, order: Order) -> Order:
    return order


@orrery.task("explode", retry={"attempts": 4, "base": "1h"})
def explode() -> None:
    raise KeyError("boom")


@orrery.task
def where() -> int:
    asyncio.run(asyncio.sleep(0))
    return threading.get_ident()


@orrery.task
async def where_async() -> list[int]:
    return [threading.get_ident(), id(asyncio.get_running_loop())]


@orrery.handler
def approve(ctx: orrery.Context, _: None) -> Any:
    ctx.sleep("1d")
    try:
        answer = ctx.wait_for("approval", timeout="7d")
    except orrery.SignalTimeoutError:
        return "expired"
    ctx.sleep("14d")
    return answer


@pytest.fixture
def node() -> Iterator[TestNode]:
    with TestNode() as node:
        yield node


@pytest.fixture
def eager() -> Iterator[TestNode]:
    with TestNode(eager=True) as node:
        yield node


def test_every_way_to_submit_is_recorded_and_nothing_runs(node: TestNode) -> None:
    async def submit() -> None:
        await send.delay_async(4)
        await EARLY_ASYNC_CLIENT.submit(send, send.payload(5))
        await send.delay_in_async(None, 6)

    send.delay(1)
    EARLY_CLIENT.submit_many([{"name": send, "payload": send.payload(2)}])
    send.delay_in(None, 3)
    asyncio.run(submit())
    with ThreadPoolExecutor() as threads:
        threads.submit(send.delay, 7).result()
    assert [job.payload["user_id"] for job in node.submitted(send)] == [1, 2, 3, 4, 5, 6, 7]
    assert {job.state for job in node.submitted()} == {"pending"}
    node.run()
    assert {job.state for job in node.submitted()} == {"completed"}


def test_assertions_compare_typed_values_and_say_what_was_submitted(node: TestNode) -> None:
    order = Order(7, date(2030, 1, 2))
    node.assert_not_submitted()
    send.options(delay="5m", retry={"base": "1s"}).delay(7)
    EARLY_CLIENT.submit(ship, order, priority=9, id="order-7")

    job = node.assert_submitted(send.options(delay=timedelta(minutes=5)), user_id=7, force=False)
    assert job.options["retry"] == {"base": timedelta(seconds=1)}
    assert node.assert_submitted(send, ANY).id == job.id
    assert node.assert_submitted(ship, order, priority=9, id="order-7").payload == order
    node.assert_submitted("ship", {"number": 7, "day": "2030-01-02"})
    node.assert_not_submitted(explode)
    with pytest.raises(AssertionError) as failure:
        node.assert_submitted(send, 8)
    assert str(failure.value).startswith(
        "expected one job send(user_id=8, force=False), but found 0. Submitted:\n"
        "  <scheduled job send(user_id=7, force=False) with delay=0:05:00, retry="
    )
    with pytest.raises(AssertionError, match="found 0"):
        node.assert_submitted(send.options(delay="6m"), 7)
    send.delay(7)
    with pytest.raises(AssertionError, match="found 2"):
        node.assert_submitted(send, 7)
    with pytest.raises(AssertionError, match="expected no job ship, but found 1"):
        node.assert_not_submitted(ship)


def test_the_clock_moves_only_when_the_test_says_so() -> None:
    start = datetime(2030, 1, 1, tzinfo=UTC)
    with TestNode(now=start) as node:
        EARLY_CLIENT.submit(approve, None)
        (job,) = node.submitted()
        node.advance("23h")
        assert job.waiting_for == [("sleep", "sleep", start + timedelta(days=1))]
        node.advance(start + timedelta(days=7))
        assert job.waiting_for == [("signal", "approval", start + timedelta(days=8))]
        job.signal("approval", "yes")
        assert (job.result(), node.now) == ("yes", start + timedelta(days=21))
        with pytest.raises(ValueError, match="can't go back"):
            node.advance(start)


def test_durations_can_be_iso_8601() -> None:
    @orrery.handler("nap")
    def nap(ctx: orrery.Context, _: None) -> None:
        ctx.sleep("PT30S")

    with TestNode(handlers=[nap]) as node:
        job = EARLY_CLIENT.submit(nap, None, delay="PT1M", expires="PT1H")
        node.advance("PT89S")
        assert job.get().state == "scheduled"
        node.advance("PT1S")
        assert job.get().state == "completed"


def test_a_callback_names_an_expired_job() -> None:
    @orrery.handler("report")
    def report(_: orrery.Context, payload: dict[str, Any]) -> None:
        told.append((payload["flow"]["failed"], payload["flow"]["counts"]["cancelled"]))

    told: list[Any] = []
    with TestNode(handlers=[report]) as node:
        job = {"name": "report", "delay": "1h", "expires": node.now + timedelta(minutes=1)}
        node.client.submit_flow({"jobs": [{"key": "a", "job": job}], "callback": {"name": report}})
        node.advance("2h")
    assert told == [(["a"], 1)]


def test_a_time_from_the_real_clock_is_reached(node: TestNode) -> None:
    threading.Event().wait(0.005)
    job = send.options(run_at=datetime.now(UTC) + timedelta(hours=1)).delay(1)
    node.advance("59m")
    assert job.get().state == "scheduled"
    node.advance("1m")
    assert job.get().state == "completed"


def test_due_jobs_run_by_priority_and_a_stand_in_gets_the_arguments(node: TestNode) -> None:
    node.stand_in("send", sent := Mock(return_value="mocked"))
    jobs = [send.options(priority=priority).delay(priority) for priority in (0, 9, 5)]
    assert jobs[0].result() == "mocked"
    assert [call.args for call in sent.call_args_list] == [(9,), (5,), (0,)]
    node.stand_in(send, Mock())
    assert send.delay(1).wait().state == "completed"


def test_a_job_that_would_never_end_says_why(node: TestNode) -> None:
    @orrery.handler
    def parent(ctx: orrery.Context, _: None) -> Any:
        return ctx.call("pack", 1), ctx.wait_for("go")

    job = EARLY_CLIENT.submit(parent, None)
    with pytest.raises(TimeoutError, match=r'waits for the job .*has no handler "pack"'):
        job.result()
    node.stand_in("pack", lambda item: item + 1)
    with pytest.raises(TimeoutError, match='it waits for the signal "go"'):
        job.result()
    job.signal("go")
    assert job.result() == [2, None]


def test_an_eager_job_runs_at_the_call_in_its_thread(eager: TestNode) -> None:
    here = threading.get_ident()

    async def in_loop() -> None:
        assert where.delay().result() == here
        assert await (await where.delay_async()).result() == here
        assert where_async.delay().result()[0] == here
        loop = id(asyncio.get_running_loop())
        assert await (await where_async.delay_async()).result() == [here, loop]

    job = where.options(delay="1h").delay()
    assert job.get().state == "completed"
    assert job.result() == where_async.delay().result()[0] == here
    asyncio.run(in_loop())


@pytest.mark.parametrize("is_async", [False, True])
def test_a_final_failure_is_raised_after_the_retries_and_events(is_async: bool) -> None:
    seen: list[object] = []

    class Note(orrery.Middleware):
        @contextmanager
        def around(self, ctx: orrery.BaseContext) -> Iterator[None]:
            seen.append(ctx.attempt)
            yield

        def on_retry(self, ctx: orrery.BaseContext, error: BaseException) -> None:
            seen.append("retry")

        async def on_failed(self, ctx: orrery.BaseContext, error: BaseException) -> None:
            seen.append(repr(error))

    async def explode_async() -> None:
        explode()

    with TestNode(eager=True, middleware=[Note()]) as node:
        if is_async:
            node.stand_in(explode, explode_async)
        with pytest.raises(KeyError, match="boom"):
            explode.delay()
    assert seen == [1, "retry", 2, "retry", 3, "retry", 4, "KeyError('boom')"]


def test_other_ways_in_which_a_failure_shows(node: TestNode) -> None:
    with pytest.raises(orrery.JobNotCompletedError) as failure:
        explode.delay().result()
    assert isinstance(failure.value.__cause__, KeyError)
    explode.delay()
    node.advance("2h59m")
    with pytest.raises(KeyError):
        node.advance("1m")
    with TestNode(eager=True, raise_failures=False):
        job = explode.delay()
    assert job.get().state == "failed"
    with TestNode(eager=True), pytest.raises(LookupError, match='no handler "unknown"'):
        EARLY_CLIENT.submit("unknown")
    assert send.delay(1).id == node.submitted()[-1].id


def test_ctrl_c_is_not_retried(eager: TestNode) -> None:
    eager.stand_in(explode, interrupt := Mock(side_effect=KeyboardInterrupt))
    with pytest.raises(KeyboardInterrupt):
        explode.delay()
    assert interrupt.call_count == 1


def test_tasks_that_submit_tasks(eager: TestNode) -> None:
    @orrery.task
    def count(left: int) -> None:
        if left:
            count.delay(left - 1)

    @orrery.task
    def outer() -> str:
        explode.delay()
        return send.delay(1).result()

    count.delay(300)
    assert [job.state for job in eager.submitted(count)] == ["completed"] * 301
    with pytest.raises(KeyError):
        outer.delay()
    assert eager.assert_submitted(outer).result() == "sent to 1"


def test_eager_workflows_stop_at_signals_and_time_no_other_out(eager: TestNode) -> None:
    first, second, third = (EARLY_CLIENT.submit(approve, None) for _ in range(3))
    first.signal("approval", 1)
    second.signal("approval", 2)
    assert [job.get().result for job in (first, second, third)] == [1, 2, None]
    eager.advance("7d")
    assert third.get().result == "expired"


def test_an_endless_eager_loop_is_reported(
    eager: TestNode, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(_driver, "_EAGER_JUMPS_MAX", 10)

    @orrery.handler
    def poll(ctx: orrery.Context, _: None) -> None:
        ctx.postpone("1m")

    with pytest.raises(AssertionError, match="the jobs of poll still go on"):
        EARLY_CLIENT.submit(poll, None)


def test_threads_run_their_own_jobs_and_old_ones_are_forgotten(
    eager: TestNode, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(_jobs, "FINISHED_KEPT_MAX", 20)
    together = threading.Barrier(4)

    @orrery.task
    def meet() -> int:
        together.wait(60)
        return threading.get_ident()

    def serve(number: int) -> bool:
        return meet.options(unique={"key": str(number)}).delay().result() == threading.get_ident()

    with ThreadPoolExecutor(4) as threads:
        assert all(threads.map(serve, range(40)))
    assert len(eager.submitted()) == len(eager._jobs.by_key) == 20


def test_what_it_lacks_is_refused(node: TestNode) -> None:
    calls: list[Callable[[], object]] = [
        lambda: EARLY_CLIENT.request("POST", "/flow/a/retry"),
        lambda: EARLY_CLIENT.request("PUT", "/queue/mail", {"concurrency": 1}),
        lambda: EARLY_CLIENT.request("POST", "/job", {"name": "a", "schedule": {"every": "1m"}}),
        lambda: send.delay(1).update(priority=1),
    ]
    for call in calls:
        with pytest.raises(NotImplementedError, match="against a real node"):
            call()


@pytest.mark.parametrize("first", [None, "kept"])
def test_a_retry_takes_back_only_the_status_from_except(first: str | None) -> None:
    @orrery.handler
    def stumble(ctx: orrery.Context, _: None) -> None:
        if first and ctx.attempt == 1:
            ctx.status(first)
        try:
            ctx.step("ship", lambda: 1 / (ctx.attempt - 1))
        except Exception:
            ctx.status("error")
            raise

    with TestNode(handlers=[stumble]):
        job = EARLY_CLIENT.submit(stumble, None)
        job.result()
        assert job.get().status == first


def pass_with_plugin(path: Path) -> None:
    """Runs all tests of a file in another process, with the plugin that the package declares."""
    plugin = re.search(r'pytest11\]\norrery = "(.*)"', (ROOT / "pyproject.toml").read_text())
    assert plugin is not None
    ran = subprocess.run(
        [sys.executable, "-m", "pytest", "-q", "-W", "error", "-p", plugin[1], path],
        cwd=path.parent,
        env=os.environ | {"PYTHONPATH": str(ROOT / "src"), "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"},
        capture_output=True,
        text=True,
        timeout=120,
    )
    assert f"\n{path.read_text().count('def test_')} passed" in ran.stdout, ran.stdout + ran.stderr


def test_the_examples_of_the_manual(tmp_path: Path) -> None:
    page = (ROOT / "../../docs/python/testing.md").read_text()
    path = tmp_path / "test_examples.py"
    path.write_text("\n\n".join(re.findall(r"```python\n(.*?)```", page, re.DOTALL)))
    pass_with_plugin(path)


def test_what_a_job_has_emitted() -> None:
    @orrery.handler(retry={"base": "1m"})
    def answer(ctx: orrery.Context, _: None) -> None:
        def reply() -> None:
            ctx.emit(ctx.attempt)
            if ctx.attempt == 1:
                raise ConnectionError

        ctx.step("greet", ctx.emit, ("hello",))
        ctx.step("reply", reply)
        ctx.wait_for("thanks")

    with TestNode() as node:
        job = node.client.submit(answer, None)
        assert job.emitted() == []
        node.run()
        assert job.emitted() == [["hello"]]
        with pytest.raises(TimeoutError, match='waits for the signal "thanks"'):
            list(job.stream())
        assert job.emitted() == [["hello"], 2]
        job.signal("thanks")
        page = (ROOT / "../../docs/python/reference/workflows.md").read_text()
        scope: dict[str, Any] = {"job": job}
        exec(re.findall(r"```python\n(chunks = .*?)```", page, re.DOTALL)[0], scope)
        assert [one.value for one in scope["chunks"]] == job.emitted()


@pytest.mark.parametrize("place", ["its cursor", "a checkpoint"])
def test_a_step_that_emits_and_saves_its_place_is_held(place: str) -> None:
    @orrery.handler
    def export(ctx: orrery.Context, _: None) -> None:
        def rows() -> None:
            save = ctx.current_step().save_cursor if place == "its cursor" else ctx.checkpoint
            for row in (1, 2):
                ctx.emit(row)
                save(row)

        ctx.step("rows", rows)

    with TestNode() as node, pytest.raises(orrery.OrreryError, match=f"{place} after ctx.emit"):
        node.client.submit(export, None).result()


def test_a_step_whose_chunks_the_store_has_lost_runs_again(monkeypatch: pytest.MonkeyPatch) -> None:
    def answer(host: Host, pending: Any, verdict: dict[str, Any]) -> None:
        original(host, pending, verdict | {"retryable": True})

    def take(host: Host, report: dict[str, Any]) -> dict[str, Any]:
        if "emitted" in report and host.job.counted == 0:
            raise Refusal(409, "earlier chunks are missing")
        return taken(host, report)

    original, taken = Host._answer, Host._take
    monkeypatch.setattr(Host, "_answer", answer)
    monkeypatch.setattr(Host, "_take", take)

    @orrery.handler
    def count(ctx: orrery.Context, _: None) -> None:
        ctx.step("count", ctx.emit, ctx.attempt)

    with TestNode(eager=True) as node:
        assert node.client.submit(count, None).emitted() == [2]


def test_in_django() -> None:
    pass_with_plugin(ROOT / "tests/in_django.py")

"""Signatures, groups, chains and chords, on a real node and on the test node.

The expected values are those of Celery 5.6, except where the migration reference lists others.
"""

import asyncio
import copy
import functools
import pickle
import re
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from datetime import UTC, date, datetime, timedelta
from pathlib import Path
from typing import Any
from unittest import mock

import pytest
from rig import HANGS_AFTER_SECONDS, result_of, until

import orrery
from orrery import chain, chord, group
from orrery._tasks.arguments import notes_of
from orrery.testing import TestNode

calls: list[tuple[Any, ...]] = []


@dataclass
class Page:
    day: date


@orrery.task
def add(a: int, b: int = 0) -> int:
    return a + b


@orrery.task
async def total(numbers: list[int], extra: int = 0) -> int:
    return sum(numbers) + extra


@orrery.task
def echo(*args: Any, **kwargs: Any) -> Any:
    return [*args, kwargs] if kwargs else [*args]


def passing_on(function: Callable[..., Any]) -> Callable[..., Any]:
    return functools.wraps(function)(lambda *args, **kwargs: function(*args, **kwargs))


@orrery.task
@passing_on
def pair(first: Any, second: tuple[int, ...]) -> str:
    return repr((first, second))


@orrery.task
def scan(day: int) -> Page:
    return Page(date(2030, 1, day))


@orrery.task
def fill(size: int) -> str:
    return "x" * size


@orrery.task
def measure(texts: list[str], more: str = "") -> list[int]:
    return [len(text) for text in (*texts, more)]


@orrery.task(delivery="at-most-once")
def crash(*_: Any) -> None:
    calls.append(("crash",))
    raise ValueError("no")


@orrery.task(retry={"attempts": 2, "base": "1ms"})
def flaky(number: int) -> int:
    if (ctx := orrery.current_context()) and ctx.attempt == 1:
        raise OSError("once")
    return number


@orrery.task(retry={"attempts": 1})
def mended(number: int) -> int:
    return flaky(number)


@orrery.task
def note(*args: Any) -> None:
    calls.append(args)


@orrery.task
def report(request: Any, error: Any, traceback: Any, tag: str) -> None:
    calls.append((tag, request.task, error.name))


@orrery.task
def report_id(task_id: str) -> None:
    calls.append((task_id,))


@orrery.task
def summarize(flow: dict[str, Any]) -> Any:
    return flow["state"], flow["failed"], flow["counts"]


@orrery.handler
def read_parents(ctx: orrery.Context, _: None) -> Any:
    return {key: [one.state, one.result, one.error] for key, one in ctx.parents.items()}


@pytest.fixture(scope="module", autouse=True)
def worker() -> Iterator[None]:
    handlers = [one for one in globals().values() if isinstance(one, orrery.Handler)]
    with orrery.Worker(handlers):
        yield


@pytest.fixture(autouse=True)
def clean() -> Iterator[None]:
    calls.clear()
    yield
    orrery.configure_tasks(calls="orrery", on_submit=[])


@pytest.fixture(params=["real node", "test node"])
def node(request: pytest.FixtureRequest) -> Iterator[TestNode | None]:
    if request.param == "real node":
        yield None
    else:
        with TestNode(raise_failures=False) as test_node:
            yield test_node


on_both = pytest.mark.usefixtures("node")


def get(result: Any) -> Any:
    return result.get(HANGS_AFTER_SECONDS)


def ended(flow_id: str) -> Any:
    """The flow, once it has ended."""
    client = orrery.default_client()

    def has_ended() -> bool:
        flow = client.request("GET", f"/flow/{flow_id}")
        for job in flow["jobs"]:
            if job["state"] == "active":
                client.job(job["jobId"]).wait(HANGS_AFTER_SECONDS)
        return flow["endedAt"] is not None

    until(has_ended)
    return client.request("GET", f"/flow/{flow_id}")


def calls_of(canvas: Any) -> list[tuple[Any, ...]]:
    calls.clear()
    result = canvas.delay()
    ended((result[0] if isinstance(result, list) else result).id.partition("/")[0])
    return [call for call in calls if call != ("crash",)]


@on_both
def test_each_job_gets_what_those_before_it_return() -> None:
    one, two = add.s(1), add.s(2)
    cases: list[tuple[Any, Any]] = [
        (add.s(1, 2).set(priority=1).delay(), 3),
        (echo.s(1, k=1).apply_async((0,), {"k": 2}), [0, 1, {"k": 2}]),
        (echo.si(1).delay(0, k=1), [1]),
        (echo.s(1).set(immutable=True).delay(0), [1]),
        (add.signature().delay(1, b=2), 3),
        (chain(add.s(n) for n in range(4))(10), 16),
        ((one | add.s(b=5) | echo.s("x", k=1)).delay(), [6, "x", {"k": 1}]),
        ((one | (two | echo.si(9))).delay(), [9]),
        ((one | flaky.s() | two).delay(), 3),
        ((one | pair.s((2,))).delay(), "(1, (2,))"),
        ((scan.s(1) | pair.s(second=())).delay(), repr((Page(date(2030, 1, 1)), ()))),
        (group(one, two)(10), [11, 12]),
        (group(one | two, group(one, two)).delay(), [3, 1, 2]),
        ((one | group(one, two)).delay(), [2, 3]),
        ((one | group(one, two) | total.s(extra=10) | one).delay(), 16),
        ((one | group([]) | echo.s()).delay(), [[]]),
        ((group(one, two) | group(total.s(), echo.s())).delay(), [3, [[1, 2]]]),
        (chord(add.s(n) for n in range(12))(echo.s()), [list(range(12))]),
        (chord([one | group(one, two), two], echo.s()).delay(10), [[[12, 13], 12]]),
        (chord(header=group(one), body=echo.si(7)).apply_async(), [7]),
        (chord([], echo.s()).delay(), [[]]),
    ]
    assert [get(result) for result, _ in cases] == [expected for _, expected in cases]
    assert (one.args, echo.s(1)(0, k=2)) == ((1,), [0, 1, {"k": 2}])


@on_both
def test_results_and_arguments_of_any_size_are_passed_on() -> None:
    body = measure.s(more="y" * 400_000)
    assert get(chord([fill.s(200_000)] * 12, body).delay()) == [200_000] * 12 + [400_000]


@on_both
def test_the_result_of_a_chain() -> None:
    result = (add.s(1).set(countdown=3600) | group(add.s(1), add.s(2)) | total.s()).delay()
    by_id = orrery.AsyncResult(str(result))
    assert (by_id, by_id.state, by_id.result, by_id.date_done) == (result, "PENDING", None, None)
    result.parent.parent.job.run_now()
    assert (get(by_id), result.state) == (5, "SUCCESS")
    header = result.parent
    assert (header.ready(), header.successful(), header.completed_count()) == (True, True, 2)
    assert [handle.result() for handle in header] == [one.get() for one in header.results] == [2, 3]


def test_waiting_for_a_later_job_times_out() -> None:
    result = (add.s(1).set(countdown=3600) | add.s(1)).delay()
    with pytest.raises(TimeoutError):
        result.get(0.05)
    result.revoke(terminate=True)


@on_both
def test_a_failure_ends_a_chain_and_is_its_result() -> None:
    result = (add.s(1) | crash.s() | note.s() | note.s()).delay()
    with pytest.raises(orrery.JobNotCompletedError, match="/2 failed: ValueError: no"):
        get(result)
    assert (result.state, calls) == ("FAILURE", [("crash",)])
    assert "in crash" in str(result.traceback)
    assert isinstance(result.result, orrery.JobNotCompletedError)
    results = group(add.s(1), crash.s()).delay()
    assert results.get(HANGS_AFTER_SECONDS, propagate=False)[0] == 1
    assert (results.failed(), results.successful(), results.completed_count()) == (True, False, 1)


@on_both
def test_terminating_a_job_that_waits_for_others_cancels_its_flow() -> None:
    result = (add.s(1).set(countdown=3600) | note.s()).delay()
    orrery.revoke(result.id, terminate=True, signal="SIGKILL")
    with pytest.raises(orrery.JobNotCompletedError, match="was cancelled"):
        get(result)
    assert (result.state, result.parent.state, calls) == ("REVOKED", "REVOKED", [])


@on_both
def test_an_error_callback_runs_once_and_only_after_a_failure() -> None:
    ok, told = add.s(1), report.s("told")
    crashed, spoiled = [("told", crash.name, "ValueError")], [("told", note.name, "ChordError")]
    assert calls_of(ok.clone(link=note.s("linked"), link_error=told)) == [(1, "linked")]
    assert calls_of(crash.s().set(link=note.s(), link_error=[note.si("si")])) == [("si",)]
    assert calls_of((ok | crash.s() | note.s()).on_error(told)) == crashed
    assert calls_of(crash.s() | note.s().on_error(told)) == []
    assert calls_of(chord([ok], note.si("body")).on_error(told)) == [("body",)]
    assert calls_of(chord([ok], crash.s()).on_error(told)) == crashed
    assert calls_of(chord([crash.s(), ok, crash.s()], note.si("body")).on_error(told)) == spoiled
    assert calls.count(("crash",)) == 2
    assert calls_of(chord([crash.s() | ok], note.s().on_error(told))) == spoiled
    assert calls_of((crash.s() | chord([ok], note.s())).on_error(told)) == crashed
    assert calls_of((group(crash.s()) | group(echo.s()) | note.s()).on_error(told)) == spoiled
    assert calls_of(group(crash.s(), ok, crash.s()).on_error(told)) == crashed * 2
    calls.clear()
    failed = crash.apply_async(link_error=report_id.s())
    assert ended(failed.id.partition("/")[0])["state"] == "failed"
    assert calls == [("crash",), (failed.id,)]


@on_both
def test_a_flow_takes_signatures_and_handlers() -> None:
    client = orrery.default_client()
    parents = [{"key": key, "onFailure": "ignore"} for key in "abc"]
    jobs = [
        {"key": "a", "job": add.s(1, 2)},
        {"key": "b", "job": crash.s()},
        {"key": "c", "job": note.s(), "dependsOn": ["b"]},
        {"key": "d", "job": {"name": read_parents}, "dependsOn": parents},
    ]
    flow = ended(client.submit_flow({"jobs": jobs, "callback": {"name": summarize}})["id"])
    assert calls == [("crash",)]
    assert result_of(client.job(f"{flow['id']}/d")) == {
        "a": ["completed", 3, None],
        "b": ["failed", None, {"name": "ValueError", "message": "no"}],
        "c": ["skipped", None, None],
    }
    counts = {"total": 4, "completed": 2, "failed": 1, "skipped": 1}
    counts |= dict.fromkeys(["waiting", "active", "cancelled"], 0)
    assert result_of(client.job(flow["callbackJobId"])) == ("failed", ["b"], counts)
    flow = ended(client.submit_flow({"jobs": jobs[:1], "callback": add.s(4)})["id"])
    assert result_of(client.job(flow["callbackJobId"])) == 4
    with pytest.raises(orrery.RefusedError, match=r"422.*cycle"):
        client.submit_flow(
            {"jobs": [jobs[0] | {"dependsOn": ["c"]}, jobs[2] | {"dependsOn": ["a"]}]}
        )


@pytest.mark.parametrize(
    "submit",
    [add.delay, lambda a: asyncio.run(add.delay_async(a)), lambda a: add.s(a).delay()],
    ids=["delay", "async", "signature"],
)
def test_a_submission_with_a_hook_can_be_repeated_safely(submit: Any) -> None:
    seen: list[orrery.Submission] = []
    orrery.configure_tasks(on_submit=[seen.append])
    lost = mock.patch("orrery._client.calls.Calls._send", side_effect=orrery.UnreachableError())
    with lost, pytest.raises(orrery.UnreachableError) as raised:
        submit(1)
    again = add.options(idempotency_key=raised.value.idempotency_key or "none")
    assert again.delay(1).id == again.delay(1).id == seen[0].id


def test_a_signature_is_still_the_dict_of_its_job() -> None:
    job = add.options(priority=1).s(1)
    plain = {"priority": 1, "name": add, "payload": {"a": 1}}
    assert job == plain == job.copy() == copy.deepcopy(job) == pickle.loads(pickle.dumps(job))
    assert job | {"queue": "q"} == {**plain, "queue": "q"}
    job |= {"tags": ["t"]}
    job["payload"] = {"a": 2}
    with TestNode() as node:
        node.client.submit_many([job])
        handles = group(job, {**job}, {"name": "other"}).delay()
        job.delay()
        assert isinstance(handles, list)
        assert handles[0].get().payload == {"a": 2}
        assert [one.options["tags"] for one in node.submitted(add)] == [["t"]] * 4
        assert pickle.loads(pickle.dumps(add.si(1).set(queue="q") | add.s(2))).delay().get() == 3


def test_where_the_options_go() -> None:
    def options_of(canvas: Any, **options: Any) -> list[Any]:
        with TestNode(now=datetime(2030, 1, 1, tzinfo=UTC)) as node:
            get(canvas.apply_async(**options))
            return [one.options for one in node.submitted()]

    minute, plain = timedelta(minutes=1), {"queue": "default"}
    first = {"queue": "q", "delay": minute}
    late = add.s(1).set(expires=1)
    assert options_of(add.s(1) | late, queue="q", countdown=60) == [
        first,
        plain | {"expires": minute / 60},
    ]
    assert options_of(chord([add.s(1)], total.s()), queue="q", countdown=60) == [
        first,
        {"queue": "q"},
    ]
    assert options_of(add.s(1).set(countdown=60).set(countdown=None)) == [plain]
    assert options_of(late)[0]["expires"] == datetime(2030, 1, 1, 0, 0, 1, tzinfo=UTC)


def test_mistakes_are_refused_before_anything_is_submitted() -> None:
    untyped: Any = add
    mistakes: list[tuple[Callable[[], object], str]] = [
        (lambda: untyped.s("1"), "a must be int"),
        (lambda: untyped.s(c=1), "unexpected keyword|missing a required"),
        (lambda: untyped.si(), "missing a required argument"),
        (lambda: add.s().delay(), "missing a required argument"),
        (lambda: group(add.s(1), add.s()).delay(), "missing a required argument"),
        (lambda: orrery.default_client().submit_many([add.s().copy()]), "missing a required"),
        (lambda: (add.s(1) | add.s(1, 2)).delay(), r"too many.*use \.si"),
        (lambda: (add.s(1) | add.s(1)).apply_async(task_id="a"), "can't have a task_id in a chain"),
        (lambda: chain(add.s(1), {**add.s(1)}).delay(), "a plain dict can't give"),
        (lambda: chain(add.s(1), untyped), r"a chain takes jobs such as task\.s"),
        (lambda: chord([add.s(1)]).delay(), "has no body"),
        (lambda: chord([add.s(1)] * 2000, total.s()).delay(), "can have 2000 jobs"),
        (lambda: add.s(1).set(link=untyped), "link takes signatures"),
        (lambda: untyped.s(1).set(routing_key="q"), "pass queue"),
    ]
    with TestNode() as node:
        for mistake, message in mistakes:
            with pytest.raises((TypeError, orrery.UnsendableError), match=message):
                mistake()
        assert node.client.submit_many([add.s(1).on_error(note.si())])[0].kind == "refused"
        node.assert_not_submitted()


def test_a_worker_without_the_earlier_task_reads_its_result_by_the_parameter() -> None:
    @orrery.task
    def day_of(page: Page) -> int:
        return page.day.day

    with TestNode() as node:
        node.stand_in("elsewhere", lambda _: {"day": "2030-01-07"})
        assert chain({"name": "elsewhere"}, day_of.s())().get() == 7
        # Workers of 0.5.0 refuse the job, instead of calling the task without that argument.
        with pytest.raises(ValueError, match="must be an object"):
            notes_of(node.submitted(day_of)[0].get().payload)


def test_an_eager_node_runs_a_flow_with_its_stand_ins() -> None:
    with TestNode(eager=True) as node:
        node.stand_in(measure, mocked := mock.Mock())
        chord([fill.s(1), fill.s(2)], measure.s(more="!")).delay()
        mocked.assert_called_once_with(["x", "xx"], "!")
        with pytest.raises(ValueError, match="no"):
            (crash.s() | note.s()).on_error(note.si("told")).delay()
        assert calls == [("crash",), ("told",)]


def test_a_mock_of_apply_async_also_gets_a_signature() -> None:
    with mock.patch.object(add, "apply_async") as mocked:
        add.s(2).set(countdown=1).delay(1)
    mocked.assert_called_once_with((1, 2), {}, countdown=1)


@on_both
def test_a_hook_hears_of_each_job_before_it_is_sent() -> None:
    seen: list[orrery.Submission] = []

    def track(job: orrery.Submission) -> None:
        if job.args == (13,):
            raise PermissionError("not this one")
        assert job.id is None or orrery.AsyncResult(job.id).date_done is None
        job.metadata["by"] = job.metadata.pop("user")
        seen.append(job)

    orrery.configure_tasks(on_submit=[track])
    with orrery.job_metadata(user="ann"):
        ids = [
            add.delay(0, b=1).id,
            add.apply_async((1,), headers={"source": "api"}).id,
            asyncio.run(add.delay_async(2)).id,
            add.s(3).delay().id,
            *(job.id for job in group(add.s(4), {**add.s(5)}).delay()),
            (add.s(6) | add.s(7)).delay().parent.id,
        ]
        add.options(debounce={"key": "a", "wait": "1ms"}).delay(7)
        with pytest.raises(PermissionError):
            add.delay(13)
    assert [(job.id, job.name, job.args) for job in seen] == [
        (one, add.name, (at,)) for at, one in enumerate([*ids, None])
    ]
    assert seen[0].kwargs == {"b": 1}
    stored = [orrery.default_client().job(one).get().raw["metadata"] for one in ids]
    assert stored.pop(1) == {"by": "ann", "source": "api"}
    assert stored == [{"by": "ann"}] * 6


def test_the_manuals_examples(capsys: pytest.CaptureFixture[str]) -> None:
    def run(page: str, part: str, **names: object) -> None:
        text = (Path(__file__).parents[4] / "docs" / page).read_text()
        (code,) = (one for one in re.findall(r"```python\n(.*?)```", text, re.S) if part in one)
        exec(code, {"orrery": orrery, **names})

    tasks = {"fetch": fill, "parse": echo, "alert": note, "measure": add, "total": total}
    with TestNode():
        run("python/reference/tasks.md", "chord(", url=2, urls=[1, 2], **tasks)
        assert capsys.readouterr().out == "['xx'] 3\n"
        upload = mock.Mock()
        run("python/reference/tasks.md", "on_submit", Upload=upload, RELEASE="7")
        job = echo.delay(path="a")
        upload.objects.create.assert_called_once_with(job_id=job.id, task=echo.name, path="a")
        assert job.get().raw["metadata"] == {"release": "7"}


@on_both
def test_a_skipped_task_succeeds_when_the_failed_one_is_retried() -> None:
    result = (mended.s(1) | add.s(2)).apply_async()
    with pytest.raises(orrery.JobNotCompletedError, match="once"):
        result.get(HANGS_AFTER_SECONDS)
    result.parent.job.retry()
    assert (result.get(HANGS_AFTER_SECONDS), result.state) == (3, "SUCCESS")


def test_a_flow_is_resumed_branch_by_branch(
    node: TestNode | None, caplog: pytest.LogCaptureFixture
) -> None:
    def one(key: str, task: Any, **parents: str) -> dict[str, Any]:
        edges = [{"key": key, "onFailure": how} for key, how in parents.items()]
        return {"key": key, "job": task.s(1), "dependsOn": edges}

    def states_after(callback: str) -> str:
        if node is not None:
            node.advance("1s")
        path = f"/flow/{flow_id}"
        until(lambda: client.request("GET", path)["callbackJobId"] == f"{flow_id}/{callback}")
        return " ".join(job["state"] for job in client.request("GET", path)["jobs"])

    jobs = [
        one("a", mended),
        one("b", mended),
        one("both", add, a="fail", b="fail"),
        one("anyway", mended, a="ignore"),
        one("refund", mended, a="compensate"),
        one("alarm", add, b="compensate"),
    ]
    client = orrery.default_client()
    flow_id = client.submit_flow({"jobs": jobs, "callback": {"name": summarize}})["id"]
    assert states_after("~callback") == "failed failed skipped failed failed completed"
    with pytest.raises(orrery.RefusedError, match="a compensation for this job has started"):
        client.job(f"{flow_id}/a").retry()
    client.job(f"{flow_id}/a").retry(resume_flow=True)
    assert states_after("~callback-2") == "completed failed skipped completed skipped completed"
    with pytest.raises(orrery.RefusedError, match="has skipped this job"):
        client.job(f"{flow_id}/refund").retry(resume_flow=True)
    client.job(f"{flow_id}/b").retry(resume_flow=True, from_start=True)
    assert "add has already started" in caplog.text
    assert states_after("~callback-3") == "completed " * 4 + "skipped completed"


def test_a_chord_with_an_error_callback_is_resumed_from_its_failed_task() -> None:
    result = chord([mended.s(1), add.s(2)], total.s().on_error(report_id.s())).apply_async()
    until(lambda: calls)
    result.parent.results[0].job.retry(resume_flow=True)
    until(result.successful)
    assert (result.get(), len(calls)) == (3, 1)

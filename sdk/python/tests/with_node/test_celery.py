"""What applications bring along from Celery, on a real node and on the test node."""

import base64
import os
import secrets
import subprocess
import sys
import threading
import time
import uuid
import zlib
from collections.abc import Iterator
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any
from unittest import mock

import pytest
from rig import HANGS_AFTER_SECONDS, failure_of, result_of, until

import orrery
from orrery._tasks.celery_options import _warn_of_zone
from orrery.testing import TestNode

NEVER_SOON = {"cron": "0 0 29 2 *", "paused": True}
hooks: list[tuple[Any, ...]] = []


class Recorded(orrery.TaskBase):
    def before_start(self, *call: Any) -> None:
        hooks.append(("start", *call))

    def on_retry(self, exc: Any, task_id: str, args: Any, kwargs: Any, einfo: Any) -> None:
        hooks.append(("retry", str(exc)))

    def on_failure(self, exc: Any, task_id: str, args: Any, kwargs: Any, einfo: Any) -> None:
        hooks.append(("failure", "in hooked" in einfo.traceback))

    def on_success(self, retval: Any, task_id: str, args: Any, kwargs: Any) -> None:
        hooks.append(("success", retval, args, kwargs))

    def after_return(self, status: str, *_: Any) -> None:
        hooks.append((status, self.name))


@orrery.task(base=Recorded, retry={"attempts": 2, "base": "1ms"})
def hooked(dividend: int, divisor: int) -> float:
    return dividend / divisor


@dataclass
class Upload:
    path: Path

    def __post_init__(self) -> None:
        self.size = self.path.stat().st_size


@orrery.task(base=Recorded)
def consume(upload: Upload) -> None:
    upload.path.unlink()


@orrery.task
def show(text: str, *more: str, end: str = "") -> str:
    return f"{[text, *more]}{end}"


@orrery.task
def count(inboxes: set[str]) -> int:
    return len(inboxes)


@orrery.task(retry={"attempts": 4, "on": ["Retry"]})
def fail(asks: bool) -> None:
    raise orrery.JobError("later", retry_after="1ms") if asks else OSError("no")


@orrery.task
def revoke_itself() -> str:
    ctx = orrery.current_context()
    assert ctx is not None
    return orrery.default_client().job(ctx.job_id).revoke().state


@orrery.task(
    delivery="at-most-once",
    schedule=[
        {"id": "report-eu", "payload": {"region": "eu"}, **NEVER_SOON},
        {"id": "report-us", "payload": {"region": "us"}, "jitter": timedelta(0), **NEVER_SOON},
    ],
)
def report(region: str) -> str:
    return region


@pytest.fixture(scope="module", autouse=True)
def worker() -> Iterator[None]:
    tasks: list[Any] = [hooked, show, count, fail, revoke_itself, report, consume]
    with orrery.Worker(tasks, timezone="Asia/Tokyo"):
        yield


@pytest.fixture(autouse=True)
def settings() -> Iterator[None]:
    yield
    orrery.configure_tasks(
        ids="ulid", argument_checks="raise", delivery="at-least-once", calls="orrery"
    )


@pytest.fixture(params=["real node", "test node"])
def node(request: pytest.FixtureRequest) -> Iterator[None]:
    if request.param == "real node":
        yield
    else:
        with TestNode(raise_failures=False):
            yield


on_both = pytest.mark.usefixtures("node")


@on_both
def test_apply_async_returns_a_result_like_celerys() -> None:
    task_id = uuid.uuid4()
    sent = show.apply_async(["a"], {"end": "!"}, countdown=-0.5, task_id=task_id, retry=False)
    assert sent.get(HANGS_AFTER_SECONDS) == orrery.AsyncResult(task_id).result == "['a']!"
    assert (sent.status, sent.ready(), sent.successful()) == ("SUCCESS", True, True)
    failed = fail.apply_async((False,))
    with pytest.raises(orrery.JobNotCompletedError, match="OSError: no"):
        failed.get(HANGS_AFTER_SECONDS)
    assert failed.failed()
    assert isinstance(failed.result, orrery.JobNotCompletedError)
    assert "in fail" in str(failed.traceback)
    unknown = orrery.AsyncResult("unknown")
    assert (unknown.state, unknown.result) == ("PENDING", None)
    with pytest.raises(orrery.JobNotCompletedError, match="JobExpired"):
        show.apply_async(["a"], expires=-60).get(HANGS_AFTER_SECONDS)


@on_both
def test_the_handle_of_delay_has_the_members_of_celerys_result() -> None:
    job: Any = show.delay("a")
    assert result_of(job) == job.info == show.AsyncResult(job.task_id).get() == "['a']"
    assert (str(job), job.status, job.ready(), job.failed()) == (job.id, "SUCCESS", True, False)
    assert (job.get().state, job.date_done) == ("completed", job.get().finished_at)
    assert job.revoke(terminate=True, signal="SIGKILL").state == "completed"
    with pytest.raises(TypeError, match=r"call result\(timeout\)"):
        job.get(timeout=5)
    orrery.configure_tasks(calls="celery")
    sent: Any = [show.delay("b"), *orrery.group(show.s("b")).delay()]
    assert [one.get() for one in sent] == ["['b']"] * 2


def test_a_time_without_a_zone_warns_where_it_may_be_local(
    monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    _warn_of_zone.cache_clear()
    with TestNode():
        for offset, warnings in [(0, 0), (-28_800, 1), (-28_800, 1)]:
            with monkeypatch.context() as patch:
                local = time.struct_time((2030, 1, 1, 0, 0, 0, 1, 1, 0, "here", offset))
                patch.setattr(time, "localtime", mock.Mock(return_value=local))
                show.apply_async(["a"], eta=datetime(2100, 1, 1))
            assert caplog.text.count("eta has no time zone") == warnings


def test_the_options_of_apply_async() -> None:
    with TestNode(now=datetime(2030, 1, 1, tzinfo=UTC)) as node:
        show.options(tags=["t"]).apply_async(
            ("a",), countdown=1.5, expires=60, queue="q", priority=3, time_limit=9, eta=None
        )
        assert node.assert_submitted(show, "a").options == {
            "tags": ["t"],
            "delay": timedelta(seconds=1.5),
            "expires": node.now + timedelta(minutes=1),
            "queue": "q",
            "priority": 3,
            "timeout": timedelta(seconds=9),
        }
        orrery.group(show.s("b")).apply_async(eta=datetime(2100, 1, 1))
        node.assert_submitted(show.options(run_at=datetime(2100, 1, 1, tzinfo=UTC)), "b")
    with pytest.raises(TypeError, match="no option exchange: pass queue"):
        show.apply_async(["a"], exchange="b")  # type: ignore[call-arg]
    with pytest.raises(TypeError, match="list or a tuple"):
        show.apply_async("ab")


def test_a_mock_of_apply_async_also_gets_delay(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(show, "apply_async", mocked := mock.Mock())
    show.delay("a", end="!")
    mocked.assert_called_once_with(("a",), {"end": "!"})
    monkeypatch.setattr(show, "apply_async", lambda args, kwargs=None: show.delay(*args))
    assert result_of(show.delay("a")) == "['a']"


@on_both
def test_revoke_cancels_only_what_has_not_started() -> None:
    waiting, started = show.apply_async(["a"], countdown=3600), revoke_itself.apply_async()
    assert started.get(HANGS_AFTER_SECONDS) == "running"
    for terminate in (False, True):
        orrery.revoke([started.id, None, uuid.uuid4(), waiting.id], terminate=terminate)
        assert (waiting.state, started.state) == ("REVOKED", "SUCCESS")


IN_AN_HOUR: orrery.Retry = {"attempts": 2, "base": "1h", "on": ["OSError"]}


@pytest.mark.parametrize(
    "revoke",
    [
        lambda job: job.revoke(),
        lambda job: orrery.AsyncResult(job.id).revoke(),
        lambda job: orrery.revoke([job.id]),
        lambda job: orrery.GroupResult([job]).revoke(),
    ],
    ids=["delay", "AsyncResult", "control", "GroupResult"],
)
def test_revoke_drops_a_retry_that_waits_but_the_clients_leaves_it(revoke: Any) -> None:
    sent: Any = fail.options(retry=IN_AN_HOUR).delay(False)
    until(lambda: sent.state == "RETRY")
    assert orrery.default_client().job(sent.id).revoke().state == "retrying"
    revoke(sent)
    assert sent.get().state == "cancelled"


def test_revoke_drops_a_retry_that_is_due_and_held_back() -> None:
    queue = f"held-{uuid.uuid4().hex}"
    sent = fail.options(retry=IN_AN_HOUR, queue=queue).apply_async([False])
    until(lambda: sent.state == "RETRY")
    orrery.default_client().request("PUT", f"/queue/{queue}", {"paused": True})
    assert sent.job.run_now().state == "pending"
    sent.revoke()
    assert sent.state == "REVOKED"


def test_a_revoked_retry_ends_its_chain() -> None:
    last = (fail.options(retry=IN_AN_HOUR).si(False) | show.si("a")).apply_async()
    until(lambda: last.parent.state == "RETRY")
    last.parent.revoke()
    until(last.ready)
    assert (last.parent.state, last.state) == ("REVOKED", "REVOKED")


@pytest.mark.parametrize("is_due", [False, True])
def test_revoke_leaves_a_workflow_that_waits_after_a_retry(is_due: bool) -> None:
    name = f"waits-{uuid.uuid4().hex}"

    @orrery.handler(name, retry={"base": "1ms"})
    def waits(ctx: orrery.Context, _: None) -> None:
        if ctx.attempt == 1:
            raise OSError
        ctx.wait_for("go")

    job = orrery.default_client().submit(waits, None)
    with orrery.Worker([waits]):
        until(lambda: job.get().state == "scheduled")
    if is_due:
        job.signal("go")
        until(lambda: job.get().state == "pending")
    orrery.AsyncResult(job).revoke()
    assert not job.get().finished


@pytest.mark.parametrize(("calls", "state"), [("orrery", "FAILURE"), ("celery", "REVOKED")])
def test_with_celerys_calls_a_retry_expires(calls: Any, state: str) -> None:
    orrery.configure_tasks(calls=calls)
    retry: orrery.Retry = {"attempts": 4, "backoff": "fixed", "base": "1h", "on": ["OSError"]}
    with TestNode(raise_failures=False):
        sent = fail.options(retry=retry).apply_async([False], expires=5400)
        assert (failure_of(sent.job)[0], sent.state) == (3 if calls == "celery" else 4, state)


def test_revoke_raises_if_the_node_lacks_the_route() -> None:
    job = orrery.Client(os.environ["ORRERY_URL"] + "/elsewhere").job("a")
    with pytest.raises(orrery.RefusedError, match="404"):
        orrery.AsyncResult(job).revoke()


@on_both
def test_ids_can_be_uuids_that_keep_their_order() -> None:
    orrery.configure_tasks(ids="uuid")
    jobs = [show.delay("a"), *orrery.group(show.s("b") for _ in range(10)).delay()]
    ids = [uuid.UUID(job.id) for job in jobs]
    assert [str(one) for one in sorted(ids) if one.version == 7] == [job.id for job in jobs]
    assert show.options(idempotency_key=f"orrery-job-{ids[0]}").delay("a").id == jobs[0].id


def test_argument_checks_can_only_warn(caplog: pytest.LogCaptureFixture) -> None:
    untyped: Any = show
    with pytest.raises(TypeError, match="annotation"):
        untyped.delay(7)
    orrery.configure_tasks(argument_checks="warn")
    assert result_of(untyped.delay(7)) == "[7]"
    assert result_of(untyped.delay(None, (1, 2))) == "[None, (1, 2)]"
    assert result_of(orrery.default_client().submit(show.name, {"text": 8})) == "[8]"
    assert caplog.text.count("passed on all the same") == 2
    for args in [(object(),), ()]:
        with pytest.raises(TypeError, match="text"):
            untyped.delay(*args)


@on_both
def test_the_hooks_of_a_base() -> None:
    hooks.clear()
    assert result_of(job := hooked.delay(6, divisor=3)) == 2
    until(lambda: len(hooks) == 3)
    call = (6,), {"divisor": 3}
    assert hooks == [("start", job.id, *call), ("success", 2, *call), ("SUCCESS", hooked.name)]
    hooks.clear()
    failure_of(hooked.delay(1, 0))
    until(lambda: len(hooks) == 5)
    ends = {one for one in hooks if one[0] != "start"}
    assert ends == {("retry", "division by zero"), ("failure", True), ("FAILURE", hooked.name)}


@on_both
def test_the_hooks_get_arguments_that_cannot_be_built_again(tmp_path: Path) -> None:
    hooks.clear()
    (path := tmp_path / "scan.pdf").write_text("pdf")
    result_of(consume.delay(Upload(path)))
    until(lambda: ("SUCCESS", consume.name) in hooks)
    assert hooks[1][2][0].size == 3


def test_declarations_without_an_effect_are_refused() -> None:
    class Patient(orrery.TaskBase):
        max_retries = 5

    with pytest.raises(TypeError, match=r"Patient\.max_retries would have no effect"):
        orrery.task(base=Patient)(show.function)
    with pytest.raises(ValueError, match="never retried"):
        orrery.task(delivery="at-most-once", retry={"attempts": 2})(show.function)


@on_both
def test_large_arguments_are_compressed() -> None:
    inboxes = {f"https://books-{n}.example/user/reader/inbox" for n in range(7000)}
    assert result_of(count.delay(inboxes)) == 7000
    with pytest.raises(orrery.RefusedError, match="413"):
        count.delay({secrets.token_urlsafe(2_000_000)})
    damaged = orrery.default_client().submit(count.name, {"$types": "zlib", "$data": "eJw="})
    assert "is cut off" in failure_of(damaged)[1]
    huge = base64.b64encode(zlib.compress(b'{"inboxes": []}'.ljust(9 << 20))).decode()
    with pytest.raises(ValueError, match="over 8388608 bytes"):
        count.read_payload({"$types": "zlib", "$data": huge})


@on_both
def test_a_task_can_be_retried_only_when_it_asks() -> None:
    orrery.configure_tasks(delivery="at-most-once")
    assert [failure_of(fail.delay(asks))[0] for asks in (True, False)] == [4, 1]


def test_the_delivery_of_a_task_and_of_all() -> None:
    def is_once(task: orrery.Submitter[..., Any]) -> bool:
        return bool(task.delay("a").get().raw["delivery"] == "at-most-once")

    assert (is_once(report), is_once(show)) == (True, False)
    assert not is_once(report.options(delivery="at-least-once"))
    orrery.configure_tasks(delivery="at-most-once")
    assert (is_once(show), is_once(show.options(retry={"attempts": 2}))) == (True, False)


def test_a_task_has_several_schedules() -> None:
    client, path = orrery.default_client(), f"/schedules?name={report.name}"
    until(lambda: len(client.request("GET", path)["schedules"]) == 2)
    for one in client.request("GET", path)["schedules"]:
        assert (one["timezone"], one["job"]["delivery"]) == ("Asia/Tokyo", "at-most-once")
        job = client.job(client.request("POST", f"/schedule/{one['id']}/trigger")["jobId"])
        assert f"report-{result_of(job)}" == one["id"]


def test_a_refused_worker_names_the_task() -> None:
    wrong: dict[str, Any] = {"name": "nightly", "queue": "a b"}
    refused = orrery.task(**wrong)(lambda: None)
    with pytest.raises(orrery.RefusedError) as raised, orrery.Worker([show, refused]):
        pass
    assert f"(in the declaration of {wrong['name']!r})" in str(raised.value)
    assert raised.value.problem["errors"][0]["path"].startswith("worker.handlers[1].")


def test_a_page_of_tasks_reads_their_progress_and_results() -> None:
    gate, tag = threading.Event(), f"user:{uuid.uuid4()}"

    @orrery.task
    def import_rows() -> int:
        ctx = orrery.current_context()
        assert ctx is not None
        ctx.status({"done": 3})
        gate.wait(HANGS_AFTER_SECONDS)
        return 7

    with orrery.Worker([import_rows]):
        result = orrery.AsyncResult(import_rows.options(tags=[tag]).delay().id)
        until(lambda: result.job.get().status == {"done": 3})
        assert (result.state, result.info) == ("STARTED", None)
        gate.set()
        assert result.get(HANGS_AFTER_SECONDS) == 7
    assert [job.id for job in orrery.default_client().jobs(tag=tag)] == [result.id]


def test_the_import_of_django_celery_beat() -> None:
    command = [sys.executable, "-m", "pytest", "-q", str(Path(__file__).with_name("with_beat.py"))]
    ran = subprocess.run(command, capture_output=True, text=True)
    assert ran.returncode == 0, ran.stdout + ran.stderr

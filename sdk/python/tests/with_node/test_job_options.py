"""One set of options wherever a job is described, on a real node and on the test node."""

import uuid
from collections.abc import Iterator
from datetime import UTC, datetime, timedelta
from typing import Any

import pytest
from rig import QUICKLY, failure_of, result_of, until

import orrery
from orrery.testing import TestNode

NEVER_SOON = {"cron": "0 0 29 2 *", "paused": True}


@orrery.task(
    queue="declared",
    priority=7,
    expires=timedelta(days=2),
    sla={"start_within": "1d"},
    tags=["mail"],
    retention={"completed": "3d"},
    concurrency_key="north",
    metadata={"source": "code", "team": "a"},
    schedule={"id": "own-options", "expires": "1h", "metadata": {"source": "clock"}, **NEVER_SOON},
)
def describe() -> list[Any]:
    ctx = orrery.current_context()
    assert ctx is not None
    return [ctx.queue, ctx.tags, ctx.metadata, ctx.concurrency_key]


def test_a_task_with_a_short_retention_runs_in_a_chain() -> None:
    @orrery.task(name=uuid.uuid4().hex, retention={"completed": "1h"})
    def double(number: int) -> int:
        return 2 * number

    result = (double.s(1) | double.s()).apply_async()  # No worker has declared it yet.
    with orrery.Worker([double]):
        assert result.get(30) == 4


@orrery.handler
def parent(ctx: orrery.Context, payload: None) -> Any:
    return ctx.call(describe.name, {})


@orrery.handler
def created(ctx: orrery.Context, payload: None) -> datetime:
    return ctx.created_at


@orrery.task(delivery="at-most-once")
def once() -> None:
    raise OSError("no")


@orrery.task
def by_setting() -> None:
    raise OSError("no")


@orrery.handler(retry={"attempts": 2, "base": "1ms", "not_on": [KeyError]})
def picky(ctx: orrery.Context, payload: None) -> None:
    raise OSError() if ctx.attempt < 3 else KeyError()


HANDLERS: list[Any] = [describe, parent, created, once, by_setting, picky]
DECLARED = ["declared", ["mail"], {"source": "code", "team": "a"}, "north"]
client = orrery.Client()


@pytest.fixture(scope="module", autouse=True)
def worker() -> Iterator[None]:
    orrery.configure_tasks(delivery="at-most-once")
    try:
        with client, orrery.Worker(HANDLERS):
            until(lambda: client.request("GET", "/schedules?search=own-options")["schedules"])
            yield
    finally:
        orrery.configure_tasks(delivery="at-least-once")


@pytest.fixture(params=["real node", "test node"])
def node(request: pytest.FixtureRequest) -> Iterator[None]:
    if request.param == "real node":
        yield
    else:
        with TestNode(handlers=HANDLERS, raise_failures=False):
            yield


on_both = pytest.mark.usefixtures("node")


@on_both
def test_a_handlers_defaults_hold_however_its_job_is_made() -> None:
    jobs = [describe.delay(), client.submit(describe.name), client.submit(parent, None)]
    assert [result_of(job) for job in jobs] == [DECLARED] * 3
    assert [job.get().raw["priority"] for job in jobs] == [7, 7, 0]


@on_both
def test_a_jobs_own_options_win() -> None:
    own: Any = {"tags": ["own"], "metadata": {"team": "b"}, "concurrency_key": "south"}
    expected = ["declared", ["own"], {"source": "code", "team": "b"}, "south"]
    for job in describe.options(**own).delay(), client.submit(describe.name, **own):
        assert result_of(job) == expected


def test_defaults_hold_before_a_worker_has_declared_them() -> None:
    unknown = orrery.task(name=uuid.uuid4().hex, priority=3, tags=["new"])(lambda: None)
    job = unknown.delay().cancel()
    assert (job.raw["priority"], job.raw["tags"]) == (3, ["new"])


def test_a_declared_schedule_has_options_of_its_own() -> None:
    job = client.request("GET", "/schedule/own-options")["job"]
    assert (job["expires"], job["priority"]) == (3_600_000, 7)
    run = client.job(client.request("POST", "/schedule/own-options/trigger")["jobId"])
    assert result_of(run)[2] == {"source": "clock", "team": "a"}


@on_both
@pytest.mark.parametrize("task", [once, by_setting])
def test_at_most_once_holds_for_a_job_that_is_submitted_by_name(task: Any) -> None:
    assert failure_of(client.submit(task.name))[0] == 1
    with pytest.raises(orrery.RefusedError, match="at-most-once, so it is never retried"):
        client.submit(task.name, retry=QUICKLY)
    assert failure_of(client.submit(task.name, retry=QUICKLY, delivery="at-least-once"))[0] == 3


@on_both
def test_a_jobs_own_retries_win_over_the_setting() -> None:
    assert failure_of(by_setting.options(retry=QUICKLY).delay())[0] == 3


def test_at_most_once_holds_in_a_flow_and_a_stored_schedule() -> None:
    name = uuid.uuid4().hex
    client.submit_flow({"id": name, "jobs": [{"key": "a", "job": {"name": once.name}}]})
    client.request("PUT", f"/schedule/{name}", {"cron": "0 0 29 2 *", "job": {"name": once.name}})
    run = client.request("POST", f"/schedule/{name}/trigger")["jobId"]
    until(lambda: client.request("GET", f"/flow/{name}")["state"] == "failed")
    assert [failure_of(client.job(one))[0] for one in (f"{name}/a", run)] == [1, 1]


@on_both
def test_a_handler_reads_when_its_job_was_created() -> None:
    job = client.submit(created, None, delay="5ms")
    assert result_of(job) == job.get().created_at


@on_both
def test_a_job_is_found_and_cancelled_by_its_unique_key() -> None:
    key, job_id = f"post 7/&{uuid.uuid4()}", uuid.uuid4().hex
    assert (client.find_unique(key), client.cancel_unique(key)) == (None, None)
    describe.options(id=job_id, unique={"key": key}, delay="1h").delay()
    found = client.find_unique(key)
    assert found is not None
    assert (found.id, found.unique_key) == (job_id, key)
    assert client.cancel_unique(key, queue="other") is None
    cancelled = client.cancel_unique(key, queue="declared")
    assert cancelled is not None
    assert (cancelled.id, cancelled.state, client.find_unique(key)) == (job_id, "cancelled", None)
    [outcome] = client.submit_many([{"name": describe, "id": job_id, "unique": {"key": key}}])
    assert outcome.kind == "exists"


@on_both
def test_the_id_of_a_job_that_is_not_kept_is_free() -> None:
    job_id = uuid.uuid4().hex
    submitter = describe.options(id=job_id, delay="1h", retention={"failed": "0s"})
    submitter.delay().cancel()
    assert submitter.delay().get().state == "scheduled"


def test_mistakes_in_a_declaration_are_refused() -> None:
    untyped: Any = orrery.task
    with pytest.raises(TypeError, match="unexpected keyword argument 'prioirty'"):
        untyped(prioirty=3)
    with pytest.raises(ValueError, match="give it a duration"):
        untyped(expires=datetime.now(UTC))(lambda: None)
    with pytest.raises(orrery.RefusedError, match="priority: must be"):
        orrery.Worker([untyped(name="urgent", priority=10)(lambda: None)]).start()


@on_both
def test_a_job_can_inherit_the_retry_rules_that_it_leaves_out() -> None:
    job = client.submit(picky, None, retry={"attempts": 5, "inherit": True})
    assert failure_of(job) == (3, "KeyError: ")


def test_the_result_of_a_job_that_is_not_kept_outlasts_it() -> None:
    job = client.submit("echo", 2**63 + 1, retention={"completed": "0s"})

    def is_gone() -> bool:
        try:
            job.get()
        except orrery.RefusedError as error:
            return error.status == 404
        return False

    until(is_gone)
    assert job.result() == 2**63 + 1
    with pytest.raises(orrery.RefusedError, match="404"):
        job.wait()

"""The rules of a node that `orrery.testing` has too, apart from those of steps and replays."""

import asyncio
import uuid
from collections.abc import Callable
from contextlib import suppress
from typing import Any

import pytest
from rig import QUICKLY, Effects, Rig, failure_of, result_of, until, until_waiting

import orrery

pytestmark = pytest.mark.test_node(runs=True)


def status_of(call: Callable[[], object]) -> int:
    with pytest.raises(orrery.RefusedError) as refusal:
        call()
    return refusal.value.status


@pytest.mark.parametrize(
    ("options", "error", "attempts"),
    [
        ({"retry": QUICKLY}, KeyError(), 3),
        ({"retry": QUICKLY | {"on": [OSError]}}, ConnectionRefusedError(), 3),
        ({"retry": QUICKLY | {"on": ["OSError"]}}, KeyError(), 1),
        ({"retry": QUICKLY | {"not_on": ["LookupError"]}}, KeyError(), 1),
        ({"retry": QUICKLY}, orrery.JobError("no", retryable=False), 1),
        ({"retry": {"attempts": 2, "base": "1d"}}, orrery.JobError("no", retry_after="1ms"), 2),
        ({"delivery": "at-most-once", "retry": {"base": "1ms"}}, KeyError(), 1),
    ],
)
def test_retry_rules(shared_rig: Rig, options: Any, error: Exception, attempts: int) -> None:
    async def run(ctx: orrery.AsyncContext, _: None) -> None:
        raise error

    job = shared_rig.start(run, **options)
    assert failure_of(job)[0] == attempts
    expected = ["failed"] + ["retry"] * (attempts - 1)
    until(lambda: sorted(shared_rig.events.by_job.get(job.id, [])) == expected)


def test_retries_of_an_at_most_once_job_are_refused(shared_rig: Rig) -> None:
    with pytest.raises(orrery.RefusedError, match="400 retry: this job is at-most-once"):
        shared_rig.client.submit("echo", 1, delivery="at-most-once", retry=QUICKLY)


def test_what_attempts_know_and_a_retry_by_hand(rig: Rig, effects: Effects) -> None:
    async def run(ctx: orrery.AsyncContext, payload: int) -> int:
        effects.append((ctx.attempt, ctx.max_attempts, ctx.last_checkpoint, ctx.idempotency_key))
        await ctx.checkpoint(ctx.attempt)
        ctx.log("attempt", ctx.attempt)
        return 1 // payload

    job = rig.start(run, 0, retry=QUICKLY | {"attempts": 2})
    assert failure_of(job)[0] == 2
    assert [line.split()[-1] for line in job.logs()] == ["1", "2"]
    job.retry(1)
    assert (result_of(job), status_of(job.retry)) == (1, 409)
    job.retry(from_start=True)
    result_of(job)
    assert (key := effects[0][3]).startswith(f"{job.id}#")
    assert effects[:3] == [(1, 2, None, key), (2, 2, 1, key), (3, 4, 2, key)]
    assert effects[3] == (4, 5, None, f"{key}#2")


def test_a_timeout(shared_rig: Rig) -> None:
    async def run(ctx: orrery.AsyncContext, _: None) -> None:
        await asyncio.sleep(600)

    shared_rig.kind = "async"
    attempts, error = failure_of(shared_rig.start(run, timeout="20ms"))
    assert (attempts, error.split(":")[0]) == (3, "TimeoutError")


def test_a_postponed_job_keeps_its_attempt_and_can_be_run_now(rig: Rig, effects: Effects) -> None:
    async def run(ctx: orrery.AsyncContext, _: None) -> None:
        effects.append(ctx.attempt)
        if len(effects) == 1:
            ctx.postpone("1d")

    job = rig.start(run)
    until(lambda: effects and job.get().state == "scheduled")
    job.run_now()
    result_of(job)
    assert (effects, status_of(job.run_now), status_of(job.cancel)) == ([1, 1], 409, 409)


def test_signals(rig: Rig) -> None:
    async def run(ctx: orrery.AsyncContext, _: None) -> Any:
        with suppress(orrery.SignalTimeoutError):
            return await ctx.wait_for("never", timeout="1ms")
        ctx.log("waiting")
        return [await ctx.wait_for(name) for name in "baa"]

    job = rig.start(run)
    until_waiting(job, "b")
    for body, key in [(1, "x"), (1, "x"), (10**30, None)]:
        job.signal("a", body, idempotency_key=key)
    assert status_of(lambda: job.signal("a", 2, idempotency_key="x")) == 422
    assert status_of(job.run_now) == 409
    job.signal("b")
    assert result_of(job) == [None, 1, 10**30]
    assert sum("waiting" in line for line in job.logs()) == 1
    assert status_of(lambda: job.signal("a")) == 409
    entries = [(entry["kind"], entry["name"], entry["turn"]) for entry in job.timeline()["entries"]]
    assert entries[1:] == [("signal", "b", 1), ("signal", "a", 1), ("signal", "a", 2)]


def test_a_waiting_loop_that_gets_keyless_signals_loses_none(rig: Rig) -> None:
    has_option = False

    async def run(ctx: orrery.AsyncContext, _: None) -> list[int]:
        got = list(ctx.last_checkpoint or [])
        while len(got) < 3:
            got.append(await ctx.wait_for("add", key=len(got), keyless_signals=has_option))
            await ctx.checkpoint(got)
        return got

    job = rig.start(run)
    until_waiting(job, "add [key 0]")
    assert status_of(job.run_now) == 409
    job.signal("add", 1)
    until_waiting(job, "add [key 0]")
    assert "keyless_signals=True" in "".join(job.logs())
    has_option = True
    job.run_now()
    until_waiting(job, "add [key 1]")
    job.signal("add", 3, key=2)
    job.signal("add", 2)
    assert result_of(job) == [1, 2, 3]


def test_keyless_signals_needs_a_key(shared_rig: Rig) -> None:
    async def run(ctx: orrery.AsyncContext, _: None) -> None:
        await ctx.wait_for("add", keyless_signals=True)

    assert "keyless_signals needs key=" in str(failure_of(shared_rig.start(run)))


def test_children_and_fan_outs(rig: Rig) -> None:
    async def run(ctx: orrery.AsyncContext, _: None) -> Any:
        try:
            await ctx.call("act", "fail")
        except orrery.ChildError as error:
            failed = [error.name, rig.client.job(error.child_id or "").get().state]
        batch: Any = await ctx.call_each("act", [1, "fail", 3], concurrency=2)
        children = list(batch) if rig.kind == "def" else [child async for child in batch]
        outcomes = [child.error.name if child.error else child.result() for child in children]
        return [failed, batch.failed, outcomes, await ctx.call("act", 4)]

    assert result_of(rig.start(run)) == [["Declined", "failed"], 1, [1, "Declined", 3], 4]


def test_a_parent_ends_with_its_children_but_not_the_detached_ones(shared_rig: Rig) -> None:
    def run(ctx: orrery.Context, _: None) -> None:
        calls = [ctx.start_call("act", "wait", name=name, detached=name == "c") for name in "abc"]
        ctx.first(*calls).result()

    job = shared_rig.start_def(run)
    until_waiting(job, "c")
    a, b, c = (shared_rig.client.job(wait["childId"]) for wait in job.get().raw["waitingFor"])
    a.cancel()
    attempts, error = failure_of(job)
    assert (attempts, error) == (1, f"JobCancelled: the child job {a.id} was cancelled")
    until(lambda: b.get().state == "cancelled")
    c.signal("go", 7)
    assert result_of(c) == 7


def test_only_an_attempt_that_completes_submits(rig: Rig, effects: Effects) -> None:
    async def run(ctx: orrery.AsyncContext, _: None) -> str:
        ids = await ctx.submit("record", ctx.attempt), await ctx.submit("echo", key="k")
        effects.do(ids, fails=1)
        return ids[0]

    job = rig.start(run, queue="orders")
    submitted = rig.client.job(result_of(job))
    result_of(submitted)
    assert effects == [tuple(job.get().raw["submitted"])] * 2 + [["recorded", 2]]
    assert submitted.get().queue == "orders"


@pytest.mark.parametrize(
    ("how", "name"),
    [
        ("too many", "SubmissionRefused"),
        ("wrong option", "SubmissionRefused"),
        ("wrong child", "WaitRefusedError"),
        ("large result", "ReportRefusedError"),
    ],
)
def test_refusals_fail_a_job_for_good(shared_rig: Rig, how: str, name: str) -> None:
    async def run(ctx: orrery.AsyncContext, _: None) -> Any:
        if how == "too many":
            await asyncio.gather(*[ctx.submit("echo") for _ in range(97)])
        elif how == "wrong option":
            await ctx.submit("echo", priority=10)
        elif how == "wrong child":
            await ctx.call("echo", queue="a queue")
        return "x" * 2_100_000 if how == "large result" else None

    attempts, error = failure_of(shared_rig.start_async(run))
    assert (attempts, error.split(":")[0]) == (1, name)


def test_ids_and_idempotency_keys(shared_rig: Rig) -> None:
    client, key = shared_rig.client, uuid.uuid4().hex
    first = client.submit("echo", 1, idempotency_key=key)
    assert client.submit("echo", 1, idempotency_key=key).id == first.id
    assert status_of(lambda: client.submit("echo", 2, idempotency_key=key)) == 422
    result_of(client.submit("echo", id=f"{key}/a", tags=[key]))
    assert status_of(lambda: client.submit("echo", id=f"{key}/a")) == 409
    assert status_of(client.job(f"{key}/b").get) == 404
    outcomes = client.submit_many(
        [{"name": "echo", "id": f"{key}/a"}, {"name": "echo"}, {"name": "echo", "priority": 10}]
    )
    assert [outcome.kind for outcome in outcomes] == ["exists", "accepted", "refused"]
    assert [job.id for job in client.jobs(tag=key, state="completed")] == [f"{key}/a"]


@pytest.mark.parametrize(
    "options",
    [
        {"priority": 10},
        {"queue": "a queue"},
        {"id": "a b"},
        {"tags": ["a b"]},
        {"retry": {"attempts": 0}},
        {"countdown": 5},
        {"delay": "soon"},
        {"id": "a", "throttle": {"key": "a", "every": "1s"}},
        {"unique": {"key": "a", "on_conflict": "ignore"}},
        {"debounce": {"key": "a"}},
        {"delivery": "once"},
    ],
)
def test_wrong_options(shared_rig: Rig, options: Any) -> None:
    assert status_of(lambda: shared_rig.client.submit("echo", **options)) == 400


def test_unique(shared_rig: Rig) -> None:
    key = uuid.uuid4().hex

    def submit(payload: object, rule: Any, **options: Any) -> orrery.JobHandle[Any]:
        unique: Any = {"key": key, "on_conflict": rule}
        return shared_rig.client.submit("act", payload, unique=unique, **options)

    first = submit(1, "reject", delay="1d")
    assert status_of(lambda: submit(2, "reject")) == 409
    kept, replaced = submit(3, "keep"), submit("wait", "replace")
    assert (kept.id, kept.deduplicated) == (first.id, "kept")
    assert (replaced.id, replaced.deduplicated) == (first.id, "replaced")
    until_waiting(first, "go")
    assert status_of(lambda: submit(4, "replace")) == 409
    follower = submit(5, "queue-one")
    assert submit(6, "queue-one").id == follower.id != first.id
    result_of(shared_rig.client.submit("echo"))
    assert not follower.get().finished
    first.signal("go")
    assert result_of(follower) == 6


@pytest.mark.parametrize("rule", ["reject", "keep"])
def test_a_unique_key_waits_for_an_undo(shared_rig: Rig, rule: str) -> None:
    async def book(ctx: orrery.AsyncContext, _: None) -> None:
        await ctx.step("hold", lambda: "wait", undo="act")
        raise orrery.JobError("declined", retryable=False)

    def undo_id() -> str | None:
        jobs = client.jobs(name="act")
        return next((job.id for job in jobs if job.raw.get("submittedBy") == ann.id), None)

    client = shared_rig.client
    unique: Any = {"key": uuid.uuid4().hex, "on_conflict": rule}
    ann = shared_rig.start(book, unique=unique)
    failure_of(ann)
    until(undo_id)
    undo = client.job(undo_id() or "")
    until_waiting(undo, "go")
    client.submit("echo", "cancelled", unique=unique).cancel()
    bob = client.submit("echo", "bob", unique=unique)
    result_of(client.submit("echo"))
    assert not bob.get().finished
    undo.signal("go")
    assert result_of(bob) == "bob"


def test_a_window_a_debounce_a_throttle_and_an_expiry(shared_rig: Rig) -> None:
    client, key = shared_rig.client, uuid.uuid4().hex
    result_of(client.submit("echo", unique={"key": key, "window": "1d"}))
    assert status_of(lambda: client.submit("echo", unique={"key": key})) == 409

    assert result_of(client.submit("echo", 0, throttle={"key": key, "every": "1d"})) == 0
    for how, options in [
        ("debounced", {"debounce": {"key": key, "wait": "1d"}}),
        ("throttled", {"throttle": {"key": key, "every": "1d"}}),
    ]:
        jobs: Any = [client.submit("echo", n, **options) for n in (1, 2)]  # type: ignore[call-overload]
        assert (jobs[1].id, jobs[1].deduplicated) == (jobs[0].id, how)
        assert (jobs[0].get().payload, jobs[0].get().state) == (2, "scheduled")
        jobs[0].cancel()

    expired = client.submit("nobody", expires="1ms").wait(60)
    assert (expired.state, (expired.error or {})["name"]) == ("cancelled", "JobExpired")


def test_an_overrun_is_told_from_other_time_outs(shared_rig: Rig) -> None:
    def hang(ctx: orrery.Context, _: object) -> None:
        ctx.pause(60)

    def read(ctx: orrery.Context, _: object) -> None:
        raise TimeoutError("of a socket")

    retry = {**QUICKLY, "not_on": [orrery.AttemptTimeoutError]}
    assert failure_of(shared_rig.start_def(hang, retry=retry, timeout="20ms"))[0] == 1
    assert failure_of(shared_rig.start_def(read, retry=retry))[0] == 3

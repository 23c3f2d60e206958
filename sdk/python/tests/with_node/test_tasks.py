"""Tasks: functions with ordinary arguments."""

import asyncio
import sys
import uuid
from collections.abc import Iterator
from typing import Any

import pytest
from rig import HANGS_AFTER_SECONDS, failure_of, log_of, result_of, until, until_waiting

import orrery


@orrery.task(queue="tasks")
def greet(name: str, /, *others: str, greeting: str = "Hello", **titles: str) -> str:
    names = [f"{titles.get(one, '')}{one}" for one in (name, *others)]
    return f"{greeting}, {' and '.join(names)}"


@orrery.task
async def add(self: int, delay: int = 1) -> int:
    """Its parameters have names that the library uses too."""
    return self + delay


@orrery.task
def wrongly_wrapped() -> Any:
    return add(1)


@orrery.task(retry={"attempts": 1})
async def exit_in_a_task() -> None:
    async def leave() -> None:
        sys.exit(2)

    await asyncio.create_task(leave())


@orrery.task(retry={"attempts": 2, "on": [OSError]})
def ask_again(retry_after: str | None) -> None:
    raise orrery.JobError("not yet", retry_after=retry_after)


@orrery.handler
def greet_before_a_wait(ctx: orrery.Context, in_step: bool) -> None:
    if in_step:
        ctx.step("greet", lambda: greet.delay("Ada").id)
    else:
        greet.delay("Ada")
    ctx.wait_for("go")


@orrery.handler
def signal_before_a_wait(ctx: orrery.Context, key: str) -> None:
    add.options(unique={"key": key}, signal={"name": "more"}).delay(1)
    ctx.wait_for("go")


@orrery.handler
def signal_by_client(ctx: orrery.Context, how: str) -> None:
    client = orrery.default_client()
    options: Any = {"unique": {"key": how}, "signal": {"name": "more"}}
    if how == "list":
        client.submit_many([options | {"name": "idle"}])
    elif how == "step":
        ctx.step("send", lambda: client.submit("idle", **options).id)
    else:
        client.submit("idle", idempotency_key="a" if how == "key" else None, **options)
    ctx.wait_for("go")


@orrery.handler(priority=7, expires="1h", sla={"cancel_after": "1h"})
def urgent(ctx: orrery.Context, _: None) -> None:
    ctx.wait_for("go")


@orrery.handler
def greet_all(ctx: orrery.Context, names: list[str]) -> list[str]:
    return [child.result() for child in ctx.call_each(greet, map(greet.payload, names))]


@pytest.fixture(scope="module", autouse=True)
def worker() -> Iterator[None]:
    with orrery.Worker(orrery.discover(__name__)):
        yield
    orrery.configure()


def test_arguments_arrive_as_in_a_call() -> None:
    job = greet.delay("Ada", "Bo", greeting="Hi", Bo="Dr ")
    assert result_of(job) == greet("Ada", "Bo", greeting="Hi", Bo="Dr ") == "Hi, Ada and Dr Bo"
    assert (job.get().name, job.get().queue) == ("test_tasks.greet", "tasks")
    assert result_of(add.delay(self=2, delay=3)) == 5


def test_options_belong_to_the_job() -> None:
    later = add.options(delay="1h", priority=9, idempotency_key=uuid.uuid4().hex)
    job = later.delay(1)
    assert later.delay(1).id == job.id
    assert (job.get().state, job.get().raw["priority"]) == ("scheduled", 9)
    assert job.get().payload == {"self": 1}
    job.cancel()
    assert result_of(add.delay(1)) == 2


def test_each_call_with_a_signal_sends_one() -> None:
    key = uuid.uuid4().hex
    add.options(delay="1h", unique={"key": key}).delay(1)
    more = add.options(unique={"key": key}, signal={"name": "more", "body": 1})
    job = more.delay(1)
    assert asyncio.run(more.delay_async(2)).deduplicated == "kept"
    assert (job.get().signals or {})["unread"] == 2
    job.cancel()


def test_other_ways_to_submit() -> None:
    async def from_asyncio() -> int:
        return await (await add.delay_async(4)).result(HANGS_AFTER_SECONDS)

    client = orrery.default_client()
    assert asyncio.run(from_asyncio()) == 5
    assert result_of(client.submit(greet_all, ["Ada", "Bo"])) == ["Hello, Ada", "Hello, Bo"]
    assert result_of(client.submit(add.name, {"self": 1, "delay": 9})) == 10


def test_a_group_is_submitted_whole_or_says_what_is_missing() -> None:
    jobs = orrery.group(add.options(priority=9).s(-1), (add.s(n) for n in range(150))).delay()
    assert [result_of(job) for job in jobs] == list(range(151))
    with pytest.raises(orrery.GroupError, match=r"1 of 2 .* job 1 \(refused\).*priority") as raised:
        orrery.group([add.s(1), add.options(priority=99).s(2)]).apply_async()
    assert [one.kind for one in raised.value.outcomes] == ["accepted", "refused"]


def test_a_task_that_asks_for_a_retry_gets_one() -> None:
    assert [failure_of(ask_again.delay(after))[0] for after in ("1ms", None)] == [2, 1]


@pytest.mark.parametrize("in_step", [False, True])
def test_a_workflow_is_told_that_it_submits_again(in_step: bool) -> None:
    job = orrery.default_client().submit(greet_before_a_wait, in_step)
    until_waiting(job, "go")
    job.signal("go")
    result_of(job)
    assert ("is submitted again each time" in log_of(job)) is not in_step


def test_a_unique_key_does_not_hide_that_a_signal_is_sent_again() -> None:
    job = orrery.default_client().submit(signal_before_a_wait, uuid.uuid4().hex)
    until_waiting(job, "go")
    job.signal("go")
    result_of(job)
    assert "a client's signal is sent again each time that this job wakes" in log_of(job)


@pytest.mark.parametrize("how", ["client", "list", "step", "key"])
def test_a_workflow_is_told_that_its_client_signals_again(how: str) -> None:
    job = orrery.default_client().submit(signal_by_client, how)
    until_waiting(job, "go")
    job.signal("go")
    result_of(job)
    assert ("a client's signal is sent again" in log_of(job)) is (how in ("client", "list"))


def test_the_handle_of_a_signal_does_not_wait() -> None:
    more = add.options(unique={"key": uuid.uuid4().hex}, signal={"name": "more"})

    async def from_asyncio() -> None:
        await (await more.delay_async(1)).result()

    job = more.delay(1)
    waits: list[Any] = [job.result, job.wait, more.apply_async((1,)).get]
    waits += [orrery.group([more.s(1)]).delay()[0].result, lambda: asyncio.run(from_asyncio())]
    for wait in waits:
        with pytest.raises(TypeError, match="no answer to a signal"):
            wait()
    assert result_of(orrery.default_client().job(job.id)) == 2


def test_a_signal_can_go_to_a_handler_that_declares_what_a_signal_cannot_have() -> None:
    client = orrery.default_client()
    job = client.submit(urgent, None, unique={"key": uuid.uuid4().hex}, signal={"name": "go"})
    assert client.job(job.id).wait(HANGS_AFTER_SECONDS).raw["priority"] == 7


def test_an_exit_ends_only_its_own_job() -> None:
    assert failure_of(exit_in_a_task.delay()) == (1, "SystemExit: 2")
    assert result_of(add.delay(1)) == 2


def test_a_coroutine_is_never_dropped() -> None:
    job = wrongly_wrapped.delay()
    assert "returned a coroutine, which nothing would await" in failure_of(job)[1]


def test_schedules_get_the_worker_s_time_zone() -> None:
    zones = {
        "cron": ({"cron": "0 2 1 1 *"}, "Asia/Tokyo"),
        "own": ({"cron": "0 2 1 1 *", "timezone": "Europe/Paris"}, "Europe/Paris"),
        "every": ({"every": "300d"}, "UTC"),
    }
    tasks = [
        orrery.task(f"zone-{id}", schedule=one)(lambda: None) for id, (one, _) in zones.items()
    ]

    def found() -> dict[str, Any]:
        listed = orrery.default_client().request("GET", "/schedules")["schedules"]
        return {one["id"]: one.get("timezone") for one in listed if one["id"].startswith("zone-")}

    with orrery.Worker(tasks, timezone="Asia/Tokyo"):
        until(lambda: len(found()) == len(zones))
    assert found() == {f"zone-{id}": zone for id, (_, zone) in zones.items()}

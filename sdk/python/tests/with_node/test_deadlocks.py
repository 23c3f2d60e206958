"""A handler that waits for another job's result goes on, or gets an error that names `ctx.call`."""

import asyncio
import contextlib
import contextvars
import time
import uuid
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import pytest
from rig import failure_of, result_of

import orrery
from orrery.testing import TestNode

ONCE: Any = {"attempts": 1}


def task(function: Callable[..., Any]) -> Any:
    return orrery.task(name=uuid.uuid4().hex, retry=ONCE)(function)


def echo(item: int) -> int:
    return item


def assert_refused(job: Any, why: str) -> None:
    _, error = failure_of(job)
    assert why in error
    assert "ctx.call" in error


@pytest.mark.parametrize("way", ["result", "get", "chain", "async"])
def test_one_of_the_waits_that_take_all_slots_is_refused(way: str) -> None:
    part = task(echo)

    def wait() -> Any:
        if way == "chain":
            return [(part.s(0) | part.s()).apply_async().get(), 1]
        jobs = [part.delay(item) for item in range(2)]
        return [job.result() if way == "result" else orrery.AsyncResult(job).get() for job in jobs]

    async def gather() -> Any:
        async with orrery.AsyncClient() as client:
            jobs = [client.job(part.delay(item).id) for item in range(2)]
            return await asyncio.gather(*(job.result() for job in jobs))

    sync = task(gather if way == "async" else wait)
    jobs = [sync.delay() for _ in range(2)]
    with orrery.Worker([part, sync], concurrency=2):
        refused, completed = sorted(jobs, key=lambda job: job.wait(30).state == "completed")
        assert_refused(refused, "the 2 slots of its worker")
        assert result_of(completed) == [0, 1]
        assert result_of(sync.delay()) == [0, 1], "a slot is free"


@pytest.mark.parametrize("way", ["timeout", "asyncio.timeout", "wait_for", "task", "thread"])
def test_a_wait_with_a_time_limit_or_in_the_background_is_not_refused(way: str) -> None:
    part = task(echo)

    def wait() -> Any:
        job = part.delay(1)
        if way == "timeout":
            return job.result(1.5)
        context = contextvars.copy_context()
        return threads.submit(context.run, job.result).result(1.5)

    async def await_result() -> Any:
        async with orrery.AsyncClient() as client:
            job = client.job(part.delay(1).id)
            if way == "wait_for":
                return await asyncio.wait_for(asyncio.gather(job.result()), 1.5)
            if way == "task":
                background = asyncio.create_task(job.result())
                await asyncio.sleep(1.5)
                raise TimeoutError if background.cancel() else AssertionError("it was refused")
            async with asyncio.timeout(1.5):
                return await job.result()

    sync = task(wait if way in ("timeout", "thread") else await_result)
    with orrery.Worker([part, sync], concurrency=1), ThreadPoolExecutor(1) as threads:
        assert "TimeoutError" in str(failure_of(sync.delay()))


def limited_queue(places: int) -> str:
    name = uuid.uuid4().hex
    orrery.default_client().request("PUT", f"/queue/{name}", {"perKey": {"concurrency": places}})
    return name


@pytest.mark.parametrize("way", ["result", "group", "chain", "ready", "short waits"])
def test_a_wait_that_may_give_up_is_refused_for_a_task_that_has_inherited_its_key(
    way: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("orrery._client.deadlock_checks._PATIENCE_SECONDS", 0.3)
    queue, part = limited_queue(1), task(echo)

    def wait(has_key: bool) -> Any:
        heir = part.options(queue=queue, **{} if has_key else {"concurrency_key": orrery.NO_KEY})
        if way == "group":
            return orrery.group([heir.s(1)]).delay().get(timeout=10)[0]
        if way == "chain":
            return (heir.s(1) | heir.s()).delay().get(timeout=10)
        job = heir.delay(1)
        if way == "result":
            return job.result(timeout=10)
        for _ in range(200):
            if way == "short waits":
                with contextlib.suppress(TimeoutError):
                    return job.result(timeout=0.05)
            elif job.ready():
                return job.result()
            else:
                time.sleep(0.05)
        return "never"

    sync = task(wait)
    with orrery.Worker([part, sync], concurrency=3):
        of_tenant = sync.options(queue=queue, concurrency_key="acme")
        assert_refused(of_tenant.delay(True), "NO_KEY")
        assert result_of(of_tenant.delay(False)) == 1


def test_of_two_waits_with_time_limits_that_use_up_their_key_one_is_refused() -> None:
    queue, part = limited_queue(2), task(echo)
    sync = task(lambda: part.options(queue=queue).delay(1).result(timeout=20))
    jobs = [sync.options(queue=queue, concurrency_key="acme").delay() for _ in range(2)]
    with orrery.Worker([part, sync], concurrency=3):
        refused, completed = sorted(jobs, key=lambda job: job.wait(30).state == "completed")
        assert_refused(refused, "the 2 that its key allows")
        assert result_of(completed) == 1


@pytest.mark.parametrize("lacks", ["a slot", "the place of a key that it names"])
def test_a_tenants_wait_with_a_time_limit_is_otherwise_not_refused(lacks: str) -> None:
    places, slots, key = (5, 1, None) if lacks == "a slot" else (1, 5, "acme")
    queue, part = limited_queue(places), task(echo)
    sync = task(lambda: part.options(queue=queue, concurrency_key=key).delay(1).result(1.5))
    with orrery.Worker([part, sync], concurrency=slots):
        job = sync.options(queue=queue, concurrency_key="acme").delay()
        assert "TimeoutError" in str(failure_of(job))


def test_a_child_may_poll_its_own_job_and_its_parent(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("orrery._client.deadlock_checks._PATIENCE_SECONDS", 0.1)
    queue = limited_queue(1)

    @orrery.handler(uuid.uuid4().hex, queue=queue, retry=ONCE)
    def nested(ctx: orrery.Context, callers: list[str]) -> int:
        if len(callers) < 2:
            return int(ctx.call(ctx.name, [*callers, ctx.job_id]))
        for watched in (ctx.job_id, callers[-1]):
            for _ in range(15):
                orrery.default_client().job(watched).get()
                time.sleep(0.1)
        return 1

    with orrery.Worker([nested]):
        assert result_of(orrery.default_client().submit(nested, [], concurrency_key="acme")) == 1


def test_a_wait_for_a_job_of_another_worker_goes_on() -> None:
    part = task(echo)
    sync = task(lambda: part.apply_async([7], countdown=1.5).get())
    with orrery.Worker([part], concurrency=1), orrery.Worker([sync], concurrency=1):
        assert result_of(sync.delay()) == 7


@pytest.mark.parametrize("disables", [True, False])
def test_disable_sync_subtasks_refuses_a_wait_in_a_task(disables: bool) -> None:
    part = task(echo)
    sync = task(lambda: part.apply_async([7]).get(disable_sync_subtasks=disables))
    with orrery.Worker([part, sync], concurrency=2):
        assert part.apply_async([7]).get(30, disable_sync_subtasks=True) == 7
        if disables:
            assert_refused(sync.delay(), "disable_sync_subtasks")
        else:
            assert result_of(sync.delay()) == 7


def test_the_test_node_refuses_a_wait_for_the_own_unique_key() -> None:
    unique: Any = {"key": "k", "on_conflict": "keep"}

    @orrery.handler("sync", retry=ONCE)
    def sync(ctx: orrery.Context, payload: None) -> Any:
        return node.client.submit("sync", unique=unique).result()

    node = TestNode(handlers=[sync], raise_failures=False)
    assert_refused(node.client.submit("sync", unique=unique), "would never end")

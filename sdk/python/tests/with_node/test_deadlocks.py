"""A handler that waits for another job's result goes on, or gets an error that names `ctx.call`."""

import asyncio
import contextvars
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

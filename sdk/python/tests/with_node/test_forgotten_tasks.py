"""A job's log names a signal of its unique key that has gone to a task which nobody awaits."""

import asyncio
import uuid
from collections.abc import Awaitable, Callable, Coroutine, Iterator
from typing import Any

import pytest
from rig import log_of, result_of, until

import orrery


def with_callback(wait: Coroutine[Any, Any, Any]) -> Awaitable[Any]:
    tasks = {task := asyncio.create_task(wait)}
    task.add_done_callback(tasks.discard)
    return task


async def in_wait(wait: Coroutine[Any, Any, Any]) -> None:
    await asyncio.wait([asyncio.create_task(wait)])


async def as_completed(wait: Coroutine[Any, Any, Any]) -> None:
    for result in asyncio.as_completed([wait]):
        await result


async def in_group(wait: Coroutine[Any, Any, Any]) -> None:
    async with asyncio.TaskGroup() as group:
        group.create_task(wait)


WRAPPERS: dict[str, Callable[[Coroutine[Any, Any, Any]], Awaitable[Any]]] = {
    "task": asyncio.create_task,
    "callback": with_callback,
    "gather": asyncio.gather,
    "shield": asyncio.shield,
    "wait": in_wait,
    "wait_for": lambda wait: asyncio.wait_for(wait, 3600),
    "as_completed": as_completed,
    "TaskGroup": in_group,
}


@orrery.handler("forgets")
async def forgets(ctx: orrery.AsyncContext, payload: Any) -> None:
    wrapper, is_awaited = payload
    left = asyncio.ensure_future(WRAPPERS[wrapper](ctx.wait_for("left")))
    if is_awaited:
        await left
    await ctx.wait_for("go")


@pytest.fixture(scope="module")
def client() -> Iterator[orrery.Client]:
    with orrery.Client() as client, orrery.Worker([forgets]):
        yield client


@pytest.mark.parametrize("is_awaited", [False, True])
@pytest.mark.parametrize("wrapper", WRAPPERS)
def test_only_a_forgotten_task_is_named(
    client: orrery.Client, wrapper: str, is_awaited: bool
) -> None:
    key, payload = uuid.uuid4().hex, [wrapper, is_awaited]
    job = client.submit("forgets", payload, unique={"key": key}, signal={"name": "left"})
    job = client.job(job.id)
    until(lambda: job.get().raw["signals"]["unread"] == 0)
    client.submit("forgets", payload, unique={"key": key}, signal={"name": "go"})
    result_of(job)
    is_named = '"left" of the job\'s unique key went to a wait_for in a task' in str(log_of(job))
    assert is_named != is_awaited

"""The worker of tests/upgrades/programs_of_0_5_test.ts: programs that 0.5.0 ran rightly."""

# mypy: ignore-errors

import asyncio
import contextlib
import contextvars
import datetime
import queue
from unittest import mock

import pydantic

import orrery

tenant = contextvars.ContextVar("tenant", default=None)
hook_calls = queue.Queue()


async def fail_once(ctx, begun):
    if ctx.attempt == 1:
        await begun.wait()
        raise ConnectionError


async def import_beside_check(ctx, closed):
    begun = asyncio.Event()

    async def read():
        if ctx.attempt > 1:
            return 5
        begun.set()
        await closed.wait()
        await asyncio.sleep(0.5)
        return 0

    steps = ctx.step("import", read), ctx.step("check", fail_once, ctx, begun)
    return (await asyncio.gather(*steps))[0]


@orrery.handler("py.cleanup", strict=True)
async def cleanup(ctx, _):
    closed = asyncio.Event()
    try:
        return await import_beside_check(ctx, closed)
    finally:
        closed.set()


@orrery.handler("py.pipe", strict=True)
async def pipe(ctx, _):
    return await import_beside_check(ctx, asyncio.Event())


@orrery.handler("py.picky", strict=True)
async def picky(ctx, _):
    async def pay():
        return await asyncio.sleep(600 if ctx.attempt == 1 else 0, 5)

    return await ctx.step("pay", pay, retry={"on": ["BankDown"]})


@orrery.handler("py.scoped")
async def scoped(ctx, _):
    sessions = {}

    async def insert():
        await asyncio.sleep(0)
        sessions[asyncio.current_task()] = "row"
        tenant.set("acme")

    async def save():
        await ctx.step("save", insert)
        return [sessions.get(asyncio.current_task()), tenant.get()]

    async with asyncio.TaskGroup() as group:
        saving = group.create_task(save())
    return saving.result()


@orrery.handler("py.neighbour", grace="5m")
async def neighbour(ctx, _):
    """Returns the attempt that has sent the message. The step has a timeout of its own."""
    begun = asyncio.Event()

    async def send():
        begun.set()
        try:
            async with asyncio.timeout(2 if ctx.attempt == 1 else 0):
                await asyncio.sleep(600)
        except TimeoutError:
            return ctx.attempt

    async with asyncio.TaskGroup() as group:
        sending = group.create_task(ctx.step("send", send))
        group.create_task(ctx.step("check", fail_once, ctx, begun))
    return sending.result()


@orrery.handler("py.fallback", grace="5m")
async def fallback(ctx, _):
    """A timeout around a step doesn't swallow the cancellation of its group."""
    begun, fallbacks = asyncio.Event(), []

    async def slow():
        begun.set()
        await asyncio.sleep(600)

    async def branch():
        try:
            async with asyncio.timeout(3):
                await ctx.step("slow", slow)
        except TimeoutError:
            fallbacks.append(1)

    with contextlib.suppress(Exception):
        async with asyncio.TaskGroup() as group:
            group.create_task(branch())
            group.create_task(ctx.step("check", fail_once, ctx, begun))
    return fallbacks


class Telling(orrery.TaskBase):
    def on_success(self, retval, task_id, args, kwargs):
        hook_calls.put([args, kwargs])


@orrery.task("py.consume", base=Telling)
def consume(ids, opts):
    ids.clear()
    opts.pop("user")


@orrery.task("py.hooks")
def hooks():
    consume.delay([1, 2], opts={"user": 7})
    return repr(hook_calls.get())


@orrery.task("py.large")
def large():
    return "x" * 1_500_000


@orrery.task("py.once", delivery="at-most-once")
def once():
    if orrery.current_context().attempt == 1:
        raise ConnectionError
    return 5


class Event(pydantic.BaseModel):
    details: dict


@orrery.task("py.track")
def track(event: Event):
    return [type(event).__name__, dict(event)["details"]["day"]]


@orrery.task("py.unchecked")
def unchecked():
    return track.delay(Event(details={"day": datetime.date(2027, 1, 1)})).result()


@orrery.handler("py.attributes")
def attributes(ctx, _):
    ctx.tags, ctx.created_at, ctx.concurrency_key = 1, 2, 3
    return [ctx.tags, ctx.created_at, ctx.concurrency_key]


if __name__ == "__main__":
    handle = mock.Mock(spec=orrery.JobHandle)
    with mock.patch.object(orrery.Client, "submit", return_value=handle):
        assert large.delay() is handle
    orrery.configure_tasks(argument_checks="warn")
    handlers = [one for one in globals().values() if isinstance(one, orrery.Handler)]
    orrery.Worker(handlers, concurrency=20).run()

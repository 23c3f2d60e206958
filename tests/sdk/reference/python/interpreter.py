"""The worker in Python for the programs of ../rerun/program.ts. Its argument: `def` or `async`."""

import asyncio
import contextvars
import sys
import time
from collections.abc import Callable
from concurrent.futures import Future, ThreadPoolExecutor
from dataclasses import dataclass
from functools import partial
from typing import Any

from outside import ask

import orrery


def act(ctx: Any, asked: list[Any]) -> Future[Any]:
    return ask("act", place=ctx.job_id, key=asked)


def items_of(loop: str, value: int) -> list[str]:
    return [loop + letter for at, letter in enumerate("abc") if (value % 4 | 4) >> at & 1]


def in_threads(branches: list[Callable[[], int]]) -> int:
    with ThreadPoolExecutor(len(branches)) as pool:
        started = [pool.submit(contextvars.copy_context().run, one) for one in branches]
        return sum(one.result() for one in started)


@dataclass
class Interpreter:
    ctx: Any
    key: str = ""

    def asked(self, one: Any, value: int) -> list[Any]:
        return [one["name"], self.key, value, int(one.get("isCaught", False))]

    def options(self, one: Any) -> dict[str, str]:
        return ({"key": self.key} if self.key else {}) | (
            {"undo": "undo"} if one.get("hasUndo") else {}
        )

    def letter(self, one: Any, value: int) -> dict[str, Any]:
        return {
            "id": f"{one['name']}/{self.key}",
            "value": value if one["carries"] == "value" else 0,
            "time": time.time() if one["carries"] == "time" else 0,
        }

    def start(self, one: Any, value: int, prefix: str = "") -> Any:
        """Begins a wait, or the deadline of a race."""

        def begin(method: str, *args: Any, **more: Any) -> Any:
            return getattr(self.ctx, prefix + method)(
                *args, name=one["name"], **self.options(one), **more
            )

        if one["op"] == "call":
            return begin("call", "child", self.asked(one, value))
        if one["op"] == "each":
            return begin("call_each", "child", [self.asked(one, value)])
        if one.get("deadline") == "signal":
            return begin("wait_for", one["name"], timeout="1h")
        return begin("sleep", "1h" if one["op"] == "race" else "5ms")


class Blocking(Interpreter):
    def block(self, block: Any, value: int) -> int:
        for one in block:
            try:
                value = self.statement(one, value)
            except Exception:
                if not one.get("isCaught"):
                    raise
                value += 1
        return value

    def statement(self, one: Any, value: int) -> Any:
        ctx, body = self.ctx, one.get("body", [])
        match one["op"]:
            case "step":
                asked = self.asked(one, value)
                return ctx.step(
                    one["name"],
                    lambda: self.block(body, act(ctx, asked).result()),
                    **self.options(one),
                )
            case "call" | "each" | "sleep":
                return self.finish(one, self.start(one, value, "start_"), value)
            case "signal":
                return value + ctx.wait_for(one["name"])
            case "status":
                ctx.status(f"{one['name']} {value}")
            case "submit":
                ctx.submit(one["handler"], self.letter(one, value))
            case "if":
                return self.block(body if value % 2 else one["otherwise"], value)
            case "all":
                return in_threads([partial(self.block, part, value) for part in one["branches"]])
            case "items":
                items = [
                    partial(Blocking(ctx, key).block, body, value)
                    for key in items_of(one["name"], value)
                ]
                return in_threads([*items]) if one["isParallel"] else sum(item() for item in items)
            case "beside":
                task = self.start(one["task"], value, "start_")
                return self.block(body, value) + self.finish(one["task"], task, value)
            case "race":
                timer, racer = (self.start(part, value, "start_") for part in (one, body[0]))
                if ctx.first(racer, timer) is timer:
                    raise orrery.JobError("too slow", retryable=False)
                return racer.result()
        return value

    def finish(self, one: Any, started: Any, value: int) -> Any:
        outcome = started.result()
        if one["op"] == "each":
            return sum(child.result() for child in outcome)
        return value if outcome is None else outcome


class Awaiting(Interpreter):
    async def block(self, block: Any, value: int) -> int:
        for one in block:
            try:
                value = await self.statement(one, value)
            except Exception:
                if not one.get("isCaught"):
                    raise
                value += 1
        return value

    async def statement(self, one: Any, value: int) -> Any:
        ctx, body = self.ctx, one.get("body", [])
        match one["op"]:
            case "step":
                return await ctx.step(one["name"], self.work, one, value, **self.options(one))
            case "call":
                return await self.start(one, value)
            case "each":
                return sum([child.result() async for child in await self.start(one, value)])
            case "sleep":
                await self.start(one, value)
            case "signal":
                return value + await ctx.wait_for(one["name"])
            case "status":
                ctx.status(f"{one['name']} {value}")
            case "submit":
                await ctx.submit(one["handler"], self.letter(one, value))
            case "if":
                return await self.block(body if value % 2 else one["otherwise"], value)
            case "all" | "beside":
                parts = one.get("branches") or [[one["task"]], body]
                return sum(await asyncio.gather(*(self.block(part, value) for part in parts)))
            case "items":
                items = (
                    Awaiting(ctx, key).block(body, value) for key in items_of(one["name"], value)
                )
                return sum(
                    await asyncio.gather(*items)
                    if one["isParallel"]
                    else [await item for item in items]
                )
            case "race":
                return await self.race(one, value)
        return value

    async def work(self, one: Any, value: int) -> int:
        output = await asyncio.wrap_future(act(self.ctx, self.asked(one, value)))
        return await self.block(one.get("body", []), output)

    async def race(self, one: Any, value: int) -> int:
        timer = asyncio.create_task(self.start(one, value))
        racer = asyncio.create_task(self.block(one["body"], value))
        await asyncio.wait([racer, timer], return_when=asyncio.FIRST_COMPLETED)
        if not racer.done():
            raise orrery.JobError("too slow", retryable=False)
        if not one["staysAwaited"]:
            timer.cancel()
        return racer.result()


def run(ctx: Any, body: Any) -> int:
    try:
        return Blocking(ctx).block(body, 0)
    except Exception:
        ctx.status("error")
        raise


async def async_run(ctx: Any, body: Any) -> int:
    try:
        return await Awaiting(ctx).block(body, 0)
    except Exception:
        ctx.status("error")
        raise


def child(ctx: Any, asked: Any) -> Any:
    return act(ctx, asked).result()


def undo(ctx: Any, done: Any) -> None:
    act(ctx, ["undo", "", done]).result()


program = orrery.handler("program", strict=True)(async_run if sys.argv[1] == "async" else run)
orrery.Worker([program, orrery.handler(child), orrery.handler(undo)], concurrency=50).run()

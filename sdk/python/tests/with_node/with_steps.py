"""Workflows for `orrery-worker`, whose steps block or outlive their handlers."""

import asyncio
import contextlib
import os
import time
from pathlib import Path

import orrery


@orrery.handler(grace="1h")
def block(ctx: orrery.Context, gate: str) -> None:
    def wait() -> None:
        while not Path(gate).exists():
            time.sleep(0.01)

    ctx.step("block", wait, timeout="1ms")


@orrery.handler(retry={"base": "1ms"})
async def mail(ctx: orrery.AsyncContext, note: str) -> None:
    async def send(user: int) -> None:
        if user == 0 and ctx.attempt == 1:
            raise ConnectionError
        with Path(note).open("a") as file:
            file.write(str(user))
        await asyncio.sleep(0.05)

    await asyncio.gather(*(ctx.step("send", send, user, key=user) for user in range(3)))


@orrery.handler(grace="1ms")
def overrun(ctx: orrery.Context, _: None) -> int:
    with contextlib.suppress(orrery.StepTimeoutError):
        retry: orrery.Retry = {"attempts": 2, "base": "1ms"}
        ctx.step("sleep", lambda: time.sleep(600), timeout="1ms", retry=retry)
    return os.getpid()


@orrery.handler(grace="1ms")
async def overrun_in_loop(ctx: orrery.AsyncContext, _: None) -> int:
    async def sleep() -> None:
        time.sleep(600)

    with contextlib.suppress(orrery.StepTimeoutError):
        await ctx.step("sleep", sleep, timeout="500ms")
    return os.getpid()


@orrery.handler(grace="1ms", retry={"attempts": 1})
def resist(ctx: orrery.Context, _: None) -> None:
    def sleep() -> None:
        while True:
            with contextlib.suppress(orrery.Stopped):
                time.sleep(600)

    ctx.step("sleep", sleep, timeout="1ms")


@orrery.handler(retry={"base": "1ms"})
def answer(ctx: orrery.Context, gate: str) -> None:
    def reply() -> None:
        ctx.emit("first")
        ctx.emit(ctx.attempt)
        while not Path(gate).exists():
            time.sleep(0.01)
        if ctx.attempt == 1:
            os._exit(1)

    ctx.step("reply", reply)

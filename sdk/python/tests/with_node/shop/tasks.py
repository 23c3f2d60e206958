import asyncio
import contextlib
import ctypes
import multiprocessing
import os
import re
import subprocess
import sys
import time
from pathlib import Path
from typing import Any

import orrery

ONCE: orrery.Retry = {"attempts": 1}


@orrery.task
def process_id() -> int:
    return os.getpid()


@orrery.task
async def loop_id() -> tuple[int, int]:
    return os.getpid(), id(asyncio.get_running_loop())


@orrery.task(retry=ONCE, grace="100ms")
def wait_at(gate: str) -> str:
    """Says that it runs, and goes on when the file exists."""
    Path(f"{gate}.{os.getpid()}").touch()
    while not Path(gate).exists():
        time.sleep(0.01)
    return "passed"


@orrery.task(retry=ONCE, timeout="1s", grace="500ms")
def spin(note: str, holding_the_lock: bool) -> None:
    helper = subprocess.Popen([sys.executable, "-S", "-c", "import time; time.sleep(600)"])
    Path(note).write_text(f"{os.getpid()} {helper.pid}")
    while True:
        if holding_the_lock:
            re.match("(a+)+$", "a" * 80 + "b")


@orrery.task(retry={"attempts": 2, "base": "1ms"})
def crash(how: str) -> None:
    if how == "segfault":
        ctypes.string_at(0)
    if how == "beside a fork" and os.fork() == 0:
        time.sleep(600)
    os._exit(3)


@orrery.task(retry=ONCE)
def decline(card: str) -> None:
    raise ValueError(f"{card} was declined")


@orrery.task(retry=ONCE)
def use_pools(method: str) -> list[int | None]:
    context: Any = multiprocessing.get_context(method)
    with context.Pool(2) as pool:
        pool.map_async(time.sleep, [600] * 4)
    sleepers = [context.Process(target=time.sleep, args=[600]) for _ in range(3)]
    for sleeper in sleepers:
        sleeper.start()
        sleeper.terminate()
        sleeper.join()
    return [sleeper.exitcode for sleeper in sleepers]


class Sms:
    @staticmethod
    @orrery.task
    def process_id() -> str:
        return "sms"


@orrery.task(retry=ONCE)
def use_the_loop() -> int:
    with contextlib.closing(asyncio.get_event_loop()) as loop:
        return loop.run_until_complete(asyncio.sleep(0, 7))


@orrery.task(retry=ONCE)
def delegate() -> str:
    return process_id.delay().id


@orrery.handler("shop.order")
def order(ctx: orrery.Context, cents: int) -> list[object]:
    charged = ctx.step("charge", lambda: cents)
    ctx.log("charged", charged)
    approval = ctx.wait_for("approval")
    return [charged, approval, ctx.call(process_id, process_id.payload()) > 0]

"""Runs the programs in Python: as a worker of the node at `ORRERY_URL`, or else as the reference.

The reference finds the `orrery` of the folder `plain`.
"""

import asyncio
import inspect
import os
import threading
from typing import Any

import programs
from outside import ask

import orrery


def run(ctx: Any, payload: Any) -> Any:
    return getattr(programs, payload["run"])(ctx, [payload["at"], sorted(payload.get("tags", []))])


async def async_run(ctx: Any, payload: Any) -> Any:
    return await run(ctx, payload)


def undo(ctx: Any, done: Any) -> None:
    ask("undo", place=done[0] if isinstance(done, list) else done).result()


def work() -> None:
    function = async_run if programs.IS_ASYNC else run
    retry: Any = {"attempts": 2, "base": "2ms"}
    handlers = [orrery.handler(name, retry=retry)(function) for name in ("run", "limited")]
    orrery.Worker([*handlers, orrery.handler(undo)], concurrency=50, lease="3s").run()


def run_plainly(program: str) -> None:
    context = orrery.AsyncContext if programs.IS_ASYNC else orrery.Context
    try:
        value = context(program, run, ask).call("run", {"run": program, "at": []})
        ask("end", place=program, value=asyncio.run(value) if inspect.iscoroutine(value) else value)
    except Exception as error:
        ask("end", place=program, error=str(error))


if "ORRERY_URL" in os.environ:
    work()
else:
    while True:
        threading.Thread(target=run_plainly, args=[ask("next").result()]).start()

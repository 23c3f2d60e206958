"""What no public call of asyncio tells. Where its internals differ, the answers are false."""

import asyncio
from collections.abc import Collection
from typing import Any


def is_in_task_group(task: "asyncio.Task[Any] | None") -> bool:
    if task is None:
        return False
    names = (getattr(one, "__qualname__", None) for one in _callbacks_of(task))
    return "TaskGroup._on_task_done" in names


def forgotten_tasks(main: "asyncio.Task[Any] | None") -> list[object]:
    """The running task and those that await it. Empty if `main` or anything else awaits them."""
    tasks: list[object] = [asyncio.current_task()]
    for task in tasks:
        if task is main or not isinstance(task, asyncio.Task) or not hasattr(task, "_callbacks"):
            return []
        waiters = [getattr(one, "__self__", None) for one in _callbacks_of(task)]
        tasks.extend(one for one in waiters if one not in tasks)
    return tasks


def has_timeout(loop: asyncio.AbstractEventLoop, tasks: Collection["asyncio.Task[Any]"]) -> bool:
    """Whether `asyncio.timeout`, `wait_for` or `wait` limits the time of one of these tasks."""
    timers = [timer for timer in getattr(loop, "_scheduled", ()) if not timer.cancelled()]
    if not timers:
        return False
    # Before Python 3.12, `wait_for` runs what it awaits in a task, whose end releases a future.
    callbacks = (one for task in tasks for one in _callbacks_of(task))
    futures = {id(argument) for one in callbacks for argument in getattr(one, "args", ())}
    futures |= {id(getattr(task, "_fut_waiter", task)) for task in tasks}
    for timer in timers:
        name = getattr(timer._callback, "__qualname__", "")
        if name == "Timeout._on_timeout" and timer._callback.__self__._task in tasks:
            return True
        if name == "_release_waiter" and id(timer._args[0]) in futures:
            return True
    return False


def _callbacks_of(task: object) -> list[object]:
    return [callback for callback, _ in getattr(task, "_callbacks", None) or ()]

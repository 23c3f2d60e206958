"""What no public call of asyncio tells. Where its internals differ, the answers are false."""

import asyncio
import contextlib
from collections.abc import Collection
from typing import Any


def is_in_task_group(task: asyncio.Task[Any] | None) -> bool:
    if task is None:
        return False
    names = (getattr(one, "__qualname__", None) for one in _callbacks_of(task))
    return "TaskGroup._on_task_done" in names


def forgotten_tasks(main: asyncio.Task[Any] | None) -> list[object]:
    """The running task, and the tasks and futures that await it. Empty if `main` may await it."""
    futures = awaiting_futures()
    is_known = all(hasattr(future, "_callbacks") for future in futures)
    return futures if is_known and main not in futures else []


def awaiting_futures() -> list[object]:
    """The running task, and the tasks and futures that await it; None for an unknown one."""
    futures: list[object] = [asyncio.current_task()]
    for future in futures:
        waiters = [one for callback in _callbacks_of(future) for one in _woken_by(callback)]
        futures.extend(one for one in waiters if one not in futures)
    return futures


def _woken_by(callback: object) -> list[object]:
    """The tasks and futures to which a callback passes a result; None for an unknown one."""
    owner = getattr(callback, "__self__", None)
    if isinstance(owner, asyncio.Task):
        return [owner]
    if hasattr(owner, "_parent_task"):  # A TaskGroup.
        return [getattr(owner, "_parent_task", None)]
    held = [getattr(owner, "_done", None), *getattr(callback, "args", ())]
    for cell in getattr(callback, "__closure__", None) or ():
        with contextlib.suppress(ValueError):  # The cell is empty.
            held.append(cell.cell_contents)
    woken: list[object] = []
    for one in held:
        if isinstance(one, asyncio.Queue):  # `as_completed` keeps results for a later reader.
            woken += getattr(one, "_getters", None) or [None]
        elif isinstance(one, asyncio.Future) and not isinstance(one, asyncio.Task):
            woken.append(one)
    return woken


def has_timeout(loop: asyncio.AbstractEventLoop, tasks: Collection[asyncio.Task[Any]]) -> bool:
    """Whether `asyncio.timeout`, `wait_for` or `wait` limits the time of one of these tasks."""
    timers = [timer for timer in getattr(loop, "_scheduled", ()) if not timer.cancelled()]
    if not timers:
        return False
    futures = {id(getattr(task, "_fut_waiter", task)) for task in tasks}
    for timer in timers:
        name = getattr(timer._callback, "__qualname__", "")
        if name == "Timeout._on_timeout" and timer._callback.__self__._task in tasks:
            return True
        if name == "_release_waiter" and id(timer._args[0]) in futures:
            return True
    return False


def _callbacks_of(task: object) -> list[object]:
    return [callback for callback, _ in getattr(task, "_callbacks", None) or ()]

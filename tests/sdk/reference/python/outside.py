"""What programs in Python call. They reach the world through the standard streams."""

import asyncio
import itertools
import json
import os
import random
import sys
import threading
from collections import defaultdict
from collections.abc import AsyncIterator, Awaitable, Callable, Coroutine, Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import contextmanager
from datetime import timedelta
from typing import Any

import orrery

POOL = ThreadPoolExecutor(200)
REFUSED = 429
PERMITS = 2
LINGER_S = 0.04

_ids = itertools.count()
_open: dict[int, Future[Any]] = {}


class BankError(Exception):
    def __init__(self, message: str, status: int) -> None:
        super().__init__(message)
        self.status = status
        self.response = {"data": {"status": status}}


class Declined(BankError):
    pass


class OtherBank:
    class Declined(BankError):
        pass


_CLASSES = {402: Declined, 403: OtherBank.Declined, 503: BankError}


def ask(op: str, **question: object) -> Future[Any]:
    number = next(_ids)
    future = _open[number] = Future()
    future.set_running_or_notify_cancel()
    with _output:
        print(json.dumps({"id": number, "op": op, **question}), flush=True)
    return future


def _read_answers() -> None:
    # With a file of its own, because Python can't exit while a thread reads `sys.stdin`.
    for line in os.fdopen(os.dup(sys.stdin.fileno())):
        answer = json.loads(line)
        future = _open.pop(answer["id"])
        if "error" not in answer:
            future.set_result(answer.get("value"))
        elif status := answer.get("status"):
            future.set_exception(_CLASSES[status](answer["error"], status))
        elif answer["isPermanent"]:
            future.set_exception(orrery.JobError(answer["error"], retryable=False))
        else:
            future.set_exception(ConnectionError(answer["error"]))
    os._exit(0)


_output = threading.Lock()
threading.Thread(target=_read_answers, daemon=True).start()


def ms(count: float) -> timedelta:
    return timedelta(milliseconds=count)


def act(place: str, *key: object) -> Any:
    return ask("act", place=place, key=key).result()


async def async_act(place: str, *key: object) -> Any:
    return await asyncio.wrap_future(ask("act", place=place, key=key))


def act_or_postpone(ctx: Any, what: str, place: str, *key: object) -> Any:
    return _or_postpone(ctx, what, act(place, *key))


async def async_act_or_postpone(ctx: Any, what: str, place: str, *key: object) -> Any:
    return _or_postpone(ctx, what, await async_act(place, *key))


def _or_postpone(ctx: Any, what: str, value: object) -> object:
    if value == REFUSED:
        ctx.postpone("20ms", pause=None if what == "job" else what)
    return value


def is_busy(facts: list[str], place: str, *key: object) -> bool:
    """True for the first attempt that asks. Without facts, it is always true."""
    if (value := joined(place, *key)) in facts:
        return False
    ask("note", place=place, value=value)
    return True


def takes_new_way(facts: list[str], place: str, patched: Callable[[], bool] = lambda: True) -> bool:
    is_edited = "edited" in facts
    is_new = is_edited and patched()
    ask("way", place=place, isEdited=is_edited, isNew=is_new)
    return is_new


def joined(*parts: object) -> str:
    return "/".join(map(str, parts))


def shuffled(*items: str) -> list[str]:
    return random.sample(items, len(items))


def turned(facts: list[str], place: str, *items: str) -> tuple[str, ...]:
    return items if is_busy(facts, place) else items[::-1]


def has_continued(at: object) -> bool:
    return "next" in json.dumps(at)


def saw(value: int, place: str, *key: object) -> None:
    ask("saw", place=place, key=key, value=value)


def jobs(run: str, count: int, *key: object) -> list[object]:
    return [{"run": run, "at": [key, row]} for row in range(count)]


def cursor(run: str, place: str, *key: object) -> Iterator[object]:
    yield from jobs(run, ask("rows", place=place, key=key).result(), key)


async def async_cursor(run: str, place: str, *key: object) -> AsyncIterator[object]:
    for job in jobs(run, await asyncio.wrap_future(ask("rows", place=place, key=key)), key):
        yield job


def close(batch: Any, place: str, *key: object) -> list[object]:
    """Reads the outcomes of a fan-out, and acts."""
    outcomes = [_outcome_of(child) for child in batch]
    act(place, key)
    return outcomes


async def async_close(batch: Any, place: str, *key: object) -> list[object]:
    outcomes = [_outcome_of(child) async for child in batch]
    await async_act(place, key)
    return outcomes


def _outcome_of(child: Any) -> object:
    return child.result() if child.state == "completed" else child.state


def in_threads(functions: list[Callable[..., object]], *arguments: object) -> list[object]:
    with ThreadPoolExecutor() as pool:
        futures = [pool.submit(function, *arguments) for function in functions]
    return [future.result() for future in futures]


async def in_task_group(*branches: Coroutine[Any, Any, object]) -> list[object]:
    async with asyncio.TaskGroup() as group:
        tasks = [group.create_task(branch) for branch in branches]
    return [task.result() for task in tasks]


async def settled(*branches: Awaitable[Any]) -> list[object]:
    results = await asyncio.gather(*branches, return_exceptions=True)
    for result in results:
        if isinstance(result, BaseException):
            raise result
    return results


_limiters: dict[int, threading.Semaphore] = defaultdict(lambda: threading.Semaphore(PERMITS))
_async_limiters: dict[object, asyncio.Semaphore] = defaultdict(lambda: asyncio.Semaphore(PERMITS))


@contextmanager
def _holding(place: str, release: Callable[[], object]) -> Iterator[None]:
    """Gives a permit back at its end. The world takes one back that is lost."""
    permit, once = next(_ids), threading.Lock()
    held = ask("hold", place=place, permit=permit)
    held.add_done_callback(lambda _: once.acquire(blocking=False) and release())
    try:
        yield
    finally:
        ask("free", place=place, permit=permit)
        if once.acquire(blocking=False):
            release()


def limited(place: str, number: int, branch: Callable[..., object]) -> Callable[..., object]:
    with _output:
        limiter = _limiters[number]

    def run(*arguments: object) -> object:
        limiter.acquire()
        with _holding(place, limiter.release):
            return branch(*arguments)

    return run


def async_limited(place: str, number: int, branch: Callable[..., Any]) -> Callable[..., Any]:
    loop = asyncio.get_running_loop()
    limiter = _async_limiters[loop, number]

    async def run(*arguments: object) -> object:
        await limiter.acquire()
        with _holding(place, lambda: loop.call_soon_threadsafe(limiter.release)):
            return await branch(*arguments)

    return run


async def first_of(tasks: list[asyncio.Future[Any]]) -> asyncio.Future[Any]:
    done, _ = await asyncio.wait(tasks, return_when=asyncio.FIRST_COMPLETED)
    return min(done, key=tasks.index)


async def race(*racers: Awaitable[Any]) -> Any:
    """Cancels the losers, as the manual advises."""
    tasks = [asyncio.ensure_future(racer) for racer in racers]
    try:
        return (await first_of(tasks)).result()
    finally:
        for task in tasks:
            task.cancel()


async def through(awaitable: Awaitable[Any]) -> Any:
    return await awaitable

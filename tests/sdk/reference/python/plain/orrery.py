"""Stands in for the package in the reference. It stores nothing, and never suspends or retries."""

import asyncio
import inspect
import json
import time
from collections.abc import AsyncIterable, AsyncIterator, Callable, Iterable
from concurrent import futures
from dataclasses import dataclass, field
from datetime import timedelta
from typing import Any

# Programs give a text only for a time that never passes.
Duration = timedelta | str


class JobError(Exception):
    def __init__(self, message: str, *, retryable: bool = True) -> None:
        super().__init__(message)


class SignalTimeoutError(Exception):
    pass


@dataclass
class Child:
    state: str
    value: object = None

    def result(self) -> object:
        return self.value


class FanOut(list[Child]):
    @property
    def total(self) -> int:
        return len(self)

    @property
    def failed(self) -> int:
        return sum(child.state != "completed" for child in self)

    def skips(self, options: dict[str, Any]) -> bool:
        """Adds a skipped item if too many have failed."""
        if is_stopped := "max_failures" in options and self.failed >= options["max_failures"]:
            self.append(Child("cancelled"))
        return bool(is_stopped)

    async def __aiter__(self) -> AsyncIterator[Child]:
        for child in self:
            yield child


@dataclass
class _Continued:
    payload: object


@dataclass
class _Base:
    program: str
    run: Callable[[Any, Any], Any]
    ask: Callable[..., futures.Future[Any]]
    last_checkpoint = None
    cursor = None
    _undoable: list[object] = field(default_factory=list)

    def continue_as_new(self, payload: object) -> object:
        return _Continued(payload)

    def current_step(self) -> object:
        return self

    def postpone(self, when: Duration) -> None:
        pass

    def patched(self, name: str) -> bool:
        return True

    def _result_of(self, value: object, options: dict[str, object]) -> Any:
        if "undo" in options:
            self._undoable.append(value[0] if isinstance(value, list) else value)
        return _as_json(value)

    def _undo(self) -> None:
        for done in self._undoable[::-1]:
            self.ask("undo", place=done).result()

    def _take(self, signal: str) -> futures.Future[Any]:
        """A program causes each signal before the wait that is to get it."""
        return self.ask("take", place=f"{self.program}.{signal}")

    def _slept(self, when: timedelta) -> futures.Future[Any]:
        return self.ask("slept", place=self.program, value=when / timedelta(milliseconds=1))


class Context(_Base):
    def step(self, name: str, work: Callable[..., Any], *args: object, **options: Any) -> Any:
        return self._result_of(work(*args), options)

    def checkpoint(self, value: object) -> None:
        pass

    save_cursor = checkpoint

    def submit(self, handler: str, payload: object) -> None:
        self.ask("submitted", place=self.program, value=payload)

    def sleep(self, when: timedelta, **options: Any) -> None:
        time.sleep(max(0, when.total_seconds()))
        self._slept(when).result()

    def wait_for(self, signal: str, timeout: Duration = "for ever", **_: object) -> Any:
        return self.start_wait_for(signal, timeout).result()

    def call(self, handler: str, payload: object, **options: Any) -> Any:
        ctx = Context(self.program, self.run, self.ask)
        try:
            result = self.run(ctx, _as_json(payload))
        except Exception:
            ctx._undo()
            raise
        if not isinstance(result, _Continued):
            return self._result_of(result, options)
        self.ask("continued", place=self.program)
        return self.call(handler, result.payload)

    def call_each(self, handler: str, items: Iterable[object], **options: Any) -> FanOut:
        batch = FanOut()
        for item in items:
            if batch.skips(options):
                continue
            try:
                batch.append(Child("completed", self.call(handler, item)))
            except Exception:
                batch.append(Child("failed"))
        return batch

    def start_sleep(self, when: Duration, **options: Any) -> futures.Future[Any]:
        return futures.Future() if isinstance(when, str) else _THREADS.submit(self.sleep, when)

    def start_wait_for(
        self, signal: str, timeout: Duration = "for ever", **_: object
    ) -> futures.Future[Any]:
        future: futures.Future[Any] = futures.Future()
        if (body := self._take(signal).result()) is not None:
            future.set_result(body)
        elif isinstance(timeout, timedelta):
            future.set_exception(SignalTimeoutError())
        return future

    def start_call(self, handler: str, payload: object, **options: Any) -> futures.Future[Any]:
        return _THREADS.submit(self.call, handler, payload, **options)

    def first(self, *pending: futures.Future[Any]) -> futures.Future[Any]:
        return futures.wait(pending, return_when=futures.FIRST_COMPLETED).done.pop()


class AsyncContext(_Base):
    async def step(self, name: str, work: Callable[..., Any], *args: object, **options: Any) -> Any:
        result = work(*args)
        return self._result_of(await result if inspect.isawaitable(result) else result, options)

    async def checkpoint(self, value: object) -> None:
        pass

    save_cursor = checkpoint

    async def submit(self, handler: str, payload: object) -> None:
        self.ask("submitted", place=self.program, value=payload)

    async def sleep(self, when: Duration, **options: Any) -> None:
        if isinstance(when, str):
            await asyncio.Future()
        else:
            await asyncio.sleep(when.total_seconds())
            await asyncio.wrap_future(self._slept(when))

    async def wait_for(self, signal: str, timeout: Duration = "for ever", **_: object) -> Any:
        if (body := await asyncio.wrap_future(self._take(signal))) is not None:
            return body
        if isinstance(timeout, str):
            await asyncio.Future()
        raise SignalTimeoutError

    async def call(self, handler: str, payload: object, **options: Any) -> Any:
        ctx = AsyncContext(self.program, self.run, self.ask)
        try:
            result = await self.run(ctx, _as_json(payload))
        except Exception:
            ctx._undo()
            raise
        if not isinstance(result, _Continued):
            return self._result_of(result, options)
        self.ask("continued", place=self.program)
        return await self.call(handler, result.payload)

    async def call_each(
        self, handler: str, items: Iterable[object] | AsyncIterable[object], **options: Any
    ) -> FanOut:
        batch = FanOut()
        for item in [one async for one in items] if isinstance(items, AsyncIterable) else items:
            if batch.skips(options):
                continue
            try:
                batch.append(Child("completed", await self.call(handler, item)))
            except Exception:
                batch.append(Child("failed"))
        return batch


_THREADS = futures.ThreadPoolExecutor(1000)


def _as_json(value: object) -> Any:
    return json.loads(json.dumps(value, default=list))

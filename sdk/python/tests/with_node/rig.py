"""Runs a test's function as a job: on the node at `ORRERY_URL` and a worker, or on a test node."""

import threading
import time
import uuid
from collections.abc import Callable, Coroutine, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from typing import Any

import orrery
from orrery.testing import TestNode

HANGS_AFTER_SECONDS = 60
QUICKLY: orrery.Retry = {"attempts": 3, "backoff": "fixed", "base": "1ms"}

Function = Callable[[orrery.AsyncContext, Any], Coroutine[Any, Any, Any]]


class Effects(list[Any]):
    """What the functions of a test's steps have done."""

    def do(self, effect: Any, fails: int = 0) -> Any:
        """Raises the first `fails` times."""
        self.append(effect)
        if self.count(effect) <= fails:
            raise ConnectionError(f"{effect} failed")
        return effect


class Events(orrery.Middleware):
    def __init__(self) -> None:
        self.by_job: dict[str, list[str]] = {}

    def on_completed(self, ctx: orrery.BaseContext, result: Any) -> None:
        self.by_job.setdefault(ctx.job_id, []).append("completed")

    def on_retry(self, ctx: orrery.BaseContext, error: BaseException) -> None:
        self.by_job.setdefault(ctx.job_id, []).append("retry")

    def on_failed(self, ctx: orrery.BaseContext, error: BaseException) -> None:
        self.by_job.setdefault(ctx.job_id, []).append("failed")


class _Awaitable:
    """Lets a function that is written with `async def` use the context of a `def` handler."""

    def __init__(self, ctx: orrery.Context) -> None:
        self._ctx = ctx

    def __getattr__(self, name: str) -> Any:
        member = getattr(self._ctx, name)

        async def call(*args: object, **kwargs: object) -> object:
            return member(*args, **kwargs)

        awaited = ("step", "checkpoint", "submit", "sleep", "wait_for", "call", "call_each")
        return call if name in awaited else member


def _act(ctx: orrery.Context, what: Any) -> Any:
    """A child that fails, waits for a signal, or returns its payload."""
    if what == "fail":
        raise orrery.JobError("no", name="Declined", retryable=False)
    return ctx.wait_for("go") if what == "wait" else what


class Rig:
    def __init__(self) -> None:
        self.client = orrery.Client()
        self.effects = Effects()
        self.kind = "def"
        """The kind of handler that `start` uses: `def` or `async`."""
        self._functions: dict[str, Callable[..., Any]] = {}
        handlers: dict[str, Any] = {
            "plain": lambda ctx, payload: self._functions[ctx.job_id](ctx, payload),
            "def": self._run_as_def,
            "async": self._run_as_async,
            "act": _act,
            "record": lambda _, payload: self.effects.do(["recorded", payload]),
        }
        self.handlers = [orrery.handler(name, grace="1m")(one) for name, one in handlers.items()]
        self.events = Events()
        self.worker = orrery.Worker(self.handlers, concurrency=1, middleware=[self.events])

    def start(
        self, function: Function, payload: object = None, **options: Any
    ) -> orrery.JobHandle[Any]:
        return self._submit(self.kind, function, payload, **options)

    def start_async(self, function: Function, **options: Any) -> orrery.JobHandle[Any]:
        return self._submit("async", function, None, **options)

    def start_def(
        self, function: Callable[[orrery.Context, Any], Any], **options: Any
    ) -> orrery.JobHandle[Any]:
        return self._submit("plain", function, None, **options)

    def restart_worker(self) -> None:
        self.worker.stop()
        self.worker.start()

    def _submit(
        self, name: str, function: Any, payload: object, **options: Any
    ) -> orrery.JobHandle[Any]:
        job_id = uuid.uuid4().hex
        self._functions[job_id] = function
        options.setdefault("retry", QUICKLY)
        return self.client.submit(name, payload, id=job_id, **options)

    async def _run_as_async(self, ctx: orrery.AsyncContext, payload: Any) -> Any:
        return await self._functions[ctx.job_id](ctx, payload)

    def _run_as_def(self, ctx: orrery.Context, payload: Any) -> Any:
        try:
            self._functions[ctx.job_id](_Awaitable(ctx), payload).send(None)
        except StopIteration as end:
            return end.value
        raise AssertionError("the function needs an event loop")


class TestNodeRig(Rig):
    """Its jobs run in another thread, on a clock that moves steadily, as on a real node."""

    __test__ = False

    def __init__(self) -> None:
        super().__init__()
        # A real node has this one built in, and refuses a worker that declares it.
        self.handlers.append(orrery.handler("echo", grace="1m")(lambda _, payload: payload))
        self.node = TestNode(handlers=self.handlers, middleware=[self.events], raise_failures=False)
        self.client = self.node.client

    @contextmanager
    def running(self) -> Iterator[None]:
        stop = threading.Event()

        def tick() -> None:
            while not stop.wait(0.001):
                self.node.advance("1ms")

        with ThreadPoolExecutor() as threads:
            ticking = threads.submit(tick)
            try:
                yield
            finally:
                stop.set()
        ticking.result()

    def restart_worker(self) -> None:
        """Its attempts share nothing that a restart would clear."""


def until(condition: Callable[[], object]) -> None:
    """The longer it has waited, the less often it asks."""
    began = time.monotonic()
    while not condition():
        waited = time.monotonic() - began
        assert waited < HANGS_AFTER_SECONDS, "the condition was never met"
        time.sleep(min(0.01 + waited / 5, 0.25))


def until_waiting(job: orrery.JobHandle[Any], name: str) -> None:
    def is_waiting() -> bool:
        now = job.get()
        assert not now.finished, now.error
        waits = now.raw.get("waitingFor") or ()
        return now.state == "scheduled" and any(wait["name"] == name for wait in waits)

    until(is_waiting)


def result_of(job: orrery.JobHandle[Any]) -> Any:
    return job.result(HANGS_AFTER_SECONDS)


def failure_of(job: orrery.JobHandle[Any]) -> tuple[int, str]:
    """The number of its last attempt, and its error."""
    ended = job.wait(HANGS_AFTER_SECONDS)
    assert ended.error is not None, ended.result
    assert ended.state == "failed"
    return ended.attempt, f"{ended.error['name']}: {ended.error['message']}"


def mismatch_of(job: orrery.JobHandle[Any], cancels: bool = True) -> tuple[str | None, str]:
    """Its change and message. A real node holds the job, and a test node fails it."""

    def is_mismatched() -> bool:
        now = job.get()
        error.update(now.error or {})
        assert error.get("name") == "ReplayMismatchError" or not now.finished, now
        return error.get("name") == "ReplayMismatchError"

    error: dict[str, Any] = {}
    until(is_mismatched)
    if cancels and not job.get().finished:
        job.cancel()
    return error.get("details", {}).get("change"), error["message"]


def log_of(job: orrery.JobHandle[Any]) -> str:
    return "\n".join(job.logs())

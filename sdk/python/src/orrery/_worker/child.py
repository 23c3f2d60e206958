"""A child process of a worker: runs one attempt at a time, and reports through the worker.

Messages are tuples, whose first item says what they are.

| from the worker            | meaning                                                     |
| -------------------------- | ----------------------------------------------------------- |
| `run`, data                | the next attempt                                            |
| `stop`, token, report      | it must stop                                                |
| `verdict`, number, verdict | of one of its reports                                       |
| `adopt`, data, end, errors | an attempt of a child that has died, to be announced next   |
| `announce`, end, verdict   | the end that the node was given, and its verdict            |
| `exit`                     | no attempt follows                                          |

| from the child             | meaning                                                     |
| -------------------------- | ----------------------------------------------------------- |
| `ready`                    | it has started, or has announced an end                     |
| `begun`                    | it has the attempt                                          |
| `report`, number, fields   | with a number if it waits for the verdict                   |
| `starts`, tries            | the tries of steps that have begun and aren't stored        |
| `timed`, step              | the running step whose timeout comes first, or `None`       |
| `stopping`, report, stack  | the grace period begins; the stack is that of a time-out    |
| `end`, fields, has_news    | without news it is ready at once, and expects no `announce` |
"""

import asyncio
import contextlib
import contextvars
import functools
import itertools
import logging
import os
import queue
import socket
import threading
import time
import traceback
from collections.abc import Awaitable, Mapping
from concurrent.futures import Future
from multiprocessing.connection import Connection
from typing import Any

from .._handler.attempt import Attempt
from .._handler.definition import Handler
from .._handler.events import announce, has_news
from .._handler.hooks import Hooks
from .._handler.invoke import run_async, run_def
from .._handler.step_history import Step
from .._protocol.outbox import Report, Verdict
from .forker import flush_output, kill
from .step_timeouts import TimedStep, accept_interruptions

logger = logging.getLogger("orrery")

Message = tuple[Any, ...]

_WATCH_SECONDS = 0.5


class Child:
    """The host of the attempts in this process. Handlers run in its main thread."""

    def __init__(
        self,
        link: socket.socket,
        handlers: Mapping[str, Handler[Any, Any]],
        hooks: Hooks,
    ) -> None:
        self.lock = threading.RLock()
        link.setblocking(True)  # The application may have set a default timeout.
        self._worker = Connection(link.detach())
        self._handlers = handlers
        self._hooks = hooks
        self._attempt: Attempt | None = None
        self._orders: queue.SimpleQueue[Message] = queue.SimpleQueue()
        self._numbers = itertools.count(1)
        self._verdicts: dict[int, Future[Verdict]] = {}
        self._loop: asyncio.AbstractEventLoop | None = None
        # Otherwise a process that a job forks would hide this one's death from the worker.
        os.register_at_fork(after_in_child=self._worker.close)

    def serve(self) -> None:
        threading.Thread(target=self._listen, name="orrery-orders", daemon=True).start()
        threading.Thread(target=self._watch, name="orrery-steps", daemon=True).start()
        accept_interruptions()
        self._event_loop()
        try:
            for start in self._hooks.on_process_start:
                start()
        except Exception:
            logger.exception("A child process can't start, because on_process_start failed")
        else:
            self._send("ready")
            self._obey()
        for stop in reversed(self._hooks.on_process_stop):
            try:
                stop()
            except Exception:
                logger.exception("on_process_stop failed")
        logging.shutdown()

    # Attempts call these three with the lock held.

    def report(self, report: Report) -> None:
        number = None
        if report.verdict is not None:
            number = next(self._numbers)
            self._verdicts[number] = report.verdict
        self._send_starts()
        self._send("report", number, report.fields)

    def end(self, attempt: Attempt, fields: dict[str, Any]) -> None:
        flush_output()
        self._send_starts()
        self._send("end", fields, has_news(attempt, {}))

    def set_deadline(self, attempt: Attempt, deadline: float) -> None:
        assert attempt.stop_report is not None  # The worker keeps the time of its timeouts.
        stack = traceback.format_tb(attempt.error.__traceback__) if attempt.error else []
        self._send_starts()
        self._send("stopping", attempt.with_rerun(attempt.stop_report), "".join(stack))

    def _send(self, *message: object) -> None:
        with self.lock, contextlib.suppress(OSError):  # The listener notices a dead worker.
            self._worker.send(message)

    def _send_starts(self) -> None:
        if self._attempt is not None and (tries := self._attempt.starts.take_for_reports()):
            self._send("starts", tries)

    def _send_timed(self, attempt: Attempt, steps: list[Step]) -> None:
        """At once, because the step may hold the interpreter's lock from now on."""
        if not attempt.end_report:
            self._send("timed", TimedStep.first_of(steps))

    def _watch(self) -> None:
        while True:
            time.sleep(_WATCH_SECONDS)
            with self.lock:
                attempt = self._attempt
                if attempt is not None and attempt.has_begun and not attempt.end_report:
                    attempt.watch_steps()
                    self._send_starts()

    def _obey(self) -> None:
        while (order := self._orders.get())[0] != "exit":
            kind, attempt, *details = order
            if kind == "run":
                contextvars.Context().run(self._run, attempt)
            else:
                end, verdict = details
                if end != attempt.end_report:  # The node has refused the attempt's own.
                    verdict = {"error": end.get("error"), **verdict}
                announce(attempt, verdict, self._wait_for)
                flush_output()
                self._send("ready")

    def _run(self, attempt: Attempt) -> None:
        self._send("begun")
        attempt.on_timed_steps = functools.partial(self._send_timed, attempt)
        if attempt.handler.is_async:
            self._wait_for(run_async(attempt))
        else:
            self._event_loop()  # For `asyncio.get_event_loop().run_until_complete`.
            run_def(attempt)

    def _wait_for(self, awaitable: Awaitable[object]) -> None:
        self._event_loop().run_until_complete(awaitable)

    def _event_loop(self) -> asyncio.AbstractEventLoop:
        """All attempts use one loop, because connection pools belong to the one that made them."""
        if self._loop is None or self._loop.is_closed():
            self._loop = asyncio.new_event_loop()
        asyncio.set_event_loop(self._loop)
        return self._loop

    def _listen(self) -> None:
        with contextlib.suppress(EOFError, OSError):
            while True:
                self._receive(*self._worker.recv())
        kill(os.getpid())  # The worker has died, and its jobs will run elsewhere.

    def _receive(self, kind: str, *details: Any) -> None:
        if kind == "verdict":
            number, verdict = details
            with self.lock:
                self._verdicts.pop(number).set_result(verdict)
        elif kind == "stop":
            token, report = details
            if self._attempt is not None and self._attempt.token == token:
                self._attempt.stop(report)
        elif kind in ("run", "adopt"):
            data, *ended = details
            if self._attempt is not None:
                self._attempt.release()
            self._attempt = Attempt(self, self._handlers[data["name"]], data, self._hooks)
            if kind == "run":
                self._orders.put((kind, self._attempt))
            else:
                self._attempt.end_report, self._attempt.error, cause = ended
                if self._attempt.error is not None:
                    self._attempt.error.__cause__ = cause
        else:
            self._orders.put((kind, self._attempt, *details))

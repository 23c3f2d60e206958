"""Runs attempts in child processes, one at a time in each, so that one can be ended alone.

`child` explains their messages.
"""

from __future__ import annotations

import contextlib
import functools
import logging
import queue
import signal
import socket
import threading
import time
from collections.abc import Callable
from concurrent.futures import Future
from multiprocessing.connection import Connection, wait
from typing import Any, Protocol

from .._errors import OrreryError, ProcessDiedError
from .._handler.attempt import Attempt, AttemptHost
from .._handler.runners import LISTENER_SECONDS_AT_STOP, Threads
from .._protocol.failure import failure_report
from .._protocol.outbox import Report, Verdict, pending_verdict
from . import step_timeouts
from .child import Message
from .forker import Forker, ForkerGoneError, kill

logger = logging.getLogger("orrery")

_LISTENER_SECONDS_MAX = 60
_RESTART_SECONDS = 1


class SlotHost(AttemptHost, Protocol):
    """A worker's session, or a trial replay."""

    def close_slots(self, count: int) -> None: ...


class _Process:
    """The worker's side of a child. A thread writes to it, so a stuck one blocks nobody."""

    def __init__(self, forker: Forker) -> None:
        self._forker = forker
        self.pid, link = forker.fork()
        link.setblocking(True)
        self._link = Connection(link.detach())
        self._outgoing: queue.SimpleQueue[Message | None] = queue.SimpleQueue()
        self._writer = threading.Thread(target=self._write, name="orrery-writer", daemon=True)
        self._writer.start()
        self.attempts = 0

    def send(self, *message: object) -> None:
        self._outgoing.put(message)

    def receive(self, seconds: float | None = None) -> Message | None:
        """`None` if it has died, or has said nothing for so long."""
        with contextlib.suppress(EOFError, OSError):
            if seconds is None or wait([self._link], seconds):
                return tuple(self._link.recv())
        return None

    def end(self, seconds: float = 0) -> int | None:
        """Gives it so long to exit, and kills it. Returns the status, if that is known."""
        if seconds:
            self.send("exit")
            self.receive(seconds)
        self._outgoing.put(None)
        try:
            return self._forker.reap(self.pid)
        except ForkerGoneError:
            return None  # It ends itself when the link is closed.
        finally:
            self._writer.join(1)
            self._link.close()

    def _write(self) -> None:
        with contextlib.suppress(OSError):
            while (message := self._outgoing.get()) is not None:
                self._link.send(message)


class Processes:
    """Each slot has a thread that keeps a child alive and hands it attempts.

    `threads` announces the ends that no child does, such as of those that are killed at the stop.
    """

    def __init__(
        self,
        session: SlotHost,
        serve: Callable[[socket.socket], None],
        threads: Threads,
        count: int,
        attempts_max: int | None,
        on_breakdown: Callable[[OrreryError], None],
    ) -> None:
        self._session = session
        self._threads = threads
        self._attempts_max = attempts_max
        self._on_breakdown = on_breakdown
        self._waiting: queue.SimpleQueue[Attempt | None] = queue.SimpleQueue()
        self._announcers: dict[Attempt, Future[Verdict]] = {}
        """The attempts whose children wait for the verdicts of their ends."""
        self._orphans: dict[Attempt, Future[Verdict]] = {}
        """Those of them whose own children have ended."""
        self._closed = threading.Event()
        self._count = count
        self._forker = Forker(serve)
        self._slots = [
            threading.Thread(target=self._serve, args=[one], name="orrery-slot", daemon=True)
            for one in self._start_first(count)
        ]
        for slot in self._slots:
            slot.start()

    def start(self, attempts: list[Attempt]) -> None:
        for attempt in attempts:
            self._waiting.put(attempt)

    def conclude(self, attempt: Attempt, verdict: Verdict) -> None:
        if (announcer := self._announcers.pop(attempt, None)) is not None:
            announcer.set_result(verdict)
        else:
            self._threads.conclude(attempt, verdict)

    def resize(self, slots: int) -> None:
        """The first processes that are idle end. A new slot is closed until it has its process."""
        self._slots = [slot for slot in self._slots if slot.is_alive()]
        while self._count > slots:
            self._waiting.put(None)
            self._count -= 1
        while self._count < slots:
            slot = threading.Thread(target=self._open_slot, name="orrery-slot", daemon=True)
            slot.start()
            self._session.close_slots(1)
            self._slots.append(slot)
            self._count += 1

    def close(self) -> None:
        self._closed.set()
        for _ in self._slots:
            self._waiting.put(None)
        deadline = time.monotonic() + LISTENER_SECONDS_AT_STOP
        for slot in self._slots:
            slot.join(max(0, deadline - time.monotonic()))
        self._forker.close()
        self._threads.close()

    def _start_first(self, count: int) -> list[_Process]:
        processes: list[_Process] = []
        try:
            processes += (_Process(self._forker) for _ in range(count))
            if not all(process.receive() for process in processes):
                raise OrreryError("a child process ended at its start: see the error above")
        except BaseException:
            for process in processes:
                process.end()
            self._forker.close()
            raise
        return processes

    def _open_slot(self) -> None:
        if (process := self._start_another()) is not None:
            self._session.close_slots(-1)
            self._serve(process)

    def _serve(self, process: _Process | None) -> None:
        while process is not None and (attempt := self._waiting.get()) is not None:
            if not self._run(process, attempt):
                process = self._replace(attempt)
                self._session.close_slots(-1 if process else 0)
        if process is not None:
            process.end(LISTENER_SECONDS_AT_STOP)

    def _replace(self, attempt: Attempt) -> _Process | None:
        """The new child announces the end that the old one didn't live to see."""
        process = self._start_another()
        if (orphan := self._orphans.pop(attempt, None)) is None:
            return process
        verdict = orphan.result()
        if process is None:
            self._threads.conclude(attempt, verdict)
            return None
        cause = attempt.error and attempt.error.__cause__  # Pickling would drop it.
        process.send("adopt", attempt.data, attempt.end_report, attempt.error, cause)
        is_alive = self._announce(process, attempt, verdict)
        return process if is_alive else self._start_another()

    def _orphan(self, attempt: Attempt) -> None:
        """Call it with the lock held, before an attempt ends without its process."""
        if not attempt.end_report:
            self._orphans[attempt] = self._announcers[attempt] = pending_verdict()

    def _start_another(self) -> _Process | None:
        """`None` if the worker stops first."""
        while not self._closed.is_set():
            try:
                process = _Process(self._forker)
            except ForkerGoneError as error:
                if not self._closed.is_set():
                    self._on_breakdown(error)
                break
            except OSError as error:
                logger.error("A child process can't be started: %s", error)
            else:
                if process.receive() is not None:
                    return process
                how = _how_it_ended(process.end())
                if not self._closed.is_set():
                    logger.error("A new child process %s", how)
            self._closed.wait(_RESTART_SECONDS)
        return None

    def _run(self, process: _Process, attempt: Attempt) -> bool:
        """False if the process has ended. The slot is then closed."""
        session = self._session
        was_killed = False

        def give_up() -> None:
            nonlocal was_killed
            was_killed = True
            session.close_slots(1)
            self._orphan(attempt)
            kill(process.pid)

        with session.lock:
            if attempt.stop_report is not None:
                attempt.end_with(attempt.stop_report)
                return True
            attempt.has_begun = True
            attempt.on_stop = lambda: process.send(
                "stop",
                attempt.token,
                {"kind": "deadline"} if attempt.is_past_deadline else attempt.stop_report,
            )
            attempt.on_give_up = give_up
            process.send("run", attempt.data)
        process.attempts += 1
        is_received = process.receive() is not None
        end = self._relay(process, attempt) if is_received else None
        is_spent = process.attempts == self._attempts_max
        verdict = None
        with session.lock:
            attempt.on_stop = attempt.on_give_up = attempt.on_watch = None
            if end is not None and not was_killed:
                _, fields, has_news = end
                if has_news:
                    verdict = self._announcers[attempt] = pending_verdict()
                attempt.end_with(fields)
                if not has_news and not is_spent:
                    return True
            # The next job must not wait, with its timeout running, for listeners or a new process.
            if not was_killed:
                session.close_slots(1)
        if end is None or was_killed:
            self._bury(process, attempt, is_received)
            return False
        if verdict is not None and not self._announce(process, attempt, verdict.result()):
            return False
        if is_spent:
            process.end(LISTENER_SECONDS_AT_STOP)
            return False
        session.close_slots(-1)
        return True

    def _relay(self, process: _Process, attempt: Attempt) -> Message | None:
        """Passes reports on until the attempt's end, which it returns, or the process's."""
        while (message := process.receive()) is not None and message[0] != "end":
            with self._session.lock:
                if message[0] == "report":
                    self._report(process, attempt, *message[1:])
                elif message[0] == "starts":
                    attempt.starts.replace(message[1])
                elif message[0] == "timed":
                    enforce = step_timeouts.enforce
                    attempt.on_watch = functools.partial(enforce, attempt, message[1], process.pid)
                else:
                    _, report, stack = message
                    attempt.stop(report)
                    if stack and attempt.error is not None:
                        attempt.error.__cause__ = _Whereabouts(f"the job's process was at\n{stack}")
        return message

    def _report(
        self, process: _Process, attempt: Attempt, number: int | None, fields: dict[str, Any]
    ) -> None:
        if attempt.end_report:
            return
        verdict = None
        if number is not None:
            verdict = pending_verdict()
            verdict.add_done_callback(functools.partial(_pass_verdict, process, number))
        attempt.note_report(fields)
        self._session.report(Report(attempt.token, fields, verdict))

    def _announce(self, process: _Process, attempt: Attempt, verdict: Verdict) -> bool:
        """False if the process has ended over it."""
        process.send("announce", attempt.end_report, verdict)
        deadline = time.monotonic() + _LISTENER_SECONDS_MAX
        if process.receive(_LISTENER_SECONDS_MAX) is not None:
            return True
        how = _how_it_ended(process.end())
        if time.monotonic() >= deadline:
            how = f"was killed after {_LISTENER_SECONDS_MAX} s"
        job = (attempt.data["jobId"], attempt.handler.name, attempt.end_report["kind"])
        logger.error("A child process %s, during the events of job %s (%s, %s)", how, *job)
        return False

    def _bury(self, process: _Process, attempt: Attempt, is_received: bool) -> None:
        how = _how_it_ended(process.end())
        with self._session.lock:
            if attempt.stop_report is not None:
                self._orphan(attempt)
                attempt.end_with(attempt.stop_report)
            elif not is_received:
                logger.warning("An idle child process %s", how)
                attempt.has_begun = False
                self._waiting.put(attempt)
            else:
                self._orphan(attempt)
                attempt.error = ProcessDiedError(f"the job's process {how}")
                attempt.end_with(failure_report(attempt.error))


class _Whereabouts(Exception):
    """Carries the stack of a process that was killed."""


def _pass_verdict(process: _Process, number: int, verdict: Future[Verdict]) -> None:
    process.send("verdict", number, verdict.result())


def _how_it_ended(status: int | None) -> str:
    if status is None:
        return "has ended"
    if status >= 0:
        return f"exited with code {status}"
    hint = ", perhaps for lack of memory" if -status == signal.SIGKILL else ""
    return f"was ended by signal {-status} ({signal.strsignal(-status)}){hint}"

"""The worker that applications start and stop."""

from __future__ import annotations

import asyncio
import contextlib
import logging
import multiprocessing
import os
import queue
import secrets
import socket
import ssl
import threading
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from typing import Any, Self

from .._client.default_client import configured, note_worker
from .._client.sync_client import Client
from .._errors import OrreryError
from .._handler.defaults import defaults_of
from .._handler.definition import Handler, by_name, declared_tasks
from .._handler.hooks import Hooks
from .._handler.middleware import Middleware, hooks_of
from .._handler.runners import Runners, Threads
from .._protocol.http import Transport, urls_of
from .._protocol.per_process import PerProcess
from .._protocol.tls import TlsSettings, context_of, worker_tls
from .._trial.report import ReplayReport
from .._trial.source import Source
from .._trial.trial import Trial
from .._upgrades import (
    check_drop_late_results,
    check_strict,
    refuse_compat_variable,
    refusing_unknown_keywords,
)
from .._values.durations import Duration, milliseconds
from .._version import SDK_NAME
from .after_fork import repairs_after_fork
from .child import Child
from .connection import Endpoint
from .forker import run_and_exit
from .opentelemetry import opentelemetry_middleware
from .processes import Processes, SlotHost
from .sentry import sentry_middleware
from .session import HELD_MAX, Session
from .signals import handling_stop_signals
from .spawning import StartMethod, is_fork_unsafe, link_to_worker, run_command_again

logger = logging.getLogger("orrery")

_PROCESSES_MAX = 256
_process_mark = PerProcess(lambda: secrets.token_hex(8))
"""Ends the ids of this process's workers, and so tells nodes that they die together."""


class Worker:
    """Runs jobs in this process.

    Call `run()` in a process of its own. Inside an application, use `with worker:`, or
    `async with worker:` to run async handlers on the application's event loop.

    Args:
        handlers: functions that are decorated with `task` or `handler`.
        url: of any node. Default: that of `configure`, `ORRERY_URL` or `http://127.0.0.1:8080`.
            Of a list, a random one is used, and the next when it fails.
        key: an API key with the scope `work`. Default: `ORRERY_KEY`.
        concurrency: how many jobs run at once, in this process. Default: 10.
        processes: instead of `concurrency`: so many child processes run one job at a time each.
        max_jobs_per_process: a child process is replaced after so many attempts.
        start_method: of child processes. Default: `fork`. With `spawn`, each runs this program
            again, up to the worker's start.
        middleware: runs around each attempt, the first one outermost, and is told how it ended.
        defaults: `"0.10"` stands for `idle_timeout="10m"`. It is refused beside `timeout`.
        strict: has no effect, and can only be `True`: every handler is strict.
        timeout: the default of the handlers' `timeout`, or `"none"`.
        idle_timeout: ends an attempt that has stored no progress for this long, unless its handler
            or job sets one of the two timeouts.
        drop_late_results: has no effect, and can only be `True`.
        timezone: of the handlers' schedules that name none. Default: UTC.
        queues: takes jobs only from these. Default: from all that the key allows.
        name: the application's name in the list of workers.
        lease: a job runs again elsewhere after this long without a heartbeat.
        stop_timeout: how long running jobs may take to finish when the worker stops.
        ca_file: the certificates to trust for HTTPS, instead of the system's.
        ssl_context: instead of `ca_file`. Its authorities and settings are copied, but not its
            own certificate.
        cert_file: the worker's own certificate, for a server that asks for one.
        key_file: its key, unless that is in `cert_file`.
    """

    @refusing_unknown_keywords
    def __init__(
        self,
        handlers: Iterable[Handler[Any, Any]],
        *,
        url: str | Sequence[str] | None = None,
        key: str | None = None,
        concurrency: int | None = None,
        processes: int | None = None,
        max_jobs_per_process: int | None = None,
        start_method: StartMethod | None = None,
        middleware: Iterable[Middleware] = (),
        defaults: str | None = None,
        strict: bool | None = None,
        timeout: Duration | None = None,
        idle_timeout: Duration | None = None,
        drop_late_results: bool | None = None,
        timezone: str | None = None,
        queues: Sequence[str] | None = None,
        name: str | None = None,
        lease: Duration = "15s",
        stop_timeout: Duration = "25s",
        ca_file: str | None = None,
        ssl_context: ssl.SSLContext | None = None,
        cert_file: str | None = None,
        key_file: str | None = None,
    ) -> None:
        refuse_compat_variable()
        check_strict(strict)
        check_drop_late_results(drop_late_results)
        self._handlers = by_name(handlers)
        if not self._handlers:
            raise ValueError("a worker needs at least one handler")
        _warn_of_left_out_tasks(self._handlers)
        if processes is not None and concurrency is not None:
            raise ValueError("give concurrency or processes, not both: each process runs one job")
        if processes is None and max_jobs_per_process is not None:
            raise ValueError("max_jobs_per_process needs processes")
        _check_count(concurrency, "concurrency", HELD_MAX)
        _check_count(processes, "processes", _PROCESSES_MAX)
        _check_count(max_jobs_per_process, "max_jobs_per_process", 1_000_000_000)
        if start_method not in (None, "fork", "spawn"):
            raise ValueError(f'start_method must be "fork" or "spawn", not {start_method!r}')
        self._start_method = start_method
        options = self._defaults = defaults_of(defaults, timeout=timeout, idle_timeout=idle_timeout)
        self._processes = processes
        self._jobs_per_process = max_jobs_per_process
        self._middleware = list(middleware)
        hooks_of(self._middleware)
        if isinstance(queues, str):
            raise TypeError(f"queues must be a list of names, such as [{queues!r}]")
        lease_ms = milliseconds(lease, "lease")
        if not 1_000 <= lease_ms <= 3_600_000:
            raise ValueError(f"lease must be from 1 second to 1 hour, not {lease}")
        self._slots = processes or concurrency or 10
        self._queues = None if queues is None else list(queues)
        description = {
            "handlers": [
                options.with_timeout(one._announced(timezone)) for one in self._handlers.values()
            ],
            "queues": self._queues,
            "leaseMs": lease_ms,
            "name": name,
            "host": socket.gethostname()[:200],
            "sdk": SDK_NAME
            + ("" if defaults is None else f" defaults/{defaults}")
            + options.sdk_word(one.declaration for one in self._handlers.values()),
        }
        self._description = {key: value for key, value in description.items() if value is not None}
        if url is None:
            url, key = configured("url"), key or configured("key")
            if ca_file is None and ssl_context is None:
                ca_file, ssl_context = configured("ca_file"), configured("ssl_context")
        if key_file is not None and not (cert_file and os.path.exists(key_file)):
            logger.warning(  # Without the value, which may be an API key.
                "The worker can't use its key_file (--key-file, or --key for short), which must be"
                " the file with the private key of its cert_file. Put an API key into ORRERY_KEY"
            )
        files = TlsSettings(ca_file=ca_file, cert_file=cert_file, key_file=key_file)
        tls = worker_tls(files, ssl_context)
        checked = [Transport(one, key, tls) for one in urls_of(url)]
        self._endpoint = Endpoint([one.url for one in checked], checked[0].key, tls)
        note_worker(self._endpoint.urls)
        self._stop_seconds = milliseconds(stop_timeout, "stop_timeout") / 1000
        self._lock = threading.Lock()
        self._capacity_lock = threading.RLock()
        """Not `_lock`, which a stop holds while handlers run."""
        self._is_paused = False
        self._is_child = False
        self._session: Session | None = None
        self._breakdown: OrreryError | None = None
        self._signals: queue.SimpleQueue[None] | None = None

    @property
    def concurrency(self) -> int:
        """How many jobs may run at once. With `processes`, that is their number."""
        return self._slots

    @property
    def is_paused(self) -> bool:
        return self._is_paused

    def set_concurrency(self, concurrency: int) -> None:
        """Running jobs go on. With `processes`, children are started, or end once they are idle."""
        most = HELD_MAX if self._processes is None else _PROCESSES_MAX
        _check_count(concurrency or 0, "concurrency", most)
        with self._changing_capacity():
            self._slots = concurrency

    def pause(self) -> None:
        """Takes no more jobs until `resume()`. Running jobs go on, and it doesn't wait for them."""
        with self._changing_capacity():
            self._is_paused = True

    def resume(self) -> None:
        """Ends `pause()`, but not a pause that was set on the node."""
        with self._changing_capacity():
            self._is_paused = False

    @contextlib.contextmanager
    def _changing_capacity(self) -> Iterator[None]:
        if self._is_child:
            raise OrreryError(
                "a child process can't change its worker: do that in the main process"
            )
        with self._capacity_lock:
            yield
            if (session := self._session) is not None:
                session.set_capacity(self._slots, self._is_paused)

    def start(self, loop: asyncio.AbstractEventLoop | None = None) -> None:
        """Starts taking jobs in the background.

        Raises `RefusedError` for a wrong key or declaration. If no node answers, it logs that and
        keeps trying; if the first answer is such a refusal, the worker ends, and `stop` raises it.
        Async handlers run on `loop`, or else on a loop in a thread of the worker.
        """
        if self._may_start():
            self._start(loop)

    def _start(self, loop: asyncio.AbstractEventLoop | None) -> None:
        if os.name != "posix":
            raise OrreryError("workers need Linux or macOS; on Windows, use WSL or a container")
        with self._lock:
            if self._session is not None:
                raise OrreryError("the worker is already running")
            worker_id = f"{secrets.token_hex(8)}_in_{_process_mark()}"
            slots = self._slots
            worker = {
                "id": worker_id,
                "pid": os.getpid(),
                "concurrency": slots,
                **self._description,
            }
            hooks = self._hooks()
            # By default, `logging.config` switches off the loggers that it isn't told about.
            logger.disabled = False

            def start_runners(session: Session) -> Runners:
                return self._runners(session, hooks, Threads(loop), slots, self._break_down)

            self._breakdown = None
            session = Session(
                self._endpoint,
                worker,
                self._handlers,
                self._defaults,
                hooks,
                start_runners,
                self._break_down,
                self._is_paused,
            )
            with self._changing_capacity():  # It may have changed during the start.
                self._session = session

    def stop(self) -> None:
        """Takes no more jobs, waits `stop_timeout` for running ones, and gives back the rest.

        Raises the error that has ended a worker in the background, such as a node's refusal.
        """
        is_background = self._signals is None
        self._stop()
        if is_background:
            self._raise_breakdown()

    def _stop(self) -> None:
        with self._lock:
            if self._session is not None:
                self._session.stop(self._stop_seconds)
                self._session = None
            if self._signals is not None:
                self._signals.put(None)

    def run(self) -> None:
        """Works until SIGTERM, SIGINT or `stop()`. A second signal interrupts the running jobs.

        Raises `RefusedError` if a node refuses the key or a declaration, also if it answers only
        later, and `OrreryError` if a node is too old.
        """
        if not self._may_start():
            return
        signals = self._signals = queue.SimpleQueue()
        try:
            with handling_stop_signals(lambda: signals.put(None)):
                self._start(None)
                _wait_for(signals)
                logger.info("The worker takes no more jobs, and stops when its jobs have ended")
                stopping = threading.Thread(target=self._stop, name="orrery-stop")
                stopping.start()
                _wait_for(signals)
                if (session := self._session) is not None:
                    session.interrupt()
                stopping.join()
        finally:
            self._signals = None
        self._raise_breakdown()

    def _raise_breakdown(self) -> None:
        error, self._breakdown = self._breakdown, None
        if error is not None:
            raise error

    def replay(self, *, timeout: Duration = "10s") -> ReplayReport:
        """Tries its handlers on their waiting jobs, without running a step or changing a job.

        Code outside of steps runs, for up to `timeout` for each job. It needs no `start()`, and a
        key with the scope `read`. Raises if a request fails.
        """
        urls, key, tls = self._endpoint
        hooks = hooks_of(self._middleware)
        self._serve_if_spawned(hooks)
        with contextlib.ExitStack() as stack:
            nodes = [
                stack.enter_context(Client(url, key, ssl_context=context_of(tls))) for url in urls
            ]
            source, slots = Source(nodes, self._queues), self._slots
            trial = Trial(
                source,
                self._handlers,
                hooks,
                slots=slots,
                timeout=timeout,
            )
            return trial.run(self._runners(trial, hooks, Threads(None), slots, trial.break_down))

    def _hooks(self) -> Hooks:
        return hooks_of([*sentry_middleware(), *opentelemetry_middleware(), *self._middleware])

    def _may_start(self) -> bool:
        if getattr(multiprocessing.current_process(), "_inheriting", False):
            # After an exception, a pool would start new processes without end.
            logger.error(
                "A second worker was not started: multiprocessing is importing your script in a"
                ' new process. Put the worker\'s start under if __name__ == "__main__":'
            )
            return False
        self._serve_if_spawned(self._hooks())
        return True

    def _serve_if_spawned(self, hooks: Hooks) -> None:
        if (link := link_to_worker(self._handlers)) is not None:
            logger.disabled, self._is_child = False, True
            run_and_exit(Child(link, self._handlers, hooks).serve)

    def _child_main(self, hooks: Hooks) -> Callable[[socket.socket], None]:
        if self._start_method == "spawn":
            return lambda link: run_command_again(link, self._handlers)
        if self._start_method is None and is_fork_unsafe():
            logger.warning(
                "On macOS, system libraries can crash a forked process: use orrery-worker, or pass"
                ' start_method="spawn", with which each child runs this program again'
            )
        repair = repairs_after_fork(bool(hooks_of(self._middleware).on_process_start))

        def serve(link: socket.socket) -> None:
            self._is_child = True
            repair()
            Child(link, self._handlers, hooks).serve()

        return serve

    def _runners(
        self,
        host: SlotHost,
        hooks: Hooks,
        threads: Threads,
        slots: int,
        on_breakdown: Callable[[OrreryError], None],
    ) -> Runners:
        if self._processes is None:
            return threads
        counts = (slots, self._jobs_per_process)
        return Processes(host, self._child_main(hooks), threads, *counts, on_breakdown)

    def _break_down(self, error: OrreryError) -> None:
        if self._breakdown is None:
            self._breakdown = error
            logger.error("The worker stops: %s", error)
            threading.Thread(target=self._stop, name="orrery-stop").start()

    def __enter__(self) -> Self:
        self.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()

    async def __aenter__(self) -> Self:
        await asyncio.to_thread(self.start, asyncio.get_running_loop())
        return self

    async def __aexit__(self, *_: object) -> None:
        await asyncio.to_thread(self.stop)


def _warn_of_left_out_tasks(handlers: Mapping[str, object]) -> None:
    names = {task.name for task in declared_tasks() if task._is_left_out} - handlers.keys()
    if names:
        logger.warning(
            "The worker doesn't run %s, because discover leaves out the tasks of modules that it"
            " isn't given. Pass imported=True to discover, or imported=False if other workers run"
            " these tasks",
            ", ".join(sorted(names)),
        )


def _check_count(count: object, what: str, most: int) -> None:
    if count is not None and (not isinstance(count, int) or not 1 <= count <= most):
        raise ValueError(f"{what} must be from 1 to {most}, not {count!r}")


def _wait_for(signals: queue.SimpleQueue[None]) -> None:
    # A signal that the system gives to another thread doesn't wake the main one.
    while True:
        try:
            return signals.get(timeout=0.5)
        except queue.Empty:
            continue

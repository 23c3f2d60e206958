"""The worker that applications start and stop."""

from __future__ import annotations

import asyncio
import os
import queue
import signal
import socket
import ssl
import threading
import uuid
from collections.abc import Iterable, Sequence
from typing import TYPE_CHECKING, Any

from ._durations import Duration, milliseconds
from ._errors import OrreryError
from ._handler import Handler
from ._http import Transport
from ._session import HELD_MAX, Session
from ._tls import TlsSettings, worker_tls
from ._version import SDK_NAME

if TYPE_CHECKING:
    from typing_extensions import Self


class Worker:
    """Runs jobs in this process.

    Call `run()` in a process of its own. Inside an application, use `with worker:`, or
    `async with worker:` to run async handlers on the application's event loop.

    Args:
        handlers: functions that are decorated with `handler`.
        url: of any node. Default: `ORRERY_URL`, or else `http://127.0.0.1:8080`.
        key: an API key with the scope `work`. Default: `ORRERY_KEY`.
        concurrency: how many jobs run at once.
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

    def __init__(
        self,
        handlers: Iterable[Handler[Any, Any]],
        *,
        url: str | None = None,
        key: str | None = None,
        concurrency: int = 10,
        queues: Sequence[str] | None = None,
        name: str | None = None,
        lease: Duration = "15s",
        stop_timeout: Duration = "25s",
        ca_file: str | None = None,
        ssl_context: ssl.SSLContext | None = None,
        cert_file: str | None = None,
        key_file: str | None = None,
    ) -> None:
        self._handlers: dict[str, Handler[Any, Any]] = {}
        for one in handlers:
            if not isinstance(one, Handler):
                raise TypeError(f"{one!r} is not a handler: decorate it with @orrery.handler")
            if self._handlers.setdefault(one.name, one) is not one:
                raise ValueError(f"two handlers are named {one.name}")
        if not self._handlers:
            raise ValueError("a worker needs at least one handler")
        if not isinstance(concurrency, int) or not 1 <= concurrency <= HELD_MAX:
            raise ValueError(f"concurrency must be from 1 to {HELD_MAX}, not {concurrency!r}")
        if isinstance(queues, str):
            raise TypeError(f"queues must be a list of names, such as [{queues!r}]")
        lease_ms = milliseconds(lease, "lease")
        if not 1_000 <= lease_ms <= 3_600_000:
            raise ValueError(f"lease must be from 1 second to 1 hour, not {lease}")
        description = {
            "handlers": [one.declaration for one in self._handlers.values()],
            "queues": None if queues is None else list(queues),
            "leaseMs": lease_ms,
            "concurrency": concurrency,
            "name": name,
            "host": socket.gethostname()[:200],
            "sdk": SDK_NAME,
        }
        self._description = {key: value for key, value in description.items() if value is not None}
        files = TlsSettings(ca_file=ca_file, cert_file=cert_file, key_file=key_file)
        self._transport = Transport(url, key, worker_tls(files, ssl_context))
        self._stop_seconds = milliseconds(stop_timeout, "stop_timeout") / 1000
        self._lock = threading.Lock()
        self._session: Session | None = None
        self._signals: queue.SimpleQueue[None] | None = None

    def start(self, loop: asyncio.AbstractEventLoop | None = None) -> None:
        """Starts taking jobs in the background.

        Raises `RefusedError` for a wrong key or declaration. If no node answers, it logs that and
        keeps trying. Async handlers run on `loop`, or else on a loop in a thread of the worker.
        """
        if os.name != "posix":
            raise OrreryError("workers need Linux or macOS; on Windows, use WSL or a container")
        with self._lock:
            if self._session is not None:
                raise OrreryError("the worker is already running")
            worker = {"id": str(uuid.uuid4()), "pid": os.getpid(), **self._description}
            self._session = Session(self._transport, worker, self._handlers, loop)

    def stop(self) -> None:
        """Takes no more jobs, waits `stop_timeout` for running ones, and gives back the rest."""
        with self._lock:
            if self._session is not None:
                self._session.stop(self._stop_seconds)
                self._session = None
            if self._signals is not None:
                self._signals.put(None)

    def run(self) -> None:
        """Works until SIGTERM, SIGINT or `stop()`. A second signal interrupts the running jobs."""
        signals = self._signals = queue.SimpleQueue()
        previous = {
            number: signal.signal(number, lambda *_: signals.put(None))
            for number in (signal.SIGTERM, signal.SIGINT)
        }
        try:
            self.start()
            _wait_for(signals)
            stopping = threading.Thread(target=self.stop, name="orrery-stop")
            stopping.start()
            _wait_for(signals)
            if (session := self._session) is not None:
                session.interrupt()
            stopping.join()
        finally:
            self._signals = None
            for number, action in previous.items():
                signal.signal(number, action)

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


def _wait_for(signals: queue.SimpleQueue[None]) -> None:
    # A signal that the system gives to another thread doesn't wake the main one.
    while True:
        try:
            return signals.get(timeout=0.5)
        except queue.Empty:
            continue

"""The worker's side of the heartbeat process. `heartbeat_process` explains their messages."""

import contextlib
import json
import logging
import os
import socket
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any

from .._errors import OrreryError
from .._values.json_text import to_bytes

logger = logging.getLogger("orrery")

# The application's own modules must not hide those of the standard library. The package's
# `__init__` isn't run, because importing the whole library would nearly double the time to start.
_PROGRAM = (
    "import sys; sys.path[:] = [p for p in sys.path if p];"
    "package = sys.modules['orrery'] = type(sys)('orrery'); package.__path__ = [sys.argv[1]];"
    "from orrery._worker.heartbeat_process import main; main()"
)
_UNREAD_BYTES_MAX = 4096
"""The process is woken after so many. Twice as many fit into a pipe."""


class Heartbeat:
    """Starts the process, and starts it again if it dies. The session's lock guards `tell`."""

    def __init__(
        self,
        settings: Mapping[str, Any],
        on_stop_order: Callable[[str, str], None],
        on_failure: Callable[[int, bool], None],
        on_restart: Callable[[], None],
    ) -> None:
        self._given_up_poll = 0
        self._settings = settings
        self._on_stop_order = on_stop_order
        self._on_failure = on_failure
        self._on_restart = on_restart
        self._silence_max: float = settings["silenceSeconds"]
        self._told_at = time.monotonic()
        self._told_poll = 0
        self._closing = False
        self._input_lock = threading.Lock()
        self._unread_bytes = 0
        self._bell, self._far_bell = socket.socketpair()
        self._bell.setblocking(False)
        self._process = self._spawn()
        self._listener = threading.Thread(target=self._listen, name="orrery-stops", daemon=True)
        self._listener.start()

    @property
    def given_up_poll(self) -> int:
        """The process may have declared the polls up to this number lost."""
        is_silent = time.monotonic() - self._told_at >= self._silence_max
        return self._told_poll if is_silent else self._given_up_poll

    def tell(self, message: Mapping[str, Any]) -> None:
        before = time.monotonic()
        with self._input_lock:
            self._write(self._process, message)
        # Measured around both writes, this is never shorter than the silence that the process saw.
        self._given_up_poll = self.given_up_poll
        self._told_at = before
        self._told_poll = message["startedPoll"]

    def expect_exit(self) -> None:
        self._closing = True

    def close(self, timeout: float) -> None:
        """Waits for the process to send its last heartbeat and exit."""
        self._listener.join(timeout)
        self._process.kill()
        self._listener.join()
        self._bell.close()
        self._far_bell.close()

    def _spawn(self) -> subprocess.Popen[bytes]:
        bell = self._far_bell.fileno()
        process = subprocess.Popen(
            [sys.executable, "-S", "-c", _PROGRAM, str(Path(__file__).parents[1])],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            pass_fds=[bell],
            env={name: value for name, value in os.environ.items() if name != "PYTHONPATH"},
        )
        # Through the pipe, because other users can read a command line, and this has the key.
        self._write(process, {**self._settings, "parent": os.getpid(), "bell": bell})
        assert process.stdout is not None
        if process.stdout.readline() != b"ready\n":
            process.kill()
            self._reap(process)
            raise OrreryError(f"the heartbeat process didn't start with {sys.executable}")
        return process

    def _reap(self, process: subprocess.Popen[bytes]) -> None:
        with self._input_lock, process:
            pass

    def _listen(self) -> None:
        while True:
            assert self._process.stdout is not None
            for line in self._process.stdout:
                if not line.endswith(b"\n"):
                    break
                message = json.loads(line)
                if "problem" in message:
                    logger.warning("A heartbeat failed: %s", message["problem"])
                elif "turn" in message:
                    self._on_failure(message["turn"], message["silent"])
                else:
                    reason = "deadline" if message.get("deadline") else message["reason"]
                    self._on_stop_order(message["token"], reason)
            self._reap(self._process)
            while not self._closing:
                logger.warning("The heartbeat process has ended. Starting another")
                try:
                    self._process = self._spawn()
                    break
                except OSError, OrreryError:
                    time.sleep(1)
            if self._closing:
                self._process.kill()
                self._reap(self._process)
                return
            self._on_restart()

    def _write(self, process: subprocess.Popen[bytes], message: Mapping[str, Any]) -> None:
        assert process.stdin is not None
        data = memoryview(to_bytes(message) + b"\n")
        # If the process has died, the listener starts another.
        with contextlib.suppress(OSError, ValueError):
            while data:
                written = os.write(process.stdin.fileno(), data[:_UNREAD_BYTES_MAX])
                data = data[written:]
                self._unread_bytes += written
                if self._unread_bytes >= _UNREAD_BYTES_MAX or message.get("now"):
                    self._unread_bytes = 0
                    with contextlib.suppress(BlockingIOError):  # It has been rung enough.
                        self._bell.send(b".")

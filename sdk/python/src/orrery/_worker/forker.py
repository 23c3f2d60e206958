"""A copy of the worker's process, made before it had threads, that forks the child processes.

A fork of the worker itself would inherit locks that its threads hold. The forker keeps an ended
child's id until the worker asks for its status, so the worker can't kill a stranger by mistake.
"""

import contextlib
import gc
import os
import signal
import socket
import struct
import sys
import threading
import traceback
import warnings
from collections.abc import Callable
from typing import NoReturn

from .._errors import OrreryError
from .signals import handling_stop_signals

_NUMBER = struct.Struct("q")
_FORK = 0
"""Any other request is the id of a child to reap."""


class ForkerGoneError(OrreryError):
    def __init__(self) -> None:
        super().__init__("the process that starts its child processes was killed: start it again")


class Forker:
    """Each child calls `serve` with its end of a socket pair."""

    def __init__(self, serve: Callable[[socket.socket], None]) -> None:
        self._lock = threading.Lock()
        self._socket, other_end = socket.socketpair()
        flush_output()
        self._pid = _fork_without_warning()
        if self._pid == 0:
            self._socket.close()
            run_and_exit(lambda: _obey(other_end, serve))
        other_end.close()

    def fork(self) -> tuple[int, socket.socket]:
        """A new child's id and socket. Raises `OSError` if the system allows no more processes."""
        ours, theirs = socket.socketpair()
        with theirs, contextlib.ExitStack() as on_error:
            on_error.enter_context(ours)
            if (pid := self._ask(_FORK, [theirs.fileno()])) < 0:
                raise OSError(-pid, os.strerror(-pid))
            on_error.pop_all()
        return pid, ours

    def reap(self, pid: int) -> int:
        """Makes sure that the child has ended. Returns its exit code, or minus its signal."""
        return self._ask(pid, [])

    def close(self) -> None:
        """Kills the children that are left."""
        with self._lock, self._socket, contextlib.suppress(OSError):
            self._socket.shutdown(socket.SHUT_RDWR)
        with contextlib.suppress(ChildProcessError):
            os.waitpid(self._pid, 0)

    def _ask(self, request: int, files: list[int]) -> int:
        with self._lock:
            try:
                socket.send_fds(self._socket, [_NUMBER.pack(request)], files)
                return int(_NUMBER.unpack(self._socket.recv(_NUMBER.size))[0])
            except OSError, struct.error:
                raise ForkerGoneError from None


def kill(pid: int) -> None:
    """Ends a child, and the processes that its jobs have started."""
    for send in (os.killpg, os.kill):
        with contextlib.suppress(OSError):
            send(pid, signal.SIGKILL)


def flush_output() -> None:
    for stream in (sys.stdout, sys.stderr):
        with contextlib.suppress(Exception):
            stream.flush()


def _obey(worker: socket.socket, serve: Callable[[socket.socket], None]) -> None:
    children: set[int] = set()
    signal.signal(signal.SIGCHLD, signal.SIG_DFL)
    signal.set_wakeup_fd(-1)
    gc.freeze()  # The collector would copy the memory that the children share.
    try:
        while (received := socket.recv_fds(worker, _NUMBER.size, 1))[0]:
            (request,) = _NUMBER.unpack(received[0])
            if request == _FORK:
                with socket.socket(fileno=received[1][0]) as link:
                    link.set_inheritable(False)
                    if (answer := _fork(worker, link, serve)) > 0:
                        children.add(answer)
            else:
                children.remove(request)
                kill(request)
                answer = os.waitstatus_to_exitcode(os.waitpid(request, 0)[1])
            worker.sendall(_NUMBER.pack(answer))
    except ConnectionError:
        pass  # The worker has died.
    finally:
        for pid in children:
            kill(pid)
        for pid in children:
            os.waitpid(pid, 0)


def _fork(
    worker: socket.socket, link: socket.socket, serve: Callable[[socket.socket], None]
) -> int:
    """Returns the child's id, or minus the number of the error."""
    try:
        pid = _fork_without_warning()
    except OSError as error:
        return -(error.errno or 1)
    if pid == 0:
        worker.close()
        run_and_exit(lambda: serve(link))
    return pid


def _fork_without_warning() -> int:
    """The worker names the lost threads. Python's warning of them may be set to raise."""
    with warnings.catch_warnings():
        warnings.filterwarnings("ignore", ".* is multi-threaded", DeprecationWarning)
        return os.fork()


def run_and_exit(main: Callable[[], None]) -> NoReturn:
    """Never returns into the application, and runs none of its exit handlers."""
    code = 1
    try:
        # Ctrl-C and systemd signal all processes, but it is the worker that ends the others.
        with handling_stop_signals(lambda: None):
            _leave_terminal()
            main()
            code = 0
    except BaseException:
        traceback.print_exc()
    finally:
        flush_output()
        os._exit(code)


def _leave_terminal() -> None:
    """A terminal would stop a program that uses it from another process group, such as ffmpeg."""
    if os.getsid(0) != os.getpid():
        os.setsid()
    if os.isatty(0):
        with open(os.devnull) as nothing:
            os.dup2(nothing.fileno(), 0)

"""Child processes as fresh interpreters, for libraries that can't survive a fork, as on macOS.

Handlers and middleware can't be pickled in general. So a child runs the worker's command again, and
begins to serve where that would start the worker.
"""

import os
import socket
import sys
import zlib
from collections.abc import Iterable
from typing import Literal, NoReturn

from .._errors import OrreryError

StartMethod = Literal["fork", "spawn"]

_VARIABLE = "_ORRERY_CHILD"
"""A child's id, its socket and a hash of its handlers. Programs that it starts have other ids."""


def is_fork_unsafe() -> bool:
    return sys.platform == "darwin"


def run_command_again(link: socket.socket, handlers: Iterable[str]) -> NoReturn:
    link.set_inheritable(True)
    env = {**os.environ, _VARIABLE: f"{os.getpid()} {link.fileno()} {_hash(handlers)}"}
    os.execve(sys.executable, [sys.executable, *sys.orig_argv[1:]], env)


def link_to_worker(handlers: Iterable[str]) -> socket.socket | None:
    """`None` unless this process is such a child."""
    if not os.environ.get(_VARIABLE, "").startswith(f"{os.getpid()} "):
        return None
    _, file, expected = map(int, os.environ.pop(_VARIABLE).split())
    if _hash(handlers) != expected:
        raise OrreryError(
            "a new child process has other handlers than its worker: restart the worker if its"
            " code has changed, and start only one worker in a program that spawns children"
        )
    link = socket.socket(fileno=file)
    link.set_inheritable(False)
    return link


def _hash(handlers: Iterable[str]) -> int:
    return zlib.crc32(" ".join(sorted(handlers)).encode())

"""Takes over SIGTERM and SIGINT for this process alone.

A process that a handler forks, as `multiprocessing` does, gets the earlier handlers back.
Otherwise its `terminate()` would do nothing, and a pool would wait for it for ever.
"""

import contextlib
import os
import signal
import threading
from collections.abc import Callable, Iterator
from typing import Any

_NUMBERS = (signal.SIGTERM, signal.SIGINT)

_earlier: dict[int, Any] = {}
_forking = threading.local()


@contextlib.contextmanager
def handling_stop_signals(action: Callable[[], object]) -> Iterator[None]:
    for number in _NUMBERS:
        earlier = signal.signal(number, lambda *_: action())
        _earlier[number] = signal.SIG_DFL if earlier is None else earlier
    try:
        yield
    finally:
        _restore()


def _restore() -> None:
    while _earlier:
        signal.signal(*_earlier.popitem())


def _before_fork() -> None:
    # A signal that reached the child before its handlers are back would be lost.
    _forking.mask = signal.pthread_sigmask(signal.SIG_BLOCK, _NUMBERS) if _earlier else None


def _after_fork() -> None:
    if _forking.mask is not None:
        signal.pthread_sigmask(signal.SIG_SETMASK, _forking.mask)


def _in_child() -> None:
    _restore()
    _after_fork()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(before=_before_fork, after_in_parent=_after_fork, after_in_child=_in_child)

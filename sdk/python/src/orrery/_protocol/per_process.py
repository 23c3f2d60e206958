"""Keeps threads, locks and connections from being used on both sides of a fork."""

import os
from collections.abc import Callable


class PerProcess[T]:
    """Call it to get this process's own `T`. Two threads may each make one, but get the same.

    It looks at the process id, because servers that fork in C may not run Python's fork hooks.
    """

    def __init__(self, make: Callable[[], T]) -> None:
        self._make = make
        self._made: dict[int, T] = {}

    def __call__(self) -> T:
        pid = os.getpid()
        if (own := self._made.get(pid)) is None:
            own = self._made.setdefault(pid, self._make())
            self._made = {pid: own}
        return own

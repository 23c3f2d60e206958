"""Chooses which of a client's nodes gets its requests.

A request that takes long may be at a dead node, or just be slow. So the client doesn't judge the
request, but asks the node's `/readyz` beside it, and compares: it leaves a node that is silent or
not ready only for one that is ready. What all nodes share, such as a full store or a slow link of
the client, then moves nothing.

A write is given up only after its `Arrive-By`, so that it does nothing if the network delivers it
after its repetition. A write that came too late for that shows a slow link, and the next ones get
twice the time that it took.

An address whose check shows no node is used only while no other's does: it may be a proxy that
doesn't pass the route on.
"""

from __future__ import annotations

import contextlib
import threading
import time
from collections.abc import Callable, Iterator, Sequence
from concurrent import futures
from dataclasses import dataclass, field
from typing import Literal

from .._errors import UnreachableError
from .steady_clock import steady_time

CHECK_AFTER_SECONDS = 1.0
"""A node is checked while a request has been open for so long, with as long between checks."""
SILENT_SECONDS = 4.0
"""A node that doesn't answer a check within this time is silent. Workers wait as long."""

_READING_SECONDS_MAX = 60
"""A node's clock is read again after so long: clocks drift, and ours stops in a suspension."""

Health = Literal["ready", "not ready", "unwell", "no API", "doubtful"]
"""Unwell: it says itself that it isn't ready, and isn't just finishing its requests to stop.

Doubtful: it answers without a sign of a node.
"""


@dataclass(eq=False)
class Visit:
    """A request under way, to the node at this place of the list."""

    at: int
    is_stream: bool
    """It only reads, and can go on at another node."""
    began: float = field(default_factory=time.monotonic)
    left_because: str | None = None
    deadline: float = 0
    """Its `Arrive-By`, by the monotonic clock."""
    _give_up: Callable[[], None] | None = None

    @property
    def hangs(self) -> bool:
        return time.monotonic() >= max(self.deadline, self.began + SILENT_SECONDS)

    def opened(self, give_up: Callable[[], None] | None) -> None:
        """Takes the function that gives the request up, or None when that is too late."""
        self._give_up = give_up
        if give_up is not None and self.left_because is not None:
            give_up()

    def leave(self, why: str) -> None:
        time.sleep(max(0, self.deadline - time.monotonic()))
        self.left_because = why
        if (give_up := self._give_up) is not None:
            give_up()


class Addresses:
    """One per client and process, and safe to share between threads. It begins at the first."""

    def __init__(self, urls: Sequence[str], ask_ready: Callable[[int], Health]) -> None:
        """`ask_ready` takes a place of the list, and may raise an `UnreachableError`."""
        self._urls = urls
        self._ask_ready = ask_ready
        self._lock = threading.Lock()
        self._current = 0
        self._open: set[Visit] = set()
        self._checking: dict[int, threading.Event] = {}
        self._checked: dict[int, float] = {}
        self._asked: dict[int, float] = {}
        """When a node last answered a check, or one ended, by `steady_time()`."""
        self._is_watching = False

    @property
    def current(self) -> int:
        """The place of the node in use."""
        return self._current

    @property
    def has_chosen(self) -> bool:
        """The node in use was checked since a failure led to it, and not long ago."""
        asked = self._asked.get(self._current)
        return asked is not None and steady_time() - asked <= _READING_SECONDS_MAX

    def check(self) -> None:
        """Leaves the node in use if it isn't ready and another is."""
        with self._lock:
            ended = self._begin_check(self._current)
        ended.wait()

    def leaves(self, at: int) -> bool:
        """After a refusal that isn't a node's: checks its address, and tells if that is left."""
        if self._current == at:
            self.check()
        return self._current != at

    @contextlib.contextmanager
    def visit(self, is_stream: bool) -> Iterator[Visit]:
        """Watches a request to the node in use. If it fails, later ones go to the next node."""
        with self._lock:
            visit = Visit(self._current, is_stream)
            self._open.add(visit)
            if not self._is_watching:
                _in_thread(self._watch)
                self._is_watching = True
        try:
            yield visit
        except UnreachableError as error:
            if visit.left_because is not None:
                error.args = (f"no response from {self._urls[visit.at]}: {visit.left_because}",)
            with self._lock:
                if visit in self._open and self._current == visit.at:
                    self._current = (visit.at + 1) % len(self._urls)
                    self._asked.pop(self._current, None)
            raise
        finally:
            self.forget(visit)

    def forget(self, visit: Visit) -> None:
        """How this request ends says nothing about its node."""
        self._open.discard(visit)  # Without the lock: the garbage collector may close a stream.

    def check_soon(self, at: int) -> None:
        with self._lock:
            if time.monotonic() - self._checked.get(at, 0) >= CHECK_AFTER_SECONDS:
                self._begin_check(at)

    def _watch(self) -> None:
        while True:
            time.sleep(CHECK_AFTER_SECONDS / 2)
            with self._lock:
                if not (visits := self._open.copy()):
                    self._is_watching = False
                    return
            due = time.monotonic() - CHECK_AFTER_SECONDS
            for at in {visit.at for visit in visits if visit.began <= due}:
                self.check_soon(at)

    def _begin_check(self, at: int) -> threading.Event:
        """The lock is held."""
        if at not in self._checking:
            _in_thread(lambda: self._check(at))
            self._checking[at] = threading.Event()
        return self._checking[at]

    def _check(self, at: int) -> None:
        try:
            self._compare(at)
        finally:
            with self._lock:
                self._asked[at] = steady_time()
                self._checked[at] = time.monotonic()
                self._checking.pop(at).set()

    def _compare(self, at: int) -> None:
        own = self._ask(at)
        others = [one for one in range(len(self._urls)) if one != at]
        if futures.wait([own], SILENT_SECONDS).done and own.result() == "ready":
            return
        ready, is_node = self._first_ready(others)
        # A late answer counts too: this process may have been too busy to read it.
        health = own.result() if own.done() else None
        if ready is None or health == "ready" or (health == "doubtful" and not is_node):
            return
        is_silent = health is None
        with self._lock:
            if self._current == at:
                self._current = ready
            there = (one for one in self._open.copy() if one.at == at)
            # A node that still answers keeps its other requests, unless it is unwell and they hang.
            left = {
                one
                for one in there
                if is_silent or one.is_stream or (health == "unwell" and one.hangs)
            }
            self._open.difference_update(left)
        state = "is silent" if is_silent else "isn't ready"

        def leave() -> None:
            for visit in sorted(left, key=lambda one: one.deadline):
                visit.leave(f"the node {state}, so it was left")

        _in_thread(leave)

    def _first_ready(self, places: list[int]) -> tuple[int | None, bool]:
        """A node that is ready and True, or else the first doubtful address, if any."""
        answers = {self._ask(at): at for at in places}
        with contextlib.suppress(TimeoutError):
            for answer in futures.as_completed(answers, SILENT_SECONDS):
                if answer.result() == "ready":
                    return answers[answer], True
        doubtful = (at for one, at in answers.items() if one.done() and one.result() == "doubtful")
        return next(doubtful, None), False

    def _ask(self, at: int) -> futures.Future[Health | None]:
        """None: the node doesn't answer."""
        answer: futures.Future[Health | None] = futures.Future()

        def ask() -> None:
            for _ in range(2):  # The first try may meet an idle connection that was closed.
                with contextlib.suppress(UnreachableError):
                    health = self._ask_ready(at)
                    # Otherwise calls wait for the end of its check.
                    if health not in ("no API", "doubtful"):
                        self._asked[at] = steady_time()
                    return answer.set_result(health)
            return answer.set_result(None)

        _in_thread(ask)
        return answer


def _in_thread(work: Callable[[], None]) -> None:
    threading.Thread(target=work, name="orrery-checks", daemon=True).start()

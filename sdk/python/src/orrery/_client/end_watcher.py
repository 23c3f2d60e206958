"""Waits for the ends of all jobs that a client's callers await, with few `POST /jobs/wait`.

A request can't be added to, because a load balancer may send the next one to another node. So
later jobs get a request of their own, or replace the smallest ones.
"""

import json
import re
import threading
import time
from collections.abc import Callable
from concurrent.futures import Future
from dataclasses import dataclass, field
from typing import Any

from .._errors import UnreachableError
from .._protocol.http import Transport
from .._values.parsing import parse
from .batch_format import UNSUPPORTED_SECONDS, is_about_every_call
from .failover import Failover

_REQUESTS_MAX = 3
_IDS_MAX = 2_000
"""They fit into a request, even if they are as long as ids can be."""
_GATHERING_SECONDS = 0.01
"""When all requests are in use, new jobs gather for this long before they replace one."""
_RESPONSE_SECONDS_MAX = 30
_ID = re.compile(r"[\w.:@/~+=-]{1,240}", re.ASCII)
"""Any other id would get the whole request refused."""

Ended = Future[Any]
"""The job as the API shows it, a problem with a deleted job's `outcome`, or None if that failed."""


@dataclass(eq=False)
class _Group:
    """The waiters of one request, by the ids of their jobs."""

    waiters: dict[str, list[Ended]] = field(default_factory=dict)
    abort: Callable[[], None] | None = None

    def settle(self, job_id: str, text: bytes | None) -> None:
        for ended in self.waiters.pop(job_id, ()):
            if ended.set_running_or_notify_cancel():
                ended.set_result(text and parse(text))


class EndWatcher:
    """Safe to share between threads."""

    def __init__(self, transport: Transport | Failover) -> None:
        self._transport = transport
        self._alone_until = 0.0
        self._lock = threading.Lock()
        self._open: list[_Group] = []
        self._gathering: _Group | None = None

    def wait(self, job_id: str) -> Ended:
        """Cancel the future to give up. The job then leaves its request when that is renewed."""
        ended: Ended = Future()
        if time.monotonic() < self._alone_until or not _ID.fullmatch(str(job_id)):
            ended.set_result(None)
            return ended
        with self._lock:
            if self._gathering is None or len(self._gathering.waiters) >= _IDS_MAX:
                self._gathering = _Group()
                threading.Thread(
                    target=self._run, args=[self._gathering], name="orrery-waits", daemon=True
                ).start()
            self._gathering.waiters.setdefault(job_id, []).append(ended)
        return ended

    def _run(self, group: _Group) -> None:
        if len(self._replaceable(group)) >= _REQUESTS_MAX:
            time.sleep(_GATHERING_SECONDS)
        try:
            ids = self._begin(group, takes_all=False)
            while ids and self._follow(group, ids):
                ids = self._begin(group, takes_all=True)
        finally:
            with self._lock:
                self._open = [other for other in self._open if other is not group]
                for job_id in list(group.waiters):
                    group.settle(job_id, None)

    def _replaceable(self, group: _Group) -> list[_Group]:
        """The other requests that are neither about to end nor large, smallest first."""
        others = (other for other in self._open if 0 < len(other.waiters) < _IDS_MAX / 2)
        return sorted((one for one in others if one is not group), key=lambda one: len(one.waiters))

    def _begin(self, group: _Group, takes_all: bool) -> list[str]:
        """The ids for the group's request, which replaces others if there are too many."""
        with self._lock:
            if self._gathering is group:
                self._gathering = None
            others = self._replaceable(group) if group.waiters else []
            for at, other in enumerate(others):
                # Taking over a larger request for every new job would read its jobs over and over.
                is_small = at == 0 or len(other.waiters) <= len(group.waiters)
                is_needed = takes_all or (len(others) >= _REQUESTS_MAX and is_small)
                if not is_needed or len(group.waiters) + len(other.waiters) > _IDS_MAX:
                    break
                for job_id, waiters in other.waiters.items():
                    group.waiters.setdefault(job_id, []).extend(waiters)
                other.waiters = {}
                if other.abort is not None:
                    other.abort()
            for job_id, waiters in list(group.waiters.items()):
                waiters[:] = (ended for ended in waiters if not ended.cancelled())
                if not waiters:
                    del group.waiters[job_id]
            if group not in self._open:
                self._open.append(group)
            return list(group.waiters)

    def _follow(self, group: _Group, ids: list[str]) -> bool:
        """Settles the jobs that the node reports. True if it asks for a new request."""
        fields: dict[bytes, bytes] = {}

        def read(line: bytes) -> None:
            name, _, value = line.strip().partition(b": ")
            fields[name] = value
            if name == b"data" and (event := fields.get(b"event")) in (b"job", b"problem"):
                has_ended = event == b"job" or "outcome" in parse(value)
                with self._lock:
                    group.settle(fields[b"id"].decode(), value if has_ended else None)

        def opened(abort: Callable[[], None] | None) -> None:
            with self._lock:
                group.abort = abort
                if abort is not None and not group.waiters:
                    abort()

        body = json.dumps({"ids": ids}).encode()
        try:
            status = self._transport.stream("/jobs/wait", body, _RESPONSE_SECONDS_MAX, read, opened)
        except UnreachableError:
            return False
        if status != 200 and not is_about_every_call(status):
            self._alone_until = time.monotonic() + UNSUPPORTED_SECONDS
        return fields.get(b"event") == b"again"

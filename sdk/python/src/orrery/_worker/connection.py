"""Sends a worker's requests: all to one of its addresses, and to the next after a failure.

It sends the worker's declaration only until it has a digest for it.
"""

import math
import re
import secrets
import threading
import time
from collections.abc import Callable, Mapping
from typing import Any, Literal, NamedTuple, get_args

from .._errors import RefusedError, UnreachableError
from .._protocol.http import OnLine, OnTransfer, Response, Transport
from .._protocol.options import JobDefaults, camel_case
from .._protocol.outbox import Verdict
from .._protocol.tls import TlsSettings
from .._values.json_text import to_bytes
from .._values.parsing import parse
from .streaming import Streaming

_EARLY_VERDICTS = {"prefer": "early-verdicts"}
_REQUEST_BYTES_MAX = 3 << 20
_LARGE_REQUEST_BYTES_MAX = 7 << 20
"""Of nodes whose attempts have `valueBytesMax`."""
_CONNECT_SECONDS_OF_SEVERAL = 4
"""A request can't be given up while it connects, so that must not take longer than a heartbeat."""
_OF_HANDLER = re.compile(r"worker\.handlers\[\d+\](\.schedule(?:\[\d+\])?)?\.(\w+)")
_NEW_OPTIONS = frozenset(map(camel_case, JobDefaults.__annotations__))

Kind = Literal["poll", "report"]
"""A worker that stops ends its polls before its reports. A heartbeat counts as a report."""
OnVerdicts = Callable[[list[Verdict], Callable[[], None]], None]
"""Gets the verdicts that a node sends ahead, and a function that gives the request up."""


class Endpoint(NamedTuple):
    """Plain data, because the heartbeat process gets a copy."""

    urls: list[str]
    key: str
    tls: TlsSettings


class Connection:
    """Safe to share between threads. `on_failure` gets the arguments of each `leave` of its own."""

    def __init__(
        self,
        endpoint: Endpoint,
        worker: Mapping[str, Any],
        on_failure: Callable[[int, bool], None] | None = None,
    ) -> None:
        urls, key, tls = endpoint
        self.has_several = len(urls) > 1
        self.turn = secrets.randbelow(len(urls))
        """Counts through the addresses. It only grows, so two processes can agree on the latest."""
        self.digest: str | None = None
        self._bytes_max = _REQUEST_BYTES_MAX
        self._urls = urls
        self._id: str = worker["id"]
        self._worker = worker
        self._withdrawals = 0
        self._on_failure = on_failure
        self._streaming = [Streaming() for _ in urls]
        self._lock = threading.Lock()
        options = {"connect_seconds": _CONNECT_SECONDS_OF_SEVERAL} if self.has_several else {}
        self._transports = [
            {kind: Transport(url, key, tls, **options) for kind in get_args(Kind)} for url in urls
        ]

    @property
    def url(self) -> str:
        return self._urls[self.turn % len(self._urls)]

    @property
    def streams(self) -> bool:
        """Whether the address in use is known to pass verdicts on while a poll waits."""
        return self._streaming[self.turn % len(self._urls)].works

    def send(
        self,
        kind: Kind,
        fields: bytes,
        timeout: float,
        on_verdicts: OnVerdicts | None = None,
        on_transfer: OnTransfer | None = None,
    ) -> dict[str, Any]:
        """`fields` has the request's other fields as JSON, each after a comma.

        `on_verdicts` is for requests whose poll may wait.
        """
        turn, withdrawals = self.turn, self._withdrawals
        at = turn % len(self._urls)
        transport = self._transports[at][kind]
        try:
            if on_verdicts is None:
                return self._exchange(transport, fields, timeout, None, on_transfer)
            first_line = _FirstLine(on_verdicts)
            answer = self._exchange(transport, fields, timeout, first_line.read, on_transfer)
            self._streaming[at].note(first_line.after_ms, answer["waitedMs"])
            return answer
        except (RefusedError, UnreachableError) as error:
            # A single address may be a load balancer's, with the other requests at other nodes.
            is_withdrawn = on_verdicts is not None and withdrawals != self._withdrawals
            if self.has_several and not (transport.is_aborted or is_withdrawn):
                is_silent = isinstance(error, UnreachableError)
                self.leave(turn, is_silent)
                if self._on_failure is not None:
                    self._on_failure(turn, is_silent)
            raise

    def declare_concurrency(self, concurrency: int) -> None:
        with self._lock:
            if concurrency != self._worker["concurrency"]:
                self._worker, self.digest = {**self._worker, "concurrency": concurrency}, None

    def withdraw_poll(self, give_up: Callable[[], None] | None) -> None:
        """Ends the poll that waits, which is no failure. `give_up` ends one that had reports."""
        self._withdrawals += 1
        if give_up is not None:
            give_up()
        for transports in self._transports:
            transports["poll"].give_up()

    def advance(self, turn: int) -> None:
        with self._lock:
            self.turn = max(self.turn, turn)

    def leave(self, turn: int, is_silent: bool) -> None:
        """That turn's address has failed. If it didn't answer, its requests are given up."""
        self.advance(turn + 1)
        if is_silent:
            for transport in self._transports[turn % len(self._urls)].values():
                transport.give_up()

    def abort(self, kind: Kind) -> None:
        """Makes the requests of this kind fail, also later ones."""
        for transports in self._transports:
            transports[kind].abort()

    def close(self) -> None:
        for transports in self._transports:
            for transport in transports.values():
                transport.close()

    def _exchange(
        self,
        transport: Transport,
        fields: bytes,
        timeout: float,
        on_line: OnLine | None,
        on_transfer: OnTransfer | None,
    ) -> dict[str, Any]:
        response, declared = None, self._worker
        if (digest := self.digest) is not None:
            worker = f'{{"id":"{self._id}","declaration":"{digest}"}}'.encode()
            response = self._post(transport, worker + fields, timeout, on_line, on_transfer)
        # With 400, the node doesn't know the digest, or is too old to read one. It applied nothing.
        if response is None or response.status == 400:
            self.digest = None
            response = self._post(
                transport, _declaration(declared) + fields, timeout, on_line, on_transfer
            )
            if "delivery" in _unknown_options(response):
                older = _declaration(_without_delivery(declared))
                response = self._post(transport, older + fields, timeout, on_line, on_transfer)
        if unknown := ", ".join(sorted(_unknown_options(response))):
            detail = f"this node is too old for a handler's or schedule's {unknown}: it needs 0.6.0"
            raise RefusedError(response.status, {**response.body, "detail": detail})
        if not response.ok:
            raise response.refusal()
        answer = response.body
        if not isinstance(answer, dict) or "verdicts" not in answer:
            raise UnreachableError(f"the response from {transport.url} isn't one of Orrery")
        with self._lock:
            self.digest = answer.get("declaration") if declared is self._worker else None
        if attempts := answer.get("attempts"):
            takes_large = "valueBytesMax" in attempts[0]
            self._bytes_max = _LARGE_REQUEST_BYTES_MAX if takes_large else _REQUEST_BYTES_MAX
        return answer

    def _post(
        self,
        transport: Transport,
        fields: bytes,
        timeout: float,
        on_line: OnLine | None,
        on_transfer: OnTransfer | None,
    ) -> Response:
        body = b'{"worker":%b}' % fields
        if len(body) > self._bytes_max:
            # A node may close the connection before its 413 is read, and that would be repeated.
            detail = f"the request has {len(body)} bytes, but a node takes {self._bytes_max}"
            raise RefusedError(413, {"status": 413, "detail": detail + "; see limits.valueKiB"})
        return transport.send("POST", "/work", body, timeout, _EARLY_VERDICTS, on_line, on_transfer)


class _FirstLine:
    """Reads and times a first line of the form `{"verdicts":[…],`."""

    def __init__(self, on_verdicts: OnVerdicts) -> None:
        self.after_ms = math.inf
        self._sent_at = time.monotonic()
        self._on_verdicts = on_verdicts

    def read(self, line: bytes, give_up: Callable[[], None]) -> None:
        if not line.endswith(b"],\n"):
            return
        try:
            verdicts = parse(line[:-2] + b"}")["verdicts"]
        except (ValueError, KeyError):
            return
        self.after_ms = (time.monotonic() - self._sent_at) * 1000
        self._on_verdicts(verdicts, give_up)


def _declaration(worker: Mapping[str, Any]) -> bytes:
    return to_bytes(worker, "a handler's declaration")


def _without_delivery(worker: Mapping[str, Any]) -> dict[str, Any]:
    """For nodes before 0.6.0, which learn a handler's `delivery` only from each submission."""
    handlers = [
        {name: value for name, value in handler.items() if name != "delivery"}
        for handler in worker["handlers"]
    ]
    return {**worker, "handlers": handlers}


def _unknown_options(response: Response) -> set[str]:
    """The options of jobs that a node before 0.6.0 has refused in a declaration."""
    unknown = set()
    for error in response.body.get("errors", ()) if response.status == 400 else ():
        found = _OF_HANDLER.fullmatch(error.get("path", ""))
        if found and error.get("message", "").startswith("unknown field"):
            unknown |= {found[2]} & {*_NEW_OPTIONS, "retry", "timeout", "delivery"}
    return unknown

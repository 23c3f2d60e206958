"""Sends a worker's requests: all to one of its addresses, and to the next after a failure.

It sends the worker's declaration only until it has a digest for it.

Each move begins a new turn, with new connections: behind a single address, these may lead to
another node.
"""

import math
import secrets
import threading
import time
from collections.abc import Callable, Mapping
from typing import Any, Literal, NamedTuple, get_args

from .._errors import RefusedError, UnreachableError
from .._protocol.http import SMALL_BYTES_MAX, OnLine, OnTransfer, Response, Transport
from .._protocol.outbox import Verdict
from .._protocol.tls import TlsSettings
from .._values.json_text import to_bytes
from .._values.parsing import parse
from .slow_requests import SlowRequests
from .streaming import Streaming
from .time_limits import TimeLimits

_EARLY_VERDICTS = {"prefer": "early-verdicts"}
_REQUEST_BYTES_MAX = 7 << 20
_CONNECT_SECONDS_OF_SEVERAL = 4
"""A request can't be given up while it connects, so that must not take longer than a heartbeat."""
_NOT_READY = "urn:orrery:problem:not-ready"
"""The problem of a node that sends its workers away. It has applied nothing."""
_DETOURS_MAX = 5
"""So many requests in a row are repeated at once after that."""
_PROBE_SECONDS = 4
_RETRY_AFTER_SECONDS_MAX = 60
"""A longer one is cut to this, so that the worker notices when its key's rate is raised."""

Kind = Literal["poll", "report"]
"""A worker that stops ends its polls before its reports. A heartbeat counts as a report."""
OnVerdicts = Callable[[list[Verdict], Callable[[], None]], None]
"""Gets the verdicts that a node sends ahead, and a function that gives the request up."""


class Endpoint(NamedTuple):
    """Plain data, because the heartbeat process gets a copy."""

    urls: list[str]
    key: str
    tls: TlsSettings


class RateLimitedError(RefusedError):
    """A 429. Nothing of the request was applied, so its poll has lost no attempts."""

    def __init__(self, response: Response) -> None:
        super().__init__(response.status, response.body)
        self.pause_seconds = min(response.retry_after, _RETRY_AFTER_SECONDS_MAX)
        """How long the worker must send no poll."""


class _Request:
    """One that is under way. Other threads may give it up."""

    def __init__(
        self, turn: int, fields: bytes, timeout: float, on_transfer: OnTransfer | None = None
    ) -> None:
        self.turn = turn
        self.fields = fields
        self.timeout = timeout
        self.on_line: OnLine | None = None
        self.is_large = len(fields) > SMALL_BYTES_MAX
        self.is_given_up = False
        self.headers = _EARLY_VERDICTS
        self.seconds: float | None = None
        self._on_transfer = on_transfer
        self._end: Callable[[], None] | None = None

    def post(self, transport: Transport, body: bytes) -> Response:
        listeners = self.on_line, self._transferring if self._on_transfer else None, self._opened
        try:
            return transport.send("POST", "/work", body, self.timeout, self.headers, *listeners)
        finally:
            self._end = None

    def give_up(self) -> None:
        self.is_given_up = True
        if (end := self._end) is not None:
            end()

    def _opened(self, end: Callable[[], None]) -> None:
        self._end = end
        if self.is_given_up:
            end()

    def _transferring(self) -> None:
        self.is_large = True
        if self._on_transfer is not None:
            self._on_transfer()


class Connection:
    """Safe to share between threads. `on_move` gets the arguments of each `move_past`."""

    def __init__(
        self,
        endpoint: Endpoint,
        worker: Mapping[str, Any],
        on_move: Callable[[int, bool], None] | None = None,
    ) -> None:
        urls, key, tls = endpoint
        self.limits = TimeLimits()
        self.addresses = len(urls)
        self.has_several = len(urls) > 1
        self.turn = secrets.randbelow(len(urls))
        """Counts through the addresses. It only grows, so two processes can agree on the latest."""
        self.digest: str | None = None
        self._urls = urls
        self._id: str = worker["id"]
        self._worker = worker
        self._withdrawals = 0
        self._on_move = on_move
        self._open: set[_Request] = set()
        self._silent_turn = -1
        self._detours = 0
        self._slow_requests = SlowRequests()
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
        withdrawals = self._withdrawals
        while True:
            request = _Request(self.turn, fields, timeout, on_transfer)
            transport = self._transports[request.turn % self.addresses][kind]
            try:
                return self._send_once(transport, request, on_verdicts)
            except (RefusedError, UnreachableError) as error:
                is_withdrawn = on_verdicts is not None and withdrawals != self._withdrawals
                if transport.is_aborted or is_withdrawn or request.is_given_up:
                    raise
                self._note_failure(request.turn, error)
                if not _is_sent_away(error) or self._detours >= _DETOURS_MAX:
                    raise
                self._detours += 1

    def probe(self, turn: int) -> bool:
        """Whether the address of that turn answers a request with `worker` alone."""
        transport = self._transports[turn % self.addresses]["report"]
        try:
            self._exchange(transport, _Request(turn, b"", _PROBE_SECONDS))
        except RefusedError, UnreachableError:
            return False
        return True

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
            if turn > self.turn:
                self.close()
                self.turn = turn

    def leave(self, turn: int, is_silent: bool) -> None:
        """That turn is over. If its node didn't answer, the requests there are given up."""
        self.close()
        self.advance(turn + 1)
        if not is_silent:
            return
        with self._lock:
            if turn > self._silent_turn:
                self._silent_turn = turn
                self.limits.note_silence()
        for request in self._open.copy():
            is_there = request.turn <= turn and (turn - request.turn) % self.addresses == 0
            # Behind a single address, it may be at another node, or the only link may be slow.
            if is_there and (self.has_several or not (request.is_large or self.limits.is_patient)):
                request.give_up()

    def move_past(self, turn: int, is_silent: bool) -> None:
        """Leaves that turn, and tells the other process."""
        self.leave(turn, is_silent)
        if self._on_move is not None:
            self._on_move(turn, is_silent)

    def abort(self, kind: Kind) -> None:
        """Makes the requests of this kind fail, also later ones."""
        for transports in self._transports:
            transports[kind].abort()

    def close(self) -> None:
        """Closes the idle connections."""
        for transports in self._transports:
            for transport in transports.values():
                transport.close()

    def _note_failure(self, turn: int, error: RefusedError | UnreachableError) -> None:
        if isinstance(error, UnreachableError):
            # A load balancer may close one connection while the others work.
            self.move_past(turn, self.has_several or isinstance(error.__cause__, TimeoutError))
        elif self.has_several or error.status == 503:
            self.move_past(turn, is_silent=False)

    def _send_once(
        self, transport: Transport, request: _Request, on_verdicts: OnVerdicts | None
    ) -> dict[str, Any]:
        if first_line := _FirstLine(on_verdicts) if on_verdicts else None:
            request.on_line = first_line.read
        if slow_request := self._slow_requests.take_header():
            request.headers = {**request.headers, "slow-request": slow_request}
        sent_at, busy_before = time.monotonic(), time.process_time()
        self._open.add(request)
        try:
            answer = self._exchange(transport, request)
        finally:
            self._open.discard(request)
        if first_line:
            streaming = self._streaming[request.turn % self.addresses]
            streaming.note(first_line.after_ms, answer["waitedMs"])
        self.limits.advised_wait_ms, self._detours = answer.get("pollWaitMs"), 0
        if request.is_large:
            return answer
        self.limits.note_small_answer(seconds := time.monotonic() - sent_at)
        if instance := answer.get("instance"):
            if request.seconds is None:
                # A handler that computes keeps this thread from reading.
                request.seconds = seconds - (time.process_time() - busy_before)
            seconds = request.seconds - answer["waitedMs"] / 1000
            if self._slow_requests.note(instance, seconds) and not self.has_several:
                self.move_past(request.turn, is_silent=False)
        return answer

    def _exchange(self, transport: Transport, request: _Request) -> dict[str, Any]:
        response, declared = None, self._worker
        if (digest := self.digest) is not None:
            worker = f'{{"id":"{self._id}","declaration":"{digest}"}}'.encode()
            response = self._post(transport, request, worker)
        # With 400, the node doesn't know the digest. It applied nothing.
        if response is None or response.status == 400:
            self.digest = None
            response = self._post(transport, request, _declaration(declared))
        if names := ", ".join(map(repr, _refused_handlers(response, declared))):
            detail = f"{response.body.get('detail', '')} (in the declaration of {names})"
            raise RefusedError(response.status, {**response.body, "detail": detail})
        if not response.ok:
            raise RateLimitedError(response) if response.status == 429 else response.refusal()
        answer, request.seconds = response.body, response.seconds
        if not isinstance(answer, dict) or "verdicts" not in answer:
            raise UnreachableError(f"the response from {transport.url} isn't one of Orrery")
        with self._lock:
            self.digest = answer.get("declaration") if declared is self._worker else None
        return answer

    def _post(self, transport: Transport, request: _Request, worker: bytes) -> Response:
        body = b'{"worker":%b%b}' % (worker, request.fields)
        if len(body) > _REQUEST_BYTES_MAX:
            # A node may close the connection before its 413 is read, and that would be repeated.
            detail = f"the request has {len(body)} bytes, but a node takes {_REQUEST_BYTES_MAX}"
            raise RefusedError(413, {"status": 413, "detail": detail + "; see limits.valueKiB"})
        return request.post(transport, body)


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
        except ValueError, KeyError:
            return
        self.after_ms = (time.monotonic() - self._sent_at) * 1000
        self._on_verdicts(verdicts, give_up)


def _is_sent_away(error: Exception) -> bool:
    return isinstance(error, RefusedError) and error.problem.get("type") == _NOT_READY


def _declaration(worker: Mapping[str, Any]) -> bytes:
    return to_bytes(worker, "a handler's declaration")


def _refused_handlers(response: Response, worker: Mapping[str, Any]) -> list[str]:
    """The names of the handlers that a node's errors give only by their position."""
    if response.status != 400:
        return []
    paths = {error.get("path", "").partition("]")[0] for error in response.body.get("errors", ())}
    handlers = enumerate(worker.get("handlers", ()))
    return [one["name"] for at, one in handlers if f"worker.handlers[{at}" in paths]

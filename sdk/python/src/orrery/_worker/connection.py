"""Sends a worker's requests: all to one of its addresses, and to the next after a failure.

It sends the worker's declaration only until it has a digest for it.
"""

import secrets
import threading
from collections.abc import Callable, Mapping
from typing import Any, Literal, NamedTuple, get_args

from .._errors import RefusedError, UnreachableError
from .._protocol.http import Response, Transport
from .._protocol.tls import TlsSettings
from .._values.json_text import to_bytes

_REQUEST_BYTES_MAX = 3 << 20
_CONNECT_SECONDS_OF_SEVERAL = 4
"""A request can't be given up while it connects, so that must not take longer than a heartbeat."""

Kind = Literal["poll", "report"]
"""A worker that stops ends its polls before its reports. A heartbeat counts as a report."""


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
        self._urls = urls
        self._id: str = worker["id"]
        self._declaration = to_bytes(worker, "a handler's declaration")
        self._on_failure = on_failure
        self._lock = threading.Lock()
        options = {"connect_seconds": _CONNECT_SECONDS_OF_SEVERAL} if self.has_several else {}
        self._transports = [
            {kind: Transport(url, key, tls, **options) for kind in get_args(Kind)} for url in urls
        ]

    @property
    def url(self) -> str:
        return self._urls[self.turn % len(self._urls)]

    def send(self, kind: Kind, fields: bytes, timeout: float) -> dict[str, Any]:
        """`fields` has the request's other fields as JSON, each after a comma."""
        turn = self.turn
        transport = self._transports[turn % len(self._urls)][kind]
        try:
            return self._exchange(transport, fields, timeout)
        except (RefusedError, UnreachableError) as error:
            # A single address may be a load balancer's, with the other requests at other nodes.
            if self.has_several and not transport.is_aborted:
                is_silent = isinstance(error, UnreachableError)
                self.leave(turn, is_silent)
                if self._on_failure is not None:
                    self._on_failure(turn, is_silent)
            raise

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

    def _exchange(self, transport: Transport, fields: bytes, timeout: float) -> dict[str, Any]:
        response = None
        if (digest := self.digest) is not None:
            worker = f'{{"id":"{self._id}","declaration":"{digest}"}}'.encode()
            response = _post(transport, worker + fields, timeout)
        # With 400, the node doesn't know the digest, or is too old to read one. It applied nothing.
        if response is None or response.status == 400:
            self.digest = None
            response = _post(transport, self._declaration + fields, timeout)
        if not response.ok:
            raise response.refusal()
        answer = response.body
        if not isinstance(answer, dict) or "verdicts" not in answer:
            raise UnreachableError(f"the response from {transport.url} isn't one of Orrery")
        self.digest = answer.get("declaration")
        return answer


def _post(transport: Transport, fields: bytes, timeout: float) -> Response:
    body = b'{"worker":%b}' % fields
    if len(body) > _REQUEST_BYTES_MAX:
        # A node may close the connection before its 413 is read, and that would be repeated.
        detail = f"the request has {len(body)} bytes, but a node takes {_REQUEST_BYTES_MAX}"
        raise RefusedError(413, {"status": 413, "detail": detail})
    return transport.send("POST", "/work", body, timeout)

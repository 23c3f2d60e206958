"""The requests of a client that has several addresses, with the methods of a `Transport`."""

import asyncio
import contextlib
import functools
import ssl
import time
from collections.abc import AsyncIterator, Callable, Iterator, Mapping, Sequence

from .._protocol.http import Response, Transport, urls_of
from .._protocol.per_process import PerProcess
from .._protocol.tls import TlsSettings
from .addresses import SILENT_SECONDS, Addresses

_CONNECT_SECONDS = SILENT_SECONDS + 1
"""A request that has no connection yet can't be given up."""


class Failover:
    """Sends each request once, to the node in use. Whether it is repeated is up to its call."""

    def __init__(
        self, urls: Sequence[str], key: str | None, tls: TlsSettings | ssl.SSLContext
    ) -> None:
        self._transports = [Transport(url, key, tls, _CONNECT_SECONDS) for url in urls]
        # Checks need no key, and count towards no rate limit.
        self._checks = [Transport(url, "", tls) for url in urls]
        self._ahead_ms: list[float | None] = [None] * len(urls)
        """How far each node's clock is ahead of ours, at least. None: it hasn't told."""
        ask_ready = functools.partial(_ask_ready, self._checks, self._ahead_ms)
        self._addresses = PerProcess(functools.partial(Addresses, urls, ask_ready))

    def send(
        self,
        method: str,
        path: str,
        body: bytes | None,
        timeout: float,
        headers: Mapping[str, str] | None = None,
    ) -> Response:
        addresses = self._chosen()
        with addresses.visit(is_stream=False) as visit:
            transport = self._transports[visit.at]
            if method != "GET" and (ahead_ms := self._ahead_ms[visit.at]) is not None:
                arrive_by = int((time.time() + SILENT_SECONDS) * 1000 + ahead_ms)
                headers = {**(headers or {}), "arrive-by": str(arrive_by)}
                visit.deadline = time.monotonic() + SILENT_SECONDS
            response = transport.send(method, path, body, timeout, headers, on_open=visit.opened)
        if _has_server_error(path, response):
            addresses.check()
        return response

    def stream(
        self,
        path: str,
        body: bytes,
        timeout: float,
        read: Callable[[bytes], None],
        opened: Callable[[Callable[[], None] | None], None],
    ) -> int:
        addresses = self._chosen()
        with addresses.visit(is_stream=True) as visit:

            def abandon(give_up: Callable[[], None]) -> None:
                addresses.forget(visit)
                addresses.check_soon(visit.at)
                give_up()

            def tell_both(give_up: Callable[[], None] | None) -> None:
                visit.opened(give_up)
                opened(None if give_up is None else functools.partial(abandon, give_up))

            status = self._transports[visit.at].stream(path, body, timeout, read, tell_both)
        if status >= 500:
            addresses.check()
        return status

    @contextlib.contextmanager
    def follow(
        self, path: str, headers: Mapping[str, str], timeout: float
    ) -> Iterator[tuple[Response, Iterator[bytes]]]:
        addresses = self._chosen()
        with (
            addresses.visit(is_stream=True) as visit,
            self._transports[visit.at].follow(path, headers, timeout, visit.opened) as answer,
        ):
            if answer[0].status >= 500:
                addresses.check_soon(visit.at)
            yield answer

    @contextlib.asynccontextmanager
    async def follow_async(
        self, path: str, headers: Mapping[str, str], timeout: float
    ) -> AsyncIterator[tuple[Response, AsyncIterator[bytes]]]:
        addresses = self._addresses()
        if not addresses.has_chosen:
            await asyncio.to_thread(self._chosen)
        with addresses.visit(is_stream=True) as visit:
            transport = self._transports[visit.at]
            async with transport.follow_async(path, headers, timeout, visit.opened) as answer:
                if answer[0].status >= 500:
                    addresses.check_soon(visit.at)
                yield answer

    def close(self) -> None:
        for transport in (*self._transports, *self._checks):
            transport.close()

    def _chosen(self) -> Addresses:
        """A node's first requests wait for a check, so that none is lost if it is silent."""
        addresses = self._addresses()
        if not addresses.has_chosen:
            addresses.check()
        return addresses


def transport_to(
    url: str | Sequence[str] | None, key: str | None, tls: TlsSettings | ssl.SSLContext
) -> Transport | Failover:
    urls = urls_of(url)
    return Transport(urls[0], key, tls) if len(urls) == 1 else Failover(urls, key, tls)


def _ask_ready(transports: Sequence[Transport], ahead_ms: list[float | None], at: int) -> bool:
    response = transports[at].send("GET", "/readyz", None, 2 * SILENT_SECONDS)
    node_time = response.headers.get("node-time", "")
    ahead_ms[at] = int(node_time) - time.time() * 1000 if node_time.isdecimal() else None
    # Any other refusal is that of a proxy which doesn't pass the route on.
    return response.status < 500


def _has_server_error(path: str, response: Response) -> bool:
    """The answer to several submissions has a status for each."""
    field = {"/jobs": "errors", "/jobs/batch": "outcomes"}.get(path)
    items = response.body.get(field, ()) if field and isinstance(response.body, dict) else ()
    return response.status >= 500 or any(item.get("status", 0) >= 500 for item in items)

"""The requests of a client that has several addresses, with the methods of a `Transport`."""

import asyncio
import contextlib
import functools
import logging
import ssl
import time
from collections.abc import AsyncIterator, Callable, Iterator, Mapping, Sequence
from typing import NamedTuple

from .._errors import UnreachableError
from .._protocol.arrival import LATE
from .._protocol.http import Response, Transport, is_foreign, no_node, urls_of
from .._protocol.per_process import PerProcess
from .._protocol.tls import TlsSettings
from .addresses import SILENT_SECONDS, Addresses, Health
from .steady_clock import steady_time
from .stores import StoreComparison

logger = logging.getLogger("orrery")

_CONNECT_SECONDS = SILENT_SECONDS + 1
"""A request that has no connection yet can't be given up."""
_SLOW_LINK_SECONDS = 60
"""A link counts as slow for so long after a write has come too late."""


class _Told(NamedTuple):
    """What a node has said in its latest check. None: it hasn't."""

    ahead_ms: float | None = None
    """How far its clock is ahead of our monotonic one, at least."""
    store: str | None = None
    """Its `Node-Store`, which all nodes of one store share."""


class WorkerUrls(list[str]):
    """The addresses that tasks get from their worker's `--url`.

    Their program hasn't chosen a list, so its calls are repeated as with one address.
    """


class Failover:
    """Sends each request to the node in use. Whether it is repeated is up to its call.

    Only a write that its deadline alone has stopped is sent again here.
    """

    def __init__(
        self, urls: Sequence[str], key: str | None, tls: TlsSettings | ssl.SSLContext
    ) -> None:
        self.repeats_all = isinstance(urls, WorkerUrls)
        self._transports = [Transport(url, key, tls, _CONNECT_SECONDS) for url in urls]
        # Checks need no key, and count towards no rate limit.
        self._checks = [Transport(url, "", tls) for url in urls]
        self._told = [_Told()] * len(urls)
        self._slow_link = (0.0, 0.0)
        """The seconds that writes may take to arrive, and until when, by the monotonic clock."""
        self._known: list[tuple[str, str]] = []
        """The address and the store of the latest node in use that has told its store, if any."""
        self._store_changed = 0.0
        ask_ready = functools.partial(_ask_ready, self._checks, self._told)
        self._addresses = PerProcess(functools.partial(Addresses, urls, ask_ready))
        self._stores = PerProcess(functools.partial(StoreComparison, urls, tls))

    def send(
        self,
        method: str,
        path: str,
        body: bytes | None,
        timeout: float,
        headers: Mapping[str, str] | None = None,
    ) -> Response:
        addresses = self._chosen()
        sent, allowed = dict(headers or {}), self._allowed_seconds()
        try:
            with addresses.visit(is_stream=False) as visit:
                transport = self._transports[visit.at]
                if method != "GET" and (ahead_ms := self._told[visit.at].ahead_ms) is not None:
                    visit.deadline = time.monotonic() + allowed
                    sent["arrive-by"] = str(int(visit.deadline * 1000 + ahead_ms))
                response = transport.send(method, path, body, timeout, sent, on_open=visit.opened)
                self._reject_foreign(visit.at, response)
        except UnreachableError:
            if method != "GET":
                self._chosen()  # Its call needs to know the store of the next node.
            raise
        is_late = response.status == 503 and response.body.get("type") == LATE
        needed = min(2 * (time.monotonic() - visit.began), timeout)
        # A proxy answers 502 if the node's refusal comes while it is still passing the body on.
        if visit.deadline and (is_late or response.status == 502) and needed > allowed:
            until = time.monotonic() + _SLOW_LINK_SECONDS
            self._slow_link = (max(needed, self._allowed_seconds()), until)
            if is_late and sent.get("retry-age", "0") == "0":  # Only its call can renew an age.
                return self.send(method, path, body, timeout, headers)
        if _has_server_error(path, response):
            addresses.check()
        return response

    def has_changed_store_since(self, since: float) -> bool:
        """Whether it has gone on at a node of another store since then, by `steady_time()`."""
        self._note_store()
        return self._store_changed > since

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
            self._reject_foreign(visit.at, answer[0], is_stream=True)
            yield answer

    @contextlib.asynccontextmanager
    async def follow_async(
        self, path: str, headers: Mapping[str, str], timeout: float
    ) -> AsyncIterator[tuple[Response, AsyncIterator[bytes]]]:
        addresses = self._addresses()
        if not addresses.has_chosen:
            await asyncio.to_thread(self._chosen)
        self._stores().ask_if_due()
        self._note_store()
        with addresses.visit(is_stream=True) as visit:
            transport = self._transports[visit.at]
            async with transport.follow_async(path, headers, timeout, visit.opened) as answer:
                if answer[0].status >= 500:
                    addresses.check_soon(visit.at)
                if not _is_stream(answer[0]):
                    await asyncio.to_thread(self._reject_foreign, visit.at, answer[0], True)
                yield answer

    def close(self) -> None:
        for transport in (*self._transports, *self._checks):
            transport.close()

    def _chosen(self) -> Addresses:
        """A node's first requests wait for a check, so that none is lost if it is silent."""
        addresses = self._addresses()
        self._stores().ask_if_due()
        if not addresses.has_chosen:
            addresses.check()
        self._note_store()
        return addresses

    def _reject_foreign(self, at: int, response: Response, is_stream: bool = False) -> None:
        """Raises for a page in place of a stream, and for a proxy's refusal if that is left."""
        is_page = is_stream and response.status == 200 and not _is_stream(response)
        if is_page or (is_foreign(response.status, response.body) and self._addresses().leaves(at)):
            raise no_node(self._transports[at].url, response.status)

    def _allowed_seconds(self) -> float:
        seconds, until = self._slow_link
        return seconds if time.monotonic() < until else SILENT_SECONDS

    def _note_store(self) -> None:
        at = self._addresses().current
        url, store = self._transports[at].url, self._told[at].store
        if store is None:
            return
        stores = self._known[:] or [
            (transport.url, told.store)
            for transport, told in zip(self._transports, self._told, strict=True)
            if told.store is not None
        ]
        before = next((one for one, its_store in stores if its_store != store), None)
        if before is None:
            self._known[:] = [(url, store)]
            return
        self._store_changed = steady_time()  # First, for threads that find the new store known.
        self._known[:] = [(url, store)]
        logger.warning(
            "The client goes on at %s, which has another store than %s had, and so other jobs."
            " Give the client only the addresses of one cluster",
            url,
            before,
        )


def transport_to(
    url: str | Sequence[str] | None, key: str | None, tls: TlsSettings | ssl.SSLContext
) -> Transport | Failover:
    urls = urls_of(url)
    if len(urls) == 1:
        return Transport(urls[0], key, tls)
    return Failover(WorkerUrls(urls) if isinstance(url, WorkerUrls) else urls, key, tls)


def _ask_ready(transports: Sequence[Transport], told: list[_Told], at: int) -> Health:
    response = transports[at].send("GET", "/readyz", None, 2 * SILENT_SECONDS)
    node_ms, store = response.node_ms, response.headers.get("node-store")
    told[at] = _Told(None if node_ms is None else node_ms - time.monotonic() * 1000, store)
    if response.headers.get("node-api") == "none":
        return "no API"
    if response.status < 500:
        says_so = isinstance(response.body, dict) and "ready" in response.body
        return "ready" if node_ms or store or says_so else "doubtful"
    reasons = response.body.get("reasons")
    return "unwell" if isinstance(reasons, list) and "draining" not in reasons else "not ready"


def _is_stream(response: Response) -> bool:
    return response.headers.get_content_type() == "text/event-stream"


def _has_server_error(path: str, response: Response) -> bool:
    """The answer to several submissions has a status for each."""
    field = {"/jobs": "errors", "/jobs/batch": "outcomes"}.get(path)
    items = response.body.get(field, ()) if field and isinstance(response.body, dict) else ()
    return response.status >= 500 or any(item.get("status", 0) >= 500 for item in items)

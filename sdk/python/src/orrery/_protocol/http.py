"""HTTP requests to a node, on connections that are kept open.

It doesn't use urllib3, which takes twice the processor time for a request, keeps idle connections
for ever, and can't give up a request that waits.
"""

import asyncio
import contextlib
import functools
import http.client
import os
import re
import ssl
import time
from collections.abc import AsyncIterator, Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from email.utils import parsedate_to_datetime
from typing import Any
from urllib.parse import urlsplit

from .._errors import RefusedError, UnreachableError, UnsendableError
from .._values.parsing import parse
from .._version import SDK_NAME
from .arrival import LATE, SUBMISSIONS, Arrival
from .async_connection import AsyncConnection
from .node_answers import is_node_answer
from .per_process import PerProcess
from .plain_response import PlainResponse
from .pool import Pool
from .round_trip import round_trip_seconds
from .tls import TlsSettings, context_of

OnLine = Callable[[bytes, Callable[[], None]], None]
"""Gets the first line of a 200 as soon as it arrives, and a function that gives the request up."""
OnTransfer = Callable[[], None]
"""Called when a response turns out to be large, before its rest is read."""
OnOpen = Callable[[Callable[[], None]], None]
"""Gets a function that gives the request up, when that has a connection."""
DEFAULT_URL = "http://127.0.0.1:8080"
SMALL_BYTES_MAX = 64 * 1024


@dataclass(frozen=True)
class Response:
    status: int
    headers: http.client.HTTPMessage
    body: Any
    """Parsed JSON. For an error it is always a problem document."""
    seconds: float | None = None
    """From the request's last byte to the response's, if the system tells."""

    @property
    def ok(self) -> bool:
        return 200 <= self.status < 300

    @property
    def retry_after(self) -> float:
        """The seconds that `Retry-After` asks for, or 0 if the header is missing or invalid."""
        text = self.headers.get("retry-after", "")
        try:
            if text.isdigit():
                return int(text)
            return parsedate_to_datetime(text).timestamp() - time.time()
        except ValueError:
            return 0

    @property
    def node_ms(self) -> int | None:
        """Its `Node-Time`."""
        text = self.headers.get("node-time", "")
        return int(text) if text.isdecimal() else None

    def refusal(self, doubtful: bool = False) -> RefusedError:
        return RefusedError(self.status, self.body, doubtful)


def is_foreign(status: int, problem: Mapping[str, Any]) -> bool:
    """Whether a refusal that wouldn't be repeated isn't a node's. It may be that of its proxy."""
    is_lasting = 300 <= status < 500 and status != 429
    return is_lasting and not str(problem.get("type")).startswith("urn:orrery:")


def no_node(url: str, status: int) -> UnreachableError:
    """A proxy may have put its answer in place of a node's, so the outcome is unknown."""
    return UnreachableError(f"the server at {url} is not an Orrery node: it answered with {status}")


def check_header(value: str, what: str) -> str:
    """`http.client` would quote an invalid value in its error, and so show the key."""
    if not re.fullmatch(r"[ -~]*", value):
        raise UnsendableError(f"{what} has a character that an HTTP header can't carry")
    return value


def _close_soon(loop: asyncio.AbstractEventLoop, connection: AsyncConnection) -> None:
    """May be called from any thread, also when the loop has been closed."""
    with contextlib.suppress(RuntimeError):
        loop.call_soon_threadsafe(connection.close)


def urls_of(url: str | Sequence[str] | None) -> list[str]:
    """At least one. A text may have several, with commas between them, as `ORRERY_URL` may."""
    default = os.environ.get("ORRERY_URL") or DEFAULT_URL
    given = [url] if url is None or isinstance(url, str) else url
    # A comma that no scheme follows may be part of a path.
    urls = [one for text in given for one in re.split(r"(?i)\s*,\s*(?=https?://)", text or default)]
    if not urls:
        raise UnsendableError("url is an empty list: give the address of at least one node")
    ends_in_comma = len(urls) > 1 and any(one.rstrip().endswith(",") for one in urls)
    if ends_in_comma or any(re.fullmatch(r"\w+://[^/@]*,[^@]*", one) for one in urls):
        raise UnsendableError("the url has a comma that no http:// or https:// follows")
    return urls


class Transport:
    """Safe to share between threads, and to use after a fork."""

    def __init__(
        self,
        url: str | None,
        key: str | None,
        tls: TlsSettings | ssl.SSLContext,
        connect_seconds: float = 10,
    ) -> None:
        self.url = url or urls_of(None)[0]
        self.key = key if key is not None else os.environ.get("ORRERY_KEY", "")
        self.tls = tls
        parts = urlsplit(self.url)
        if parts.scheme not in ("http", "https") or not parts.hostname:
            raise UnsendableError("the url must begin with http:// or https://")
        if parts.username is not None:
            raise UnsendableError("the url can't have a user or password: pass a key instead")
        self._host = parts.netloc
        self._prefix = parts.path.rstrip("/")
        self._tls = None
        if parts.scheme == "https":
            self._tls = tls if isinstance(tls, ssl.SSLContext) else context_of(tls)
        self._proxy_variable = f"{parts.scheme}_proxy"
        self._headers = {"user-agent": SDK_NAME}
        if self.key:
            self._headers["authorization"] = f"Bearer {check_header(self.key, 'the key')}"
        self._pool = PerProcess(Pool)
        self._connect_seconds = connect_seconds
        self._arrival = PerProcess(Arrival)
        self.is_aborted = False

    def send(
        self,
        method: str,
        path: str,
        body: bytes | None,
        timeout: float,
        headers: Mapping[str, str] | None = None,
        on_line: OnLine | None = None,
        on_transfer: OnTransfer | None = None,
        on_open: OnOpen | None = None,
    ) -> Response:
        """Sends one request. Raises an `UnreachableError` if there is no response.

        Only a submission that the node has refused for the time of our clock is sent again.
        """

        def once(more: Mapping[str, str]) -> Response:
            sent = {**given, **more}
            return self._send_once(method, path, body, timeout, sent, on_line, on_transfer, on_open)

        given = headers or {}
        if path not in SUBMISSIONS or method != "POST" or "arrive-by" in given:
            return once({})
        arrival = self._arrival()
        age = max(map(int, given.get("retry-age", "0").split(",")))
        response = once(arrival.header(age))
        if (node_ms := response.node_ms) is not None:
            arrival.set(node_ms)
        if response.status == 503 and response.body.get("type") == LATE:
            arrival.set(node_ms := response.body.get("nodeTime"))
            return once({} if node_ms is None else arrival.header(age))  # 0.10.0 tells no time.
        return response

    def _send_once(
        self,
        method: str,
        path: str,
        body: bytes | None,
        timeout: float,
        headers: Mapping[str, str],
        on_line: OnLine | None,
        on_transfer: OnTransfer | None,
        on_open: OnOpen | None,
    ) -> Response:
        with self._sending(method, path, body, timeout, headers, on_open) as connection:
            sock = connection.sock
            response = connection.getresponse()
            data = b""
            if on_line is not None and response.status == 200:
                data = response.readline(SMALL_BYTES_MAX)
                on_line(data, functools.partial(self._pool().give_up, connection, sock))
            if on_transfer is not None:
                data += response.read(SMALL_BYTES_MAX + 1 - len(data))
                if len(data) > SMALL_BYTES_MAX:
                    on_transfer()
            data += response.read()
            seconds = round_trip_seconds(sock)
        # A proxy may answer a check itself.
        needs_json = response.status != 204 and path != "/readyz"
        head = response.status, response.reason, response.headers
        answer = self._response(*head, data, seconds, needs_json)
        needs_members = answer.status < 300 and (answer.status, method) != (204, "DELETE")
        if needs_members and not is_node_answer(path, answer.body):
            raise no_node(self.url, answer.status)
        return answer

    def stream(
        self,
        path: str,
        body: bytes,
        timeout: float,
        read: Callable[[bytes], None],
        opened: Callable[[Callable[[], None] | None], None],
    ) -> int:
        """Posts `body`, passes each line of the response to `read`, and returns the status.

        `opened` gets a function that gives the request up, and None when that is too late.
        """
        with self._sending("POST", path, body, timeout, None) as connection:
            opened(functools.partial(self._pool().give_up, connection, connection.sock))
            try:
                with connection.getresponse() as response:
                    for line in response:
                        if line.endswith(b"\n"):
                            read(line)
            finally:
                opened(None)
        return response.status

    @contextlib.contextmanager
    def follow(
        self, path: str, headers: Mapping[str, str], timeout: float, on_open: OnOpen | None = None
    ) -> Iterator[tuple[Response, Iterator[bytes]]]:
        """Gives the response to a GET, and the body of a 200 piece by piece, as it arrives.

        Raises an `UnreachableError` if the connection breaks, or is silent for `timeout` seconds.
        """
        with (
            self._sending("GET", path, None, timeout, headers, on_open) as connection,
            contextlib.closing(connection),
            connection.getresponse() as response,
        ):
            data = b"" if response.status == 200 else response.read(SMALL_BYTES_MAX)
            head = self._response(response.status, response.reason, response.headers, data)
            yield head, iter(functools.partial(response.read1, SMALL_BYTES_MAX), b"")

    @contextlib.asynccontextmanager
    async def follow_async(
        self, path: str, headers: Mapping[str, str], timeout: float, on_open: OnOpen | None = None
    ) -> AsyncIterator[tuple[Response, AsyncIterator[bytes]]]:
        """As `follow`. It needs no thread, so a process can follow thousands."""
        connection = AsyncConnection(self._host, self._tls, timeout)
        was_sent = False
        try:
            await connection.connect(min(timeout, self._connect_seconds))
            if on_open is not None:
                on_open(functools.partial(_close_soon, asyncio.get_running_loop(), connection))
            was_sent = True
            status, reason, got = await connection.get(
                self._prefix + path, {**self._headers, **headers}
            )
            data = b"" if status == 200 else await connection.read(SMALL_BYTES_MAX)
            yield self._response(status, reason, got, data), connection
        except (OSError, http.client.HTTPException) as error:
            raise self._unreachable(error, was_sent) from error
        finally:
            connection.close()

    @contextlib.contextmanager
    def _sending(
        self,
        method: str,
        path: str,
        body: bytes | None,
        timeout: float,
        headers: Mapping[str, str] | None,
        on_open: OnOpen | None = None,
    ) -> Iterator[http.client.HTTPConnection]:
        """A connection on which the request was sent. It is kept if nothing goes wrong."""
        all_headers = {**self._headers, **(headers or {})}
        if body is not None:
            all_headers["content-type"] = "application/json"
        pool = self._pool()
        connection = pool.take() or self._new_connection()
        pool.busy.add(connection)
        was_sent = False
        try:
            if connection.sock is None:
                connection.timeout = min(timeout, self._connect_seconds)
                connection.connect()
            if on_open is not None:
                on_open(functools.partial(pool.give_up, connection, connection.sock))
            if self.is_aborted or connection not in pool.busy:
                raise ConnectionAbortedError("the request was given up")
            connection.sock.settimeout(timeout)
            was_sent = True
            connection.request(method, self._prefix + path, body, all_headers)
            yield connection
        except BaseException as error:
            if isinstance(error, OSError | http.client.HTTPException):
                pool.drop(connection, is_broken=True)
                raise self._unreachable(error, was_sent) from error
            pool.drop(connection, is_broken=False)
            raise
        pool.keep(connection)

    def abort(self) -> None:
        """Makes the requests that are under way fail, and all later ones."""
        self.is_aborted = True
        self.give_up()

    def give_up(self) -> None:
        """Makes the requests that are under way fail."""
        pool = self._pool()
        for connection in list(pool.busy):
            pool.give_up(connection, connection.sock)

    def close(self) -> None:
        self._pool().close_idle()

    def _unreachable(self, error: Exception, was_sent: bool) -> UnreachableError:
        text = f"no response from {self.url}: {error}"
        name = self._proxy_variable
        if not was_sent and (os.environ.get(name) or os.environ.get(name.upper())):
            text += f" (this library connects directly, and doesn't use {name.upper()})"
        unreachable = UnreachableError(text)
        unreachable._was_sent = was_sent
        return unreachable

    def _new_connection(self) -> http.client.HTTPConnection:
        if self._tls is None:
            connection = http.client.HTTPConnection(self._host)
        else:
            connection = http.client.HTTPSConnection(self._host, context=self._tls)
        connection.response_class = PlainResponse
        return connection

    def _response(
        self,
        status: int,
        reason: str,
        headers: http.client.HTTPMessage,
        data: bytes,
        seconds: float | None = None,
        needs_json: bool = False,
    ) -> Response:
        ok = 200 <= status < 300
        try:
            body = parse(data) if data or needs_json else None
        except ValueError:
            if ok and needs_json:
                raise no_node(self.url, status) from None
            body = None
        if not (ok or isinstance(body, dict)):
            body = {"status": status, "title": reason}
            # The query may have a token.
            if status < 400 and (target := headers.get("location", "").partition("?")[0]):
                advice = "use the address at which Orrery itself answers"
                body["detail"] = f"the server redirects to {target}: {advice}"
        return Response(status, headers, body, seconds)

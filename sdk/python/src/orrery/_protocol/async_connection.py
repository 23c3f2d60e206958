"""One GET with asyncio, whose response is read as it arrives. The standard library has none."""

from __future__ import annotations

import asyncio
import http.client
import ssl
from collections.abc import Awaitable, Mapping
from urllib.parse import urlsplit

lazy import h11  # Most processes follow no stream with asyncio.

_PIECE_BYTES_MAX = 64 * 1024


class AsyncConnection:
    """After `get`, iterate over it for the body. It raises the errors that `http.client` would."""

    _reader: asyncio.StreamReader

    def __init__(self, host: str, tls: ssl.SSLContext | None, silent_seconds_max: float) -> None:
        self._host = host
        self._tls = tls
        self._seconds = silent_seconds_max
        self._writer: asyncio.StreamWriter | None = None
        self._http = h11.Connection(h11.CLIENT)

    async def connect(self, seconds: float) -> None:
        address = urlsplit(f"//{self._host}")
        port = address.port or (80 if self._tls is None else 443)
        opening = asyncio.open_connection(address.hostname, port, ssl=self._tls)
        self._reader, self._writer = await _within(seconds, opening)

    async def get(
        self, path: str, headers: Mapping[str, str]
    ) -> tuple[int, str, http.client.HTTPMessage]:
        """Returns the response's status, reason and headers."""
        assert self._writer is not None
        host = self._host if self._host.isascii() else self._host.encode("idna").decode()
        own = {"host": host, "connection": "close", "accept-encoding": "identity"}
        fields = [(name, value.strip()) for name, value in {**own, **headers}.items()]
        try:
            request = h11.Request(method="GET", target=path.encode(), headers=fields)
        except h11.LocalProtocolError:  # Its message could show the key.
            raise http.client.HTTPException("the url or a header isn't valid in HTTP") from None
        self._writer.write(self._http.send(request))
        while not isinstance(response := await self._next_event(), h11.Response):
            pass  # An interim response.
        got = http.client.HTTPMessage()
        for name, value in response.headers:
            got.set_raw(name.decode(), value.decode("latin-1"))
        return response.status_code, response.reason.decode("latin-1"), got

    async def read(self, enough: int) -> bytes:
        """The body, or its first pieces if they are `enough` bytes."""
        data = b""
        while len(data) < enough and (piece := await anext(self, b"")):
            data += piece
        return data

    def close(self) -> None:
        if self._writer is not None:
            self._writer.transport.abort()

    def __aiter__(self) -> AsyncConnection:
        return self

    async def __anext__(self) -> bytes:
        if self._http.their_state is h11.SEND_BODY:
            event = await self._next_event()
            if isinstance(event, h11.Data):
                return bytes(event.data)
        raise StopAsyncIteration

    async def _next_event(self) -> object:
        try:
            while (event := self._http.next_event()) is h11.NEED_DATA:
                piece = await _within(self._seconds, self._reader.read(_PIECE_BYTES_MAX))
                self._http.receive_data(piece)
        except h11.RemoteProtocolError as error:
            if self._reader.at_eof():
                raise ConnectionResetError("the connection was closed") from error
            raise http.client.HTTPException("the response isn't valid HTTP") from error
        return event


async def _within[T](seconds: float, awaitable: Awaitable[T]) -> T:
    """`asyncio.timeout` would time out even if the data has come while the loop was blocked."""
    task = asyncio.ensure_future(awaitable)
    try:
        await asyncio.wait([task], timeout=seconds)
    except asyncio.CancelledError:
        task.cancel()
        task.add_done_callback(lambda _: task.cancelled() or task.exception())
        raise
    if task.cancel():
        raise TimeoutError("timed out")
    return task.result()

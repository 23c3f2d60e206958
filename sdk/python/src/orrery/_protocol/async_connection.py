"""One GET with asyncio, whose response is read as it arrives. The standard library has none."""

from __future__ import annotations

import asyncio
import http.client
import io
import ssl
from collections.abc import Awaitable, Mapping
from urllib.parse import urlsplit

_PIECE_BYTES_MAX = 64 * 1024


class AsyncConnection:
    """After `get`, iterate over it for the body. It raises the errors that `http.client` would."""

    _reader: asyncio.StreamReader

    def __init__(self, host: str, tls: ssl.SSLContext | None, silent_seconds_max: float) -> None:
        self._host = host
        self._tls = tls
        self._seconds = silent_seconds_max
        self._writer: asyncio.StreamWriter | None = None
        self._is_chunked = False
        self._left: int | None = None
        """The unread bytes of the chunk, or else of the body. `None`: all until it is closed."""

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
        lines = "".join(f"{name}: {value}\r\n" for name, value in {**own, **headers}.items())
        self._writer.write(f"GET {path} HTTP/1.1\r\n{lines}\r\n".encode())
        status, reason, got = await self._head()
        while status < 200:
            status, reason, got = await self._head()
        length = got.get("content-length", "")
        if status != 204 and got.get("transfer-encoding", "").lower() == "chunked":
            self._is_chunked, self._left = True, 0
        elif status == 204 or length.isdecimal():
            self._left = 0 if status == 204 else int(length)
        return status, reason, got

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
        if self._is_chunked and self._left == 0:
            self._left = await self._chunk_size()
            self._is_chunked = self._left > 0
        size = _PIECE_BYTES_MAX if self._left is None else min(self._left, _PIECE_BYTES_MAX)
        if size == 0 or not (piece := await _within(self._seconds, self._reader.read(size))):
            raise StopAsyncIteration
        if self._left is not None:
            self._left -= len(piece)
        return piece

    async def _head(self) -> tuple[int, str, http.client.HTTPMessage]:
        first, _, rest = (await self._until(b"\r\n\r\n")).partition(b"\r\n")
        version, status, reason, *_ = [*first.decode("latin-1").split(" ", 2), "", ""]
        if not (version.startswith("HTTP/1.") and status.isdecimal()):
            raise http.client.HTTPException("the response isn't HTTP")
        return int(status), reason, http.client.parse_headers(io.BytesIO(rest))

    async def _chunk_size(self) -> int:
        # The empty line is the end of the chunk before.
        line = (await self._until(b"\n")).strip() or await self._until(b"\n")
        try:
            return abs(int(line.partition(b";")[0], 16))
        except ValueError:
            raise http.client.HTTPException("the response has an invalid chunk") from None

    async def _until(self, end: bytes) -> bytes:
        try:
            return await _within(self._seconds, self._reader.readuntil(end))
        except asyncio.IncompleteReadError:
            raise ConnectionResetError("the connection was closed") from None
        except asyncio.LimitOverrunError:
            raise http.client.HTTPException("the response has too long a line") from None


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

"""Reads the usual head of a response without the parser for mail that `http.client` uses.

That parser is the costliest single part of a submission in this library.
"""

import re
from http.client import HTTPMessage, HTTPResponse

_PLAIN_HEAD = re.compile(
    rb"HTTP/1\.1 (20[0-2]) ([A-Za-z]+)\r\n((?:[\w-]+: [!-~][ -~]*\r\n){1,50})\r\n"
)
_LENGTH = re.compile(r"[0-9]{1,15}")


class PlainResponse(HTTPResponse):
    """Leaves all to `http.client`, except a success with a length on a lasting connection."""

    _method: str

    def begin(self) -> None:
        self._read_head()
        # Of the interim responses, `http.client` skips only 100. No HTTP follows a 101.
        while 101 < self.status < 200:
            self.headers = None  # type: ignore[assignment]
            self._read_head()

    def _read_head(self) -> None:
        # The mocked sockets of an application's tests may have no buffer.
        head = _PLAIN_HEAD.match(self.fp.peek()) if hasattr(self.fp, "peek") else None
        if head is None or self._method == "HEAD":
            return super().begin()
        headers = HTTPMessage()
        for line in head[3].decode().splitlines():
            headers.set_raw(*line.split(": ", 1))
        length = _LENGTH.fullmatch(headers.get("content-length", ""))
        may_close = headers.get("connection", "keep-alive") != "keep-alive"
        if length is None or may_close or "transfer-encoding" in headers:
            return super().begin()
        self.fp.read(head.end())
        self.version, self.reason = 11, head[2].decode()
        self.status = self.code = int(head[1])
        self.headers = self.msg = headers
        self.length, self.chunked, self.will_close = int(length[0]), False, False

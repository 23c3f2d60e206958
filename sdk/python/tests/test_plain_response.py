"""The short way to read a response gives what `http.client` gives."""

import http.client
import io
import random
from unittest import mock

import pytest

from orrery._protocol.plain_response import PlainResponse

STARTS = [b"HTTP/1.1 200 OK", b"HTTP/1.1 202 Accepted"] * 4 + [
    *(b"HTTP/1.0 200 OK", b"HTTP/1.1 204 Empty", b"HTTP/1.1 503 Service Unavailable"),
    b"HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 200 OK",
]
FIELDS = [b"content-length: 2", b"Content-Length: 5", b"location: /job/a: b "] * 4 + [
    *(b"content-length: -1", b"content-length: 2 ", b"content-length: 99", b"content-length: 0"),
    *(b"Connection: close", b"connection: keep-alive", b"Transfer-Encoding: chunked"),
    *(b"empty:", b"wide:  x", b" folded", b"name: \xe4", b"no colon"),
]


def read(kind: type[http.client.HTTPResponse], data: bytes, method: str, piece: int) -> object:
    sock = mock.Mock(makefile=lambda _: io.BufferedReader(io.BytesIO(data), piece))
    with kind(sock, method=method) as one:
        try:
            one.begin()
            return one.status, one.reason, one.getheaders(), one.will_close, one.read()
        except http.client.HTTPException as error:
            return type(error)


def test_random_responses_are_read_alike() -> None:
    draw = random.Random(1)
    for _ in range(1_000):
        lines = [draw.choice(STARTS), *draw.choices(FIELDS, k=draw.randrange(4))]
        data = b"\r\n".join([*lines, b"", b"2\r\n{}\r\n0\r\n\r\n"])[: draw.randrange(400)]
        case = data, draw.choice(["GET", "POST", "POST", "HEAD"]), draw.choice([30, 8192, 8192])
        assert read(PlainResponse, *case) == read(http.client.HTTPResponse, *case), case


def test_the_usual_response_needs_no_parser_for_mail() -> None:
    data = b"HTTP/1.1 202 Accepted\r\ncontent-length: 2\r\n\r\n{}"
    with mock.patch.object(http.client, "parse_headers", side_effect=AssertionError):
        found = read(PlainResponse, data, "POST", 8192)
    assert found == (202, "Accepted", [("content-length", "2")], False, b"{}")


def test_a_mocked_socket_needs_no_buffer() -> None:
    data = b"HTTP/1.1 200 OK\r\ncontent-length: 2\r\n\r\n{}"
    with PlainResponse(mock.Mock(makefile=lambda _: io.BytesIO(data))) as response:
        response.begin()
        assert response.read() == b"{}"


@pytest.mark.parametrize("interim", [b"102 Processing", b"103 Early Hints\r\nlink: </a.css>"])
@pytest.mark.parametrize("final", [b"200 OK", b"404 Not Found"])
def test_interim_responses_are_skipped(interim: bytes, final: bytes) -> None:
    data = b"HTTP/1.1 %b\r\ncontent-length: 2\r\n\r\n{}" % final
    found = read(PlainResponse, b"HTTP/1.1 %b\r\n\r\n" % interim * 2 + data, "POST", 8192)
    assert found == read(PlainResponse, data, "POST", 8192)

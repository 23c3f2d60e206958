"""`job.stream` and `job.stream_response` against a node that breaks, with and without asyncio."""

import asyncio
import contextlib
import json
import queue
import threading
from collections.abc import AsyncIterator, Iterator
from dataclasses import dataclass
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from types import SimpleNamespace
from typing import Any

import pytest

import orrery
from orrery._client import stream_follower
from orrery._client.stream_events import FrameReader

# Only a test that fails waits so long.
PATIENCE_SECONDS = 60
JOB = b'event: job\ndata: {"state":"running","attempt":1,"progress":null,"status":7}\n\n'
BYE = b'event: bye\ndata: {"detail":"node-7 stops"}\n\n'
END = b'event: end\nid: e\ndata: {"state":"completed"}\n\n'


def chunk(number: int) -> bytes:
    return f'event: chunk\nid: {number}\ndata: {{"step":"größe","value":{number}}}\n\n'.encode()


@dataclass
class Events:
    """The answer 200. Afterwards, its connection ends properly, breaks or hangs."""

    text: bytes = b""
    then: str = "ends"
    is_chunked: bool = True


class Node(ThreadingHTTPServer):
    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Request)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.answers: list[Events | dict[str, Any] | None] = []
        """Events, a problem, or no response."""
        self.last_ids: list[str | None] = []
        self.left: queue.SimpleQueue[bool] = queue.SimpleQueue()
        """Gets an item when a client closes a connection that hangs."""


class Request(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    server: Node

    def do_GET(self) -> None:
        assert (self.path, self.headers["authorization"]) == ("/job/a,b/stream", "Bearer secret")
        self.server.last_ids.append(self.headers["last-event-id"])
        self.close_connection = True
        with contextlib.suppress(ConnectionError):
            if isinstance(answer := self.server.answers.pop(0), Events):
                self._send_events(answer)
            elif answer is not None:
                self.send_response(answer["status"])
                self.send_header("content-length", str(len(body := json.dumps(answer).encode())))
                self.end_headers()
                self.wfile.write(body)

    def _send_events(self, events: Events) -> None:
        self.wfile.write(b"HTTP/1.1 103 Early Hints\r\n\r\n")
        self.send_response(200)
        self.send_header("content-type", "text/event-stream; charset=utf-8")
        if events.is_chunked:
            self.send_header("transfer-encoding", "chunked")
        self.end_headers()
        for piece in (events.text[at : at + 17] for at in range(0, len(events.text), 17)):
            self.wfile.write(b"%x\r\n%b\r\n" % (len(piece), piece) if events.is_chunked else piece)
        if events.then == "hangs":
            with contextlib.suppress(ConnectionError):
                self.rfile.read()
            self.server.left.put(True)
        elif events.then == "ends" and events.is_chunked:
            self.wfile.write(b"0\r\n\r\n")

    def log_message(self, *_: object) -> None:
        pass


@pytest.fixture
def node(monkeypatch: pytest.MonkeyPatch) -> Iterator[Node]:
    monkeypatch.setattr(stream_follower, "backoff", lambda _: 0)
    with Node() as node:
        threading.Thread(target=node.serve_forever, args=[0.01]).start()
        yield node
        node.shutdown()


async def items_of(items: Any) -> AsyncIterator[Any]:
    if isinstance(items, Iterator):
        for item in items:
            yield item
    else:
        async for item in items:
            yield item


def list_of(items: Any) -> list[Any]:
    async def read() -> list[Any]:
        return [item async for item in items_of(items)]

    return asyncio.run(read())


Handle = orrery.JobHandle[Any] | orrery.AsyncJobHandle[Any]


@pytest.fixture(params=[orrery.Client, orrery.AsyncClient])
def job(request: pytest.FixtureRequest, node: Node) -> Any:
    return request.param(node.url, "secret", attempts=3).job("a/b")


def passed_on(job: Handle, interface: str = "environ") -> orrery.StreamResponse:
    request = SimpleNamespace(headers={"Last-Event-ID": "0"}, **{interface: {}})
    if isinstance(job, orrery.JobHandle):
        return job.stream_response(request)
    return asyncio.run(job.stream_response(request))


def test_frames_may_be_cut_anywhere() -> None:
    text = b": alive\n\n" + JOB + chunk(1) + b"event: new\ndata: 1\n\n" + BYE + END
    for whole in (text, text.replace(b"\n", b"\r\n")):
        for at in range(len(whole)):
            reader = FrameReader()
            frames = reader.read(whole[:at]) + reader.read(whole[at:])
            assert b"".join(frame.text() for frame in frames) == JOB + chunk(1) + END


def test_it_goes_on_after_the_last_whole_event(node: Node, job: Handle) -> None:
    node.answers = [
        Events(JOB + chunk(1) + chunk(2)[:-1], "breaks"),
        *[None, {"status": 503}, {"status": 502}, {"status": 429}],
        Events(chunk(2) + BYE),
        Events(chunk(3), is_chunked=False),
        Events(b'event: discard\nid: 4\ndata: {"step":null}\n\n' + END, "hangs"),
    ]
    assert list_of(job.stream(after="0")) == [
        orrery.StreamJob("running", 1, None, 7),
        *[orrery.StreamChunk("größe", number, str(number)) for number in (1, 2, 3)],
        orrery.StreamDiscard(None, "4"),
        orrery.StreamEnd("completed", "e"),
    ]
    assert node.last_ids == ["0", "1", "1", "1", "1", "1", "2", "3"]


def test_it_leaves_a_silent_node(node: Node, job: Handle, monkeypatch: pytest.MonkeyPatch) -> None:
    def follow(path: str, headers: Any, timeout: float) -> Any:
        return original(path, headers, timeout if node.last_ids else 0.2)

    name = "follow" if isinstance(job, orrery.JobHandle) else "follow_async"
    original = getattr(job._client._transport, name)
    monkeypatch.setattr(job._client._transport, name, follow)
    node.answers = [Events(b"", "hangs"), Events(END)]
    assert list_of(job.stream()) == [orrery.StreamEnd("completed", "e")]


def test_it_gives_up_if_no_node_ever_answers(node: Node, job: Handle) -> None:
    node.answers = [None, {"status": 503}, None]
    with pytest.raises(orrery.UnreachableError):
        list_of(job.stream())
    assert node.answers == []


def test_a_long_outage_is_logged_once(
    node: Node, job: Handle, caplog: pytest.LogCaptureFixture
) -> None:
    node.answers = [Events(chunk(1)), *[None] * 20, Events(END)]
    assert len(list_of(job.stream())) == 2
    assert caplog.text.count("The stream of job a/b keeps reconnecting") == 1


@pytest.mark.parametrize(
    ("problem", "message", "status"),
    [
        ({"status": 404, "detail": "there is no job a/b"}, "there is no job a/b$", 404),
        ({"status": 404, "type": "urn:orrery:problem:no-such-route"}, "404 $", 502),
        ({"status": 403, "detail": "the key lacks a scope"}, "lacks a scope", 502),
        ({"status": 400, "detail": "the id is malformed"}, "malformed", 400),
        ({"status": 200}, "no stream of events", 502),
    ],
)
def test_refusals(
    node: Node,
    job: Handle,
    caplog: pytest.LogCaptureFixture,
    problem: dict[str, Any],
    message: str,
    status: int,
) -> None:
    node.answers = [problem, problem]
    with pytest.raises(orrery.RefusedError, match=message):
        list_of(job.stream())
    answer = passed_on(job)
    assert (answer.status, list_of(answer.body)) == (status, [])
    assert ("can't be passed on" in caplog.text) == (status == 502)


@pytest.mark.parametrize("interface", ["environ", "scope"])
def test_a_browser_sees_nothing_of_an_outage(node: Node, job: Handle, interface: str) -> None:
    problem = {"status": 503, "detail": "node-7 is excluded"}
    node.answers = [None, *[problem] * 4, Events(JOB + chunk(1) + BYE), None, Events(END)]
    body, status, headers = passed_on(job, interface)
    assert (status, headers["X-Accel-Buffering"]) == (200, "no")
    assert isinstance(body, AsyncIterator if interface == "scope" else Iterator)
    pieces = list_of(body)
    assert pieces[:5] == [b":\n\n"] * 5
    assert b"".join(piece for piece in pieces if piece != b":\n\n") == JOB + chunk(1) + END
    assert node.last_ids[-3:] == ["0", "1", "1"]


def test_a_body_ends_when_its_job_is_gone(node: Node, job: Handle) -> None:
    node.answers = [Events(), Events(BYE), {"status": 404}]
    assert set(list_of(passed_on(job).body)) == {b":\n\n"}


def test_a_reader_that_goes_closes_its_connection(node: Node) -> None:
    async def cancel() -> None:
        stream = orrery.AsyncClient(node.url, "secret").job("a/b").stream()
        await anext(stream)
        reading = asyncio.ensure_future(anext(stream))
        await asyncio.sleep(0)
        reading.cancel()
        await asyncio.wait([reading])
        assert await asyncio.to_thread(node.left.get, timeout=PATIENCE_SECONDS)

    node.answers = [Events(JOB, "hangs")] * 2
    asyncio.run(cancel())
    stream = orrery.Client(node.url, "secret").job("a/b").stream()
    next(stream)
    stream.close()
    assert node.left.get(timeout=PATIENCE_SECONDS)

"""Connections that have died without a word, and clients that are used across a fork."""

import asyncio
import json
import os
import signal
import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pytest

import orrery
from orrery._protocol.pool import IDLE_SECONDS_MAX

# Only a test that fails waits so long.
PATIENCE_SECONDS = 60
TIME = "2027-01-01T00:00:00Z"
JOB = {"id": "a", "name": "a", "queue": "a", "state": "completed", "attempt": 1, "result": 7}
JOB |= {"createdAt": TIME, "runAt": TIME} | dict.fromkeys(
    ["progress", "startedAt", "finishedAt", "error"]
)


class Node(ThreadingHTTPServer):
    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Request)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.used: list[Request] = []
        """The connection of each request."""
        self.forgotten: set[Request] = set()
        self.gate: Callable[[], object] = lambda: None


class Request(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    wbufsize = -1
    server: Node

    def do_POST(self) -> None:
        sent = self.rfile.read(int(self.headers["content-length"] or 0))
        self.server.used.append(self)
        if self in self.server.forgotten:
            self.close_connection = True
            return
        if self.path == "/slow" or b"slow" in sent:
            self.server.gate()
        body = json.dumps(JOB).encode()
        if self.path == "/jobs/wait":
            body = b"event: job\nid: a\ndata: %b\n\n" % body
        self.send_response(200)
        self.send_header("content-length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    do_GET = do_POST

    def log_message(self, *_: object) -> None:
        pass


@pytest.fixture
def node() -> Iterator[Node]:
    with Node() as node:
        threading.Thread(target=node.serve_forever, args=[0.01]).start()
        yield node
        node.shutdown()


def open_and_forget(node: Node, client: orrery.Client, count: int) -> None:
    node.gate = threading.Barrier(count, timeout=PATIENCE_SECONDS).wait
    with ThreadPoolExecutor(count) as threads:
        list(threads.map(lambda _: client.request("GET", "/slow"), range(count)))
    node.forgotten = set(node.used)
    assert len(node.forgotten) == count
    node.used.clear()


def test_after_one_dead_connection_no_other_old_one_is_tried(node: Node) -> None:
    with orrery.Client(node.url, attempts=2) as client:
        open_and_forget(node, client, 8)
        client.submit("a")
    assert [one in node.forgotten for one in node.used] == [True, False]


def test_connections_are_not_used_after_they_were_idle_for_long(
    node: Node, monkeypatch: pytest.MonkeyPatch
) -> None:
    with orrery.Client(node.url, attempts=1) as client:
        open_and_forget(node, client, 8)
        later = time.time() + IDLE_SECONDS_MAX
        monkeypatch.setattr(time, "time", lambda: later)
        client.submit("a")
        client.submit("a")
    assert node.used[0] is node.used[1]


@pytest.mark.filterwarnings("ignore:.*fork:DeprecationWarning")
@pytest.mark.parametrize("is_async", [False, True])
def test_a_client_works_on_both_sides_of_a_fork(node: Node, is_async: bool) -> None:
    client, async_client = orrery.Client(node.url), orrery.AsyncClient(node.url)

    async def use_async(name: str) -> object:
        job = await async_client.submit(name)
        return [await job.result(), (await job.get()).result]

    def use(name: str) -> object:
        if is_async:
            return asyncio.run(use_async(name))
        job = client.submit(name)
        return [job.result(), job.get().result]

    arrived, forked = threading.Event(), threading.Event()
    node.gate = lambda: (arrived.set(), forked.wait(PATIENCE_SECONDS))  # type: ignore[func-returns-value]
    assert use("before") == [7, 7]
    with ThreadPoolExecutor() as threads:
        under_way = threads.submit(use, "slow")
        assert arrived.wait(PATIENCE_SECONDS)
        of_parent, node.used = set(node.used), []
        if (child := os.fork()) == 0:
            try:
                signal.alarm(PATIENCE_SECONDS)
                os._exit(0 if use("child") == [7, 7] else 1)
            finally:
                os._exit(2)
        status = os.waitpid(child, 0)[1]
        of_child = set(node.used)
        forked.set()
        assert (status, under_way.result()) == (0, [7, 7])
    assert of_parent.isdisjoint(of_child)
    client.close()
    async_client.close()

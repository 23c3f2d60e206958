"""The worker against a stand-in for a node. tests/sdk/conformance drives it against real ones."""

import contextlib
import json
import socket
import ssl
import subprocess
import threading
import time
from collections.abc import Callable, Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any
from unittest import mock

import pytest

import orrery
from orrery._worker.connection import Connection, Endpoint

# Only a test that fails waits so long.
PATIENCE_SECONDS = 120
# A worker drops an answer that took half a lease, and this node hands out each attempt once.
LEASE = "1h"
OF_EVERY_ATTEMPT = {"attempt": 1, "maxAttempts": 1, "revision": 7, "valueBytesMax": 2 << 20}


class Node(ThreadingHTTPServer):
    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Request)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.due: list[dict[str, Any]] = []
        self.reports: list[dict[str, Any]] = []
        self.requests: list[dict[str, Any]] = []
        self.stop_orders: list[dict[str, Any]] = []
        self.verdict = {"verdict": "ok"}
        self.got_reports = threading.Event()
        self.takes_reports = threading.Event()
        self.takes_reports.set()
        self.lock = threading.Lock()

    def add(self, name: str, count: int) -> None:
        with self.lock:
            self.due += [
                {"token": f"{name}-{at}", "jobId": str(at), "name": name, "payload": "null"}
                | OF_EVERY_ATTEMPT
                for at in range(count)
            ]

    def answer(self, request: dict[str, Any]) -> dict[str, Any]:
        self.requests.append(request)
        if reports := request.get("reports", []):
            self.got_reports.set()
            self.takes_reports.wait()
        with self.lock:
            self.reports += reports
            free = request.get("poll", {}).get("free", 0)
            attempts, self.due = self.due[:free], self.due[free:]
        if free and not attempts:
            time.sleep(0.05)
        verdicts = [self.verdict] * len(reports)
        times = {"heartbeatMs": 2000, "waitedMs": 0}
        return {"attempts": attempts, "verdicts": verdicts, "stop": self.stop_orders, **times}


class Request(BaseHTTPRequestHandler):
    server: Node

    def do_POST(self) -> None:
        length = int(self.headers["content-length"])
        if length > 7 << 20:
            return  # The connection closes while the worker is still sending.
        answer = self.server.answer(json.loads(self.rfile.read(length)))
        body = json.dumps(answer).encode()
        self.send_response(answer.get("status", 200))
        self.send_header("content-length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_: object) -> None:
        pass


@pytest.fixture
def node() -> Iterator[Node]:
    yield from serve(Node())


@pytest.fixture
def tls_node(tmp_path: Path) -> Iterator[Node]:
    """With `ca.pem`, which has no key usage, and `own.pem` for both ends."""
    new = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes"
    for command in (
        f"{new} -subj /CN=ca -out ca.pem -keyout ca.key",
        f"{new} -subj /CN=own -out own.pem -keyout own.key -CA ca.pem -CAkey ca.key "
        "-addext subjectAltName=IP:127.0.0.1 -addext basicConstraints=CA:FALSE",
    ):
        subprocess.run(command.split(), cwd=tmp_path, check=True, capture_output=True)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(tmp_path / "own.pem", tmp_path / "own.key")
    context.load_verify_locations(tmp_path / "ca.pem")
    context.verify_mode = ssl.CERT_REQUIRED
    node = Node()
    node.socket = context.wrap_socket(node.socket, server_side=True)
    node.url = node.url.replace("http", "https")
    yield from serve(node)


def serve(node: Node) -> Iterator[Node]:
    with node:
        threading.Thread(target=node.serve_forever, args=[0.05]).start()
        yield node
        node.takes_reports.set()
        node.shutdown()


def eventually(holds: Callable[[], object]) -> bool:
    deadline = time.monotonic() + PATIENCE_SECONDS
    while not holds() and time.monotonic() < deadline:
        time.sleep(0.01)
    return bool(holds())


def test_a_result_larger_than_a_request_fails_its_job(node: Node) -> None:
    @orrery.handler
    def export(ctx: orrery.Context, payload: None) -> str:
        return "x" * (8 << 20)

    node.add("export", 1)
    with orrery.Worker([export], url=node.url, lease=LEASE, stop_timeout="0s"):
        assert eventually(lambda: node.reports)
    [end] = node.reports
    assert (end["kind"], end["retryable"]) == ("failed", False)
    assert "too large" in end["error"]["message"]


@pytest.mark.parametrize("slots", [0, 1])
def test_attempts_without_room_go_back(node: Node, slots: int) -> None:
    """The answer was on its way when the worker paused, or lowered its concurrency."""
    has_started, may_end = threading.Event(), threading.Event()
    answer = node.answer

    def late(request: dict[str, Any]) -> dict[str, Any]:
        if "poll" in request:
            has_started.wait()
            worker.set_concurrency(slots) if slots else worker.pause()
        return answer(request)

    @orrery.handler
    def hold(ctx: orrery.Context, payload: None) -> None:
        may_end.wait()

    node.add("hold", 3)
    worker = orrery.Worker([hold], url=node.url, lease=LEASE)
    # Nothing can withdraw an answer that has arrived.
    with (
        mock.patch.object(node, "answer", late),
        mock.patch.object(Connection, "withdraw_poll"),
        worker,
    ):
        has_started.set()
        told = {"held": ["hold-0"][:slots], "finishedPoll": 1}
        assert eventually(lambda: told in [one.get("heartbeat") for one in node.requests])
        may_end.set()
    assert [report["token"] for report in node.reports] == told["held"]


def test_a_paused_worker_sends_heartbeats(node: Node) -> None:
    worker = orrery.Worker([orrery.handler("idle")(lambda ctx, payload: None)], url=node.url)
    worker.pause()
    with worker:
        assert eventually(lambda: any("heartbeat" in one for one in node.requests))
    assert not any("poll" in one for one in node.requests)


def test_steps_in_a_row_cost_no_further_report(node: Node) -> None:
    @orrery.handler
    def walk(ctx: orrery.Context, payload: None) -> None:
        ctx.step("a", int)
        ctx.step("b", int, undo={"name": "unbook", "concurrency_key": orrery.NO_KEY})
        ctx.status("walked")

    with node.lock:
        data = {"token": "t", "jobId": "j", "name": "walk", "payload": "null"}
        node.due.append(data | OF_EVERY_ATTEMPT)
    with orrery.Worker([walk], url=node.url, lease=LEASE):
        assert eventually(lambda: any(one["kind"] == "completed" for one in node.reports))
    own = (request for request in node.requests if "heartbeat" not in request)
    reports = [one for request in own for one in request.get("reports", ())]
    assert [one["kind"] for one in reports] == ["step", "undo", "step", "status", "completed"]
    assert "runMs" in reports[0]
    assert "concurrencyKey" in reports[1]["request"]


def test_a_heartbeat_that_overtakes_the_verdict_of_an_end_takes_no_event_away(node: Node) -> None:
    results: list[object] = []
    has_returned = threading.Event()

    class Listener(orrery.Middleware):
        def on_completed(self, ctx: orrery.BaseContext, result: Any) -> None:
            results.append(result)

    @orrery.handler
    def witness(ctx: orrery.Context, payload: None) -> None:
        with contextlib.suppress(orrery.Stopped):
            ctx.pause(PATIENCE_SECONDS)
        has_returned.set()

    node.takes_reports.clear()
    node.add("quick", 1)
    node.add("witness", 1)
    handlers: list[Any] = [orrery.handler("quick")(lambda *_: 7), witness]
    with orrery.Worker(handlers, url=node.url, lease=LEASE, middleware=[Listener()]):
        assert node.got_reports.wait(PATIENCE_SECONDS)
        node.stop_orders = [{"token": f"{one.name}-0", "reason": "stale"} for one in handlers]
        assert has_returned.wait(PATIENCE_SECONDS)
        node.takes_reports.set()
    assert results == [7]


@pytest.mark.parametrize(
    ("known", "events", "level"), [({}, [], "WARNING"), ({"state": "failed"}, ["failed"], "ERROR")]
)
def test_a_stale_end_has_an_event_only_if_it_was_stored(
    node: Node,
    caplog: pytest.LogCaptureFixture,
    known: dict[str, str],
    events: list[str],
    level: str,
) -> None:
    seen: list[str] = []

    class Listener(orrery.Middleware):
        def on_retry(self, ctx: orrery.BaseContext, error: BaseException) -> None:
            seen.append("retry")

        def on_failed(self, ctx: orrery.BaseContext, error: BaseException) -> None:
            seen.append("failed")

    node.verdict = {"verdict": "stale", **known}
    node.add("broken", 1)
    handlers: list[Any] = [orrery.handler("broken")(lambda *_: 1 / 0)]
    with orrery.Worker(handlers, url=node.url, lease=LEASE, middleware=[Listener()]):
        assert eventually(lambda: any(record.exc_info for record in caplog.records))
    assert [record.levelname for record in caplog.records if record.exc_info] == [level]
    assert seen == events


def test_all_slots_are_used_again_after_more_ends_than_one_poll_replaces(node: Node) -> None:
    slots = 300
    may_end = {"first": threading.Event(), "second": threading.Event()}
    begun: list[orrery.Context] = []
    ended: list[str] = []

    def handler_of(name: str) -> orrery.Handler[None, None]:
        @orrery.handler(name)
        def run(ctx: orrery.Context, payload: None) -> None:
            begun.append(ctx)
            may_end[name].wait()
            ended.append(name)

        return run

    node.add("first", slots)
    node.add("second", slots)
    node.takes_reports.clear()
    with orrery.Worker(map(handler_of, may_end), url=node.url, lease=LEASE, concurrency=slots):
        try:
            assert eventually(lambda: len(begun) == slots)
            begun[0].log("The node holds this request, so all ends are in the next one.")
            assert node.got_reports.wait(PATIENCE_SECONDS)
            may_end["first"].set()
            assert eventually(lambda: len(ended) == slots)
            node.takes_reports.set()
            assert eventually(lambda: len(begun) == 2 * slots)
        finally:
            for event in may_end.values():
                event.set()


@orrery.handler
def idle(ctx: orrery.Context, payload: None) -> None:
    pass


def trusting(ca_file: Path) -> ssl.SSLContext:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.load_verify_locations(ca_file)
    return context


@pytest.mark.parametrize("option", ["ca_file", "ssl_context"])
def test_polls_and_heartbeats_use_https(tls_node: Node, tmp_path: Path, option: str) -> None:
    ca = tmp_path / "ca.pem"
    tls: dict[str, Any] = {option: str(ca) if option == "ca_file" else trusting(ca)}
    tls |= {"cert_file": str(tmp_path / "own.pem"), "key_file": str(tmp_path / "own.key")}
    with orrery.Worker([idle], url=tls_node.url, lease=LEASE, **tls):
        assert eventually(lambda: any("poll" in request for request in tls_node.requests))
    assert eventually(lambda: any("heartbeat" in request for request in tls_node.requests))
    assert max(one["poll"]["waitMs"] for one in tls_node.requests if "poll" in one) == 10_000


def test_a_client_uses_its_ssl_context(tls_node: Node, tmp_path: Path) -> None:
    context = trusting(tmp_path / "ca.pem")
    context.load_cert_chain(tmp_path / "own.pem", tmp_path / "own.key")
    with orrery.Client(tls_node.url, ssl_context=context) as client:
        assert client.request("POST", "/work", {})["stop"] == []
    with pytest.raises(orrery.UnreachableError, match="CERTIFICATE_VERIFY_FAILED"):
        orrery.Client(tls_node.url).request("POST", "/work", {})
    with pytest.raises(orrery.UnsendableError, match="lists no certificate authorities"):
        orrery.Worker([idle], ssl_context=trusting(tmp_path / "own.pem"))


def test_a_refused_connection_raises_no_doubt_and_names_the_unused_proxy(
    node: Node, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("HTTP_PROXY", node.url)
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        client = orrery.Client(f"http://127.0.0.1:{closed.getsockname()[1]}", attempts=1)
        with pytest.raises(orrery.UnreachableError, match="doesn't use HTTP_PROXY") as raised:
            client.submit("a")
    assert not raised.value._was_sent


def test_workers_with_one_list_begin_at_all_of_its_addresses() -> None:
    endpoint = Endpoint(["http://a", "http://b", "http://c"], "", {})
    assert {Connection(endpoint, {"id": "w"}).url for _ in range(200)} == set(endpoint.urls)
    with pytest.raises(ValueError, match="at least one node"):
        orrery.Worker([idle], url=[])


@pytest.mark.parametrize("by_order", [True, False])
def test_a_handler_that_works_on_past_its_deadline_is_logged(
    node: Node, caplog: pytest.LogCaptureFixture, by_order: bool
) -> None:
    may_end, reasons = threading.Event(), []

    class Listener(orrery.Middleware):
        def on_failed(self, ctx: orrery.BaseContext, error: BaseException) -> None:
            pass

    @orrery.handler(name="block", grace="10ms")
    def block(ctx: orrery.Context, _: None) -> None:
        if by_order:
            node.stop_orders = [{"token": "block-0", "reason": "cancelled", "deadline": True}]
        may_end.wait(PATIENCE_SECONDS)
        try:
            ctx.raise_if_stopped()
        except orrery.Stopped as stop:
            reasons.append(str(stop))

    node.add("block", 1)
    node.due[0]["cancelInMs"] = 3_600_000 if by_order else 500
    with orrery.Worker([block], url=node.url, lease=LEASE, middleware=[Listener()]):
        assert eventually(lambda: any(report["kind"] == "cancelled" for report in node.reports))
        may_end.set()
        assert eventually(lambda: "its handler has run to its end" in caplog.text)
    assert reasons == ["cancelled, because its cancel_after has run out"]
    assert "Neither on_failed nor on_failure is called" in caplog.text
    assert "Job 0 (block) is cancelled, because its cancel_after has run out" in caplog.text
    assert "still runs after its grace period" in caplog.text
    assert "still runs after its grace period" in str(node.reports)

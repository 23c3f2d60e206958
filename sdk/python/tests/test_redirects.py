"""A proxy that redirects gets no second request, and the error names the new address."""

import threading
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pytest

import orrery


class Redirect(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        self.rfile.read(int(self.headers["content-length"] or 0))
        self.send_response(301)
        self.send_header("location", "/moved?token=secret")
        self.send_header("content-length", "0")
        self.end_headers()

    def log_message(self, *_: object) -> None: ...


@pytest.fixture
def url() -> Iterator[str]:
    with ThreadingHTTPServer(("127.0.0.1", 0), Redirect) as proxy:
        threading.Thread(target=proxy.serve_forever, args=(0.01,)).start()
        yield f"http://127.0.0.1:{proxy.server_port}"
        proxy.shutdown()


@orrery.handler
def idle(ctx: orrery.Context, payload: None) -> None: ...


def test_a_redirected_submission_is_refused(url: str) -> None:
    with pytest.raises(orrery.RefusedError, match="redirects to /moved: "):
        orrery.Client(url).submit("mail")


def test_a_redirected_worker_does_not_start(url: str) -> None:
    with pytest.raises(orrery.RefusedError, match="redirects to /moved: "):
        orrery.Worker([idle], url=url).start()

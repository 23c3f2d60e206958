"""A list of jobs sends its filters as `GET /jobs` reads them."""

import asyncio
import json
import threading
from collections.abc import Iterator
from datetime import UTC, datetime
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any
from urllib.parse import parse_qs, urlsplit

import pytest

import orrery

Queries = list[dict[str, list[str]]]


@pytest.fixture
def node() -> Iterator[tuple[str, Queries]]:
    queries: Queries = []

    class Lists(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            queries.append(parse_qs(urlsplit(self.path).query))
            body = json.dumps({"jobs": [], "cursor": None}).encode()
            self.send_response(200)
            self.send_header("content-type", "application/json")
            self.send_header("content-length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

    with ThreadingHTTPServer(("127.0.0.1", 0), Lists) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}", queries
        server.shutdown()


def test_both_clients_send_filters_in_the_words_of_the_api(node: tuple[str, Queries]) -> None:
    url, queries = node
    filters: dict[str, Any] = {
        "state": None,
        "concurrency_key": "acme",
        "where": ["a=1", "b=2"],
        "queued": True,
        "created_from": datetime(2027, 1, 1, tzinfo=UTC),
    }

    async def list_jobs() -> list[orrery.Job]:
        async with orrery.AsyncClient(url) as client:
            return [job async for job in client.jobs(**filters)]

    with orrery.Client(url) as client:
        assert list(client.jobs(**filters)) == asyncio.run(list_jobs()) == []
    query = {
        "concurrencyKey": ["acme"],
        "where": ["a=1", "b=2"],
        "queued": ["true"],
        "from": ["2027-01-01T00:00:00+00:00"],
    }
    assert queries == [query, query]


def test_an_unknown_filter_is_refused(node: tuple[str, Queries]) -> None:
    filters: dict[str, Any] = {"tags": None}
    with orrery.Client(node[0]) as client, pytest.raises(TypeError, match="'tags'"):
        next(client.jobs(**filters))

"""Sets up the shop with two workers. tests/databases/django_test.ts starts the servers."""

import gzip
import json
import os
import subprocess
import sys
import threading
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

import django
import pytest
from django.core.management import call_command
from django.db import connection, connections

os.environ["DJANGO_SETTINGS_MODULE"] = "with_django.probes.settings"
django.setup()

WORKERS = {
    "threads": ["--queues=threads,default,mail"],
    "processes": ["--queues=processes", "--processes=2"],
}


@pytest.fixture(scope="session")
def sentry() -> Iterator[tuple[str, list[Any]]]:
    """The DSN of a stand-in for Sentry, and the events that it has received."""
    events: list[Any] = []

    class Receiver(BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            body = gzip.decompress(self.rfile.read(int(self.headers["content-length"])))
            events.extend(one for one in map(json.loads, body.splitlines()) if "exception" in one)
            self.send_response(200)
            self.end_headers()

        def log_message(self, *_: Any) -> None:
            pass

    with ThreadingHTTPServer(("127.0.0.1", 0), Receiver) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield f"http://key@127.0.0.1:{server.server_port}/1", events
        server.shutdown()


@pytest.fixture(scope="session", autouse=True)
def logs(
    sentry: tuple[str, list[Any]], tmp_path_factory: pytest.TempPathFactory
) -> Iterator[dict[str, Path]]:
    """Runs the workers, and gives the file with the console of each by its queue."""
    call_command("migrate", verbosity=0)
    call_command("loaddata", "products", verbosity=0)
    with connection.cursor() as cursor:
        cursor.execute("create table event (n serial, job text, event text)")
    folder, workers = tmp_path_factory.mktemp("logs"), []
    try:
        for queue, flags in WORKERS.items():
            command = [sys.executable, "-u", "-m", "django", "orrery_worker", *flags]
            env = {**os.environ, "PROBES_SENTRY": sentry[0]}
            with (folder / queue).open("w") as log:
                workers.append(subprocess.Popen(command, env=env, stdout=log, stderr=log))
        yield {queue: folder / queue for queue in WORKERS}
    finally:
        for worker in workers:
            worker.terminate()
        statuses = [worker.wait() for worker in workers]
        connections.close_all()
        print(*((folder / queue).read_text() for queue in WORKERS), sep="\n")
    assert statuses == [0, 0]

"""One installation of the application, apart from all others on the same servers."""

import contextlib
import json
import os
import secrets
import signal
import subprocess
import sys
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

from broker_app import make_app

import orrery

PATIENCE = 90
REDIS = os.environ["REDIS_URL"]
ORRERY = os.environ["ORRERY_URL"]
client = orrery.Client()


def until[T](condition: Callable[[], T | None], seconds: float = PATIENCE) -> T:
    deadline = time.monotonic() + seconds
    while not (found := condition()):
        assert time.monotonic() < deadline, "the condition never held"
        time.sleep(0.05)
    return found


def jobs_of(result: Any) -> list[orrery.Job]:
    return sorted(client.jobs(tag=result.id), key=lambda job: job.created_at)


def ended_job(result: Any) -> orrery.Job:
    return client.job(jobs_of(result)[-1].id).wait(PATIENCE)


def outcome(result: Any) -> tuple[str, Any]:
    until(result.ready)
    value = result.result
    return result.state, type(value).__name__ if isinstance(value, BaseException) else value


class Site(contextlib.ExitStack):
    def __init__(
        self, folder: Path, options: dict[str, Any] | None = None, **settings: Any
    ) -> None:
        super().__init__()
        self.folder = folder
        self.prefix = f"{secrets.token_hex(4)}."
        self.settings = {
            "broker_url": ORRERY,
            "broker_transport_options": {"global_keyprefix": self.prefix, **(options or {})},
            "result_backend": REDIS,
            **settings,
        }
        self.app = self.enter_context(make_app(self.settings))
        (folder / "ledger").touch()

    def send(self, name: str, *args: object, **options: Any) -> Any:
        return self.app.send_task(name, args, **options)

    def celery(self, line: str, **variables: str) -> subprocess.Popen[bytes]:
        with (self.folder / "log").open("a") as log:
            process = subprocess.Popen(
                [sys.executable, "-m", "celery", "-A", "broker_app", *line.split()],
                cwd=Path(__file__).parent,
                env=os.environ
                | {"SETTINGS": json.dumps(self.settings), "FOLDER": str(self.folder), **variables},
                stdout=log,
                stderr=log,
                # Linux would give a new session as much processor time as all other tests together.
                preexec_fn=os.setpgrp,
            )
        self.callback(kill, process)
        return process

    def worker(self, flags: str = "-c 2", **variables: str) -> subprocess.Popen[bytes]:
        count = len(self.noted("signal", "worker_ready"))
        process = self.celery(f"worker -n w{count}@test --without-mingle {flags}", **variables)
        until(lambda: process.poll() or len(self.noted("signal", "worker_ready")) > count)
        assert process.poll() is None, self.log()
        return process

    def noted(self, *start: object) -> list[Any]:
        """The rest of each line of the ledger that begins so."""
        lines = map(json.loads, (self.folder / "ledger").read_text().split("\n")[:-1])
        return [line[len(start) :] for line in lines if line[: len(start)] == list(start)]

    def begin(self, name: str, gate: str, **options: Any) -> Any:
        """Returns when the task runs. It ends when its gate is opened."""
        result = self.send(name, gate, **options)
        until(lambda: self.noted("began", gate))
        return result

    def open(self, gate: str) -> None:
        (self.folder / gate).touch()

    def log(self) -> str:
        return (self.folder / "log").read_text()


def kill(process: subprocess.Popen[bytes]) -> None:
    if process.poll() is None:
        os.killpg(process.pid, signal.SIGKILL)
        process.wait()

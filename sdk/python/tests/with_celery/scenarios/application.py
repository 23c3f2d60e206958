"""The Celery application of the scenarios. It connects signals, so a process has only one."""

import struct
import time
from datetime import datetime
from pathlib import Path
from typing import Any

from billiard.connection import Connection
from celery import Celery, signals
from celery.worker.consumer import Consumer
from celery_batches import Batches

from .ledger import Ledger


def make_app(broker: str, folder: Path, ledger: Ledger) -> Any:
    app = Celery("shop", broker=broker)
    app.conf.broker_transport_options = {"global_keyprefix": prefix_of(folder)}
    app.conf.broker_connection_retry_on_startup = True
    Connection._send_bytes = _send_in_one_piece

    def work(runs: list[str], gates: list[str | None]) -> None:
        for run in runs:
            ledger.note("began", run)
        while not all((folder / gate).exists() for gate in gates if gate):
            time.sleep(0.05)

    def single(self: Any, gate: str | None, retry_after: list[float], queue: str) -> None:
        retries = self.request.retries
        work([_run(self.request.id, retries)], [gate])
        if retries < len(retry_after):
            raise self.retry(countdown=retry_after[retries], queue=queue)

    def batch(requests: list[Any]) -> None:
        runs = [_run(one.id, 0) for one in requests]
        work(runs, [one.args[0] for one in requests])
        for run in runs:
            ledger.note("ended", run)

    app.task(name="early", bind=True)(single)
    app.task(name="late", bind=True, acks_late=True)(single)
    app.task(name="limited", bind=True, rate_limit="5/s")(single)
    batching = {"base": Batches, "flush_every": 4, "flush_interval": 0.5}
    app.task(name="batch", **batching)(batch)
    app.task(name="late_batch", acks_late=True, **batching)(batch)
    _watch(ledger)
    return app


def prefix_of(folder: Path) -> str:
    """It keeps an installation apart from the others on the same servers."""
    return f"{folder.name}."


def _send_in_one_piece(pipe: Any, data: bytes) -> None:
    """With any broker, a shutdown between the two pieces of a child's large outcome loses it."""
    pipe._send(struct.pack("!i", len(data)) + data)


def _run(task_id: str, retries: int) -> str:
    return f"{task_id.rpartition('.')[2]}/{retries}"


def _watch(ledger: Ledger) -> None:
    def sent(headers: Any, routing_key: str, properties: Any, **_: object) -> None:
        ledger.note(
            "sent",
            _run(headers["id"], headers["retries"]),
            task=headers["task"],
            queue=routing_key,
            priority=properties.get("priority") or 0,
            due=datetime.fromisoformat(headers["eta"]).timestamp() if headers["eta"] else 0,
        )

    def ended(task: Any, **_: object) -> None:
        if not isinstance(task, Batches):
            ledger.note("ended", _run(task.request.id, task.request.retries))

    def revoked(request: Any, **_: object) -> None:
        ledger.note("dropped", _run(request.id, request.retries))

    def spend_token(consumer: Any, request: Any) -> None:
        ledger.note("token", _run(request.id, request.request_dict["retries"]))
        move_to_pool(consumer, request)

    signals.before_task_publish.connect(sent, weak=False)
    signals.task_postrun.connect(ended, weak=False)
    signals.task_revoked.connect(revoked, weak=False)
    signals.worker_ready.connect(
        lambda sender, **_: ledger.note("ready", sender.hostname.partition("@")[0]), weak=False
    )
    signals.worker_shutting_down.connect(
        lambda sender, **_: ledger.note("stopping", sender.partition("@")[0]), weak=False
    )
    # No signal tells that a task has passed its rate limit.
    move_to_pool, Consumer._limit_move_to_pool = Consumer._limit_move_to_pool, spend_token

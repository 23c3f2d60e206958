"""An ordinary Celery application. Its tasks and signals write to a ledger."""

import contextlib
import importlib
import json
import os
import signal
import time
from functools import partial
from pathlib import Path
from typing import Any

from celery import Celery, shared_task, signals
from celery.exceptions import Ignore, Reject, SoftTimeLimitExceeded
from celery.worker.request import Request
from kombu import Exchange, Queue

SIGNALS = [
    *("task_received", "task_prerun", "task_postrun", "task_success", "task_failure"),
    *("task_retry", "task_revoked", "task_rejected", "worker_ready", "worker_shutdown"),
]


def make_app(settings: dict[str, Any]) -> Any:
    if "http://" in str(settings["broker_url"]):  # Redis is compared without any code of Orrery's.
        importlib.import_module("orrery.celery")
    made = Celery("shop", set_as_current=False)
    made.conf.update(
        task_queues=[
            Queue("celery"),
            Queue("eilige Post", routing_key="post"),
            Queue("feeds", Exchange("news", "topic"), "feed.#"),
        ],
        broker_connection_retry_on_startup=True,
        worker_lost_wait=0.5,
    )
    made.conf.update(settings)
    return made


def note(*words: object) -> None:
    with Path(os.environ["FOLDER"], "ledger").open("a") as ledger:
        ledger.write(json.dumps(words) + "\n")


def _note_signal(name: str, sender: Any = None, request: Any = None, **_: object) -> None:
    note("signal", name, getattr(sender, "name", None) or getattr(request, "name", None))


def _is_first(what: str) -> bool:
    path = Path(os.environ["FOLDER"], what)
    existed = path.exists()
    path.touch()
    return not existed


@shared_task(name="echo")
def echo(*args: object, **kwargs: object) -> object:
    return [args, kwargs]


@shared_task(name="Nightly report für alle", bind=True)
def describe(self: Any) -> object:
    request = self.request
    info = request.delivery_info
    own = (request.headers or {}).get("colour")
    return [
        info["exchange"],
        info["routing_key"],
        bool(info["redelivered"]),
        bool(request.eta),
        own,
    ]


def _add(left: Any, right: int = 0) -> Any:
    return (sum(left) if isinstance(left, list) else left) + right


add = shared_task(name="add")(_add)


@shared_task(name="mark")
def mark(label: object) -> int:
    note("mark", label)
    return os.getpid()


@shared_task(name="limited", rate_limit="2/s")
def limited() -> float:
    return time.time()


def _mark_of_try(task: Any, number: int) -> Path:
    return Path(os.environ["FOLDER"], f"retried-{task.request.id}-{number}")


@shared_task(
    name="flaky",
    bind=True,
    max_retries=2,
    orrery_tenant=lambda failures: f"t{failures}",
    on_retry=lambda self, *_: _mark_of_try(self, self.request.retries).touch(),
)
def flaky(self: Any, failures: int) -> Any:
    # Celery sends the next try before it stores RETRY, which could overwrite that try's result.
    while self.request.retries and not _mark_of_try(self, self.request.retries - 1).exists():
        time.sleep(0.01)
    if self.request.retries < failures:
        raise self.retry(exc=KeyError("flaky"), countdown=0.05)
    return self.request.retries


@shared_task(name="fails_once", bind=True)
def fails_once(self: Any, secret: str = "") -> str:
    if _is_first(self.request.id):
        raise ValueError("declined")
    return "paid"


@shared_task(name="replaced", bind=True)
def replaced(self: Any) -> Any:
    return self.replace(add.s(1, 2) | add.s(3))


@shared_task(name="ignored", bind=True)
def ignored(self: Any) -> None:
    self.update_state(state="SUCCESS", meta="by hand")
    raise Ignore


@shared_task(name="rejects_once", bind=True, acks_late=True)
def rejects_once(self: Any) -> Any:
    if _is_first(self.request.id):
        raise Reject("later", requeue=True)
    return self.request.delivery_info["redelivered"]


class OwnRequest(Request):
    def on_timeout(self, soft: bool, timeout: float) -> None:
        note("signal", "on_timeout", soft)
        super().on_timeout(soft, timeout)


def _wait(gate: str) -> str:
    try:
        note("began", gate)
        while not Path(os.environ["FOLDER"], gate).exists():
            time.sleep(0.02)
    except SoftTimeLimitExceeded:
        return "too long"
    return "opened"


def _die_once(self: Any, gate: str) -> str:
    _wait(gate)
    if _is_first(self.request.id):
        os.kill(os.getpid(), signal.SIGKILL)
    return "survived"


shared_task(name="wait", Request=OwnRequest)(_wait)
shared_task(name="wait_late", acks_late=True)(_wait)
shared_task(name="dies", bind=True)(_die_once)
shared_task(name="dies_late", bind=True, acks_late=True, reject_on_worker_lost=True)(_die_once)


@shared_task(name="kills_its_worker", acks_late=True, reject_on_worker_lost=True)
def kills_its_worker() -> None:
    if not Path(os.environ["FOLDER"], "mended").exists():
        os.killpg(0, signal.SIGKILL)


@shared_task(name="piece", bind=True, acks_late=True, reject_on_worker_lost=True)
def piece(self: Any, number: object, retries: int = 0) -> object:
    note("piece", self.request.id, self.request.retries, os.getpid(), os.getpgid(0))
    time.sleep(0.005)
    with contextlib.suppress(FileNotFoundError):
        Path(os.environ["FOLDER"], "doom").unlink()  # Only one task can delete it.
        note("doomed", os.getpid())
        time.sleep(1)
        os.kill(os.getpid(), signal.SIGKILL)
    if self.request.retries < retries:
        raise self.retry(countdown=0.1)
    return number


if "SETTINGS" in os.environ:
    app = make_app(json.loads(os.environ["SETTINGS"]))
    app.set_current()
    for one in SIGNALS:
        getattr(signals, one).connect(partial(_note_signal, one), weak=False)
    if "ONLY_TASK" in os.environ:
        for name in [one for one in app.tasks if not one.startswith("celery.")]:
            if name != os.environ["ONLY_TASK"]:
                app.tasks.unregister(name)
    if "NEW_TASK" in os.environ:
        app.task(name="new")(_add)

"""Celery's remote control, such as `inspect` and `revoke`.

Each worker takes commands through a second intake, whose slot no task can occupy. A command is
one short-lived job for each of these.
"""

import secrets
import time
from collections.abc import Callable, Iterable, Iterator, Mapping
from functools import partial
from typing import Any

from celery.worker import control
from celery.worker.request import Request
from kombu.serialization import prepare_accept_content

from .._handler.attempt import Attempt
from .._values.parsing import parse
from ._event_receiver import EventReceiver
from ._inbox import Inbox
from ._intake import Intake
from ._messages import ONLY_TASKS, Message, message_of, submit
from ._nodes import Nodes
from ._replies import open_ticket
from ._revocations import EXPIRY_NOTE, REVOKING_METHODS, store_revocation

_SCHEDULED_MAX = 2_000
_NAME_END = " (remote control)"
_REPETITION_SECONDS = 60
_events_enabled_at: dict[str, float] = {}
"""When this process has last told each worker to send events, by the name of its commands."""


def listen(
    nodes: Nodes,
    inbox: Inbox,
    *,
    exchange: str,
    hostname: str,
    receive: Callable[[Message], object],
) -> Intake:
    def take(attempts: list[Attempt]) -> None:
        for attempt in attempts:
            with attempt.lock:
                try:
                    message = message_of(parse(attempt.data["payload"]), attempt.token)
                except ValueError as error:
                    attempt.raised(error)
                else:
                    inbox.put(partial(receive, message), is_urgent=True)
                    attempt.end_with({"kind": "completed"})

    names = [f"celery-control:{secrets.token_hex(6)}"]
    name = hostname + _NAME_END
    intake = Intake(
        nodes, take, name=name, job_names=names, queues=[exchange], slots=1, note=EXPIRY_NOTE
    )
    intake.start()
    return intake


def broadcast(nodes: Nodes, exchange: str, message: Message, command: Mapping[str, Any]) -> None:
    queue, hostnames = nodes.queue(exchange), command.get("destination")
    open_ticket(command.get("ticket"))
    if command.get("method") in REVOKING_METHODS:
        # First, so that a worker which is starting either reads it or is among those below.
        store_revocation(nodes, exchange, command["arguments"], _workers_of(nodes, queue))
    if command.get("method") == "disable_events":
        _events_enabled_at.clear()
    _forget_old_enablings()
    is_routine = _is_routine_of_monitor(command)
    for worker in _workers_of(nodes, queue):
        name = worker["handlers"][0]["name"]
        if hostnames and worker["name"].removesuffix(_NAME_END) not in hostnames:
            continue
        if is_routine and name in _events_enabled_at:
            continue
        submit(
            nodes,
            name,
            message,
            queue=queue,
            expires="30s",
            retention={"completed": "1m", "failed": "1m"},
        )
        if is_routine:
            _events_enabled_at[name] = time.monotonic()


def _is_routine_of_monitor(command: Mapping[str, Any]) -> bool:
    """Flower sends it every 5 s to reach new workers. For all, that would fill the dashboard."""
    is_enabling = command.get("method") == "enable_events" and not command.get("reply_to")
    return is_enabling and bool(EventReceiver.open_ones)


def _forget_old_enablings() -> None:
    for name, at in list(_events_enabled_at.items()):
        if at < time.monotonic() - _REPETITION_SECONDS:
            _events_enabled_at.pop(name, None)


def _workers_of(nodes: Nodes, queue: str) -> Iterator[Any]:
    return _serving(queue, nodes.request("GET", "/workers")["workers"])


def _serving(queue: str, workers: Iterable[Any]) -> Iterator[Any]:
    for worker in workers:
        if worker["state"] == "working" and queue in (worker.get("queues") or ()):
            yield worker


def _scheduled(panel: Any, **arguments: Any) -> list[Any]:
    """Adds the tasks that wait in the store to `inspect scheduled`. One worker lists each queue."""
    entries = list(control.scheduled(panel, **arguments))
    consumer = panel.consumer.task_consumer
    nodes = getattr(consumer.channel, "nodes", None)
    if not isinstance(nodes, Nodes):
        return entries
    # Meanwhile the worker starts no task and answers no other command, so it asks little.
    counts = nodes.request("GET", "/jobs/counts")["queues"]
    queues = [nodes.queue(one.name) for one in consumer.queues]
    queues = [one for one in queues if counts.get(one, {}).get("scheduled")]
    all_workers = nodes.request("GET", "/workers")["workers"] if queues else []
    for queue in queues:
        workers = [one for one in _serving(queue, all_workers) if "@" in (one.get("name") or "")]
        if (
            not workers
            or max(workers, key=lambda one: one["connectedAt"])["name"] != panel.hostname
        ):
            continue
        if len(entries) + counts[queue]["scheduled"] > _SCHEDULED_MAX:
            raise OverflowError(
                f"More than {_SCHEDULED_MAX} tasks are scheduled. List them in Orrery's"
                " dashboard, or with GET /jobs?state=scheduled."
            )
        for job in nodes.jobs(queue=queue, state="scheduled", where=ONLY_TASKS, limit=500):
            message = consumer.channel.message_to_python(message_of(job["payload"], job["id"]))
            message.accept = prepare_accept_content(panel.app.conf.accept_content)
            if message.headers["task"] in panel.app.tasks:
                request = Request(message, app=panel.app, hostname=panel.hostname)
                eta = message.headers.get("eta") or job["runAt"]
                entries.append({"eta": eta, "priority": 6, "request": request.info()})
    return entries


control.Panel.data["scheduled"] = _scheduled

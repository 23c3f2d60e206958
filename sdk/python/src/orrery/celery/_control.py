"""Celery's remote control, such as `inspect` and `revoke`.

Each worker takes commands through a second intake, whose slot no task can occupy. A command is
one short-lived job for each of these.
"""

import secrets
import time
from collections.abc import Callable, Container, Iterable, Mapping
from functools import partial
from typing import Any

from celery.worker import control
from kombu.exceptions import OperationalError

from .._handler.attempt import Attempt
from .._protocol.options import Retention
from .._values.parsing import parse
from ._event_receiver import EventReceiver
from ._flower import as_command_of_flower
from ._inbox import Inbox
from ._intake import Intake
from ._messages import Message, message_of, submit
from ._names import COMMAND_HEADER, COMMAND_PREFIX
from ._nodes import Nodes
from ._replies import open_ticket
from ._revocations import EXPIRY_NOTE, REVOKING_METHODS, store_revocation
from ._scheduled import scheduled, serving
from ._stored_values import check_command, skipping

_RETENTION: Retention = {"completed": "1m", "failed": "1m"}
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
    accepted: Container[str] | None,
) -> Intake:
    def take(attempts: list[Attempt]) -> None:
        for attempt in attempts:
            with attempt.lock:
                inbox.put(partial(obey, attempt.data), is_urgent=True)
                attempt.end_with({"kind": "completed"})

    def obey(job: Mapping[str, Any]) -> None:
        with skipping("command", job["jobId"]):
            message = message_of(parse(job["payload"]), job["token"])
            check_command(message, accepted)
            receive(message)

    names = [f"{COMMAND_PREFIX}{secrets.token_hex(6)}"]
    name = hostname + _NAME_END
    intake = Intake(
        nodes, take, name=name, job_names=names, queues=[exchange], slots=1, note=EXPIRY_NOTE
    )
    intake.start()
    return intake


def broadcast(nodes: Nodes, exchange: str, message: Message, command: Mapping[str, Any]) -> None:
    queue, hostnames = nodes.queue(exchange), command.get("destination")
    open_ticket(command.get("ticket"))
    message = as_command_of_flower(message, command)
    message = {**message, "headers": {**message["headers"], COMMAND_HEADER: command.get("method")}}
    if command.get("method") == "disable_events":
        _events_enabled_at.clear()
    _forget_old_enablings()
    is_routine = _is_routine_of_monitor(command)
    told: set[str] = set()
    refusals: list[OperationalError] = []

    def tell(workers: Iterable[Any]) -> None:
        for worker in workers:
            name = worker["handlers"][0]["name"]
            if hostnames and worker["name"].removesuffix(_NAME_END) not in hostnames:
                continue
            if name in told or (is_routine and name in _events_enabled_at):
                continue
            told.add(name)
            try:
                submit(nodes, name, message, queue=queue, expires="30s", retention=_RETENTION)
            except OperationalError as error:  # A revocation is stored all the same.
                refusals.append(error)
                return
            if is_routine:
                _events_enabled_at[name] = time.monotonic()

    workers = _workers_of(nodes, queue)
    tell(workers)
    if command.get("method") in REVOKING_METHODS:
        # A worker that starts meanwhile either reads the stored revocation, or is in the new list.
        store_revocation(
            nodes, exchange, command["arguments"], workers, lambda: tell(_workers_of(nodes, queue))
        )
    if refusals:
        raise refusals[0]


def _is_routine_of_monitor(command: Mapping[str, Any]) -> bool:
    """Flower sends it every 5 s to reach new workers. For all, that would fill the dashboard."""
    is_enabling = command.get("method") == "enable_events" and not command.get("reply_to")
    return is_enabling and bool(EventReceiver.open_ones)


def _forget_old_enablings() -> None:
    for name, at in list(_events_enabled_at.items()):
        if at < time.monotonic() - _REPETITION_SECONDS:
            _events_enabled_at.pop(name, None)


def _workers_of(nodes: Nodes, queue: str) -> list[Any]:
    """By the queue, a node knows this request as remote control."""
    workers = nodes.request("GET", f"/workers?queue={queue}")["workers"]
    return [one for one in serving(queue, workers) if _takes_commands(one)]


def _takes_commands(worker: Any) -> bool:
    """Other workers may serve that queue too."""
    handlers = worker["handlers"]
    return bool(handlers and worker.get("name") and handlers[0]["name"].startswith(COMMAND_PREFIX))


control.Panel.data["scheduled"] = scheduled

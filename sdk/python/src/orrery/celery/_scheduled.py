"""Adds the tasks that wait in the store to `inspect scheduled`. One worker lists each queue."""

from collections.abc import Iterable, Iterator
from typing import Any

from celery.worker import control
from celery.worker.request import Request
from kombu.serialization import prepare_accept_content
from kombu.utils import json

from ._messages import message_of
from ._nodes import ONLY_TASKS, Nodes, logger
from ._stored_values import skipping

_SCHEDULED_MAX = 2_000
_SHORTENED_CHARS_MAX = 1_000_000
"""In Base64, the reply then stays within the nodes' default limit."""
_ADVICE = "List them in Orrery's dashboard, or with GET /jobs?state=scheduled."


def scheduled(panel: Any, orrery_shorten: bool = False, **arguments: Any) -> list[Any]:
    """Too many tasks are an error, because a program would take a part for all of them.

    Only Flower asks for a shortened list, which then begins with an entry that says so.
    """
    entries = list(control.scheduled(panel, **arguments))
    nodes = getattr(panel.consumer.task_consumer.channel, "nodes", None)
    if not isinstance(nodes, Nodes):
        return entries
    counts = _own_queues(panel, nodes)
    total = len(entries) + sum(counts.values())
    if counts and total > _SCHEDULED_MAX and not orrery_shorten:
        raise OverflowError(f"More than {_SCHEDULED_MAX} tasks are scheduled. {_ADVICE}")
    chars = len(json.dumps(entries))
    for entry in _stored_entries(panel, nodes, counts):
        chars += len(json.dumps(entry))
        if orrery_shorten and (len(entries) >= _SCHEDULED_MAX or chars > _SHORTENED_CHARS_MAX):
            return [
                _notice(f"Only {len(entries)} of {total} scheduled tasks are listed."),
                *entries,
            ]
        entries.append(entry)
    return entries


def serving(queue: str, workers: Iterable[Any]) -> Iterator[Any]:
    for worker in workers:
        if worker["state"] == "working" and queue in (worker.get("queues") or ()):
            yield worker


def _own_queues(panel: Any, nodes: Nodes) -> dict[str, int]:
    """The queues that this worker lists, each with its number of scheduled jobs."""
    # Meanwhile the worker starts no task and answers no other command, so it asks little.
    counts = nodes.request("GET", "/jobs/counts")["queues"]
    queues = [nodes.queue(one.name) for one in panel.consumer.task_consumer.queues]
    queues = [one for one in queues if counts.get(one, {}).get("scheduled")]
    all_workers = nodes.request("GET", "/workers")["workers"] if queues else []
    own = {}
    for queue in queues:
        workers = [one for one in serving(queue, all_workers) if "@" in (one.get("name") or "")]
        if workers and max(workers, key=lambda one: one["connectedAt"])["name"] == panel.hostname:
            own[queue] = counts[queue]["scheduled"]
    return own


def _stored_entries(panel: Any, nodes: Nodes, queues: Iterable[str]) -> Iterator[Any]:
    channel = panel.consumer.task_consumer.channel
    for queue in queues:
        for job in nodes.jobs(queue=queue, state="scheduled", where=ONLY_TASKS, limit=500):
            with skipping("task", job["id"]):
                message = channel.message_to_python(message_of(job["payload"], job["id"]))
                message.accept = prepare_accept_content(panel.app.conf.accept_content)
                if message.headers["task"] in panel.app.tasks:
                    request = Request(message, app=panel.app, hostname=panel.hostname)
                    eta = message.headers.get("eta") or job["runAt"]
                    yield {"eta": eta, "priority": 6, "request": request.info()}


def _notice(text: str) -> dict[str, object]:
    logger.warning("Flower gets a shortened list. %s %s", text, _ADVICE)
    request = {"id": "-", "name": text, "args": _ADVICE, "kwargs": ""}
    return {"eta": None, "priority": 6, "request": request}

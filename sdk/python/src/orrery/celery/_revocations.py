"""Revocations, which outlast the workers that have heard them.

The jobs of a revoked task that wait get a mark. For tasks that are sent later, and for stamped
headers, the revocation itself is a job of the built-in handler `noop`. Its retention is the time
for which Celery keeps a revocation, and each worker reads these jobs before it takes a task.
"""

import json
import math
import re
import time
from collections.abc import Iterable, Iterator, Mapping
from functools import partial
from typing import Any

from celery.utils.time import maybe_iso8601
from celery.worker import state
from kombu.exceptions import OperationalError
from kombu.utils import json as kombu_json
from kombu.utils.functional import maybe_list

from .._client.sync_client import Client
from ._names import valid_tag
from ._nodes import Nodes, logger, unless_too_late

REVOKED_TAG = "celery-revoked"
REVOKING_METHODS = ("revoke", "terminate", "revoke_by_stamped_headers")

_QUEUE = "celery.revocations"
_TAGS_MAX = 20
_KEPT_SECONDS_MAX = 365 * 86_400
_KEPT_SECONDS = math.ceil(min(state.REVOKE_EXPIRES or math.inf, _KEPT_SECONDS_MAX))
EXPIRY_NOTE = f"revoke-expires/{_KEPT_SECONDS}"
"""Tells senders of a worker's setting, which they usually don't have themselves."""
_EXPIRY_NOTE = re.compile(r"revoke-expires/(\d+)")

_may_not_read: set[tuple[str, ...]] = set()
"""The URLs of the nodes that let this process only send."""


def store_revocation(
    nodes: Nodes, exchange: str, arguments: Mapping[str, Any], workers: Iterable[Any]
) -> None:
    notes = (_EXPIRY_NOTE.search(worker.get("sdk") or "") for worker in workers)
    seconds = max([_KEPT_SECONDS, *(int(note[1]) for note in notes if note)])

    def store(tags: list[str], **revoked: object) -> None:
        # kombu's JSON keeps the type of a UUID.
        payload = json.loads(kombu_json.dumps({**revoked, "exchange": exchange}))
        nodes.call(
            lambda client: client.submit(
                "noop",
                payload,
                queue=nodes.queue(_QUEUE),
                tags=tags,
                retention={"completed": f"{seconds}s"},
            )
        )

    if headers := arguments.get("headers"):
        is_from_shell = isinstance(headers, list)
        store([], stamps=dict(one.split("=")[:2] for one in headers) if is_from_shell else headers)
    ids = list(maybe_list(arguments.get("task_id")) or ())
    for at in range(0, len(ids), _TAGS_MAX):
        some = ids[at : at + _TAGS_MAX]
        store([_tag_of(one) for one in some], ids=some)
    for task_id in ids:
        nodes.call(partial(_mark_waiting, nodes.prefix, str(task_id)))


def is_revoked(nodes: Nodes, task_id: object) -> bool:
    if nodes.urls in _may_not_read:
        return False
    try:
        return any(_records(nodes, tag=_tag_of(task_id), limit=1))
    except OperationalError as error:
        if getattr(error.__cause__, "status", 0) != 403:
            raise
        _may_not_read.add(nodes.urls)
        return False


def load_revocations(nodes: Nodes, exchange: str) -> None:
    """Does for a starting worker what mingle does on Redis, also if no other worker runs."""
    records, count = [], 0
    try:
        for age, job in _records(nodes, limit=500):
            if age > _KEPT_SECONDS or 0 < state.REVOKES_MAX <= count:
                break
            records.append((age, kombu_json.loads(json.dumps(job["payload"]))))
            count += len(job["payload"].get("ids", ())) or 1
    except OperationalError as error:
        logger.warning("The worker may run tasks that were revoked before its start: %s", error)
    stamps: dict[str, list[object]] = {}
    for age, record in reversed(records):
        for task_id in record.get("ids", ()):
            state.revoked.add(task_id, time.monotonic() - age)
        if record["exchange"] == exchange:
            for header, values in record.get("stamps", {}).items():
                stamps.setdefault(header, []).extend(maybe_list(values) or ())
    for header, values in stamps.items():
        known = [*maybe_list(state.revoked_stamps.get(header, [])), *values]
        state.revoked_stamps[header] = list({repr(one): one for one in known}.values())


def _records(nodes: Nodes, **query: object) -> Iterator[tuple[float, Any]]:
    """The newest first, each with its age in seconds."""
    for job in nodes.jobs(queue=nodes.queue(_QUEUE), name="noop", order="newest", **query):
        age = time.time() - maybe_iso8601(job["createdAt"]).timestamp()
        is_ours = isinstance(job["payload"], dict) and "exchange" in job["payload"]
        if is_ours and age * 1000 < job["retention"]["completed"]:  # Its deletion may be late.
            yield age, job


def _tag_of(task_id: object) -> str:
    return valid_tag(f"revoked:{task_id}")


def _mark_waiting(prefix: str, task_id: str, client: Client) -> None:
    """Marks the task's job and makes it due, so that a worker announces it as revoked.

    Cancelling the job would tell neither the backend nor a chord.
    """
    for job in client.jobs(tag=valid_tag(task_id)):
        is_ours = job.name.startswith("celery:") and job.queue.startswith(prefix)
        if is_ours and job.state in ("scheduled", "pending") and REVOKED_TAG not in job.raw["tags"]:
            with unless_too_late():
                client.job(job.id).update(tags=[*job.raw["tags"], REVOKED_TAG], delay="0s")

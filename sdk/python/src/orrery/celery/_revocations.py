"""Revocations, which outlast the workers that have heard them.

The jobs of a revoked task that wait get a mark. For the other tasks, the revocation itself is a job
of the built-in handler `noop`. Its retention is the time for which Celery keeps a revocation, and
each worker reads these jobs before it takes a task.
"""

import hashlib
import json
import math
import re
import time
from collections.abc import Callable, Hashable, Iterable, Iterator, Mapping
from typing import Any

from celery._state import _get_active_apps
from celery.utils.time import maybe_iso8601
from celery.worker import state
from kombu.exceptions import OperationalError
from kombu.utils import json as kombu_json
from kombu.utils.functional import maybe_list

from ._marks import mark_waiting
from ._names import valid_tag
from ._nodes import NodeAwayError, Nodes, logger
from ._stored_values import skipping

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
    nodes: Nodes,
    exchange: str,
    arguments: Mapping[str, Any],
    workers: Iterable[Any],
    before_marks: Callable[[], object] = lambda: None,
) -> None:
    """Stores it for later workers, and then marks its waiting jobs, which takes longer."""
    notes = (_EXPIRY_NOTE.search(worker.get("sdk") or "") for worker in workers)
    seconds = max([_KEPT_SECONDS, *(int(note[1]) for note in notes if note)])
    seconds = min(seconds, _KEPT_SECONDS_MAX)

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

    ids, stamps = _revoked_by(arguments)
    try:
        for header, values in stamps.items():
            for some in _in_groups(maybe_list(values) or ()):
                store(_stamp_tags(nodes, exchange, {header: some}), stamps={header: some})
        for some in _in_groups(ids):
            store([_tag_of(one) for one in some], ids=some)
    except OperationalError as error:
        logger.warning("Workers that start later won't know of this revocation: %s", error)
    finally:  # A node that refuses new jobs may still take marks.
        before_marks()
        tags = [*map(valid_tag, ids), *_stamp_tags(nodes, exchange, stamps)]
        mark_waiting(nodes, tags, REVOKED_TAG)


def _revoked_by(arguments: Mapping[str, Any]) -> tuple[list[object], Mapping[str, Any]]:
    """The ids and the stamps of a command, without those that no task can have."""
    stamps = arguments.get("headers") or {}
    if isinstance(stamps, list) and all(isinstance(one, str) and "=" in one for one in stamps):
        stamps = dict(one.split("=")[:2] for one in stamps)  # From the shell.
    if not isinstance(stamps, Mapping):
        logger.warning(
            "This revocation revokes nothing, because its stamps are a %s. Pass a dict, such as"
            " {'order': 7}.",
            type(stamps).__name__,
        )
        stamps = {}
    given = list(maybe_list(arguments.get("task_id")) or ())
    if wrong := [one for one in given if not isinstance(one, Hashable)]:
        logger.warning(
            "A revocation has a %s in place of a task's id, so running workers ignore it. Pass"
            " only ids, such as entry['id'] for an entry of inspect().active().",
            type(wrong[0]).__name__,
        )
    return [one for one in given if isinstance(one, Hashable)], stamps


def tags_for_stamps(nodes: Nodes, headers: Mapping[str, Any]) -> list[str]:
    """Lets a revocation find a task that may wait for longer than the revocation is kept."""
    if not (stamps := headers.get("stamps")):
        return []
    names = {app.conf.control_exchange for app in list(_get_active_apps()) if app.configured}
    if len(names) != 1:  # The same stamp may mean something else to another application.
        return []
    stamped = {header: stamps.get(header) for header in headers.get("stamped_headers") or ()}
    # The task's id and the mark are tags too.
    return _stamp_tags(nodes, f"{names.pop()}.pidbox", stamped)[: _TAGS_MAX - 2]


def mark_if_revoked(nodes: Nodes, task_id: object, stamp_tags: Iterable[str]) -> None:
    """Call it after sending the task. A revocation at the same moment then finds it or is found."""
    if nodes.urls in _may_not_read:
        return
    try:
        if any(any(_records(nodes, tag=tag, limit=1)) for tag in (_tag_of(task_id), *stamp_tags)):
            mark_waiting(nodes, [valid_tag(task_id)], REVOKED_TAG)
    except (OperationalError, NodeAwayError) as error:  # The task is sent all the same.
        if getattr(error.__cause__, "status", 0) == 403:
            _may_not_read.add(nodes.urls)
        else:
            logger.warning("The task %s may outlast an earlier revocation: %s", task_id, error)


def load_revocations(nodes: Nodes, exchange: str) -> None:
    """Does for a starting worker what mingle does on Redis, also if no other worker runs."""
    records, count = [], 0
    try:
        for age, job in _records(nodes, limit=500):
            if age > _KEPT_SECONDS or 0 < state.REVOKES_MAX <= count:
                break
            ids, stamped = _read(job)
            records.append((age, ids, stamped if job["payload"]["exchange"] == exchange else {}))
            count += len(ids) or 1
    except OperationalError as error:
        logger.warning("The worker may run tasks that were revoked before its start: %s", error)
    stamps: dict[str, list[object]] = {}
    # Celery sorts the ids by their times, and then by themselves, which fails for different types.
    added_at = -math.inf
    for age, ids, stamped in reversed(records):
        for task_id in ids:
            added_at = max(time.monotonic() - age, math.nextafter(added_at, math.inf))
            state.revoked.add(task_id, added_at)
        for header, values in stamped.items():
            stamps.setdefault(header, []).extend(maybe_list(values) or ())
    for header, values in stamps.items():
        known = [*maybe_list(state.revoked_stamps.get(header, [])), *values]
        state.revoked_stamps[header] = list({repr(one): one for one in known}.values())


def _read(job: Any) -> tuple[list[object], dict[str, Any]]:
    """The ids and the stamps of a stored revocation. A bad id doesn't spoil the others."""
    with skipping("revocation", job["id"]):
        record = kombu_json.loads(json.dumps(job["payload"]))
        ids, stamps = record.get("ids", []), record.get("stamps", {})
        if not (isinstance(ids, list) and isinstance(stamps, dict)):
            raise TypeError("its ids must be a list, and its stamps an object")
        usable = [one for one in ids if isinstance(one, Hashable)]
        if len(usable) < len(ids):
            logger.warning(
                "A revoked id in the job %s is skipped, because it is a dict or a list. Purge that"
                " job to end this warning, but only if its other ids no longer matter.",
                job["id"],
            )
        return usable, stamps
    return [], {}


def _records(nodes: Nodes, **query: object) -> Iterator[tuple[float, Any]]:
    """The newest first, each with its age in seconds."""
    for job in nodes.jobs(queue=nodes.queue(_QUEUE), name="noop", order="newest", **query):
        age = time.time() - maybe_iso8601(job["createdAt"]).timestamp()
        is_ours = isinstance(job["payload"], dict) and "exchange" in job["payload"]
        if is_ours and age * 1000 < job["retention"]["completed"]:  # Its deletion may be late.
            yield age, job


def _tag_of(task_id: object) -> str:
    return valid_tag(f"revoked:{task_id}")


def _stamp_tags(nodes: Nodes, exchange: str, stamps: Mapping[str, Any]) -> list[str]:
    texts = (
        kombu_json.dumps([nodes.queue(exchange), header, value])
        for header, values in stamps.items()
        for value in maybe_list(values) or ()
    )
    digests = (hashlib.sha256(text.encode()).hexdigest()[:32] for text in texts)
    return [f"stamp:{digest}" for digest in dict.fromkeys(digests)]


def _in_groups(values: Iterable[Any]) -> list[list[Any]]:
    """Each value is a tag of its revocation."""
    items = list(values)
    return [items[at : at + _TAGS_MAX] for at in range(0, len(items), _TAGS_MAX)]

"""Marks the waiting jobs of revoked tasks and makes them due, so that workers report them.

A mark lasts as long as its job. Cancelling the job would tell neither the backend nor a chord.
"""

import itertools
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from typing import Any

from .._client.sync_client import Client
from ._nodes import ONLY_TASKS, Nodes, unless_too_late

_WAITING = ("scheduled", "pending")
"""In the order in which a job has them, so that none slips between two lists."""
_AT_ONCE = 8
_PAGE = 500
_JOBS_PER_SEARCH = 20
"""So many jobs in a page cost about as much as one search for a tag."""


def mark_waiting(nodes: Nodes, tags: Sequence[str], mark: str) -> None:
    """Adds the tag `mark` to the jobs that have one of `tags`."""
    jobs = _from_lists(nodes, set(tags)) if len(tags) > _AT_ONCE else None
    if jobs is None:
        searches = _for_each(lambda tag: list(nodes.jobs(tag=tag, where=ONLY_TASKS)), tags)
        jobs = list(itertools.chain.from_iterable(searches))
    marked = {job["id"]: [*job["tags"], mark] for job in jobs if _needs(mark, job, nodes.prefix)}
    _for_each(lambda one: nodes.call(partial(_update, one, marked[one])), list(marked))


def _from_lists(nodes: Nodes, tags: set[str]) -> list[Any] | None:
    """None: so many other tasks wait that a search for each tag costs less."""
    lists = (nodes.jobs(state=one, where=ONLY_TASKS, limit=_PAGE) for one in _WAITING)
    found = []
    for count, job in enumerate(itertools.chain.from_iterable(lists)):
        if count > _JOBS_PER_SEARCH * len(tags):
            return None
        if not tags.isdisjoint(job["tags"]):
            found.append({**job, "payload": None})
    return found[::-1]  # Those that would start first get their marks first.


def _needs(mark: str, job: Any, prefix: str) -> bool:
    is_ours = job["name"].startswith("celery:") and job["queue"].startswith(prefix)
    return bool(is_ours and job["state"] in _WAITING and mark not in job["tags"])


def _update(job_id: str, tags: list[str], client: Client) -> None:
    with unless_too_late():
        client.job(job_id).update(tags=tags, delay="0s")


def _for_each[T](work: Callable[[Any], T], items: Sequence[Any]) -> list[T]:
    """Works on several items at once. After an error, it begins no further ones."""
    if len(items) <= 1:
        return list(map(work, items))
    with ThreadPoolExecutor(_AT_ONCE, thread_name_prefix="orrery-marks") as threads:
        return list(threads.map(work, items))

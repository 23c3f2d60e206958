"""Tells Celery of the tasks that a node has given up, because they kept killing their workers.

No worker sees the end of such a job. So the job is marked as started and retried, and the worker
that gets it reports its loss without running it.
"""

import json
import threading
from collections.abc import Callable, Iterable, Iterator
from typing import Any

from kombu.exceptions import OperationalError

from .._client.calls import job_path
from .._values.durations import milliseconds
from ._delivery import STARTED
from ._nodes import ONLY_TASKS, NodeAwayError, Nodes, logger

_LONGEST_PAUSE_SECONDS = 900
_LOSSES_MAX = 16
"""With more among a job's last 20 attempts, even the report of its loss seems to kill workers."""


def watch_lost_tasks(
    nodes: Nodes, queues: Callable[[], Iterable[str]], stop: threading.Event
) -> None:
    """Looks often only at first, since a new worker may replace one that such a task has killed."""
    pause = min(milliseconds(nodes.lease, "lease") / 1000, _LONGEST_PAUSE_SECONDS)
    while not stop.wait(pause):
        try:
            for queue in queues():
                _hand_back(nodes, nodes.queue(queue))
        except (NodeAwayError, OperationalError) as error:
            logger.warning("The search for tasks that killed their workers has failed: %s", error)
        pause = min(2 * pause, _LONGEST_PAUSE_SECONDS)


def _failure_groups(nodes: Nodes, queue: str) -> Iterator[Any]:
    """An operator may have dismissed a failure before Celery has heard of it."""
    for dismissed in ("false", "true"):
        path = f"/failures?queue={queue}&dismissed={dismissed}&limit=500"
        yield from nodes.request("GET", path)["failures"]


def _hand_back(nodes: Nodes, queue: str) -> None:
    for group in _failure_groups(nodes, queue):
        if (group["error"] or {}).get("name") == "AttemptLost":
            for job in nodes.jobs(failure=group["id"], where=ONLY_TASKS, limit=1):
                if sum(one["outcome"] == "lost" for one in job["attempts"]) > _LOSSES_MAX:
                    logger.error("No worker survives reporting the loss of the job %s", job["id"])
                    continue
                mark = {"checkpoint": json.loads(STARTED)}
                nodes.request("POST", f"{job_path(job['id'])}/amend", mark)
                # With the group, this does nothing if another worker has been quicker.
                nodes.request("POST", "/jobs/retry", {"failure": group["id"], "ids": [job["id"]]})

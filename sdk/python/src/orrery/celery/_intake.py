"""A worker that only holds its jobs' leases, and hands the jobs to somebody else."""

import math
import secrets
import threading
from collections.abc import Callable, Iterable

from .._handler.attempt import Attempt
from .._handler.definition import Handler
from .._handler.runners import Runners
from .._protocol.outbox import Verdict
from .._version import SDK_NAME
from .._worker.worker import Worker
from ._leases import warn_of_lost_lease
from ._nodes import Nodes

LAST_REPORTS_SECONDS = 25
"""How long a worker that exits waits for a node to take the ends of its jobs."""


class _HandOver:
    def __init__(self, take: Callable[[list[Attempt]], None]) -> None:
        self._take = take

    def start(self, attempts: list[Attempt]) -> None:
        self._take(attempts)

    def conclude(self, attempt: Attempt, verdict: Verdict) -> None:
        has_run = "runMs" in (attempt.end_report or ())
        if has_run and verdict["verdict"] == "stale":
            warn_of_lost_lease(attempt)
        attempt.release()

    def resize(self, slots: int) -> None:
        """Celery sizes its pool."""

    def close(self) -> None:
        """Celery closes its pool."""


class Intake(Worker):
    """`take` is called in the worker's threads, and must see to it that each attempt ends."""

    def __init__(
        self,
        nodes: Nodes,
        take: Callable[[list[Attempt]], None],
        *,
        name: str,
        job_names: Iterable[str],
        queues: Iterable[str],
        slots: int,
        note: str = "",
    ) -> None:
        super().__init__(
            [Handler(lambda ctx, payload: None, one, {}) for one in job_names],
            url=nodes.urls,
            ca_file=nodes.ca_file,
            name=name[:200],
            queues=[nodes.queue(one) for one in queues],
            concurrency=slots,
            lease=nodes.lease,
        )
        # Without the mark of the process, so that pings are answered while a job must run alone.
        self._description["id"] = secrets.token_hex(8)
        # By this mark, nodes know Celery's workers, which have their own rules.
        self._description["sdk"] = f"{SDK_NAME} orrery.celery {note}".rstrip()
        self._stop_seconds = math.inf
        self._hand_over = _HandOver(take)

    def retire(self) -> threading.Thread:
        """Takes no more jobs. The returned thread ends when all their ends are reported."""
        self.pause()
        stopping = threading.Thread(target=self.stop, name="orrery-stop", daemon=True)
        stopping.start()
        return stopping

    def _runners(self, *_: object, **__: object) -> Runners:
        return self._hand_over

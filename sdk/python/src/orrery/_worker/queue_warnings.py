"""Warns of jobs from another queue than their handler's, where a name may mean something else."""

import logging
from collections.abc import Mapping, Sequence
from typing import Any

from .._handler.definition import Handler

logger = logging.getLogger("orrery")

_WARNINGS_MAX = 20
"""An application may have a queue for each tenant."""


class QueueWarnings:
    """Once for each handler and queue. A worker that names its queues gets none."""

    def __init__(self, queues: Sequence[str] | None) -> None:
        self._left = _WARNINGS_MAX if queues is None else 0
        self._warned_of: set[tuple[str, object]] = set()

    def note(self, handler: Handler[Any, Any], data: Mapping[str, Any]) -> None:
        pair = handler.name, data.get("queue", handler.queue)
        if self._left and handler.queue not in (None, pair[1]) and pair not in self._warned_of:
            self._left -= 1
            self._warned_of.add(pair)
            logger.warning(
                'The handler "%s" declares the queue %s, but got job %s from the queue %s. A worker'
                " takes its handlers' jobs from every queue: set queues to the ones that it should"
                " serve",
                *(handler.name, handler.queue, data["jobId"], data["queue"]),
            )

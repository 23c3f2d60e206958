"""If a worker was frozen or cut off, another may have got the tasks that it had reserved."""

import math
import time
from concurrent import futures

from .._handler.attempt import Attempt
from .._values.durations import Duration, milliseconds
from ._nodes import logger

_ANSWER_SECONDS = 2


class Leases:
    def __init__(self, lease: Duration) -> None:
        self._seconds = milliseconds(lease, "lease") / 1000
        self._confirmed_until = -math.inf

    def is_held(self, attempt: Attempt) -> bool:
        """Asks a node if the job has waited for half a lease, which is what it arrives with."""
        now = time.monotonic()
        if now < max(attempt.began_at + self._seconds / 2, self._confirmed_until):
            return True
        with attempt.lock:
            verdict = attempt.send({"kind": "check"})
        futures.wait([verdict], _ANSWER_SECONDS)
        if not verdict.done() or verdict.result()["verdict"] == "stale":
            return False
        # A heartbeat renews all leases together, so one answer speaks for the others for a moment.
        self._confirmed_until = now + self._seconds / 10
        return True


def warn_of_lost_lease(attempt: Attempt) -> None:
    """For a task that has started."""
    logger.warning(
        "The worker has lost the lease of the job %s while it ran the task %s, probably because it"
        " was frozen or cut off. Another worker may have repeated the task, or failed it and called"
        " its error callbacks. To allow longer outages, raise lease in broker_transport_options.",
        attempt.data["jobId"],
        next(iter(attempt.data.get("tags", ())), attempt.data["name"]),
    )

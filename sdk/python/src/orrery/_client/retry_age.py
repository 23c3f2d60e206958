"""Since when a job may exist although no answer has said so.

A repetition tells the node in `Retry-Age`, so that a job which has run and was deleted meanwhile
isn't made again.
"""

import math
from collections.abc import Iterable

from .steady_clock import steady_time


class RetryAge:
    """One per job, over all its attempts."""

    def __init__(self) -> None:
        self._since: float | None = None

    def start(self, began: float) -> None:
        """The attempt that began at this `steady_time()` may have made the job."""
        if self._since is None:
            self._since = began

    @property
    def seconds(self) -> int:
        """Seconds since the first such attempt, rounded up; 0: there was none."""
        return 0 if self._since is None else max(1, math.ceil(steady_time() - self._since))


def retry_age_header(of_jobs: Iterable[int]) -> dict[str, str]:
    """The header for a request whose jobs have these ages, if it needs one."""
    ages = list(of_jobs)
    # The last number holds for the rest.
    while len(ages) > 1 and ages[-1] == ages[-2]:
        ages.pop()
    return {"retry-age": ",".join(map(str, ages))} if any(ages) else {}

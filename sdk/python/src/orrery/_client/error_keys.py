"""The `idempotency_key` of an error, for a job whose id the client has generated.

The key is all that reaches the next call, which may be in another process. So it has the id, and
says whether an attempt may have arrived. If so, the next call is a repetition, as old as the id.
"""

import re
import time

from .._protocol.ids import ID_PATTERN, time_of_id
from .retry_age import RetryAge

_KEY = re.compile(f"orrery-(job|new)-({ID_PATTERN})")
_CLOCK_SLACK_SECONDS = 30
"""A node allows for so much more than the age that it is told."""


def key_for_id(job_id: str, *, may_exist: bool = False) -> str:
    """The key with which `submit` gives a job this id. `may_exist`: an attempt may have made it."""
    return f"orrery-{'job' if may_exist else 'new'}-{job_id}"


def read_key(key: str) -> tuple[str, RetryAge] | None:
    """The id and the age that such a key stands for; None for any other key."""
    if not (found := _KEY.fullmatch(key)):
        return None
    kind, job_id = found.groups()
    age = RetryAge()
    if kind == "job":
        made = time_of_id(job_id)
        # An id from the future is of another clock, and may have any age.
        age.start(0 if made > time.time() + _CLOCK_SLACK_SECONDS else made)
    return job_id, age

"""How a program repeats a call whose job or signal the client has named.

The `idempotency_key` of an error is all that reaches the next call, which may be in another
process. So it has the generated id, and says whether an attempt may have arrived. If so, the next
call is a repetition, as old as the id. The form of a bare id doesn't tell who has chosen it, so
only its own process knows that it is in doubt.
"""

import re
import time
from collections import OrderedDict

from .._protocol.ids import ID_PATTERN, time_of_id
from .retry_age import RetryAge
from .steady_clock import steady_time

_KEY = re.compile(f"orrery-(job|new)-({ID_PATTERN})")
_SIGNAL_KEY = re.compile(f"orrery-(signal|unsent)-({ID_PATTERN})")
_CLOCK_SLACK_SECONDS = 30
"""A node allows for so much more than the age that it is told."""
_DOUBTFUL_IDS_MAX = 100_000

_doubtful_ids: OrderedDict[str, None] = OrderedDict()
"""The generated ids that unknown outcomes have shown, oldest first."""


def key_for_id(job_id: str, *, may_exist: bool = False) -> str:
    """The key with which `submit` gives a job this id. `may_exist`: an attempt may have made it."""
    return f"orrery-{'job' if may_exist else 'new'}-{job_id}"


def read_key(key: str) -> tuple[str, RetryAge] | None:
    """The id and the age that such a key stands for; None for any other key."""
    if not (found := _KEY.fullmatch(key)):
        return None
    kind, job_id = found.groups()
    return job_id, _age_of(job_id) if kind == "job" else RetryAge()


def key_of_unsent_signal(key: str) -> str:
    """For a signal that can't have arrived: sends it as `key` does, but not as a repetition."""
    return f"orrery-unsent-{found[2]}" if (found := _SIGNAL_KEY.fullmatch(key)) else key


def read_key_of_signal(given: str) -> tuple[str, RetryAge]:
    """The key and the age with which to send a signal for which the program has given this key."""
    if not (found := _SIGNAL_KEY.fullmatch(given)):
        return given, RetryAge()
    kind, made = found.groups()
    return f"orrery-signal-{made}", _age_of(made) if kind == "signal" else RetryAge()


def note_doubtful(job_id: str) -> None:
    """From now on, a submission with this generated id is a repetition."""
    _doubtful_ids[job_id] = None
    if len(_doubtful_ids) > _DOUBTFUL_IDS_MAX:
        _doubtful_ids.popitem(last=False)


def age_of_given_id(job_id: object) -> RetryAge:
    """For a submission to which the program has given this id, or None."""
    return _age_of(job_id) if isinstance(job_id, str) and job_id in _doubtful_ids else RetryAge()


def _age_of(generated: str) -> RetryAge:
    age, seconds = RetryAge(), time.time() - time_of_id(generated)
    # An id from the future is of another clock, and may have any age.
    age.start(0 if seconds < -_CLOCK_SLACK_SECONDS else steady_time() - seconds)
    return age

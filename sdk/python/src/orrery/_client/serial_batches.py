"""Makes the first attempts of a list's unique, debounced and throttled jobs in few requests.

The node treats a `serial` batch like calls of `POST /job` one after another, and stops where one
may be repeated. Each job then goes on as its own call of `submit` would.
"""

import time
from collections.abc import Sequence
from typing import NamedTuple

from .._errors import UnreachableError, is_outcome_unknown
from .._protocol.http import Response
from .batch_format import (
    BYTES_MAX,
    CALL_BYTES_MAX,
    CALLS_MAX,
    UNSUPPORTED_SECONDS,
    is_about_every_call,
    responses_of,
)
from .steady_clock import steady_time

_JOBS_MIN = 16


class FirstAttempt(NamedTuple):
    """The times are as `steady_time()`. With `token`, a repetition finds what it has done."""

    result: Response | UnreachableError
    began: float
    ended: float
    token: str = ""
    is_follower: bool = False
    """It wasn't the batch's first job."""

    def is_accepted(self) -> bool:
        return isinstance(self.result, Response) and self.result.ok

    def is_unknown(self) -> bool:
        if isinstance(self.result, UnreachableError):
            return self.result._was_sent
        return is_outcome_unknown(self.result.status)

    def response(self) -> Response:
        if isinstance(self.result, UnreachableError):
            raise self.result
        return self.result


class SerialBatches:
    """One per client."""

    def __init__(self) -> None:
        self._alone_until = 0.0

    def next_batch(self, items: Sequence[bytes], answered: int) -> Sequence[bytes]:
        """The first items, at least one. Few follow a batch of which few were `answered`."""
        if time.monotonic() < self._alone_until:
            return items[:1]
        items = items[: min(CALLS_MAX, max(_JOBS_MIN, 2 * answered))]
        size = 0
        for at, item in enumerate(items):
            size += len(item) + 1
            if len(item) > CALL_BYTES_MAX or size > BYTES_MAX:
                return items[: max(1, at)]
        return items

    def attempts(
        self, result: Response | UnreachableError, jobs: int, began: float
    ) -> Sequence[FirstAttempt | None]:
        """Those of a batch's first jobs, at least one. None: it is to be sent alone."""
        whole = FirstAttempt(result, began, steady_time())
        if isinstance(result, UnreachableError):
            return [whole] * (jobs if result._was_sent else 1)
        if is_about_every_call(result.status):
            return [whole] * (1 if result.status in (429, 503) else jobs)
        if responses := responses_of(result):
            return [FirstAttempt(one, began, whole.ended) for one in responses]
        if result.status != 400:
            self._alone_until = time.monotonic() + UNSUPPORTED_SECONDS
        return [None] * jobs

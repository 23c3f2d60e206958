"""Reads the time that `ctx.postpone` is given."""

import time
from datetime import datetime

from .._errors import UnsendableError
from .._values.durations import Duration, milliseconds, parse_retry_after, with_time_zone
from .wait_calls import DELAY_MS_MAX


def postponed_time(when: Duration | datetime, fallback: Duration | None) -> dict[str, int]:
    """The report's `delayMs` or `untilMs`. `fallback` replaces an invalid, past or distant time."""
    if fallback is None:
        return _read(when)
    try:
        due = _read(when)
    except UnsendableError:
        return _read(fallback)
    delay_ms = due["delayMs"] if "delayMs" in due else due["untilMs"] - time.time() * 1000
    return due if 0 < delay_ms <= DELAY_MS_MAX else _read(fallback)


def _read(when: Duration | datetime) -> dict[str, int]:
    if isinstance(when, str) and (header := parse_retry_after(when)) is not None:
        when = header
    if not isinstance(when, datetime):
        return {"delayMs": max(0, milliseconds(when, "the delay"))}
    until_ms = round(with_time_zone(when, "the time").timestamp() * 1000)
    # A node refuses a time before 0, and doesn't count the time 0 against `max_postponements`.
    return {"untilMs": until_ms} if until_ms > 0 else {"delayMs": 0}

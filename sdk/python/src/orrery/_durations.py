"""Durations and times. Bare numbers are refused: Python means seconds, the API milliseconds."""

import re
from datetime import datetime, timedelta

from ._errors import UnsendableError

Duration = timedelta | str
"""A `timedelta`, or text such as `"30s"` or `"1h30m"`."""

_UNIT_MS = {
    name: ms
    for names, ms in [
        ("ms millisecond milliseconds", 1),
        ("s sec secs second seconds", 1_000),
        ("m min mins minute minutes", 60_000),
        ("h hr hrs hour hours", 3_600_000),
        ("d day days", 86_400_000),
        ("w week weeks", 604_800_000),
    ]
    for name in names.split()
}
_PART = r"(\d+(?:\.\d+)?) *([a-z]+) *"


def milliseconds(duration: object, what: str) -> int:
    if isinstance(duration, timedelta):
        return round(duration / timedelta(milliseconds=1))
    if isinstance(duration, str) and re.fullmatch(f"(?:{_PART})+", duration):
        parts = re.findall(_PART, duration)
        if all(unit in _UNIT_MS for _, unit in parts):
            return round(sum(float(count) * _UNIT_MS[unit] for count, unit in parts))
    raise UnsendableError(f'{what} must be a timedelta or text such as "30s", not {duration!r}')


def with_time_zone(time: datetime, what: str) -> datetime:
    if time.utcoffset() is None:
        raise UnsendableError(f"{what} needs a time zone, as in datetime.now(timezone.utc)")
    return time

"""Durations and times. Bare numbers are refused: Python means seconds, the API milliseconds."""

import contextlib
import re
from datetime import UTC, datetime, timedelta
from email.utils import parsedate_to_datetime

from .._errors import UnsendableError

Duration = timedelta | str
"""A `timedelta`, or text such as `"30s"`, `"1h30m"` or `"PT30S"`."""

_UNIT_MS = {
    name: ms
    for names, ms in [
        ("ms msec msecs millisecond milliseconds", 1),
        ("s sec secs second seconds", 1_000),
        ("m min mins minute minutes", 60_000),
        ("h hr hrs hour hours", 3_600_000),
        ("d day days", 86_400_000),
        ("w week weeks", 604_800_000),
    ]
    for name in names.split()
}
_NUMBER = r"\d+(?:\.\d+)?"
_PART = rf"({_NUMBER}) *([a-z]+),? *"
_ISO = re.compile(
    rf"P(?=.)(?:(?P<w>{_NUMBER})W)?(?:(?P<d>{_NUMBER})D)?"
    rf"(?:T(?=.)(?:(?P<h>{_NUMBER})H)?(?:(?P<m>{_NUMBER})M)?(?:(?P<s>{_NUMBER})S)?)?"
)


def milliseconds(duration: object, what: str) -> int:
    if isinstance(duration, timedelta):
        return round(duration / timedelta(milliseconds=1))
    parts = _parts(duration.strip()) if isinstance(duration, str) else []
    if parts and all(unit in _UNIT_MS for _, unit in parts):
        return round(sum(float(count) * _UNIT_MS[unit] for count, unit in parts))
    raise UnsendableError(f'{what} must be a timedelta or text such as "30s", not {duration!r}')


def _parts(text: str) -> list[tuple[str, str]]:
    """The counts and units of `"1h30m"` or of ISO 8601; none for other text."""
    if iso := _ISO.fullmatch(text):
        return [(count, unit) for unit, count in iso.groupdict().items() if count]
    return re.findall(_PART, text) if re.fullmatch(f"(?:{_PART})+", text) else []


def parse_retry_after(header: str) -> timedelta | datetime | None:
    """Reads a `Retry-After` header: seconds, an HTTP date, or an ISO 8601 time with its zone."""
    text = header.strip()
    if re.fullmatch(r"\d{1,9}(\.\d+)?", text):
        return timedelta(seconds=float(text))
    with contextlib.suppress(ValueError):
        if (time := parse_time(text)).utcoffset() is not None:
            return time
    try:
        date = parsedate_to_datetime(text)
    except ValueError, OverflowError:
        return None
    return date.replace(tzinfo=date.tzinfo or UTC)


def parse_time(text: str) -> datetime:
    """As a node reads it: also in lower case, and with `UTC` or `GMT` as its zone."""
    text = re.sub(r"[.,](\d+)", lambda found: f".{found[1]:0<6.6}", text.strip().upper())
    text = re.sub("(Z|UTC|GMT)$", "+00", text)
    if parts := re.fullmatch(r"(.*:[\d.]+) ?([+-]\d\d):?(\d\d)?", text):
        text = f"{parts[1]}{parts[2]}:{parts[3] or '00'}"
    return datetime.fromisoformat(text)


def with_time_zone(time: datetime, what: str) -> datetime:
    if time.utcoffset() is None:
        raise UnsendableError(f"{what} needs a time zone, as in datetime.now(timezone.utc)")
    return time

"""The types that JSON carries as text."""

import base64
import re
from collections.abc import Callable
from datetime import date, datetime, time, timedelta
from decimal import Decimal
from functools import lru_cache
from pathlib import Path, PurePath
from typing import Any, NamedTuple
from uuid import UUID

from .parsing import Number


class TextType(NamedTuple):
    name: str
    kind: type
    write: Callable[[Any], str]
    read: Callable[[str], Any]
    needs_type: bool = False
    """Its text is of little use to a receiver that doesn't know the type."""

    def parse(self, data: object) -> Any:
        """Raises a `ValueError`, whose message may show the data."""
        if self.needs_type and not isinstance(data, str):
            raise ValueError
        try:
            return self.read(data.text if isinstance(data, Number) else str(data))
        except ArithmeticError:
            raise ValueError from None


_CLOCK = re.compile(r"((?:.{11})?[\d:]+)(?:[.,](\d+))?(?:(Z)|([+-]\d\d):?(\d\d)?)?")
_DURATION = re.compile(r"(-?)P(?=.)(?:(\d+)D)?(?:T(?=.)(?:(\d+)H)?(?:(\d+)M)?(?:([\d.]+)S)?)?")
_INTERVAL = re.compile(r"(?=.)(?:(-?\d+) days? ?)?(?:([+-]?)(\d+):(\d\d):([\d.]+))?")


def _for_python(text: str) -> str:
    """Completes the decimals and the offset: `fromisoformat` refuses an offset such as `+01:`."""
    if (match := _CLOCK.fullmatch(text)) is None:
        return text
    clock, fraction, utc, hours, minutes = match.groups("")
    offset = "+00:00" if utc else hours and f"{hours}:{minutes or '00'}"
    return clock + (fraction and f".{fraction:0<6.6}") + offset


def _write_duration(duration: timedelta) -> str:
    size = abs(duration)
    seconds = f"{size.seconds}.{size.microseconds:06}".rstrip("0").rstrip(".")
    return f"{'-' * (duration.days < 0)}P{f'{size.days}D' * (size.days > 0)}T{seconds}S"


def _read_duration(text: str) -> timedelta:
    """ISO 8601, or an `interval` as PostgreSQL writes it. Months have no fixed length."""
    if match := _DURATION.fullmatch(text):
        sign, days, hours, minutes, seconds = match.groups("0")
        days = sign + days
    elif match := _INTERVAL.fullmatch(text):
        days, sign, hours, minutes, seconds = match.groups("0")
    else:
        raise ValueError
    clock = timedelta(0, 0, int(Decimal(seconds) * 1_000_000), 0, int(minutes), int(hours))
    return timedelta(int(days)) + (-clock if sign == "-" else clock)


def _read_bytes(text: str) -> bytes:
    """Base64, or a `bytea` as PostgreSQL writes it."""
    is_hex = text.startswith("\\x")
    return bytes.fromhex(text[2:]) if is_hex else base64.b64decode(text, validate=True)


def _write_bytes(data: bytes) -> str:
    return base64.b64encode(data).decode()


def _iso(value: date | time) -> str:
    return value.isoformat()


TEXT_TYPES = (
    TextType("datetime", datetime, _iso, lambda text: datetime.fromisoformat(_for_python(text))),
    TextType("date", date, _iso, date.fromisoformat),
    TextType("UUID", UUID, str, UUID),
    TextType("Decimal", Decimal, str, Decimal),
    TextType("time", time, _iso, lambda text: time.fromisoformat(_for_python(text)), True),
    TextType("timedelta", timedelta, _write_duration, _read_duration, True),
    TextType("bytes", bytes, _write_bytes, _read_bytes, True),
    TextType("bytearray", bytearray, _write_bytes, lambda text: bytearray(_read_bytes(text)), True),
    TextType("Path", Path, str, Path, True),
    TextType("PurePath", PurePath, str, PurePath, True),
)


@lru_cache(512)
def text_type_of(kind: type) -> TextType | None:
    return next((one for one in TEXT_TYPES if issubclass(kind, one.kind)), None)

"""Generates the ids of jobs."""

import secrets
import time
import uuid

from .task_settings import task_settings

_DIGITS = "0123456789abcdefghjkmnpqrstvwxyz"
ID_PATTERN = f"[{_DIGITS}]{{26}}|[0-9a-f]{{8}}-[0-9a-f]{{4}}-7[0-9a-f-]{{21}}"

_last_order = 0
"""The start of the latest short id: milliseconds since 1970, and a counter in the low 15 bits."""


def new_id() -> str:
    """An id that sorts after all earlier ones, as jobs of equal due time start."""
    global _last_order
    if task_settings.ids == "uuid":
        return str(uuid.uuid7())
    order = _last_order = max(_last_order + 1, time.time_ns() // 1_000_000 << 15)
    return short_id(order << 70 | secrets.randbits(70))


def time_of_id(job_id: str) -> float:
    """When `new_id` has made it, as `time.time()` of its process."""
    if "-" in job_id:
        return int(job_id[:8] + job_id[9:13], 16) / 1_000
    digits = enumerate(reversed(job_id[:9]))
    return sum(_DIGITS.index(digit) << 5 * at for at, digit in digits) / 1_000


def short_id(number: int) -> str:
    """The usual form of an id, for up to 130 bits."""
    return "".join([_DIGITS[number >> shift & 31] for shift in range(125, -1, -5)])


def is_short_id(text: str) -> bool:
    return len(text) == 26 and not text.strip(_DIGITS)

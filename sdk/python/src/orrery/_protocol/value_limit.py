"""The size of payloads, results and steps' results, which the nodes' `limits.valueKiB` sets."""

from .checks import chars

BYTES_MAX = 2 * 1024 * 1024
"""The setting's default and maximum."""
SMALL_BYTES_MAX = 256 * 1024
"""Its minimum, and the limit of nodes before 0.6.0, which count a result's characters."""


def why_result_too_large(text: str, bytes_max: int | None) -> str | None:
    return None if chars(text) <= SMALL_BYTES_MAX else why_too_large(text, bytes_max)


def why_too_large(text: str, bytes_max: int | None = BYTES_MAX) -> str | None:
    """The end of a sentence about JSON text. `bytes_max` is an attempt's `valueBytesMax`."""
    if (size := len(text.encode("utf-8", "backslashreplace"))) <= SMALL_BYTES_MAX:
        return None
    if bytes_max is None:
        limit = f"{SMALL_BYTES_MAX} bytes of JSON until every node has version 0.6.0"
    elif size > bytes_max:
        limit = f"{bytes_max} bytes of JSON (limits.valueKiB)"
    else:
        return None
    return f"must be at most {limit}, but has {size}"

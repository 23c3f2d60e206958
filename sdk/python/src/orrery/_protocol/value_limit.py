"""The size of payloads, results and steps' results, which the nodes' `limits.valueKiB` sets."""

BYTES_MAX = 2 * 1024 * 1024
"""The setting's default and maximum."""
SMALL_BYTES_MAX = 256 * 1024
"""Its minimum."""


def why_too_large(text: str, bytes_max: int = BYTES_MAX) -> str | None:
    """The end of a sentence about JSON text. `bytes_max` is an attempt's `valueBytesMax`."""
    if (size := len(text.encode("utf-8", "backslashreplace"))) <= bytes_max:
        return None
    return f"must be at most {bytes_max} bytes of JSON (limits.valueKiB), but has {size}"

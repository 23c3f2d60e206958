"""Compresses the payload of a task if it is too large for a job otherwise.

Its `$types` is then text, which workers up to 0.4.0 refuse, so they can't misread it.
"""

import base64
import zlib

from .._values.json_text import to_bytes
from .._values.parsing import parse
from .arguments import NOTES
from .job_rules import PAYLOAD_BYTES_MAX

_FORMAT = "zlib"
_DATA = "$data"
_EXPANDED_BYTES_MAX = 8 * 1024 * 1024
"""Bounds the memory that a payload takes in a worker."""


def compressed(payload: object) -> object:
    """Any payload that fits into a job stays as it is."""
    data = to_bytes(payload, "the payload")
    if not PAYLOAD_BYTES_MAX < len(data) <= _EXPANDED_BYTES_MAX:
        return payload
    return {NOTES: _FORMAT, _DATA: base64.b64encode(zlib.compress(data)).decode()}


def expanded(payload: object) -> object:
    """Reverses `compressed`. Raises `ValueError` for damaged data."""
    if not isinstance(payload, dict) or payload.get(NOTES) != _FORMAT:
        return payload
    stream = zlib.decompressobj()
    try:
        data = stream.decompress(base64.b64decode(payload[_DATA]), _EXPANDED_BYTES_MAX)
    except (KeyError, TypeError, ValueError, zlib.error):
        raise ValueError(f"payload.{_DATA} must be zlib data in base64") from None
    if not stream.eof:
        raise ValueError(f"payload.{_DATA} is cut off, or has over {_EXPANDED_BYTES_MAX} bytes")
    return parse(data.decode())

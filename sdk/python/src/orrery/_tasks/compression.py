"""Compresses the payload of a task if it is too large for a job otherwise.

Its `$types` is then text, and `$data` has all arguments. Beside it is a copy of the small ones, by
which searches find the job.
"""

import base64
import zlib
from collections.abc import Iterable
from typing import Any

from .._values.json_text import to_bytes
from .._values.parsing import parse
from .arguments import NOTES
from .job_rules import PAYLOAD_BYTES_MAX

_FORMAT = "zlib"
_DATA = "$data"
_EXPANDED_BYTES_MAX = 8 * 1024 * 1024
"""Bounds the memory that a payload takes in a worker."""
_LEFT_OUT = "(compressed)"
_COPY_BYTES_MAX = 32 * 1024
_COPY_DEPTH_MAX = 4
_COPY_FIELDS_MAX = 1_000
_COPY_ITEMS_MAX = 20
"""Enough for `*args`. Longer lists are the bulk of a payload."""


def compressed(payload: object) -> object:
    """Any payload that fits into a job stays as it is."""
    data = to_bytes(payload, "the payload")
    if not PAYLOAD_BYTES_MAX < len(data) <= _EXPANDED_BYTES_MAX:
        return payload
    packed = {NOTES: _FORMAT, _DATA: base64.b64encode(zlib.compress(data)).decode()}
    # What fits the lowest limit without the copy must fit with it.
    room = PAYLOAD_BYTES_MAX - len(to_bytes(packed))
    room = _COPY_BYTES_MAX if room < 0 else min(room, _COPY_BYTES_MAX)
    fields = payload.items() if isinstance(payload, dict) else ()
    arguments = {name: value for name, value in fields if name not in (NOTES, _DATA)}
    copy = _small_parts(arguments, room, _COPY_DEPTH_MAX)
    whole = copy | packed if isinstance(copy, dict) else packed
    return whole if len(to_bytes(whole)) < len(data) else payload


def expanded(payload: object) -> object:
    """Reverses `compressed`. Raises `ValueError` for damaged data."""
    if not isinstance(payload, dict) or payload.get(NOTES) != _FORMAT:
        return payload
    stream = zlib.decompressobj()
    try:
        data = stream.decompress(base64.b64decode(payload[_DATA]), _EXPANDED_BYTES_MAX)
    except KeyError, TypeError, ValueError, zlib.error:
        raise ValueError(f"payload.{_DATA} must be zlib data in base64") from None
    if not stream.eof:
        raise ValueError(f"payload.{_DATA} is cut off, or has over {_EXPANDED_BYTES_MAX} bytes")
    whole = parse(data.decode())
    copy = {name: value for name, value in payload.items() if name not in (NOTES, _DATA)}
    if copy and not _is_copy(copy, whole):
        raise ValueError(
            f"the payload was edited, but its arguments are compressed in payload.{_DATA}:"
            " replace all of it, or submit the task again"
        )
    return whole


def _small_parts(value: object, bytes_max: int, depth: int) -> object:
    """The parts of a large value get equal shares."""
    if len(to_bytes(value)) <= bytes_max:
        return value
    blank: object
    if depth and isinstance(value, dict) and len(value) <= _COPY_FIELDS_MAX:
        blank = dict.fromkeys(value, _LEFT_OUT)
    elif depth and isinstance(value, list | tuple) and len(value) <= _COPY_ITEMS_MAX:
        blank = [_LEFT_OUT] * len(value)
    else:
        return _LEFT_OUT
    if (spare := bytes_max - len(to_bytes(blank))) < 0:
        return _LEFT_OUT
    share = len(_LEFT_OUT) + spare // len(value)
    if isinstance(value, dict):
        return {name: _small_parts(one, share, depth - 1) for name, one in value.items()}
    return [_small_parts(one, share, depth - 1) for one in value]


def _is_copy(copy: Any, whole: Any) -> bool:
    if copy in (_LEFT_OUT, whole):
        return True
    pairs: Iterable[tuple[Any, Any]]
    if isinstance(copy, dict) and isinstance(whole, dict) and copy.keys() <= whole.keys():
        pairs = ((one, whole[name]) for name, one in copy.items())
    elif isinstance(copy, list) and isinstance(whole, list) and len(copy) == len(whole):
        pairs = zip(copy, whole, strict=True)
    else:
        return False
    return all(_is_copy(*pair) for pair in pairs)

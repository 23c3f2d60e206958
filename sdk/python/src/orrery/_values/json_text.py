"""Writes a value as JSON for a receiver whose annotation isn't known."""

import json
import re

from .._errors import UnsendableError
from .parsing import NAN
from .problems import Unwritable
from .writing import encode, refuses_non_finite, to_data, why_unwritable

_KEY_THAT_WAS_NO_TEXT = re.compile(r'[{,]"(?:-?\d[\d.e+-]*|true|false|null)":')
_TEXT_OR_NON_FINITE = re.compile(r'"[^"\\]*(?:\\.[^"\\]*)*"|NaN|Infinity')
_NON_FINITE = {"NaN": NAN, "Infinity": "1e999"}


def to_text(value: object, what: str, keeps_non_finite: bool = False) -> str:
    """`keeps_non_finite`: NaN and the infinities are written as `parse` reads them, not refused."""
    if value is None:
        return "null"
    try:
        text = encode(value)
    except TypeError, ValueError, RecursionError:
        pass
    else:
        # The encoder would write both of the keys 1 and "1".
        if not _KEY_THAT_WAS_NO_TEXT.search(text):
            return text
    try:
        return _with_non_finite(value) if keeps_non_finite else encode(to_data(value))
    except (Unwritable, ValueError, RecursionError) as error:
        raise UnsendableError(why_unwritable(error, what)) from None


def _with_non_finite(value: object) -> str:
    with refuses_non_finite.set(False):
        data = to_data(value)
    text = json.dumps(data, ensure_ascii=False, separators=(",", ":"))
    if "NaN" not in text and "Infinity" not in text:
        return text
    return _TEXT_OR_NON_FINITE.sub(lambda found: _NON_FINITE.get(found[0], found[0]), text)


def to_bytes(value: object, what: str = "the request") -> bytes:
    # UTF-8 has no lone surrogates. Python's escape for them is also JSON's.
    return to_text(value, what).encode("utf-8", "backslashreplace")

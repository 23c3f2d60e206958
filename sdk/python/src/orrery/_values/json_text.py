"""Writes a value as JSON for a receiver whose annotation isn't known."""

import re

from .._errors import UnsendableError
from .problems import Unwritable
from .writing import encode, to_data, why_unwritable

_KEY_THAT_WAS_NO_TEXT = re.compile(r'[{,]"(?:-?\d[\d.e+-]*|true|false|null)":')


def to_text(value: object, what: str) -> str:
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
        return encode(to_data(value))
    except (Unwritable, ValueError, RecursionError) as error:
        raise UnsendableError(why_unwritable(error, what)) from None


def to_bytes(value: object, what: str = "the request") -> bytes:
    # UTF-8 has no lone surrogates. Python's escape for them is also JSON's.
    return to_text(value, what).encode("utf-8", "backslashreplace")

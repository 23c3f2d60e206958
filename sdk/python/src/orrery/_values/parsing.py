"""Parses JSON without losing digits that a `Decimal` may need later."""

import json
from decimal import Decimal
from typing import Any

NAN = '{"NaN":0e0}'
"""The JSON of NaN in steps and results. No other value is written so, not even within a text."""
_INFINITIES = ("1e999", "-1e999")


class Number(float):
    """A number whose text has digits that a float doesn't keep, as in 12.50."""

    __slots__ = ("text",)

    def __init__(self, text: str) -> None:
        self.text = text

    def __reduce__(self) -> tuple[type, tuple[str]]:
        return Number, (self.text,)


def _number(text: str) -> float:
    number = float(text)
    # A float keeps any 15 digits, but no zero at the end.
    if len(text) < 16 and text[-1] != "0" and "e" not in text and "E" not in text:
        return number
    if text in _INFINITIES:
        return number
    shortest = repr(number)
    try:
        is_kept = shortest == text or Decimal(shortest).as_tuple() == Decimal(text).as_tuple()
    except ArithmeticError:
        return number
    return number if is_kept else Number(text)


_DECODER = json.JSONDecoder(parse_float=_number)


def parse(text: str | bytes) -> Any:
    if not isinstance(text, str):
        text = text.decode("utf-8", "surrogatepass")
    return _DECODER.decode(text.replace(NAN, "NaN"))


def with_plain_floats(data: Any) -> Any:
    """Leaves only the `Number`s that a float would round. Some libraries refuse the subclass."""
    if type(data) is str or type(data) is int or not _has_number([data]):
        return data
    if type(data) is list:
        return [with_plain_floats(item) for item in data]
    if type(data) is dict:
        return {key: with_plain_floats(item) for key, item in data.items()}
    return float(data) if Decimal(data.text) == Decimal(repr(data)) else data


def _has_number(items: list[Any]) -> bool:
    for item in items:
        kind = type(item)
        if kind is dict:
            items += item.values()
        elif kind is list:
            items += item
        elif kind is Number:
            return True
    return False

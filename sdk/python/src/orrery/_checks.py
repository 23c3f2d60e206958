"""The `check` of a wait, by which a replay sees that a stored wait is the one that it means."""

from __future__ import annotations

import itertools
import math
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from functools import cached_property
from typing import Any

from ._json import plain, to_text

_SEARCH_CHARS_MAX = 250_000
"""How much text a replay hashes at most to find the order in which a payload was written."""


def chars(text: str) -> int:
    """The text's units in UTF-16, which are what the node counts as characters."""
    return len(text) if text.isascii() else len(_units(text)) // 2


def hash_of(text: str) -> str:
    """The length and the FNV-1a hash, as in the other languages' libraries."""
    hashed = 0x811C9DC5
    for unit in memoryview(_units(text)).cast("H"):
        hashed = (hashed ^ unit) * 0x01000193 & 0xFFFFFFFF
    return f"{_base36(chars(text))}.{_base36(hashed)}"


class Check:
    def __init__(self, text: str) -> None:
        self._text = text

    def for_new_wait(self) -> str:
        return self._text

    def accepts(self, stored: str | None) -> bool:
        return stored == self._text


class PayloadCheck(Check):
    """Equal payloads match, although each process may write sets and dicts in another order.

    Other libraries and older versions know only the hash of the text as it was written. So that is
    stored whenever a replay can try every order, and otherwise the hash of the sorted text.
    """

    def __init__(self, payload: object, text: str) -> None:
        super().__init__(hash_of(text))
        self._payload = payload
        self._orders_max = _SEARCH_CHARS_MAX // len(text)

    def for_new_wait(self) -> str:
        return self._text if self._is_searchable() else hash_of(self._shape.sorted_text())

    def accepts(self, stored: str | None) -> bool:
        if stored == self._text or stored == hash_of(self._shape.sorted_text()):
            return True
        return self._is_searchable() and any(hash_of(one) == stored for one in self._shape.texts())

    def _is_searchable(self) -> bool:
        return self._shape.orders() <= self._orders_max

    @cached_property
    def _shape(self) -> _Shape:
        return _shape_of(self._payload)


@dataclass(slots=True)
class _Shape:
    """JSON text: its head, its parts with commas between them, and its tail."""

    head: str
    parts: tuple[_Shape, ...] = ()
    tail: str = ""
    is_unordered: bool = False

    def orders(self) -> int:
        """How many texts it has, or a number that is too high for a search."""
        count = math.factorial(min(len(self.parts), 10)) if self.is_unordered else 1
        for part in self.parts:
            if count <= _SEARCH_CHARS_MAX:
                count *= part.orders()
        return count

    def texts(self) -> Iterator[str]:
        for parts in itertools.product(*(part.texts() for part in self.parts)):
            for order in itertools.permutations(parts) if self.is_unordered else [parts]:
                yield f"{self.head}{','.join(order)}{self.tail}"

    def sorted_text(self) -> str:
        if not self.parts:
            return self.head + self.tail
        parts = [part.sorted_text() for part in self.parts]
        return f"{self.head}{','.join(sorted(parts) if self.is_unordered else parts)}{self.tail}"


def _shape_of(value: Any, lists_are_sets: bool = False) -> _Shape:
    if type(value) is int:
        return _Shape(str(value))
    if value is None or isinstance(value, (str, int, float)):
        return _Shape(to_text(value, "the payload"))
    if isinstance(value, list | tuple | set | frozenset):
        items = tuple(_shape_of(item, lists_are_sets) for item in value)
        return _Shape("[", items, "]", lists_are_sets or isinstance(value, set | frozenset))
    if isinstance(value, Mapping):
        fields = tuple(
            _Shape(_key_text(key), (_shape_of(item, lists_are_sets),))
            for key, item in value.items()
        )
        return _Shape("{", fields, "}", True)
    # The JSON of a pydantic model doesn't show which of its lists are sets.
    shape = _shape_of(plain(value), hasattr(value, "model_dump") and _has_set(value.model_dump()))
    if shape.head == "{":
        shape.is_unordered = False  # The class gives its fields their order.
    return shape


def _key_text(key: object) -> str:
    if type(key) is str:
        return f"{to_text(key, 'a key')}:"
    return to_text({key: 0}, "a key")[1:-2]


def _has_set(value: object) -> bool:
    if isinstance(value, Mapping):
        value = list(value.values())
    if isinstance(value, list | tuple):
        return any(map(_has_set, value))
    return isinstance(value, set | frozenset)


def _units(text: str) -> bytes:
    return text.encode("utf-16-le", "surrogatepass")


def _base36(number: int) -> str:
    rest, digit = divmod(number, 36)
    return (_base36(rest) if rest else "") + "0123456789abcdefghijklmnopqrstuvwxyz"[digit]

"""The `check` of a wait, by which a replay sees that a stored wait is the one that it means."""

from __future__ import annotations

import itertools
import math
from collections import deque
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from enum import Enum
from functools import cached_property
from typing import Any

from .._values.classes import values_of
from .._values.json_text import to_text
from .._values.writing import dump_model, encode, key_text, to_data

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
        super().__init__(text)
        self._payload = payload
        self._orders_max = _SEARCH_CHARS_MAX // len(text)
        self._searched: set[str] = set()

    def for_new_wait(self) -> str:
        is_searchable = self._is_searchable(self._shape)
        return self._hash if is_searchable else hash_of(self._shape.sorted_text())

    def accepts(self, stored: str | None) -> bool:
        if stored == self._hash or stored in self._searched:
            return True
        for found in self._search:
            self._searched.add(found)
            if found == stored:
                return True
        return False

    def _other_texts(self) -> Iterator[str]:
        yield from self._orders_of(self._shape)
        # Older versions wrote asterisks for pydantic's secrets.
        masked = _shape_of(self._payload, reveals=False)
        yield masked.text()
        if masked != self._shape:
            yield from self._orders_of(masked)

    def _orders_of(self, shape: _Shape) -> Iterator[str]:
        yield shape.sorted_text()
        if self._is_searchable(shape):
            yield from shape.texts()

    def _is_searchable(self, shape: _Shape) -> bool:
        return shape.orders() <= self._orders_max

    @cached_property
    def _hash(self) -> str:
        return hash_of(self._text)

    @cached_property
    def _search(self) -> Iterator[str]:
        """The hashes that aren't in `_searched` yet: one call may be compared with many."""
        return map(hash_of, self._other_texts())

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

    def text(self) -> str:
        return f"{self.head}{','.join(part.text() for part in self.parts)}{self.tail}"

    def sorted_text(self) -> str:
        if not self.parts:
            return self.head + self.tail
        parts = [part.sorted_text() for part in self.parts]
        return f"{self.head}{','.join(sorted(parts) if self.is_unordered else parts)}{self.tail}"


def _shape_of(value: Any, lists_are_sets: bool = False, reveals: bool = True) -> _Shape:
    if type(value) is int:
        return _Shape(str(value))
    if value is None or isinstance(value, (str, int, float)):
        return _Shape(to_text(value, "the payload"))
    if isinstance(value, list | tuple | set | frozenset | deque):
        items = tuple(_shape_of(item, lists_are_sets, reveals) for item in value)
        return _Shape("[", items, "]", lists_are_sets or isinstance(value, set | frozenset))
    if isinstance(value, Mapping):
        fields = tuple(
            _Shape(f"{encode(key_text(key))}:", (_shape_of(item, lists_are_sets, reveals),))
            for key, item in value.items()
        )
        return _Shape("{", fields, "}", True)
    if hasattr(value, "model_dump"):
        # The JSON of a pydantic model doesn't show which of its lists are sets.
        shape = _shape_of(dump_model(value, reveals=reveals), _has_set(value.model_dump()))
    else:
        parts = value.value if isinstance(value, Enum) else values_of(value)
        shape = _shape_of(to_data(value, True) if parts is None else parts, reveals=reveals)
    if shape.head == "{":
        shape.is_unordered = False  # The class gives its fields their order.
    return shape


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

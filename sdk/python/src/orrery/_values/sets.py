"""Gives a handler sets that every process iterates in the same order.

Python hashes text differently in each process. After a worker's restart, a loop over a plain set
would give the stored results of its steps to other items.
"""

from __future__ import annotations

import os
from collections import deque
from collections.abc import Callable, Iterator
from contextvars import ContextVar
from decimal import Decimal
from enum import Enum
from typing import Any
from uuid import UUID

from .classes import fields_of

_keeps_hash_order = ContextVar("orrery_keeps_hash_order", default=False)


def keep_hash_order() -> None:
    """For a job that an older library may have begun: with a fixed seed, that order was stable."""
    if os.environ.get("PYTHONHASHSEED", "").isdigit():
        _keeps_hash_order.set(True)


def in_stable_order[T](value: T) -> T:
    """Replaces the sets in a value that was just built from JSON, in place where it can."""
    stable: T = value if _keeps_hash_order.get() else _stable(value)
    return stable


def _sorted(items: Any) -> Iterator[Any]:
    kind: Any = set if isinstance(items, set) else frozenset
    return iter(sorted(kind.__iter__(items), key=repr))


class _Set(set[Any]):
    _next: list[Any] | None = None
    """What `pop` takes, from the end."""

    def __iter__(self) -> Iterator[Any]:
        return _sorted(self)

    def __repr__(self) -> str:
        return f"{{{', '.join(map(repr, self))}}}" if self else "set()"

    def pop(self) -> Any:
        while self:
            self._next = self._next or list(self)[::-1]
            if (item := self._next.pop()) in self:
                self.remove(item)
                return item
        return super().pop()


class _FrozenSet(frozenset[Any]):
    def __iter__(self) -> Iterator[Any]:
        return _sorted(self)

    def __repr__(self) -> str:
        return f"frozenset({_Set(self)!r})" if self else "frozenset()"


def _keeping_class(kind: type, method: Callable[..., Any]) -> Callable[..., Any]:
    def derive(*sets: Any) -> Any:
        result = method(*sets)
        return result if result is NotImplemented else kind(result)

    return derive


for _kind in (_Set, _FrozenSet):
    for _name in (
        *("copy", "difference", "intersection", "symmetric_difference", "union"),
        *(
            f"__{side}{operator}__"
            for side in ("", "r")
            for operator in ("and", "or", "sub", "xor")
        ),
    ):
        setattr(_kind, _name, _keeping_class(_kind, getattr(_kind, _name)))


def _stable(value: Any) -> Any:
    kind: Any = type(value)
    if kind in (str, int, float, bool):
        return value
    if kind in (set, frozenset):
        if value and all(map(_has_fixed_hash, value)):
            return value
        return (_Set if kind is set else _FrozenSet)(map(_stable, value))
    if kind in (list, tuple, deque):
        return kind(map(_stable, value))
    if kind is dict:
        return {key: _stable(item) for key, item in value.items()}
    if isinstance(value, dict):
        for key, item in value.items():
            value[key] = _stable(item)
    elif isinstance(value, tuple) and hasattr(kind, "_make"):
        return kind._make(map(_stable, value))
    else:
        for name, item in _given_fields(value).items():
            object.__setattr__(value, name, _stable(item))
    return value


def _has_fixed_hash(value: object) -> bool:
    """Sets of such values have always had a stable order, on which waiting jobs rely."""
    if isinstance(value, tuple | frozenset):
        return all(map(_has_fixed_hash, value))
    if fields := _given_fields(value):
        return all(map(_has_fixed_hash, fields.values()))
    return isinstance(value, int | float | Decimal | UUID) and not isinstance(value, Enum)


def _given_fields(value: Any) -> dict[str, Any]:
    fields = fields_of(value.__class__) or ()
    return {field.name: getattr(value, field.name) for field in fields if field.argument}

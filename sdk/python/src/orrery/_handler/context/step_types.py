"""The types of what `ctx.step` returns, which is its function's result as parsed from JSON."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any, ClassVar, Protocol, TypeAlias, TypeVar, cast

from ..._values.annotations import shape_of
from ..._values.crossing import read
from ..._values.sets import in_stable_order

Json: TypeAlias = dict[str, Any] | list[Any] | str | int | float | bool | None
"""Parsed JSON."""


class _PlainList(Protocol):
    """A list of any plain type, but no tuple or set. `list` itself is invariant."""

    def __iter__(self) -> Iterator[_Plain]: ...
    def reverse(self) -> None: ...


class _Dataclass(Protocol):
    __dataclass_fields__: ClassVar[dict[str, Any]]


class _Model(Protocol):
    def model_dump(self) -> dict[str, Any]: ...


_Plain: TypeAlias = "Mapping[str, _Plain] | _PlainList | str | int | float | None"

P = TypeVar("P", bound=_Plain)
"""What JSON gives back as it was."""

Record: TypeAlias = _Dataclass | _Model | Mapping[Any, Any]
"""What else comes back as a dict."""


def from_json[T](kind: type[T], value: object) -> T:
    """Builds a type from parsed JSON, as for a payload. Raises a `ValueError` if it doesn't fit.

    Use it for a step's result or a signal's body: `from_json(Booking, ctx.step("book", book))`.
    """
    return cast(T, in_stable_order(read(value, shape_of(kind), "value")))

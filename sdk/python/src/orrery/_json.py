"""Writes Python values as JSON, and turns parsed JSON into the types of an annotation."""

import dataclasses
import json
import types
import typing
from collections.abc import Mapping, Sequence
from datetime import date, datetime
from decimal import Decimal
from enum import Enum
from functools import cache
from typing import Any
from uuid import UUID

from ._errors import UnsendableError


def plain(value: Any) -> object:
    """What JSON has for a value that it doesn't know."""
    if isinstance(value, date):
        return value.isoformat()
    if isinstance(value, UUID | Decimal):
        return str(value)
    if isinstance(value, Enum):
        return value.value
    if isinstance(value, set | frozenset):
        return list(value)
    if isinstance(value, Mapping):
        return dict(value)
    if hasattr(value, "model_dump"):
        return value.model_dump(mode="json", by_alias=True)
    if dataclasses.is_dataclass(value):
        return {field.name: getattr(value, field.name) for field in dataclasses.fields(value)}
    raise TypeError(f"it contains a value of type {type(value).__name__}")


_ENCODER = json.JSONEncoder(
    ensure_ascii=False, allow_nan=False, separators=(",", ":"), default=plain
)


def to_text(value: object, what: str) -> str:
    if value is None:
        return "null"
    try:
        return _ENCODER.encode(value)
    except (TypeError, ValueError, RecursionError) as error:
        raise UnsendableError(f"{what} can't be written as JSON: {error}") from None


def to_bytes(value: object, what: str = "the request") -> bytes:
    # UTF-8 has no lone surrogates. Python's escape for them is also JSON's.
    return to_text(value, what).encode("utf-8", "backslashreplace")


@cache
def _field_types(dataclass: type) -> dict[str, Any]:
    return typing.get_type_hints(dataclass)


def convert(value: Any, annotation: Any, path: str) -> Any:
    """Builds the annotated type from parsed JSON. Raises a `ValueError` that names the field.

    Values of types that it doesn't know, such as a `TypedDict`, stay as they are.
    """
    if annotation is Any:
        return value
    origin, arguments = typing.get_origin(annotation), typing.get_args(annotation)
    if origin in (typing.Union, types.UnionType):
        return _first_that_fits(value, arguments, path)
    if origin is typing.Literal:
        if value not in arguments:
            raise ValueError(f"{path} must be one of {', '.join(map(repr, arguments))}")
        return value
    kind = origin or annotation
    if kind in (list, set, frozenset, tuple, Sequence):
        _expect(value, list, path)
        if kind is not tuple or not arguments or arguments[-1] is ...:
            arguments = (arguments[0] if arguments else Any,) * len(value)
        if len(arguments) != len(value):
            raise ValueError(f"{path} must have {len(arguments)} items")
        items = [convert(item, arguments[at], f"{path}[{at}]") for at, item in enumerate(value)]
        return items if kind is Sequence else kind(items)
    if kind in (dict, Mapping):
        _expect(value, dict, path)
        keys, values = arguments or (Any, Any)
        return {
            _key(key, keys, path): convert(item, values, f"{path}.{key}")
            for key, item in value.items()
        }
    if kind in (str, int, float, bool, types.NoneType):
        _expect(value, kind, path)
        return value
    return _instance(value, kind, path) if isinstance(kind, type) else value


def _key(key: str, annotation: Any, path: str) -> Any:
    is_number = annotation is int and key.removeprefix("-").isdecimal()
    return convert(int(key) if is_number else key, annotation, f"the key {key!r} of {path}")


def _expect(value: object, kind: type, path: str) -> None:
    if type(value) is not kind and not (kind is float and type(value) is int):
        raise ValueError(f"{path} must be {kind.__name__}, not {type(value).__name__}")


def _first_that_fits(value: object, choices: Sequence[Any], path: str) -> Any:
    if value is None and types.NoneType in choices:
        return None
    problems = []
    for choice in choices:
        if choice is not types.NoneType:
            try:
                return convert(value, choice, path)
            except ValueError as error:
                problems.append(str(error))
    raise ValueError(", or ".join(problems))


def _instance(value: Any, kind: Any, path: str) -> Any:
    if hasattr(kind, "model_validate_json"):
        return kind.model_validate_json(json.dumps(value))
    if dataclasses.is_dataclass(kind):
        return _dataclass(value, kind, path)
    try:
        if kind in (datetime, date):
            return kind.fromisoformat(str(value).replace("Z", "+00:00"))
        if kind in (UUID, Decimal):
            return kind(str(value))
        return kind(value) if issubclass(kind, Enum) else value
    except (ValueError, ArithmeticError):
        raise ValueError(f"{path} is not a valid {kind.__name__}") from None


def _dataclass(value: Any, kind: Any, path: str) -> Any:
    _expect(value, dict, path)
    given = {}
    for field in dataclasses.fields(kind):
        name = field.name
        if not field.init:
            continue
        if name in value:
            given[name] = convert(value[name], _field_types(kind)[name], f"{path}.{name}")
        elif field.default is field.default_factory is dataclasses.MISSING:
            raise ValueError(f"{path}.{name} is missing")
    return kind(**given)

"""The fields of dataclasses, attrs classes, named tuples and pydantic's models."""

import dataclasses
from functools import lru_cache
from typing import Any, NamedTuple

NO_DEFAULT: Any = dataclasses.MISSING


class Field(NamedTuple):
    name: str
    argument: str | None
    """Its name in the constructor, if that takes it."""
    is_required: bool
    default: object
    is_compared: bool = True


def is_model(kind: type) -> bool:
    return hasattr(kind, "model_validate_json")


def plain_class(value: object) -> type:
    """pydantic makes a subclass for `Box[int]`."""
    origin = getattr(value.__class__, "__pydantic_generic_metadata__", {}).get("origin")
    return origin or value.__class__


@lru_cache(512)
def fields_of(kind: Any) -> tuple[Field, ...] | None:
    """None for any other class."""
    if is_model(kind):
        infos = getattr(kind, "model_fields", {}).items()
        return tuple(Field(name, name, one.is_required(), one.default) for name, one in infos)
    if dataclasses.is_dataclass(kind):
        return tuple(
            Field(
                one.name,
                one.name if one.init else None,
                one.default is one.default_factory is NO_DEFAULT,
                one.default,
                one.init or one.compare,
            )
            for one in dataclasses.fields(kind)
        )
    if hasattr(kind, "__attrs_attrs__"):
        return tuple(
            Field(
                one.name,
                getattr(one, "alias", one.name.lstrip("_")) if one.init else None,
                repr(one.default) == "NOTHING",
                one.default,
                one.init or one.eq,
            )
            for one in kind.__attrs_attrs__
        )
    if issubclass(kind, tuple) and hasattr(kind, "_field_defaults"):
        defaults = kind._field_defaults
        return tuple(
            Field(name, name, name not in defaults, defaults.get(name, NO_DEFAULT))
            for name in kind._fields
        )
    return None


def values_of(value: Any) -> dict[str, Any] | None:
    """The fields that are set. None for a value of any other class."""
    if (fields := fields_of(value.__class__)) is None:
        return None
    values = {field.name: getattr(value, field.name, NO_DEFAULT) for field in fields}
    extra = getattr(value, "__pydantic_extra__", None) or {}
    return {name: item for name, item in values.items() if item is not NO_DEFAULT} | extra

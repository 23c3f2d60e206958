"""Turns Python values into the types of JSON."""

import contextlib
import json
import math
from collections import deque
from collections.abc import Container, Mapping
from contextvars import ContextVar
from enum import Enum
from typing import Any

from .classes import values_of
from .problems import Unwritable, name_of
from .texts import text_type_of

_LISTS = (list, tuple, set, frozenset, deque)
_MASK = "**********"
"""What pydantic writes for a secret."""

encode = json.JSONEncoder(ensure_ascii=False, allow_nan=False, separators=(",", ":")).encode

refuses_non_finite = ContextVar("orrery_refuses_non_finite", default=True)


def why_unwritable(error: Exception, what: str, root: str = "") -> str:
    reason = str(error)
    if isinstance(error, Unwritable):
        reason = error.describe(root or ("" if error.findings[0][0] else "it")).lstrip(".")
    elif isinstance(error, RecursionError):
        reason = "it contains itself, or is nested too deeply"
    return f"{what} can't be written as JSON: {reason}"


def to_data(value: Any, is_typed: bool = False, sorts: bool = False) -> Any:
    """The value as parsed JSON. `is_typed`: the receiver knows its type. `sorts`: orders sets."""
    kind = type(value)
    if kind is str or kind is int or kind is bool or value is None:
        return value
    if issubclass(kind, dict):
        return _object(value, is_typed, sorts)
    if issubclass(kind, list | tuple):
        return _list(value, is_typed or hasattr(kind, "_fields"), sorts)
    if issubclass(kind, float):
        if not math.isfinite(value) and refuses_non_finite.get():
            raise Unwritable("is NaN or infinite. Send None or a Decimal instead")
        return float.__float__(value)
    if issubclass(kind, str | int):
        return str.__str__(value) if isinstance(value, str) else int.__int__(value)
    if (text_type := text_type_of(value.__class__)) is not None:
        if text_type.needs_type and not is_typed:
            raise _needs_type(value)
        return text_type.write(value)
    if isinstance(value, Enum):
        return to_data(value.value, True, sorts)
    if isinstance(value, set | frozenset):
        items = _list(value, is_typed, sorts)
        return sorted(items, key=encode) if sorts else items
    if isinstance(value, Mapping):
        return _object(value, is_typed, sorts)
    if hasattr(value.__class__, "model_dump"):
        return to_data(dump_model(value, sorts))
    if (fields := values_of(value)) is not None:
        return _object(fields, True, sorts)
    if isinstance(value, deque):
        if not is_typed:
            raise _needs_type(value)
        return _list(value, True, sorts)
    if is_lazy_text(value):
        return str.__str__(str(value))
    raise Unwritable(f"is of type {name_of(value)}. {_remedy(value)}")


def key_text(key: object, earlier: Container[str] = (), is_typed: bool = True) -> str:
    try:
        data = to_data(key, is_typed)
    except Unwritable as problem:
        raise problem.under("'s key") from None
    if isinstance(data, list | dict):
        raise Unwritable(f"has a key of type {name_of(key)}. Send a list of pairs instead")
    if (text := data if isinstance(data, str) else encode(data)) in earlier:
        raise Unwritable('has two keys with the same text, as 1 and "1" have. Use one type')
    return text


def is_lazy_text(value: object) -> bool:
    """Such as Django's `gettext_lazy` returns."""
    kind = type(value)
    return hasattr(kind, "casefold") and any(base.__name__ == "Promise" for base in kind.__mro__)


def dump_model(model: Any, sorts: bool = False, reveals: bool = True) -> Any:
    try:
        data = model.model_dump(mode="json", by_alias=True)
        shown = repr(data)
        if "None" in shown:
            with contextlib.suppress(TypeError):
                original = model.model_dump(by_alias=True)
                if "nan" in (text := repr(original)) or "inf" in text:
                    data = _with_non_finite(data, original)
        if reveals and _MASK in shown:
            return _mend(data, model.model_dump(by_alias=True), sorts)
        if sorts:
            # A set of models can't be dumped as Python values, and keeps its order.
            with contextlib.suppress(TypeError):
                return _mend(data, model.model_dump(by_alias=True), sorts)
    except (TypeError, ValueError) as error:
        # The message may show the value.
        raise Unwritable(
            f"is of type {name_of(model)}, whose model_dump raises {name_of(error)}"
        ) from None
    return data


def _with_non_finite(data: Any, original: Any) -> Any:
    """Where pydantic has no annotation, it writes None for NaN and the infinities."""
    if data is None and isinstance(original, float) and not math.isfinite(original):
        return original
    if isinstance(data, list) and isinstance(original, _LISTS) and len(data) == len(original):
        return [_with_non_finite(*pair) for pair in zip(data, original, strict=True)]
    if isinstance(data, dict) and isinstance(original, Mapping) and len(data) == len(original):
        pairs = zip(data.items(), original.values(), strict=True)
        return {key: _with_non_finite(item, value) for (key, item), value in pairs}
    return data


def _mend(data: Any, original: Any, sorts: bool) -> Any:
    """Puts secrets in place of their masks. `original` is the model's dump as Python values."""
    if data == _MASK and hasattr(original, "get_secret_value"):
        secret = original.get_secret_value()
        return secret.decode() if isinstance(secret, bytes) else to_data(secret, True)
    if isinstance(data, list) and isinstance(original, _LISTS) and len(data) == len(original):
        items = [_mend(*pair, sorts) for pair in zip(data, original, strict=True)]
        return (
            sorted(items, key=encode) if sorts and isinstance(original, set | frozenset) else items
        )
    if isinstance(data, dict) and isinstance(original, Mapping) and len(data) == len(original):
        pairs = zip(data.items(), original.values(), strict=True)
        return {key: _mend(item, value, sorts) for (key, item), value in pairs}
    return data


def _list(value: Any, is_typed: bool, sorts: bool) -> list[Any]:
    items: list[Any] = []
    try:
        for item in value:
            items.append(to_data(item, is_typed, sorts))
    except Unwritable as problem:
        raise problem.under(f"[{len(items)}]") from None
    return items


def _object(value: Mapping[Any, Any], is_typed: bool, sorts: bool) -> dict[str, Any]:
    fields: dict[str, Any] = {}
    for key, item in value.items():
        name = key if type(key) is str and key not in fields else key_text(key, fields, is_typed)
        try:
            fields[name] = to_data(item, is_typed, sorts)
        except Unwritable as problem:
            raise problem.under(f".{name}") from None
    return fields


def _needs_type(value: object) -> Unwritable:
    return Unwritable(
        f"is of type {name_of(value)}, which its receiver wouldn't know. Annotate it, for example"
        " as a field of a dataclass, or convert it before you send it"
    )


def _remedy(value: object) -> str:
    kind = value.__class__
    if hasattr(kind, "values_list"):
        return 'Send list(queryset.values_list("pk", flat=True)), and load the rows in the job'
    if hasattr(kind, "refresh_from_db") or hasattr(kind, "__mapper__"):
        return "Send its primary key, and load it in the job"
    if hasattr(kind, "__iter__"):
        return "Send a list of its items instead"
    return "Send what it is made of instead, for example as a dict or a dataclass"

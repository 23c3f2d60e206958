"""Notes beside JSON that say which types it had, where no annotation does.

A note is the name of a type, such as "UUID" or "defaultdict list", or for a container an object
with its `type`, the notes of its `items` by index or key, and those of its `keys`. "json" means
that nothing changes.
Only the types listed here can be named, so a payload can't make a worker import or run anything.
"""

import contextlib
from collections import Counter, OrderedDict, defaultdict, deque
from collections.abc import Mapping
from datetime import datetime
from enum import Enum
from typing import Any
from zoneinfo import ZoneInfo

from .classes import fields_of
from .parsing import parse, with_plain_floats
from .problems import Change, Misfit, Problem, another_factory, name_of
from .texts import TEXT_TYPES, text_type_of
from .writing import encode, key_text, to_data

_CONTAINERS = {kind.__name__: kind for kind in (list, tuple, set, frozenset, deque)}
_MAPPINGS: dict[str, Any] = {
    kind.__name__: kind for kind in (Counter, OrderedDict, defaultdict, dict)
}
_FACTORIES = {kind.__name__: kind for kind in (list, dict, set, int, float, str)}
_TEXTS = {one.name: one for one in TEXT_TYPES}


def with_note(value: Any) -> tuple[Any, Any]:
    """The value as parsed JSON, and its note or `None`. Raises a `Problem`."""
    kind: Any = value.__class__
    if value is None or isinstance(value, str | int | float):
        return to_data(value), None
    if (text_type := text_type_of(kind)) is not None:
        zone = getattr(value.tzinfo, "key", None) if isinstance(value, datetime) else None
        return text_type.write(value), f"{text_type.name} {zone}" if zone else text_type.name
    if fields_of(kind) is not None or isinstance(value, Enum):
        raise Change(
            f"is of type {name_of(value)}, which only an annotation can bring back. Annotate it"
            " with a class that the module imports, or send a plain value"
        )
    if isinstance(value, Mapping):
        return _object(value)
    for name, container in _CONTAINERS.items():
        if isinstance(value, container):
            size = value.maxlen if isinstance(value, deque) else None
            return _list(value, name if size is None else f"{name} {size}")
    return to_data(value), None


def _list(value: Any, name: str) -> tuple[list[Any], Any]:
    pairs: list[tuple[Any, Any]] = []
    try:
        for item in value:
            pairs.append(with_note(item))
    except Problem as problem:
        raise problem.under(f"[{len(pairs)}]") from None
    if isinstance(value, set | frozenset):
        pairs.sort(key=encode)  # A replay in another process must write the same.
    items = {str(at): note for at, (_, note) in enumerate(pairs) if note}
    note = {"type": name, "items": items} if items else None if name == "list" else name
    return [data for data, _ in pairs], note


def _object(value: Mapping[Any, Any]) -> tuple[dict[str, Any], Any]:
    data: dict[str, Any] = {}
    notes: dict[str, Any] = {"items": {}, "keys": {}}
    for key, item in value.items():
        text = key_text(key, data)
        try:
            if type(key) is not str:
                key_data, note = with_note(key)
                if note or not isinstance(key_data, str):
                    notes["keys"][text] = note or "json"
            data[text], note = with_note(item)
        except Problem as problem:
            raise problem.under(f".{text}") from None
        if note:
            notes["items"][text] = note
    notes = {name: found for name, found in notes.items() if found}
    name = _mapping_name(value)
    return data, {"type": name, **notes} if notes else None if name == "dict" else name


def _mapping_name(value: Mapping[Any, Any]) -> str:
    if isinstance(value, defaultdict) and (factory := value.default_factory) is not None:
        if factory not in _FACTORIES.values():
            raise another_factory()
        return f"defaultdict {factory.__name__}"
    return next((name for name, kind in _MAPPINGS.items() if isinstance(value, kind)), "dict")


def restore(data: Any, note: Any) -> Any:
    """Raises a `Misfit`."""
    try:
        return _restore(data, note)
    except ValueError, TypeError, KeyError, AttributeError, OverflowError:
        raise Misfit("doesn't fit its note in $types") from None


def _restore(data: Any, note: Any) -> Any:
    if note is None or note == "json":
        return with_plain_floats(data)
    notes: Any = {"type": note} if isinstance(note, str) else note
    name, _, detail = notes["type"].partition(" ")
    items, keys = notes.get("items", {}), notes.get("keys", {})
    if name in _MAPPINGS:
        entries = {
            _key(key, keys.get(key)): _restore(one, items.get(key)) for key, one in data.items()
        }
        if name == "defaultdict":
            return defaultdict(_FACTORIES[detail] if detail else None, entries)
        return _MAPPINGS[name](entries)
    if name in _CONTAINERS and isinstance(data, list):
        restored = (_restore(item, items.get(str(at))) for at, item in enumerate(data))
        return deque(restored, int(detail)) if detail else _CONTAINERS[name](restored)
    value = _TEXTS[name].parse(data)
    return _in_zone(value, detail) if detail else value


def _key(text: str, note: Any) -> Any:
    return parse(text) if note == "json" else _restore(text, note)


def _in_zone(time: datetime, zone: str) -> datetime:
    """It keeps its offset if this machine lacks the zone, or has other rules for it."""
    with contextlib.suppress(KeyError, OSError):
        for fold in (0, 1):
            zoned = time.replace(tzinfo=ZoneInfo(zone), fold=fold)
            if zoned.utcoffset() == time.utcoffset():
                return zoned
    return time

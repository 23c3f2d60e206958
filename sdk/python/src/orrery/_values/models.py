"""What a model of pydantic has besides its JSON: which fields were set, and private attributes."""

from collections import deque
from collections.abc import Iterator, Mapping
from typing import Any

from .classes import is_model, values_of
from .problems import Change, Misfit, Unwritable
from .sameness import is_same
from .writing import encode, key_text, to_data


def parts_of(value: Any, enters_classes: bool, path: str = "") -> Iterator[tuple[str, Any]]:
    """The value and everything in it, each with its path, which is the same in every process."""
    yield path, value
    if value is None or isinstance(value, str | int | float):
        return
    if isinstance(value, list | tuple | deque | set | frozenset):
        items = sorted(value, key=_order) if isinstance(value, set | frozenset) else value
        for at, item in enumerate(items):
            yield from parts_of(item, enters_classes, f"{path}[{at}]")
    elif isinstance(value, Mapping):
        for key, item in value.items():
            yield from parts_of(item, enters_classes, f"{path}.{_name(key)}")
    elif enters_classes:
        for name, item in (values_of(value) or {}).items():
            yield from parts_of(item, True, f"{path}.{name}")


def fields_set_note(sent: object, got: object, needs_private: bool) -> dict[str, list[str]]:
    """The fields that were set, for each model that would arrive with others."""
    note = {}
    models = _models_in(sent)
    for path, arrived in _models_in(got).items() if models else ():
        if (model := models.get(path)) is None:
            continue
        if needs_private:
            _require_same_private(model, arrived, path)
        if model.model_fields_set != arrived.model_fields_set:
            note[path] = sorted(model.model_fields_set)
    return note


def restore_fields_set(value: object, note: Any) -> None:
    """Raises a `Misfit`."""
    try:
        for path, model in _models_in(value).items():
            if (names := note.get(path)) is not None:
                known = set(names) & set(values_of(model) or ())
                object.__setattr__(model, "__pydantic_fields_set__", known)
    except TypeError, AttributeError:
        raise Misfit("doesn't fit its note in $types") from None


def _models_in(value: object) -> dict[str, Any]:
    return {path: part for path, part in parts_of(value, True) if is_model(part.__class__)}


def _require_same_private(sent: Any, got: Any, path: str) -> None:
    arrived = got.__pydantic_private__ or {}
    for name, item in (sent.__pydantic_private__ or {}).items():
        if name not in arrived or not is_same(item, arrived[name]):
            raise Change(
                "is a private attribute, which isn't sent. Make it a field, or pass it as an"
                " argument of its own",
                f"{path}.{name}",
            )


def _order(item: object) -> str:
    try:
        return encode(to_data(item, True, True))
    except Unwritable:  # Only its model knows how to write it.
        return repr(item)


def _name(key: object) -> str:
    try:
        return key if type(key) is str else key_text(key)
    except Unwritable:
        return repr(key)

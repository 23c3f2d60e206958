"""Notes for single fields of a class, where the field's annotation doesn't bring its value back.

The note has the type "fields".
Its `fields` are pairs of a path in the JSON and a note of `notes`.
"""

import copy
from collections import deque
from collections.abc import Callable, Iterator, Mapping
from typing import Any

from .annotations import shape_of
from .classes import is_model, values_of
from .notes import restore, with_note
from .problems import Misfit, Problem
from .records import Record, Restored
from .shapes import Shape

FIELDS = "fields"

Arrives = Callable[[object, Shape], bool]
"""Whether a field's value needs no note."""


def note_fields(value: object, data: Any, arrives: Arrives) -> dict[str, Any] | None:
    """The note for a value and its JSON, if any field needs one. It may change `data`."""
    fields = list(_noted(value, data, [], arrives))
    return {"type": FIELDS, FIELDS: fields} if fields else None


def with_restored_fields(data: Any, note: Any) -> Any:
    """A copy of the JSON with `Restored` values, for its shape to read. Raises a `Misfit`."""
    data = copy.deepcopy(data)
    try:
        for (*steps, last), field_note in note[FIELDS]:
            owner = data
            for step in steps:
                owner = owner[step]
            owner[last] = Restored(restore(owner[last], field_note))
    except ValueError, TypeError, LookupError:
        raise Misfit("doesn't fit its note in $types") from None
    return data


def _noted(value: Any, data: Any, path: list[Any], arrives: Arrives) -> Iterator[list[Any]]:
    """pydantic builds its models from JSON text, so their fields can have no notes."""
    if is_model(value.__class__) or not isinstance(data, list | dict):
        return
    steps = list(data) if isinstance(data, dict) else range(len(data))
    if (fields := values_of(value)) is None:
        items = value.values() if isinstance(value, Mapping) else value
        if isinstance(value, Mapping | list | tuple | deque):
            for step, item in zip(steps, items, strict=True):
                yield from _noted(item, data[step], [*path, step], arrives)
    elif isinstance(shape := shape_of(value.__class__), Record):
        optional = {field.name for field in shape.fields if field.default is None}
        for step, (name, item) in zip(steps, fields.items(), strict=True):
            if item is None and name in optional:
                continue
            try:
                item_data, note = with_note(item)
            except Problem:  # It has classes of its own.
                yield from _noted(item, data[step], [*path, step], arrives)
            else:
                if not arrives(item, shape.shapes[name]):
                    data[step] = item_data
                    yield [[*path, step], note or "json"]

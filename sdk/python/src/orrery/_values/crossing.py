"""Reads JSON by a shape, and writes a value only if that reading gives it back."""

import contextlib
from collections.abc import Callable
from typing import Any

from .field_notes import FIELDS, note_fields, with_restored_fields
from .models import fields_set_note, restore_fields_set
from .notes import restore, with_note
from .parsing import parse
from .problems import Change, Misfit, Problem, Unwritable
from .sameness import is_plain, require_same
from .shapes import ANY, Flaws, Scalar, Shape, is_exact
from .writing import encode, to_data, why_unwritable

_FIELDS_SET = "fields_set"


def for_handler[T](cross: Callable[..., T], *args: Any) -> T:
    """Reads or writes by the rules for handlers, whose JSON has no notes."""
    previous = is_exact.set(False)
    try:
        return cross(*args)
    finally:
        is_exact.reset(previous)


def read(data: object, shape: Shape, root: str, note: object = None) -> Any:
    """Raises a `ValueError` that names the field. A note of a type replaces the shape."""
    try:
        if isinstance(note, dict) and note.get("type") == FIELDS:
            data = with_restored_fields(data, note)
        elif note is not None and (not isinstance(note, dict) or "type" in note):
            return restore(data, note)
        value = shape.read(data, Flaws())
        if note and _FIELDS_SET in note:
            restore_fields_set(value, note[_FIELDS_SET])
        return value
    except Misfit as problem:
        raise ValueError(problem.describe(root)) from None


def write(value: object, shape: Shape) -> Any:
    """What to give to `to_text`. Raises a `Problem` if `shape` wouldn't read it back."""
    if shape is ANY:
        return value
    if type(value) is dict or type(value) is list:
        # Plain JSON needs neither a copy nor a comparison field by field.
        with contextlib.suppress(TypeError, ValueError, RecursionError):
            got = shape.read(parse(encode(value)), Flaws())
            if got == value and is_plain(value) and is_plain(got):
                return value
    return _there_and_back(value, shape, sorts=False)[0]


def write_exactly(value: object, shape: Shape, needs_private: bool = True) -> tuple[Any, Any]:
    """Like `write`, with a note for what the shape can't bring back. Later changes don't show."""
    if shape is ANY:
        return _noted(value)
    try:
        data, got = _there_and_back(value, shape, sorts=True)
    except Change as change:
        try:
            data, note = _noted(value)
        except Problem:
            if (written := write_with_field_notes(value, shape, needs_private)) is None:
                raise change from None
            return written
        return data, note or "json"
    if got is not value:
        if fields_set := fields_set_note(value, got, needs_private):
            return data, {_FIELDS_SET: fields_set}
        # Such as a tuple for a `Sequence`, or a time with the name of its zone.
        with contextlib.suppress(Problem):
            if (noted := with_note(value))[1] and with_note(got) != noted:
                return noted
    return data, None


def write_with_field_notes(
    value: object, shape: Shape, needs_private: bool = True
) -> tuple[Any, Any] | None:
    """For a value with classes whose fields their annotations change or refuse, if notes help."""
    with contextlib.suppress(Problem, RecursionError):
        data = to_data(value, True, True)
        if shape is not ANY and (note := note_fields(value, data, _arrives)):
            got = shape.read(with_restored_fields(parse(encode(data)), note), Flaws())
            shape.compare(value, got)
            if fields_set := fields_set_note(value, got, needs_private):
                note[_FIELDS_SET] = fields_set
            return data, note
    return None


def _arrives(value: object, shape: Shape) -> bool:
    try:
        _there_and_back(value, shape, sorts=True)
    except Problem:
        return False
    return True


def why_refused(problem: Problem, what: str, root: str) -> str:
    if isinstance(problem, Unwritable):
        return why_unwritable(problem, what, root)
    if isinstance(problem, Misfit):
        return f"{what} doesn't fit its annotation: {problem.describe(root)}"
    return f"{what} wouldn't arrive as it was sent: {problem.describe(root)}"


def _there_and_back(value: object, shape: Shape, sorts: bool) -> tuple[Any, Any]:
    if type(shape) is Scalar and type(value) is shape.kind is not float:
        return value, value
    try:
        data = to_data(value, True, sorts)
        # From the text, because a class may change what it is given.
        got = shape.read(parse(encode(data)), Flaws())
        if is_plain(value) and is_plain(got) and value == got:
            return data, value
        shape.compare(value, got)
    except RecursionError:
        raise _too_deep() from None
    return data, got


def _noted(value: object) -> tuple[Any, Any]:
    try:
        data, note = with_note(value)
        if not is_plain(value):
            require_same(value, restore(data, note))
    except RecursionError:
        raise _too_deep() from None
    return data, note


def _too_deep() -> Unwritable:
    return Unwritable("contains itself, or is nested too deeply")

"""Turns the arguments of a task into a payload, and back.

The payload has them by the names of their parameters, with a list for `*args` and an object for
`**kwargs`. Its field `$types` has a note for each that no annotation brings back.
"""

import contextlib
import functools
import logging
from collections.abc import Callable, Container, Mapping, Sequence
from inspect import Parameter, Signature
from typing import Any

from .._errors import UnsendableError
from .._protocol.task_settings import task_settings
from .._values.annotations import shape_in, shape_of, signature_of
from .._values.classes import fields_of
from .._values.crossing import read, why_refused, write_exactly, write_with_field_notes
from .._values.models import parts_of
from .._values.parsing import parse
from .._values.problems import Problem
from .._values.shapes import ANY, Entries, Items, Shape
from .._values.writing import encode, to_data

logger = logging.getLogger("orrery")

NOTES = "$types"
LEFT_OUT = object()
"""Holds the place of an argument that a job gets from those before it in its flow."""


class ArgumentError(UnsendableError, TypeError):
    """A `TypeError`, as for a plain call with wrong arguments."""


class _Payload(dict[str, Any]):
    """It has been written and checked already."""

    title: str


def notes_of(given: dict[str, Any]) -> dict[str, Any]:
    """Takes them out of the payload's fields."""
    notes = given.pop(NOTES, {})
    if not isinstance(notes, dict):
        raise ValueError(f"payload.{NOTES} must be an object")
    return notes


def mistake_in(
    signature: Signature, args: Sequence[object], kwargs: Mapping[str, object]
) -> str | None:
    try:
        signature.bind(*args, **kwargs)
    except TypeError as error:
        return str(error)
    return None


class Arguments:
    def __init__(self, function: Callable[..., Any], name: str) -> None:
        self._function = function
        self._title = f"{name}()"
        self._signature = signature_of(function)
        self._parameters = parameters = self._signature.parameters
        by_kind = {one.kind: one.name for one in parameters.values()}
        self._args = by_kind.get(Parameter.VAR_POSITIONAL)
        self._kwargs = by_kind.get(Parameter.VAR_KEYWORD)
        self._positional = {
            name
            for name, one in parameters.items()
            if one.kind in (one.POSITIONAL_ONLY, one.VAR_POSITIONAL)
        }
        self._ordinary = [
            name for name, one in parameters.items() if one.kind is one.POSITIONAL_OR_KEYWORD
        ]
        self._places_in_order = [
            name for name, one in parameters.items() if one.kind < one.VAR_POSITIONAL
        ]
        self._takes_any_name = False
        self._warned_of: set[str] = set()
        self._required = [
            name
            for name, one in parameters.items()
            if one.default is one.empty and name not in (self._args, self._kwargs)
        ]

    def payload(self, args: Sequence[object], kwargs: Mapping[str, object]) -> dict[str, Any]:
        """Raises an `ArgumentError` unless the task would get these arguments."""
        try:
            given = self._signature.bind(*args, **kwargs).arguments
        except TypeError as error:
            raise ArgumentError(f"{self._title}: {error}") from None
        return self._write(given, self._as_annotated)

    def payload_after(
        self, count: int, args: Sequence[object], kwargs: Mapping[str, object]
    ) -> dict[str, Any]:
        """As `payload`, for a call that has `count` more arguments before these."""
        try:
            bound = self._signature.bind(*[LEFT_OUT] * count, *args, **kwargs)
        except TypeError as error:
            raise self._no_room(str(error), count) from None
        return self._write_given(bound.arguments)

    def fits_after(self, count: int, args: Sequence[object], kwargs: Mapping[str, object]) -> bool:
        return mistake_in(self._signature, [*[LEFT_OUT] * count, *args], kwargs) is None

    def can_be_completed(self, args: Sequence[object], kwargs: Mapping[str, object]) -> bool:
        """Whether further arguments, before these or as keywords, could make the call right."""
        for count in range(len(self._places_in_order) + 1):
            with contextlib.suppress(TypeError):
                bound = self._signature.bind_partial(*[LEFT_OUT] * count, *args, **kwargs)
                self._write_given(bound.arguments)
                return True
        return False

    def takes(self, keyword: str) -> bool:
        return keyword in self._parameters or self._kwargs is not None

    @property
    def first_shape(self) -> Shape:
        return self._shapes[self._places_in_order[0]] if self._places_in_order else ANY

    def by_name(self, args: Sequence[object], kwargs: Mapping[str, object]) -> dict[str, Any]:
        """With their defaults, for a test to compare."""
        bound = self._signature.bind(*args, **kwargs)
        bound.apply_defaults()
        return dict(bound.arguments)

    def check(self, payload: object) -> object:
        """For a payload that was passed to `submit`, which may have been made by hand."""
        if isinstance(payload, _Payload) and payload.title == self._title:
            return payload
        try:
            if isinstance(payload, dict) and self._is_written(payload):
                self.read(payload)
                return payload
            given = self._by_parameter(payload)
        except ValueError as error:
            raise ArgumentError(f"{self._title}: {error}") from None
        return self._write(given, self._as_annotated)

    def read(self, payload: object) -> tuple[tuple[Any, ...], dict[str, Any]]:
        """The arguments of a parsed payload. Raises `ValueError` if they don't fit."""
        return self._in_places(self._read_fields(payload))

    def read_after(self, count: int, payload: object) -> tuple[tuple[Any, ...], dict[str, Any]]:
        """Reverses `payload_after`, with `...` for each argument that was left out."""
        first = dict.fromkeys(self._places_in_order[:count], ...)
        given: dict[str, Any] = first | self._read_fields(payload, first.keys())
        if more := count - len(first):
            if self._args is None:
                raise ValueError("the task has no parameter for what the job before it gives")
            given[self._args] = [...] * more + list(given.get(self._args, ()))
        return self._in_places(given)

    def _no_room(self, mistake: str, count: int) -> ArgumentError:
        if not count:
            return ArgumentError(f"{self._title}: {mistake}")
        return ArgumentError(
            f"{self._title}: {mistake}. Its first argument comes from the job before it: if it"
            " needs none, use .si(…)"
        )

    def _write_given(self, bound: Mapping[str, Any]) -> _Payload:
        given = {name: value for name, value in bound.items() if value is not LEFT_OUT}
        if self._args in given:
            given[self._args] = [one for one in given[self._args] if one is not LEFT_OUT]
        return self._write(given, self._as_annotated)

    def _is_written(self, payload: Mapping[str, Any]) -> bool:
        return NOTES in payload

    def _read_fields(self, payload: object, left_out: Container[str] = ()) -> dict[str, Any]:
        given = self._by_parameter(payload, left_out)
        notes = notes_of(given)
        for name, data in given.items():
            note = notes.get(name)
            try:
                given[name] = read(data, self._shape(name, data), f"payload.{name}", note)
            except ValueError as error:
                if note is not None or task_settings.argument_checks == "raise":
                    raise
                self._warn(name, str(error))
        return given

    def _in_places(self, given: Mapping[str, Any]) -> tuple[tuple[Any, ...], dict[str, Any]]:
        if [*given] == self._ordinary and len(given) == len(self._parameters):
            return tuple(given.values()), {}
        bound = self._signature.bind_partial()
        bound.arguments.update(given)
        if not self._positional.isdisjoint(given):
            bound.apply_defaults()
        return bound.args, bound.kwargs

    @functools.cached_property
    def _shapes(self) -> dict[str, Shape]:
        """Found at the first use, when the module has defined all its classes."""
        shapes = {name: shape_in(self._function, name) for name in self._parameters}
        if self._args is not None and (item := shapes[self._args]) is not ANY:
            shapes[self._args] = Items(list, lambda: [item])
        if self._kwargs is not None and (entry := shapes[self._kwargs]) is not ANY:
            shapes[self._kwargs] = Entries(dict, lambda: [shape_of(str), entry])
        return shapes

    def _shape(self, name: str, value: object) -> Shape:
        if name not in self._shapes or (value is None and self._parameters[name].default is None):
            return ANY
        return self._shapes[name]

    def _as_annotated(self, name: str, value: Any) -> tuple[Any, Any]:
        return write_exactly(list(value) if name == self._args else value, self._shape(name, value))

    def _write(
        self, given: Mapping[str, Any], write: Callable[[str, Any], tuple[Any, Any]]
    ) -> _Payload:
        payload, notes = _Payload(), {}
        payload.title = self._title
        for name, value in given.items():
            try:
                payload[name], note = write(name, value)
            except Problem as problem:
                reason = why_refused(problem, "an argument", name)
                payload[name], note = self._despite(reason, name, value)
            if note is not None:
                notes[name] = note
        if notes:
            payload[NOTES] = notes
        return payload

    def _despite(self, reason: str, name: str, value: Any) -> tuple[Any, Any]:
        """Writes an argument that has failed its check, if checks only warn and it is JSON."""
        if task_settings.argument_checks == "warn":
            with contextlib.suppress(Problem, RecursionError):
                data, note = _unchecked(
                    list(value) if name == self._args else value, self._shape(name, value)
                )
                self._warn(name, reason)
                return data, note
        raise ArgumentError(f"{self._title}: {reason}") from None

    def _warn(self, name: str, reason: str) -> None:
        if name not in self._warned_of:
            self._warned_of.add(name)
            logger.warning("%s: %s. It is passed on all the same", self._title, reason)

    def _by_parameter(self, payload: object, left_out: Container[str] = ()) -> dict[str, Any]:
        """With `**kwargs`, fields that no parameter names go there."""
        if payload is not None and not isinstance(payload, Mapping):
            raise ValueError("the payload must be an object of the task's arguments by their names")
        given = dict(payload or {})
        for name in self._required:
            if name not in given and name not in left_out:
                raise ValueError(f"payload.{name} is missing")
        if self._args in given and not isinstance(given[self._args], list | tuple):
            raise ValueError(f"payload.{self._args} must be a list")
        if self._kwargs in given and not isinstance(given[self._kwargs], dict):
            raise ValueError(f"payload.{self._kwargs} must be an object")
        if others := [name for name in given if name not in self._parameters and name != NOTES]:
            if self._kwargs is None:
                if self._takes_any_name:
                    return given
                raise ValueError(f"payload.{others[0]} is not a parameter of the task")
            moved = {name: given.pop(name) for name in others}
            given[self._kwargs] = given.get(self._kwargs, {}) | moved
        return given


def _unchecked(value: object, shape: Shape) -> tuple[Any, Any]:
    """A class that the annotation names is kept, or this raises. Any other becomes a dict."""
    try:
        data, note = write_exactly(value, ANY)
        return data, note or "json"
    except Problem:
        if (written := write_with_field_notes(value, shape)) is not None:
            return written
        data = to_data(value)
        kinds = {part.__class__ for _, part in parts_of(value, enters_classes=False)}
        bases = {base for kind in kinds for base in kind.__mro__ if fields_of(base) is not None}
        shapes = [shape]
        for one in shapes:
            if one.kind in bases:
                if _keeps_classes(value, shape, data):
                    return data, None
                raise
            shapes += (part for part in one.parts if part not in shapes)
        return data, "json"


def _keeps_classes(value: object, shape: Shape, data: object) -> bool:
    """Whether it arrives with its classes, although their plain values may become JSON's."""

    def classes_in(whole: object) -> list[type]:
        kinds = (part.__class__ for _, part in parts_of(whole, enters_classes=True))
        return [kind for kind in kinds if fields_of(kind) is not None]

    with contextlib.suppress(ValueError):
        return classes_in(read(parse(encode(data)), shape, "payload")) == classes_in(value)
    return False

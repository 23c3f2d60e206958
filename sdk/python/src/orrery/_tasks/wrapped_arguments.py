"""The arguments of a task whose function has a decorator, or that has a `base`.

The decorator may read, add or remove arguments, so the signature that it shows is only a hint. The
payload's field `$args` lists the fields that were positional, and all others were keywords. An
annotation is used only where it brings back the very argument that was sent.
"""

import contextlib
import functools
from collections.abc import Callable, Iterator, Mapping, Sequence
from enum import Enum
from typing import Any

from .._values.annotations import shape_in, signature_of
from .._values.classes import fields_of, plain_class
from .._values.crossing import read, write_exactly
from .._values.models import parts_of
from .._values.parsing import parse
from .._values.problems import Misfit, Problem
from .._values.shapes import ANY, Scalar, Shape
from .._values.writing import encode
from .arguments import LEFT_OUT, NOTES, ArgumentError, Arguments, mistake_in, notes_of

_PLACES = "$args"
_ANNOTATION = "annotation"
"""In a note: the parameter whose annotation reads the argument, if it has another name."""


def arguments_of(function: Callable[..., Any], name: str) -> Arguments:
    return (WrappedArguments if hasattr(function, "__wrapped__") else Arguments)(function, name)


class WrappedArguments(Arguments):
    def __init__(self, function: Callable[..., Any], name: str) -> None:
        super().__init__(function, name)
        self._required = []
        self._takes_any_name = True
        try:
            self._outer = signature_of(function, follow_wrapped=False)
        except ValueError:  # It is written in C, like `functools.cache`.
            self._outer = signature_of(lambda *args, **kwargs: None)

    def payload(self, args: Sequence[object], kwargs: Mapping[str, object]) -> dict[str, Any]:
        return self.payload_after(0, args, kwargs)

    def payload_after(
        self, count: int, args: Sequence[object], kwargs: Mapping[str, object]
    ) -> dict[str, Any]:
        all_args = [*[LEFT_OUT] * count, *args]
        if (mistake := mistake_in(self._outer, all_args, kwargs)) is not None:
            raise self._no_room(mistake, count)
        if any(name.startswith("$") for name in kwargs):
            raise ArgumentError(f"{self._title}: a keyword can't start with $. Pass it in a dict")
        places = self._places(all_args, kwargs)[count:]
        payload = self._write({**dict(zip(places, args, strict=True)), **kwargs}, self._unchanged)
        payload[_PLACES] = places
        return payload

    def can_be_completed(self, args: Sequence[object], kwargs: Mapping[str, object]) -> bool:
        """Annotations are only hints here, so they refuse nothing."""
        try:
            self._outer.bind_partial(*args, **kwargs)
        except TypeError:
            return False
        return mistake_in(self._outer, args, kwargs) is not None

    def takes(self, keyword: str) -> bool:
        """Its decorator may take it out."""
        outer = self._outer.parameters
        return keyword in outer or any(one.kind is one.VAR_KEYWORD for one in outer.values())

    def by_name(self, args: Sequence[object], kwargs: Mapping[str, object]) -> dict[str, Any]:
        if mistake_in(self._signature, args, kwargs) is None:
            return super().by_name(args, kwargs)
        return {**dict(zip(self._places(args, kwargs), args, strict=True)), **kwargs}

    def read(self, payload: object) -> tuple[tuple[Any, ...], dict[str, Any]]:
        if not isinstance(payload, Mapping) or _PLACES not in payload:
            return self._read_by_name(payload)
        given = dict(payload)
        places, notes = given.pop(_PLACES), notes_of(given)
        for name, data in given.items():
            given[name] = self._read_one(name, data, notes.get(name))
        try:
            return tuple([given.pop(name) for name in places]), given
        except KeyError, TypeError:
            raise ValueError(f"payload.{_PLACES} must be a list of the payload's fields") from None

    def read_after(self, count: int, payload: object) -> tuple[tuple[Any, ...], dict[str, Any]]:
        args, kwargs = self.read(payload)
        return (*[...] * count, *args), kwargs

    def _is_written(self, payload: Mapping[str, Any]) -> bool:
        return NOTES in payload or _PLACES in payload

    def _read_by_name(self, payload: object) -> tuple[tuple[Any, ...], dict[str, Any]]:
        """Fields are passed as keywords, unless the function or its decorator needs places."""
        given = self._read_fields(payload)
        own = {name: given.pop(name) for name in list(given) if name not in self._parameters}
        keywords = {name: item for name, item in given.items() if name != self._kwargs}
        keywords |= given.get(self._kwargs or "", {}) | own
        if self._positional.isdisjoint(given) and mistake_in(self._outer, (), keywords) is None:
            return (), keywords
        args, kwargs = self._in_places(given)
        if (mistake := mistake_in(self._outer, args, kwargs | own)) is not None:
            raise ValueError(f"the payload doesn't fit the task's decorator: {mistake}")
        return args, kwargs | own

    def _places(self, args: Sequence[object], kwargs: Mapping[str, object]) -> list[str]:
        """The parameters' names if the call fits them, and otherwise `$0`, `$1` and so on."""
        fits = mistake_in(self._signature, args, kwargs) is None
        names = self._places_in_order if fits else []
        return [
            names[at] if at < len(names) and names[at] not in kwargs else f"${at}"
            for at in range(len(args))
        ]

    @functools.cached_property
    def _annotated(self) -> dict[str, Shape]:
        """For `*args` and `**kwargs`, the shape of one item."""
        shapes = {name: shape_in(self._function, name) for name in self._parameters}
        return {name: shape for name, shape in shapes.items() if shape is not ANY}

    def _read_one(self, name: str, data: object, note: Any) -> Any:
        parameter = note.get(_ANNOTATION, name) if isinstance(note, dict) else name
        return read(data, self._annotated.get(str(parameter), ANY), f"payload.{name}", note)

    def _unchanged(self, name: str, value: object) -> tuple[Any, Any]:
        """The JSON and the note with which the argument arrives as it is. Raises a `Problem`."""
        problems: list[Problem] = []
        near = []
        for data, note in self._ways(name, value, problems):
            kinds = _kinds(value)
            arrived = _kinds(self._read_one(name, parse(encode(data)), note))
            if arrived == kinds:
                return data, note
            if _classes(arrived) == _classes(kinds):
                near.append((data, note))
        if not near:
            raise problems[0]
        return near[0]  # Such as the value of a `TextChoices`, or a list for a tuple of models.

    def _ways(self, name: str, value: object, problems: list[Problem]) -> Iterator[tuple[Any, Any]]:
        """Without an annotation, with that of its name, and with those of the other parameters."""
        own = self._annotated.get(name)
        try:
            data, note = write_exactly(value, ANY)
        except Problem as problem:
            problems.append(problem)
        else:
            is_kept = own is None or (type(own) is Scalar and own.kind is type(value))
            yield data, note or (None if is_kept else "json")
        if own is not None:
            try:
                yield write_exactly(value, own)
            except Problem as problem:
                is_for_another = isinstance(problem, Misfit) and own.kind is not type(value)
                problems.insert(len(problems) if is_for_another else 0, problem)
        for other, shape in self._annotated.items():
            # Another parameter's class may raise anything for JSON that isn't meant for it.
            with contextlib.suppress(Exception):
                data, note = write_exactly(value, shape)
                if other != name and not isinstance(note, str):
                    yield data, {**(note or {}), _ANNOTATION: other}


def _kinds(value: object) -> list[type]:
    """Those of its parts too, but a class answers for its own fields."""
    return [plain_class(part) for _, part in parts_of(value, enters_classes=False)]


def _classes(kinds: list[type]) -> list[type]:
    """Those that only an annotation brings back."""
    return [
        kind
        for kind in kinds
        if fields_of(kind) is not None
        or (issubclass(kind, Enum) and not issubclass(kind, str | int))
    ]

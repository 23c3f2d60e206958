"""What an annotation makes of JSON: classes with named fields."""

from __future__ import annotations

import json
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from functools import cached_property
from typing import Any

from .classes import Field, fields_of, is_model, plain_class, values_of
from .problems import Change, Misfit, MixUp, Problem, Unwritable, another_value, name_of
from .sameness import is_plain, is_same
from .shapes import ANY, Flaws, OneOf, Scalar, Shape, has_data, is_exact, must_be
from .texts import text_type_of
from .writing import to_data


@dataclass(frozen=True)
class Restored:
    """In JSON, in place of a field: its value, which a note has brought back."""

    value: object


class _Fields(Shape):
    def __init__(self, kind: Any, find: Callable[[], dict[str, Shape]]) -> None:
        super().__init__(kind)
        self._find = find

    @cached_property
    def shapes(self) -> dict[str, Shape]:
        return self._find()

    def for_pydantic(self, data: Any, flaws: Flaws) -> Any:
        if type(data) is not dict:
            return data
        flaws.dropped += len(data.keys() - self.shapes.keys())
        flaws.defaulted += len(self.shapes.keys() - data.keys())
        shapes = self.shapes
        return {name: shapes.get(name, ANY).for_pydantic(one, flaws) for name, one in data.items()}


class Keys(_Fields):
    """A `TypedDict`. A handler gets the parsed JSON. For a task, only what doesn't fit stays so."""

    def read(self, data: Any, flaws: Flaws) -> Any:
        if type(data) is not dict:
            flaws.unchecked += 1_000
            return ANY.read(data, flaws)
        flaws.unchecked += len(self.kind.__required_keys__ - data.keys())
        flaws.dropped += len(data.keys() - self.shapes.keys())
        entries = {}
        builds = is_exact.get()
        for name, item in data.items():
            shape = self.shapes.get(name, ANY)
            try:
                # A tag or a plain field still tells a union which choice is meant.
                is_read = builds or isinstance(shape, OneOf | Scalar)
                entries[name] = shape.read(item, flaws) if is_read else item
            except Misfit:
                flaws.unchecked += 1
                entries[name] = ANY.read(item, flaws)
        return entries if builds else ANY.read(data, flaws)

    def compare(self, sent: Any, got: Any) -> None:
        if not isinstance(sent, Mapping) or not isinstance(got, Mapping):
            return ANY.compare(sent, got)
        if not is_exact.get() and is_plain(got):
            return ANY.compare(sent, got)
        for name, item in sent.items():
            try:
                if name in got and (type(item) is not type(got[name]) or item != got[name]):
                    self.shapes.get(name, ANY).compare(item, got[name])
            except Problem as problem:
                raise problem.under(f".{name}") from None


class Record(_Fields):
    """A dataclass, or a class of attrs."""

    @cached_property
    def fields(self) -> tuple[Field, ...]:
        return fields_of(self.kind) or ()

    def read(self, data: Any, flaws: Flaws) -> Any:
        if type(data) is not dict:
            raise must_be(dict, data)
        given: dict[str, Any] = {}
        later: dict[str, Any] = {}
        known = 0
        for name, argument, is_required, default, _ in self.fields:
            if name not in data:
                if argument is not None and is_required:
                    raise Misfit("is missing", f".{name}")
                flaws.defaulted += 1
                continue
            known += 1
            item = data[name]
            try:
                if type(item) is Restored:
                    item = item.value
                elif item is not None or default is not None:
                    item = self.shapes[name].read(item, flaws)
            except Misfit as problem:
                if argument is not None:
                    raise problem.under(f".{name}") from None
            else:
                (given if argument else later)[argument or name] = item
        flaws.dropped += len(data) - known
        record = self._build(self.kind, **given)
        computes = bool(later) and any(hasattr(record, hook) for hook in _AFTER_INIT)
        for name, item in later.items():
            # What the class computes itself is left to it, unless a task was sent something else.
            if not computes or (
                is_exact.get() and not has_data(getattr(record, name, None), data[name])
            ):
                object.__setattr__(record, name, item)
        return record

    def compare(self, sent: Any, got: Any) -> None:
        values, arrived = values_of(sent), values_of(got)
        if arrived is None:
            return ANY.compare(sent, got)
        if values is None:
            return self._compare_loose(sent, arrived)
        if plain_class(sent) is not plain_class(got):
            if isinstance(sent, self.kind):
                raise MixUp(
                    f"is of type {name_of(sent)}, but would arrive as its base class"
                    f" {name_of(got)}. Annotate it with its own class, or a union of the subclasses"
                )
            if lost := [name for name in values if name not in arrived]:
                raise MixUp(
                    f"is of type {name_of(sent)}, but would arrive as {name_of(got)}, without"
                    f" {', '.join(lost)}. Annotate it with its own class"
                )
        ignored = [field.name for field in self.fields if not field.is_compared]
        for name, item in values.items():
            try:
                if name not in ignored:
                    self._compare_field(name, item, arrived.get(name))
            except Problem as problem:
                if is_exact.get() or not self._is_intended(name, sent, got, problem):
                    raise

    def _is_intended(self, name: str, sent: Any, got: Any, problem: Problem) -> bool:
        """Whether the class itself changes the field, as a serializer or a timestamp does."""
        if is_model(self.kind):
            is_excluded = getattr(self.kind.model_fields.get(name), "exclude", False)
            # The model has written what only a type could bring back, so it is parsed JSON now.
            if is_excluded or isinstance(problem, Unwritable):
                return True
        if isinstance(problem, MixUp):
            return False
        item, arrived = getattr(sent, name), getattr(got, name, None)
        shape = self.shapes.get(name, ANY)
        try:
            if item is not None:
                shape.compare(item, shape.read(to_data(item, True), Flaws()))
        except Change:
            return False  # JSON changes it also outside of the class.
        except Problem:  # A model may know the type, such as `HttpUrl`.
            if not is_model(self.kind) or item.__class__ is not arrived.__class__:
                return False
        # Doubling or hashing a field once more on each trip is damage. Rounding it isn't, and
        # neither is a value that doesn't come from the JSON. This order allows for a coarse clock.
        further, again = (
            getattr(self.read(to_data(one, True), Flaws()), name, None) for one in (got, sent)
        )
        return is_same(arrived, further) or not is_same(arrived, again)

    def _compare_loose(self, sent: Any, arrived: Mapping[str, Any]) -> None:
        """The class may change what it is made from, so only what JSON loses counts."""
        pairs = sent.items() if isinstance(sent, Mapping) else ()
        for name, item in pairs:
            if name not in arrived:
                continue
            is_decoded = isinstance(arrived[name], bytes) and not is_model(self.kind)
            is_text = text_type_of(item.__class__) is not None and not isinstance(item, bytes)
            if is_decoded or not (is_plain(item) or is_text):
                self._compare_field(name, item, arrived[name])

    def _compare_field(self, name: str, sent: object, got: object) -> None:
        try:
            if sent is not got:
                if got is None or sent is None:
                    raise another_value()
                self.shapes.get(name, ANY).compare(sent, got)
        except Problem as problem:
            raise problem.under(f".{name}") from None

    def _build(self, build: Callable[..., Any], /, *args: Any, **kwargs: Any) -> Any:
        try:
            return build(*args, **kwargs)
        except (ValueError, TypeError) as error:
            raise self._misfit(error) from None

    def _misfit(self, error: Any) -> Misfit:
        """The messages of pydantic's and attrs's errors show the input."""
        if callable(getattr(error, "errors", None)):
            misfit = Misfit("")
            misfit.findings = [
                (_path(one["loc"]), _text(one)) for one in error.errors()[:_ERRORS_MAX]
            ]
            return misfit
        reason = name_of(error) if hasattr(self.kind, "__attrs_attrs__") else error
        return Misfit(f"is not a valid {self.kind.__name__}: {reason}")


_AFTER_INIT = ("__post_init__", "__attrs_post_init__")
_ERRORS_MAX = 5


def _path(steps: tuple[str | int, ...]) -> str:
    return "".join(f"[{step}]" if isinstance(step, int) else f".{step}" for step in steps)


def _text(error: Mapping[str, Any]) -> str:
    if error["type"] == "missing":
        return "is missing"
    return "is not valid: " + ("its tag is unknown" if "tag" in error["type"] else error["msg"])


class NamedRow(Record):
    """A named tuple, which is written as a list."""

    def read(self, data: Any, flaws: Flaws) -> Any:
        if type(data) is list:
            if len(data) > len(self.fields):
                raise Misfit(f"must have {len(self.fields)} items")
            data = dict(zip(self.kind._fields, data, strict=False))
        elif type(data) is not dict:
            raise must_be(list, data)
        else:
            flaws.defaulted += 1
        return super().read(data, flaws)

    def for_pydantic(self, data: Any, flaws: Flaws) -> Any:
        if type(data) is not list or len(data) != len(self.fields):
            return data
        pairs = zip(self.fields, data, strict=True)
        return [self.shapes[field.name].for_pydantic(item, flaws) for field, item in pairs]


class Model(Record):
    """A model of pydantic, which builds it."""

    @cached_property
    def _keys(self) -> dict[str, tuple[str, list[list[Any]]]]:
        """By the key that a field is written with: its name, and the paths where it is read."""
        config = getattr(self.kind, "model_config", {})
        keys = {}
        for name in self.shapes:
            info = self.kind.model_fields[name]
            alias = info.validation_alias if config.get("validate_by_alias", True) else None
            choices = getattr(alias, "choices", [alias or name])
            paths = [getattr(choice, "path", [choice]) for choice in choices]
            keys[info.serialization_alias or name] = name, paths
        return keys

    def read(self, data: Any, flaws: Flaws) -> Any:
        return self._build(
            self.kind.model_validate_json, json.dumps(self.for_pydantic(data, flaws))
        )

    def for_pydantic(self, data: Any, flaws: Flaws) -> Any:
        """Moves each field from where the model writes it to where it reads it."""
        if getattr(self.kind, "__pydantic_root_model__", False):
            return self.shapes["root"].for_pydantic(data, flaws)
        if type(data) is not dict:
            return data
        rest = {key: item for key, item in data.items() if key not in self._computed}
        moved: dict[str, Any] = {}
        for written, (name, paths) in self._keys.items():
            read = [path[0] for path in paths if path[0] in data and path[0] not in self._keys]
            if written in data and not read and [written] not in paths:
                item = self.shapes[name].for_pydantic(rest.pop(written, data[written]), flaws)
                _put(moved, min(paths, key=len), item)
            elif key := next((key for key in (*read, written, name) if key in rest), None):
                moved[key] = self.shapes[name].for_pydantic(rest.pop(key), flaws)
            else:
                flaws.defaulted += 1
        flaws.dropped += len(rest)
        return rest | moved

    @cached_property
    def _computed(self) -> set[str]:
        """They are written, but a model that forbids or keeps unknown keys mustn't get them."""
        if getattr(self.kind, "model_config", {}).get("extra") not in ("forbid", "allow"):
            return set()
        infos = self.kind.__pydantic_decorators__.computed_fields.items()
        return {one.info.alias or name for name, one in infos}


def _put(data: Any, path: list[Any], item: object) -> None:
    """A path may lead through objects and lists."""
    for step, following in zip(path, [*path[1:], None], strict=True):
        if isinstance(data, list):
            data += [None] * (max(step + 1, -step) - len(data))
        existing = data[step] if isinstance(data, list) else data.get(step)
        data[step] = (
            item if following is None else existing or ([] if type(following) is int else {})
        )
        data = data[step]

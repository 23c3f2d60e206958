"""What an annotation makes of JSON: single values, containers and unions."""

from __future__ import annotations

from collections import defaultdict, deque
from collections.abc import Callable, Iterable, Mapping, Sequence
from contextvars import ContextVar
from dataclasses import dataclass
from decimal import Decimal
from functools import cached_property
from itertools import repeat
from typing import Any

from .classes import values_of
from .parsing import Number, parse, with_plain_floats
from .problems import (
    Change,
    Misfit,
    MixUp,
    Problem,
    Untyped,
    Unwritable,
    another_factory,
    change,
    name_of,
)
from .sameness import is_plain, is_same, require_same
from .texts import TextType, text_type_of
from .writing import key_text, to_data

is_exact = ContextVar("orrery_is_exact", default=True)
"""False for a handler, whose values may become parsed JSON, or what their classes make of them."""


@dataclass(order=True, slots=True)
class Flaws:
    """How badly JSON fits. A union takes the choice with the fewest."""

    unchecked: int = 0
    dropped: int = 0
    defaulted: int = 0


class Shape:
    """The base is that of `Any`, and of classes that can't be built from JSON."""

    def __init__(self, kind: Any = object, parts: Callable[[], list[Shape]] = list) -> None:
        self.kind = kind
        self._find_parts = parts

    @cached_property
    def parts(self) -> list[Shape]:
        """Found at their first use, because a type may contain itself."""
        return self._find_parts()

    def read(self, data: Any, flaws: Flaws) -> Any:
        """Raises a `Misfit`."""
        return with_plain_floats(data)

    def compare(self, sent: Any, got: Any) -> None:
        """Raises a `Problem` unless `got` is `sent`, or is it as the annotation's own type."""
        is_instance = self.kind is not object and (
            self.kind in sent.__class__.__mro__ or values_of(sent) is not None
        )
        if is_exact.get() or is_instance or sent is None or isinstance(sent, str | int | float):
            require_same(sent, got)
        elif not is_same(sent, got):
            _require_same_json(sent, got)

    def for_pydantic(self, data: Any, flaws: Flaws) -> Any:
        """The JSON from which pydantic builds the value, as a part of a model."""
        return data


ANY = Shape()
_LISTS = (list, tuple, set, frozenset, deque)


def _require_same_json(sent: Any, got: Any) -> None:
    """A field without a type gets parsed JSON, but not a default in place of its value."""
    data = to_data(sent)
    if type(data) is not type(got) or (isinstance(data, list | dict) and len(data) != len(got)):
        raise change(sent, got)
    if is_plain(sent) and data != got:
        raise change(sent, got)


class Unresolved(Shape):
    """A field's annotation with a name that doesn't exist while the program runs."""

    def compare(self, sent: Any, got: Any) -> None:
        if not is_same(sent, got):
            raise Change(
                "has an annotation that can't be resolved, so it would arrive as parsed JSON."
                " Import its type at the top of the module, outside of TYPE_CHECKING"
            )


class Scalar(Shape):
    """`str`, `int`, `float`, `bool` or `None`."""

    def read(self, data: Any, flaws: Flaws) -> Any:
        if type(data) is self.kind or (self.kind is float and type(data) is int):
            return data
        if self.kind is float and isinstance(data, Number):
            return float(data)
        raise must_be(self.kind, data)

    def compare(self, sent: Any, got: Any) -> None:
        if isinstance(sent, (self.kind, bytes, bytearray)):
            require_same(sent, got)
        elif not is_same(sent, got):
            _require_same_json(sent, got)


def must_be(kind: type, data: object) -> Misfit:
    return Misfit(f"must be {kind.__name__.removesuffix('Type')}, not {name_of(data)}")


class Text(Shape):
    def __init__(self, text_type: TextType) -> None:
        super().__init__(text_type.kind)
        self.text_type = text_type

    def read(self, data: Any, flaws: Flaws) -> Any:
        try:
            return self.text_type.parse(data)
        except ValueError:
            raise Misfit(f"is not a valid {self.text_type.name}") from None

    def compare(self, sent: Any, got: Any) -> None:
        own = text_type_of(sent.__class__)
        if own is self.text_type:
            require_same(sent, got)
        elif isinstance(sent, bytes | bytearray) != isinstance(got, bytes | bytearray):
            raise change(sent, got)

    def for_pydantic(self, data: Any, flaws: Flaws) -> Any:
        return data.text if isinstance(data, Number) and self.text_type.name == "Decimal" else data


class Member(Shape):
    """An enum."""

    def read(self, data: Any, flaws: Flaws) -> Any:
        try:
            return self.kind(data)
        except ValueError, TypeError:
            # Its values may be tuples or dates.
            for member in self.kind:
                if has_data(member, data):
                    return member
        raise Misfit(f"is not a valid {self.kind.__name__}")

    def compare(self, sent: Any, got: Any) -> None:
        if isinstance(sent, self.kind) and sent != got:
            raise change(sent, got)


def has_data(value: object, data: object) -> bool:
    try:
        return bool(to_data(value, True) == data)
    except Unwritable:
        return False


class OneOf(Shape):
    """A `Literal`."""

    def __init__(self, options: Sequence[object]) -> None:
        super().__init__()
        self._options = options

    def read(self, data: Any, flaws: Flaws) -> Any:
        equal = [option for option in self._options if has_data(option, data)]
        if not equal:
            raise Misfit(f"must be one of {', '.join(map(repr, self._options))}")
        return next((option for option in equal if type(option) is type(data)), equal[0])

    def compare(self, sent: Any, got: Any) -> None:
        if any(type(option) is type(sent) and option == sent for option in self._options):
            require_same(sent, got)


class Items(Shape):
    """A list, set, deque or tuple of any length."""

    def read(self, data: Any, flaws: Flaws) -> Any:
        if self.kind is Iterable and type(data) is not list:
            return ANY.read(data, flaws)
        if type(data) is not list:
            raise must_be(list, data)
        items: list[Any] = []
        shapes = self.shapes(len(data))
        try:
            for shape, item in zip(shapes, data, strict=False):
                items.append(shape.read(item, flaws))
        except Misfit as problem:
            raise problem.under(f"[{len(items)}]") from None
        try:
            return items if self.kind in (list, Iterable) else self.kind(items)
        except TypeError:
            raise Untyped("has items that can't be in a set. Annotate their type") from None

    def compare(self, sent: Any, got: Any) -> None:
        if not isinstance(sent, _LISTS) or not isinstance(got, _LISTS):
            return ANY.compare(sent, got)
        if isinstance(sent, set | frozenset) or isinstance(got, set | frozenset):
            return self._compare_unordered(list(sent), got, isinstance(sent, set | frozenset))
        sent, got = list(sent), list(got)
        if len(sent) != len(got):
            raise change(sent, got)
        for at, (shape, *pair) in enumerate(zip(self.shapes(len(got)), sent, got, strict=False)):
            try:
                shape.compare(*pair)
            except Problem as problem:
                raise problem.under(f"[{at}]") from None

    def for_pydantic(self, data: Any, flaws: Flaws) -> Any:
        if type(data) is not list:
            return data
        pairs = zip(self.shapes(len(data)), data, strict=False)
        return [shape.for_pydantic(item, flaws) for shape, item in pairs]

    def shapes(self, count: int) -> Iterable[Shape]:
        return repeat(self.parts[0])

    def _compare_unordered(self, sent: list[Any], got: Any, is_set: bool) -> None:
        if is_set and is_same(set(sent), got):
            return
        if is_set and len(sent) != len(got):
            raise Change("would arrive with another number of items")
        for shape, item in zip(self.shapes(len(sent)), sent, strict=False):
            try:
                shape.compare(item, shape.read(to_data(item, True), Flaws()))
            except Problem as problem:
                raise problem.under("[…]") from None


class Row(Items):
    """A tuple with a type for each place."""

    def shapes(self, count: int) -> Iterable[Shape]:
        if count != len(self.parts):
            raise Misfit(f"must have {len(self.parts)} items")
        return self.parts


class Entries(Shape):
    """A dict, or another mapping."""

    def read(self, data: Any, flaws: Flaws) -> Any:
        if type(data) is not dict:
            raise must_be(dict, data)
        keys, values = self.parts
        has_text_keys = keys.kind is str or keys is ANY
        if has_text_keys and values is ANY and self.kind is dict:
            return with_plain_floats(data)
        entries = {}
        for text, item in data.items():
            key = text if has_text_keys else self._key(text, flaws)
            if key in entries:
                raise Misfit("has two keys that are read as the same")
            try:
                entries[key] = values.read(item, flaws)
            except Misfit as problem:
                raise problem.under(f".{text}") from None
        if self.kind is defaultdict:
            has_factory = values.kind in (list, set, dict, int, float, str)
            return defaultdict(values.kind if has_factory else None, entries)
        return entries if self.kind is dict else self.kind(entries)

    def compare(self, sent: Any, got: Any) -> None:
        if not isinstance(sent, Mapping) or not isinstance(got, Mapping):
            return ANY.compare(sent, got)
        if len(sent) != len(got):
            raise change(sent, got)
        if hasattr(sent, "getlist") and is_exact.get():
            return require_same(sent, got)
        if (
            isinstance(sent, defaultdict)
            and isinstance(got, defaultdict)
            and sent.default_factory is not got.default_factory
            and is_exact.get()
        ):
            raise another_factory()
        keys, values = self.parts
        for (key, item), (got_key, got_item) in zip(sent.items(), got.items(), strict=True):
            try:
                is_text = keys.kind is str or (keys is ANY and not is_exact.get())
                if not is_text or got_key != key_text(key, is_typed=False):
                    keys.compare(key, got_key)
            except Problem as problem:
                raise problem.under("'s key") from None
            try:
                values.compare(item, got_item)
            except Problem as problem:
                raise problem.under(f".{key_text(key)}") from None

    def for_pydantic(self, data: Any, flaws: Flaws) -> Any:
        if type(data) is not dict:
            return data
        return {key: self.parts[1].for_pydantic(item, flaws) for key, item in data.items()}

    def _key(self, text: str, flaws: Flaws) -> Any:
        try:
            return self.parts[0].read(text, flaws)
        except Misfit as problem:
            try:
                data = int(text) if text.removeprefix("-").isdecimal() else parse(text)
                if not isinstance(data, str | list | dict):
                    return self.parts[0].read(data, flaws)
            except ValueError, Misfit:
                pass
            raise problem.under("'s key") from None


class Choice(Shape):
    """A union."""

    @cached_property
    def _choices(self) -> list[Shape]:
        """Without `None`. A date also reads as a `datetime`, and most text as a path."""
        choices = [part for part in self.parts if part.kind is not type(None)]
        return sorted(choices, key=lambda choice: self._rank(choice, choices))

    def read(self, data: Any, flaws: Flaws) -> Any:
        if data is None and len(self._choices) < len(self.parts):
            return None
        if len(self._choices) == 1:
            return self._choices[0].read(data, flaws)
        own, value, _ = self._choose(data)
        flaws.unchecked += own.unchecked
        flaws.dropped += own.dropped
        flaws.defaulted += own.defaulted
        return value

    def compare(self, sent: Any, got: Any) -> None:
        if sent is None:
            return require_same(sent, got)
        if len(self._choices) == 1 and got is not None:
            return self._choices[0].compare(sent, got)
        if is_same(sent, got):
            return
        if got is None or (type(sent) is type(got) and _is_single(sent)):
            raise change(sent, got)
        if not is_exact.get() and _is_other_form(sent, got):
            return
        data = to_data(sent, True)
        is_named = any(choice.kind is sent.__class__ for choice in self._choices)
        is_other_class = is_named and sent.__class__ is not got.__class__
        if is_other_class or any(_gives(choice, data, sent) for choice in self._choices):
            raise _ambiguous(sent, got)
        own = [choice for choice in self._choices if choice.kind is got.__class__]
        (own[0] if len(own) == 1 else self._choose(data)[2]).compare(sent, got)

    def for_pydantic(self, data: Any, flaws: Flaws) -> Any:
        options = []
        for choice in self._choices:
            own = Flaws()
            try:
                changed = choice.for_pydantic(data, own)
            except Misfit:
                continue
            options.append((own, changed is data, changed))
        if isinstance(data, list | dict):
            options = [option for option in options if not option[1]]
        return min(options, key=lambda option: option[:2])[2] if options else data

    def _choose(self, data: Any) -> tuple[Flaws, Any, Shape]:
        best: tuple[Flaws, Any, Shape] | None = None
        misfit = Misfit("")
        misfit.findings = []
        for choice in self._choices:
            # Otherwise one unknown field would make a dict of `Order | dict`.
            if best is not None and not best[0].unchecked and _takes_any_object(choice):
                continue
            own = Flaws()
            try:
                value = choice.read(data, own)
            except Misfit as problem:
                misfit.findings += problem.findings
                continue
            if own == _NO_FLAWS:
                return own, value, choice
            if best is None or own < best[0]:
                best = own, value, choice
        if best is None:
            raise misfit
        return best

    @staticmethod
    def _rank(choice: Shape, choices: list[Shape]) -> int:
        if isinstance(choice, Text):
            names = [one.text_type.name for one in choices if isinstance(one, Text)]
            is_date = choice.text_type.name == "date" and "datetime" in names
            return -1 if is_date else int(choice.text_type.needs_type)
        return 2 if type(choice) is Shape else 0


_NO_FLAWS = Flaws()


def _takes_any_object(shape: Shape) -> bool:
    return type(shape) is Shape or (isinstance(shape, Entries) and shape.parts[1] is ANY)


def _gives(shape: Shape, data: Any, value: object) -> bool:
    try:
        return type(shape) is not Shape and is_same(value, shape.read(data, Flaws()))
    except Misfit:
        return False


def _is_single(value: Any) -> bool:
    return isinstance(value, str | int | float) or text_type_of(value.__class__) is not None


def _is_other_form(sent: object, got: object) -> bool:
    """Plain JSON that is read as a type, such as the text of a `UUID`, and loses nothing by it."""
    if isinstance(got, Decimal | float) and type(sent) in (int, float):
        return Decimal(str(sent)) == Decimal(str(got))
    try:
        return is_plain(sent) and is_same(sent, to_data(got))
    except Unwritable:
        return False


def _ambiguous(sent: object, got: object) -> Change:
    return MixUp(
        f"is of type {name_of(sent)}, but would arrive as another choice of its union"
        f" ({name_of(got)}), which has the same JSON. Annotate it with one type, or give each"
        ' class a field such as kind: Literal["refund"]'
    )

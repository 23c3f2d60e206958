"""Finds the `Shape` of an annotation."""

from __future__ import annotations

import collections
import inspect
import sys
import types
import typing
from annotationlib import Format, get_annotations
from collections import abc
from collections.abc import Callable
from dataclasses import dataclass, replace
from enum import Enum
from functools import lru_cache
from typing import Any

from .classes import fields_of, is_model
from .records import Keys, Model, NamedRow, Record
from .shapes import ANY, Choice, Entries, Items, Member, OneOf, Row, Scalar, Shape, Text, Unresolved
from .texts import text_type_of

_WRAPPERS = ("Annotated", "Final", "Required", "NotRequired", "ReadOnly")
_ITEMS: dict[Any, Any] = {
    **{kind: kind for kind in (list, set, frozenset, collections.deque)},
    **dict.fromkeys([abc.Sequence, abc.MutableSequence], list),
    **dict.fromkeys([abc.Set, abc.MutableSet], set),
    **dict.fromkeys([abc.Iterable, abc.Collection], abc.Iterable),
}
_ENTRIES: dict[Any, Any] = {
    **dict.fromkeys([dict, abc.Mapping, abc.MutableMapping], dict),
    **{one: one for one in (collections.OrderedDict, collections.defaultdict, collections.Counter)},
}


@dataclass(frozen=True)
class _Scope:
    """Where an annotation was written, and what its type variables stand for."""

    owner: Any = None
    bindings: tuple[tuple[Any, Shape], ...] = ()

    def evaluate(self, reference: Any) -> Any:
        """Raises whatever the annotation's text does."""
        owner = self.owner
        if getattr(reference, "__cell__", None):
            return reference.evaluate()
        module = getattr(reference, "__forward_module__", None) or getattr(owner, "__module__", "")
        names = getattr(owner, "__globals__", None) or getattr(
            sys.modules.get(module), "__dict__", {}
        )
        inner = {}
        if isinstance(owner, type):
            inner = {name: one for name, one in vars(owner).items() if isinstance(one, type)}
            inner[owner.__name__] = owner
        parameters = {one.__name__: one for one in getattr(owner, "__type_params__", ())}
        text = getattr(reference, "__forward_arg__", reference)
        return eval(text, inner, collections.ChainMap(parameters, names))


def signature_of(function: Callable[..., Any], *, follow_wrapped: bool = True) -> inspect.Signature:
    """Works also if an annotation's name is imported only for type checkers."""
    return inspect.signature(
        function, follow_wrapped=follow_wrapped, annotation_format=Format.FORWARDREF
    )


def annotations_of(owner: Callable[..., Any]) -> dict[str, Any]:
    """Those of a function, or a class's own. A name that isn't defined becomes a `ForwardRef`."""
    return get_annotations(owner, format=Format.FORWARDREF)


def shape_of(annotation: Any) -> Shape:
    return _shape(annotation, _Scope())


def shape_in(function: Callable[..., Any], name: str) -> Shape:
    """The shape of a parameter, or of `return`. Other annotations may not be resolvable."""
    signature = signature_of(function)
    is_result = name == "return"
    annotation = signature.return_annotation if is_result else signature.parameters[name].annotation
    if annotation is signature.empty:
        return ANY
    owner = inspect.unwrap(getattr(function, "func", function))
    return _build(annotation, _Scope(owner if inspect.isroutine(owner) else type(owner)))


def _shape(annotation: Any, scope: _Scope) -> Shape:
    """Gives the same shape again, so that a type which contains itself has a finite one."""
    try:
        hash(annotation)
    except TypeError:
        return _build(annotation, scope)
    is_class = isinstance(annotation, type) and typing.get_origin(annotation) is None
    # Unions in another order are equal, but read differently.
    return _cached(annotation, repr(annotation), _Scope() if is_class else scope)


@lru_cache(4096)
def _cached(annotation: Any, _text: str, scope: _Scope) -> Shape:
    return _build(annotation, scope)


def _build(annotation: Any, scope: _Scope) -> Shape:
    if isinstance(annotation, str | typing.ForwardRef):
        try:
            return _shape(scope.evaluate(annotation), scope)
        except NameError, AttributeError, TypeError, SyntaxError:
            return Unresolved() if isinstance(scope.owner, type) else ANY
    if isinstance(annotation, typing.TypeVar):
        bound = dict(scope.bindings).get(annotation)
        return bound or _shape(annotation.__bound__ or Any, _Scope(annotation))
    if hasattr(annotation, "__supertype__"):
        return _shape(annotation.__supertype__, replace(scope, owner=annotation))
    origin, arguments = typing.get_origin(annotation), typing.get_args(annotation)
    kind: Any = types.NoneType if annotation is None else origin or annotation
    name = getattr(kind, "__name__", "") if "typing" in getattr(kind, "__module__", "") else ""

    def parts(count: int = 0) -> list[Shape]:
        found = [_shape(one, scope) for one in arguments if one is not ...]
        return found + [ANY] * (count - len(found))

    if type(kind).__name__ == "TypeAliasType":
        try:
            return _shape(kind.__value__, _Scope(kind, _bind(kind.__type_params__, parts())))
        except NameError:
            return ANY
    if name in _WRAPPERS and arguments:
        return _shape(arguments[0], scope)
    if name == "Literal":
        return OneOf(arguments)
    if origin is typing.Union:
        return Choice(object, parts)
    if kind is Any or kind is object or not isinstance(kind, type):
        return ANY
    if kind is tuple and arguments and arguments[-1] is not ... and arguments != ((),):
        return Row(tuple, parts)
    if kind is tuple or kind in _ITEMS:
        return Items(_ITEMS.get(kind, tuple), lambda: parts(1))
    if kind in _ENTRIES:
        return Entries(_ENTRIES[kind], lambda: parts(2))
    return _of_class(kind, parts)


def _of_class(kind: Any, arguments: Callable[[], list[Shape]]) -> Shape:
    if kind in (str, int, float, bool, types.NoneType):
        return Scalar(kind)
    if issubclass(kind, Enum):
        return Member(kind)
    if (text_type := text_type_of(kind)) is not None:
        return Text(text_type)
    if is_model(kind):
        return Model(kind, lambda: _model_shapes(kind))
    if issubclass(kind, dict) and hasattr(kind, "__required_keys__"):
        return Keys(kind, lambda: _field_shapes(kind, arguments()))
    if (fields := fields_of(kind)) is None:
        return Shape(kind)

    def shapes() -> dict[str, Shape]:
        found = _field_shapes(kind, arguments())
        return {field.name: found.get(field.name, ANY) for field in fields}

    return (NamedRow if issubclass(kind, tuple) else Record)(kind, shapes)


def _bind(variables: Any, shapes: list[Shape]) -> tuple[tuple[Any, Shape], ...]:
    return tuple(zip(variables, shapes, strict=False))


def _field_shapes(kind: Any, arguments: list[Shape]) -> dict[str, Shape]:
    """Each class that declares a field has its own module and its own type variables."""
    scopes: dict[Any, _Scope] = {}

    def visit(one: Any, given: list[Shape]) -> None:
        scope = scopes[one] = _Scope(one, _bind(getattr(one, "__parameters__", ()), given))
        for base in (*vars(one).get("__orig_bases__", ()), *one.__bases__):
            origin = typing.get_origin(base) or base
            if isinstance(origin, type) and origin not in scopes and is_users(origin):
                visit(origin, [_shape(argument, scope) for argument in typing.get_args(base)])

    def is_users(one: type) -> bool:
        return one.__module__ not in ("builtins", "typing")

    visit(kind, arguments)
    # A TypedDict has the keys of its bases as its own.
    is_merged = issubclass(kind, dict)
    shapes = {}
    for owner in scopes if is_merged else reversed(kind.__mro__):
        if owner in scopes:
            for name, annotation in annotations_of(owner).items():
                shapes[name] = _shape(annotation, scopes[owner])
    return shapes


def _model_shapes(kind: Any) -> dict[str, Shape]:
    if not getattr(kind, "__pydantic_complete__", True):
        kind.model_rebuild(raise_errors=False)
    infos = getattr(kind, "model_fields", {}).items()
    return {name: _shape(info.annotation, _Scope(kind)) for name, info in infos}

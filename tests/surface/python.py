"""Prints the shape of the package `orrery` as JSON. shape.ts describes the form."""

import ast
import inspect
import json
import re
import sys
import textwrap
import typing
from collections.abc import Callable
from inspect import Parameter
from logging import Handler

import orrery
import orrery.testing

Shape = str | dict[str, "Shape"]

# Methods with underscores that users call through `with`, `for`, `await` and `()`.
PROTOCOLS = re.compile(r"__(a?enter|a?exit|a?iter|await|call|len)__")
# Only the library makes instances of its other classes.
MADE_BY_USERS = (
    BaseException,
    Handler,
    orrery.AsyncClient,
    orrery.Client,
    orrery.Worker,
    orrery.testing.TestNode,
)


def optional(shape: Shape) -> Shape:
    if isinstance(shape, str):
        return f"{shape} | nothing"
    return {**shape, "": f"{shape.get('', 'object')} | nothing"}


def read_type(annotation: object) -> Shape:
    """The keys of a TypedDict, or the values of a Literal. Other types aren't followed."""
    if typing.get_origin(annotation) is typing.Literal:
        return " | ".join(json.dumps(value) for value in typing.get_args(annotation))
    if not typing.is_typeddict(annotation):
        return "value"
    required = vars(annotation)["__required_keys__"]
    return {
        key: read_type(hint) if key in required else optional(read_type(hint))
        for key, hint in typing.get_type_hints(annotation).items()
    }


def read_function(function: Callable[..., object]) -> dict[str, Shape]:
    """An argument appears under its position and under its name, as far as it has them."""
    parts: dict[str, Shape] = {"": "async" if inspect.iscoroutinefunction(function) else "function"}
    arguments = inspect.signature(function).parameters.values()
    for position, argument in enumerate([one for one in arguments if one.name != "self"], 1):
        if argument.kind is Parameter.VAR_KEYWORD:
            parts.update(read_keywords(function, str(argument.annotation)))
            continue
        if argument.kind is Parameter.VAR_POSITIONAL:
            parts["(*)"] = optional("value")
            continue
        forms = [] if argument.kind is Parameter.POSITIONAL_ONLY else ["by name"]
        if argument.kind is not Parameter.KEYWORD_ONLY:
            forms.append(f"at position {position}")
        if argument.default is not Parameter.empty:
            forms.append("nothing")
        parts[f"({argument.name})"] = " | ".join(forms)
    return parts


def read_keywords(function: Callable[..., object], annotation: str) -> dict[str, Shape]:
    """The arguments of `**options: Unpack[Options]`."""
    unpacked = re.search(r"Unpack\[(\w+)\]", annotation)
    if unpacked is None:
        return {"(**)": optional("value")}
    keys = read_type(vars(sys.modules[function.__module__])[unpacked[1]])
    assert isinstance(keys, dict)
    return {f"({key})": shape for key, shape in keys.items()}


def attributes_of(cls: type) -> set[str]:
    """The names that its annotations declare, and those that its methods assign to `self`."""
    tree = ast.parse(textwrap.dedent(inspect.getsource(cls)))
    assigned = {
        node.attr
        for node in ast.walk(tree)
        if isinstance(node, ast.Attribute)
        and isinstance(node.ctx, ast.Store)
        and ast.unparse(node.value) == "self"
    }
    return assigned | set(inspect.get_annotations(cls))


def read_class(cls: type) -> Shape:
    parts: dict[str, Shape] = {"": "class"}
    for base in reversed(cls.__mro__):
        if base is not cls and (base.__name__ in orrery.__all__ or base.__module__ == "builtins"):
            parts[f"is {base.__name__}"] = "base"
        if not base.__module__.startswith("orrery"):
            continue
        parts.update({name: "value" for name in attributes_of(base) if not name.startswith("_")})
        for name, member in vars(base).items():
            is_constructor = name == "__init__" and issubclass(cls, MADE_BY_USERS)
            if is_constructor or PROTOCOLS.fullmatch(name) or not name.startswith("_"):
                function = getattr(member, "__func__", member)
                parts[name] = read_function(function) if inspect.isfunction(function) else "value"
    return parts


def read_export(value: object) -> Shape:
    if typing.is_typeddict(value):
        return {"": "options", "(keys)": read_type(value)}
    if inspect.isclass(value):
        return read_class(value)
    return read_function(value) if inspect.isfunction(value) else read_type(value)


exports = {name: read_export(getattr(orrery, name)) for name in orrery.__all__}
exports["testing"] = {
    name: read_export(getattr(orrery.testing, name)) for name in orrery.testing.__all__
}
print(json.dumps(exports, sort_keys=True))

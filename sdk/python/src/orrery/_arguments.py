"""Turns the arguments of a task into a payload, and back."""

import inspect
from collections.abc import Callable, Mapping, Sequence
from typing import Any


class Arguments:
    def __init__(self, function: Callable[..., Any]) -> None:
        self._signature = inspect.signature(function)

    def payload(self, args: Sequence[object], kwargs: Mapping[str, object]) -> dict[str, Any]:
        """The arguments by the names of their parameters."""
        return dict(self._signature.bind(*args, **kwargs).arguments)

    def read(self, payload: object) -> tuple[tuple[Any, ...], dict[str, Any]]:
        """The arguments of a parsed payload. Raises `ValueError` if they don't fit."""
        if not isinstance(payload, dict | None):
            raise ValueError("the payload must be an object of the task's arguments")
        bound = self._signature.bind_partial()
        bound.arguments.update(payload or {})
        bound.apply_defaults()
        return bound.args, bound.kwargs

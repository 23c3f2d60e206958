"""Handlers that declare `collect`: they are submitted items, and always get a list."""

from __future__ import annotations

import copy
import functools
from collections.abc import Callable, Mapping
from typing import Any, TypeVar, cast

from .definition import Handler

Item = TypeVar("Item")
R = TypeVar("R")

_OPTIONAL = frozenset({"size", "require_key"})


class CollectingHandler(Handler[Item, R]):
    """A handler whose function takes a `list[Item]`. It is submitted with one `Item`."""

    def __init__(
        self, function: Callable[..., Any], name: str | None, declared: Mapping[str, Any]
    ) -> None:
        super().__init__(function, name, declared)
        rule = declared["collect"]
        if not isinstance(rule, Mapping) or rule.keys() - _OPTIONAL != {"wait"}:
            raise ValueError(
                f'{self.name}: collect must have a wait, and may have a size, as in {{"wait": "5m",'
                f' "size": 100}}, but is {rule!r}. A key is given with each item, and'
                ' "require_key": True refuses items without one'
            )

    @functools.cached_property
    def whole_list(self) -> Handler[list[Item], R]:
        """The same handler for a payload that is a whole list, as with `collect=False`."""
        same = copy.copy(self)
        same._whole_list_of = self
        return cast("Handler[list[Item], R]", same)

    def _announced(self, timezone: str | None) -> dict[str, Any]:
        self._item_shape()  # A wrong annotation stops the worker's start, and fails no job.
        return super()._announced(timezone)


def with_list(handler: Handler[Any, Any], data: Mapping[str, Any]) -> Mapping[str, Any]:
    """An attempt's data for this handler. A job that wasn't collected is a list of one."""
    if "collect" not in handler.declaration or data.get("isList"):
        return data
    return {**data, "payload": f"[{data['payload']}]", "isList": True}

"""A handler's function and declaration, and how its payloads and results are read and written."""

from __future__ import annotations

import contextlib
import functools
import inspect
import logging
import re
import typing
import weakref
from collections.abc import Callable, Iterable, Mapping, Sequence
from datetime import datetime
from typing import Any, Generic, TypeVar

from .._errors import UnsendableError
from .._protocol.options import JobDefaults, for_api
from .._protocol.task_results import read_any_result
from .._protocol.task_settings import checked_choice, task_settings
from .._values.annotations import shape_in, signature_of
from .._values.crossing import for_handler, read, why_refused, write
from .._values.durations import milliseconds
from .._values.problems import Change, Problem
from .._values.records import Record
from .._values.sets import in_stable_order
from .._values.shapes import ANY, Items, Shape
from .hooks import Hooks
from .other_options import ADVICE

logger = logging.getLogger("orrery")

P = TypeVar("P")
R = TypeVar("R")

Schedules = Mapping[str, Any] | Sequence[Mapping[str, Any]]

_WARNINGS_MAX = 20
"""Steps that are named after their items make ever new topics."""


class Handler(Generic[P, R]):
    """A function that runs jobs with a payload `P` and a result `R`. Made by `handler`."""

    _is_task = False
    _is_left_out = False
    """`discover` has left this task out, and its caller may not know."""
    _hooks: Hooks | None = None
    """For its own jobs, after the worker's."""
    _whole_list_of: Handler[Any, Any] | None = None
    """Set if this is that handler's `whole_list`."""

    def __init__(
        self, function: Callable[..., Any], name: str | None, declared: Mapping[str, Any]
    ) -> None:
        self.__doc__ = function.__doc__
        self.function = function
        """The undecorated function."""
        self.name: str = name or function.__name__
        self.queue: str | None = declared.get("queue")
        self.is_async = inspect.iscoroutinefunction(function)
        self.grace_seconds = milliseconds(declared.get("grace", "5s"), "grace") / 1000
        if isinstance(declared.get("expires"), datetime):
            raise ValueError(f"{self.name}: expires is for all its jobs, so give it a duration")
        self.declaration = for_api({"name": self.name, **declared})
        self._delivery: str | None = self.declaration.pop("delivery", None)
        self._has_retries = allows_retries(declared.get("retry"))
        if self._delivery is not None:
            checked_choice("delivery", self._delivery)
        if self._delivery == "at-most-once" and self._has_retries:
            raise ValueError(f"{self.name} is at-most-once, so it is never retried: remove retry")
        self._warned_about: set[str] = set()
        self._read_signature()

    def __repr__(self) -> str:
        return f"<Handler {self.name}>"

    def run(self, ctx: Any, payload: P) -> Any:
        """Calls the function with what `read_payload` returned."""
        return self.function(ctx, payload)

    def listed_names(self, error: BaseException) -> list[str]:
        """The names of its rule `on` that an error matches, whatever its class."""
        return []

    def read_payload(self, value: object) -> P:
        """Parsed JSON as the type of the function's second parameter."""
        try:
            payload = for_handler(read, value, self._payload_shape, "payload")
        except ValueError:
            if value is not None:
                raise
            return typing.cast(P, self._omitted_payload())
        return typing.cast(P, payload if payload is value else in_stable_order(payload))

    def read_result(self, value: object) -> R:
        """Parsed JSON as the function's return type."""
        return typing.cast(R, for_handler(read_any_result, value, self._result_shape))

    def _is_first_warning(self, topic: str) -> bool:
        """True once in a process, so that a warning isn't repeated for every job."""
        is_first = topic not in self._warned_about and len(self._warned_about) < _WARNINGS_MAX
        if is_first:
            self._warned_about.add(topic)
        return is_first

    def _delivery_for(self, retry: object = None) -> str | None:
        """That of a job with these retry rules of its own. `None`: the node's default."""
        if self._delivery is None and self._is_task and task_settings.delivery == "at-most-once":
            if self._has_retries:
                return None
            return "at-least-once" if allows_retries(retry) else "at-most-once"
        return self._delivery

    def _announced(self, timezone: str | None) -> dict[str, Any]:
        """Its declaration for a worker whose schedules have this time zone by default."""

        def completed(one: Mapping[str, Any]) -> dict[str, Any]:
            zone = timezone if "cron" in one or "rrule" in one else None
            delivery = self._delivery_for(one.get("retry"))
            return {**declared_of(timezone=zone, delivery=delivery), **one}

        declaration = self.declaration | declared_of(delivery=self._delivery_for())
        schedule = declaration.get("schedule")
        if isinstance(schedule, Mapping):
            return {**declaration, "schedule": completed(schedule)}
        if isinstance(schedule, list):
            return {**declaration, "schedule": [completed(one) for one in schedule]}
        return declaration

    def _write_payload(self, payload: object, what: str) -> object:
        """Raises an `UnsendableError` unless `read_payload` would give it back."""
        try:
            return for_handler(write, payload, self._payload_shape)
        except Problem as problem:
            if payload is None:
                with contextlib.suppress(ValueError):
                    self._omitted_payload()
                    return None
            raise UnsendableError(why_refused(problem, what, "payload")) from None

    def _write_item(self, item: object, what: str) -> object:
        """As `_write_payload`, for one item of the function's list."""
        try:
            return for_handler(write, item, self._item_shape())
        except Problem as problem:
            why = why_refused(problem, f"{what}, which is one item of a list,", "item")
            raise UnsendableError(why) from None

    def _item_shape(self) -> Shape:
        if (shape := self._payload_shape) is not ANY and type(shape) is not Items:
            raise TypeError(
                f"with collect, the handler {self.name} gets a list of items: annotate its"
                f" parameter {self._payload.name} as list[…]"
            )
        return ANY if shape is ANY else shape.parts[0]

    def _payload_of_one(self, value: object) -> object:
        """The payload that gives the function this one value. May raise `ValueError`."""
        return value

    def _write_result(self, result: object) -> object:
        """The work is done, so an annotation never fails the job."""
        try:
            return for_handler(write, result, self._result_shape)
        except Change as change:
            if self._is_first_warning("result"):
                reason = why_refused(change, "its result", "result")
                logger.warning("The handler %s has completed, but %s", self.name, reason)
        except Exception:
            pass  # Whoever reads the result by its type gets the error.
        return result

    def _omitted_payload(self) -> object:
        """The parameter's default, or a class whose fields all have theirs."""
        if self._payload.default is not self._payload.empty:
            return self._payload.default
        shape = self._payload_shape
        return in_stable_order(read({} if isinstance(shape, Record) else None, shape, "payload"))

    def _read_signature(self) -> None:
        signature = signature_of(self.function)
        try:
            signature.bind(None, None)
        except TypeError:
            raise TypeError(f"the handler {self.name} must take (ctx, payload)") from None
        self._payload = list(signature.parameters.values())[:2][-1]

    @functools.cached_property
    def _payload_shape(self) -> Shape:
        return shape_in(self.function, self._payload.name)

    @functools.cached_property
    def _result_shape(self) -> Shape:
        return shape_in(self.function, "return")


tasks: weakref.WeakKeyDictionary[Handler[Any, Any], None] = weakref.WeakKeyDictionary()


def declared_tasks() -> list[Handler[Any, Any]]:
    """All tasks of this process, wherever they are defined."""
    return list(tasks)


def note_task(task: Handler[Any, Any]) -> None:
    tasks[task] = None


def allows_retries(retry: object) -> bool:
    if not isinstance(retry, Mapping) or (retry.get("inherit") and "attempts" not in retry):
        return False
    return retry.get("attempts") != 1


def declared_of(**arguments: object) -> dict[str, Any]:
    """The arguments that a decorator was given."""
    return {key: value for key, value in arguments.items() if value is not None}


def failure_handler_name(on_failure: object) -> str | None:
    name = on_failure.name if isinstance(on_failure, Handler) else on_failure
    if name is None or isinstance(name, str):
        return name
    raise TypeError(
        "on_failure must be a handler or its name, because it runs as a job of its own: "
        "decorate the function with @orrery.handler"
    )


def checked_defaults(defaults: JobDefaults, decorator: str) -> JobDefaults:
    if unknown := defaults.keys() - JobDefaults.__annotations__.keys():
        first = f"{decorator}() got an unexpected keyword argument {min(unknown)!r}"
        advice = [f"  {one}: {text}" for one in sorted(unknown) if (text := instead_of(one))]
        raise TypeError("\n".join([first, *advice]))
    return defaults


def instead_of(option: str) -> str | None:
    """A sentence about an option of another system; `None` if it is of none that we know."""
    plain = option.lower().replace("_", "")
    advice = next((advice for theirs, advice in ADVICE if re.search(theirs, plain)), None)
    return advice if advice is None or advice.endswith("?") else f"{advice}."


def by_name(handlers: Iterable[Handler[Any, Any]]) -> dict[str, Handler[Any, Any]]:
    named: dict[str, Handler[Any, Any]] = {}
    for one in handlers:
        if not isinstance(one, Handler):
            raise TypeError(f"{one!r} is not a handler: decorate it with @orrery.task")
        one = one._whole_list_of or one
        if named.setdefault(one.name, one) is not one:
            raise ValueError(f"two handlers are named {one.name}")
    return named

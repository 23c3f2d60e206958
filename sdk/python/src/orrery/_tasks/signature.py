"""A call of a task that has yet to be submitted, and may still lack arguments."""

from __future__ import annotations

import operator
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any, Protocol, Self, TypeVar, Unpack, cast, overload

from .._client.default_client import default_client
from .arguments import ArgumentError, Arguments
from .canvas import Canvas, Chain, Place, add_job, is_chord_body, options_at
from .celery_nesting import follows_celery
from .celery_options import SignatureOptions, from_celery, listed_args, without_links
from .celery_results import AsyncResult
from .compression import compressed
from .flow_plan import FlowPlan, Output
from .inputs import ERROR_ARGUMENTS, with_input
from .submissions import TaskCall, announced_alone, warn_in_replay

if TYPE_CHECKING:
    # It passes for a `NewJob`, from which no class can be derived.
    _Job: Any
else:
    _Job = dict

R = TypeVar("R")
U = TypeVar("U")


class _Task(Protocol):
    name: str
    function: Any
    _arguments: Arguments


@dataclass(frozen=True)
class Incomplete:
    """In place of the payload of a signature that lacks arguments. Submitting it raises."""

    call: TaskCall
    reason: str = field(repr=False)


class Signature(Canvas[AsyncResult[R]], _Job):  # type: ignore[misc]
    """Made by `task.s` and `task.si`. It is also the dict of its job, for `submit_many`."""

    def __init__(
        self, task: _Task, call: TaskCall, options: Mapping[str, Any], immutable: bool
    ) -> None:
        self._task = task
        self._handler = call.task
        self.task = self.name = task.name
        self.args = tuple(call.args)
        self.kwargs = dict(call.kwargs)
        self.options = {}
        self.immutable = immutable
        """It takes no further arguments, and no result."""
        self._translated: tuple[str, ...] = ()
        """The fields of the dict that come from `options`."""
        dict.__init__(cast(Any, self), options, name=task)
        self._write_payload()

    if not TYPE_CHECKING:  # Whoever reads the dict gets the present `args` and `kwargs`.

        def __getitem__(self, name: str) -> Any:
            return dict.__getitem__(self._updated(), name)

        def __iter__(self) -> Iterator[str]:
            """With this, `{**signature}` calls `__getitem__` too."""
            return dict.__iter__(self)

        def get(self, name: str, default: Any = None) -> Any:
            return dict.get(self._updated(), name, default)

        def items(self) -> Any:
            return dict.items(self._updated())

    def __call__(self, /, *args: Any, **kwargs: Any) -> R:
        """Calls the function here and now."""
        _, all_args, all_kwargs = self._call_with(args, kwargs)
        return cast(R, self._task.function(*all_args, **all_kwargs))

    @overload  # type: ignore[override]
    def __or__(self, other: Canvas[U]) -> Chain[U]: ...
    @overload
    def __or__(self, other: Mapping[str, Any]) -> Any: ...
    def __or__(self, other: Any) -> Any:
        return super().__or__(other) if isinstance(other, Canvas) else dict(self).__or__(other)

    def __ior__(self, other: Any) -> Any:  # type: ignore[misc]
        if isinstance(other, Canvas):
            return self | other
        self.update(other)
        return self

    def __copy__(self) -> Self:
        """Celery's copies share their `kwargs`."""
        same = super().__copy__()
        same.kwargs = self.kwargs if follows_celery() else dict(self.kwargs)
        same.update(dict.items(self))
        return same

    def __reduce__(self) -> Any:
        """By a call of `s`, so that 0.5.0 reads the dict that its own `s` returns."""
        make = operator.methodcaller("s", *self.args, **self.kwargs)
        state = {"options": self.options, "immutable": self.immutable}
        return make, (self._task,), state if any(state.values()) else None, None, iter(self.items())

    def set(self, *, immutable: bool | None = None, **options: Unpack[SignatureOptions]) -> Self:
        before = self._from_options()
        super().set(**options)
        for name in before:
            self.pop(name, None)
        self.update(translated := from_celery(without_links(self.options)))
        self._translated = tuple(translated)
        if self._has_links():  # So that a call which takes only the dict is refused.
            self["link"] = "only .delay and .apply_async follow links"
        self.immutable = self.immutable if immutable is None else immutable
        return self

    def _call_with(self, args: Sequence[Any], kwargs: Mapping[str, Any]) -> TaskCall:
        if self.immutable:
            return TaskCall(self._handler, self.args, self.kwargs)
        return TaskCall(self._handler, (*args, *self.args), {**self.kwargs, **kwargs})

    def _from_options(self) -> tuple[str, ...]:
        return "link", *self._translated, *from_celery(without_links(self.options))

    def _content(self) -> object:
        return self.name, tuple(self.args), self.kwargs, self.immutable, self._own_fields()

    def _own_fields(self) -> dict[str, Any]:
        """Of the dict, without those that come from `options`."""
        replaced = self._from_options()
        return {name: one for name, one in self.items() if name not in replaced}

    def _values(self) -> tuple[object, ...]:
        return *listed_args(self.args), ..., *self.kwargs, *self.kwargs.values()

    def _write_payload(self) -> None:
        self["payload"] = self._written = self._payload()
        self._written_from = self._values()

    def _updated(self) -> Self:
        """Writes the payload again if an argument was added, removed or replaced."""
        now, then = self._values(), self._written_from
        if len(now) != len(then) or any(map(operator.is_not, now, then, strict=True)):
            self._write_payload()
        return self

    def _to_submit(self) -> dict[str, Any]:
        """Celery also sends what has changed inside an argument."""
        if follows_celery() and self.get("payload") is self._written:
            self._write_payload()
        return self._own_fields()

    def _payload(self) -> object:
        """Raises unless further arguments could make the call right."""
        arguments = self._task._arguments
        try:
            return arguments.payload(self.args, self.kwargs)
        except ArgumentError as error:
            if self.immutable or not arguments.can_be_completed(self.args, self.kwargs):
                raise
            return Incomplete(self._call_with((), {}), str(error))

    def _with_arguments(self, args: Sequence[Any], kwargs: Mapping[str, Any]) -> Self:
        changed = self.__copy__()
        if (args or kwargs) and not self.immutable:
            changed.args = (*args, *listed_args(self.args))
            if kwargs:
                changed.kwargs = {**self.kwargs, **kwargs}
            changed._write_payload()
        return changed

    def _as_job(self) -> dict[str, Any]:
        """With an `expires` that counts from now. Raises if it lacks arguments."""
        job = self._to_submit()
        if isinstance(payload := job.get("payload"), Incomplete):
            raise ArgumentError(payload.reason)
        return {**job, **from_celery(without_links(self.options))}

    def _submit(self) -> AsyncResult[R]:
        # Tests that were written for Celery rely on this, as on `delay` calling `apply_async`.
        if hasattr(mocked := vars(self._task).get("apply_async"), "assert_called"):
            return cast("AsyncResult[R]", cast(Any, mocked)(self.args, self.kwargs, **self.options))
        if self._has_links():
            return self._submit_flow()
        options = self._as_job()
        task, payload = options.pop("name"), options.pop("payload", None)
        warn_in_replay(self.name, options)
        options = announced_alone(self._call_with((), {}), options)
        return AsyncResult(default_client().submit(task, payload, **options))

    def _add_jobs(self, plan: FlowPlan, place: Place) -> Output:
        job = {**self._to_submit(), **options_at(place)}
        if (input := self._input_at(place)) is not None:
            rest = self._task._arguments.payload_after(input["count"], self.args, self.kwargs)
            job["payload"] = with_input(compressed(rest), input)
        return add_job(job, plan, place, self._call_with((), {}))

    def _input_at(self, place: Place) -> dict[str, Any] | None:
        if place.after is None or self.immutable:
            return {"count": 0} if is_chord_body(place) else None
        if not place.is_error_callback:
            return {"count": 1, "result": place.after.source}
        has_room = self._task._arguments.fits_after(ERROR_ARGUMENTS, self.args, self.kwargs)
        return {"count": ERROR_ARGUMENTS if has_room else 1, "error": place.after.source}

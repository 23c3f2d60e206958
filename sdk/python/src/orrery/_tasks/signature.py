"""A call of a task that has yet to be submitted, and may still lack arguments."""

from __future__ import annotations

import operator
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any, Protocol, TypeVar, cast, overload

from .._client.default_client import default_client
from .arguments import ArgumentError, Arguments
from .canvas import LINKS, Canvas, Chain, Place, add_job, is_chord_body, options_at, without_links
from .celery_options import SignatureOptions, from_celery
from .celery_results import AsyncResult
from .compression import compressed
from .flow_plan import FlowPlan, Output
from .inputs import ERROR_ARGUMENTS, with_input
from .submissions import TaskCall, announced_alone, warn_in_replay

if TYPE_CHECKING:
    from typing_extensions import Self, Unpack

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
        self.task = self.name = task.name
        self.args = tuple(call.args)
        self.kwargs = dict(call.kwargs)
        self.options = {}
        self.immutable = immutable
        """It takes no further arguments, and no result."""
        dict.__init__(cast(Any, self), options, name=task, payload=self._payload())

    def __call__(self, /, *args: Any, **kwargs: Any) -> R:
        """Calls the function here and now."""
        _, all_args, all_kwargs = self._call_with(args, kwargs)
        return cast(R, self._task.function(*all_args, **all_kwargs))

    @overload  # type: ignore[override]
    def __or__(self, other: Canvas[U]) -> Chain[U]: ...
    @overload
    def __or__(self, other: Mapping[str, Any]) -> Any: ...
    def __or__(self, other: Any) -> Any:
        return Chain([self, other]) if isinstance(other, Canvas) else dict(self).__or__(other)

    def __ior__(self, other: Any) -> Any:  # type: ignore[misc]
        if isinstance(other, Canvas):
            return self | other
        self.update(other)
        return self

    def __copy__(self) -> Self:
        same = type(self).__new__(type(self))
        cast(Any, same).__dict__.update(vars(self), options=dict(self.options))
        same.update(self)
        return same

    def __reduce__(self) -> Any:
        """By a call of `s`, so that 0.5.0 reads the dict that its own `s` returns."""
        make = operator.methodcaller("s", *self.args, **self.kwargs)
        state = {"options": self.options, "immutable": self.immutable}
        return make, (self._task,), state if any(state.values()) else None, None, iter(self.items())

    def set(self, *, immutable: bool | None = None, **options: Unpack[SignatureOptions]) -> Self:
        before = from_celery(without_links(self.options))
        super().set(**options)
        for name in (*before, "link"):
            self.pop(name, None)
        self.update(from_celery(without_links(self.options)))
        if self._has_links():  # So that a call which takes only the dict is refused.
            self["link"] = "only .delay and .apply_async follow links"
        self.immutable = self.immutable if immutable is None else immutable
        return self

    def _call_with(self, args: Sequence[Any], kwargs: Mapping[str, Any]) -> TaskCall:
        if self.immutable:
            return TaskCall(self.name, self.args, self.kwargs)
        return TaskCall(self.name, (*args, *self.args), {**self.kwargs, **kwargs})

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
            _, all_args, all_kwargs = self._call_with(args, kwargs)
            changed.args, changed.kwargs = tuple(all_args), dict(all_kwargs)
            changed["payload"] = changed._payload()
        return changed

    def _has_links(self) -> bool:
        return any(self.options.get(name) for name in LINKS)

    def _as_job(self) -> dict[str, Any]:
        """With an `expires` that counts from now. Raises if it lacks arguments."""
        if isinstance(payload := self.get("payload"), Incomplete):
            raise ArgumentError(payload.reason)
        return {**self, **from_celery(without_links(self.options))}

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
        replaced = {"link", *from_celery(without_links(self.options))}
        job = {name: one for name, one in self.items() if name not in replaced}
        job |= options_at(place)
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

"""What signatures, groups, chains and chords have in common, and the chain that `|` makes."""

from __future__ import annotations

import copy
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from types import MappingProxyType
from typing import TYPE_CHECKING, Any, Generic, TypeVar, cast

from .celery_options import SignatureOptions, from_celery, listed_args
from .flow_plan import FlowPlan, Output

if TYPE_CHECKING:
    from typing_extensions import Self, Unpack

T = TypeVar("T")
U = TypeVar("U")

LINKS = ("link", "link_error")


@dataclass(frozen=True)
class Place:
    """Where a part stands in its flow."""

    after: Output | None = None
    options: Mapping[str, Any] = field(default_factory=dict)
    """Those of Celery that the parts around it have, which win over its own."""
    error_callbacks: Sequence[Canvas[Any]] = ()
    is_error_callback: bool = False
    """It runs only if `after` fails."""
    is_followed: bool = False


class Canvas(Generic[T]):
    """Describes one job or several. Submitting it gives a `T`."""

    options: dict[str, Any] = cast(Any, MappingProxyType({}))  # For groups that 0.5.0 has pickled.
    """Those of `apply_async` that it has been given."""
    _kind = "link"

    def __or__(self, other: Canvas[U]) -> Chain[U]:
        if not isinstance(other, Canvas):
            return NotImplemented
        return Chain([*self._as_tasks(), other])

    def set(self, **options: Unpack[SignatureOptions]) -> Self:
        """Changes its options, which are those of `apply_async`, and returns it."""
        merged = {**self.options, **options}
        from_celery(without_links(merged))
        for name in merged.keys() & LINKS:
            merged[name] = _callbacks(merged[name], name)
        self.options = merged
        return self

    def link(self, callback: Canvas[U]) -> Canvas[U]:
        """Runs `callback` with its result when it has completed. Returns `callback`."""
        self.set(link=[*self.options.get("link", ()), callback])
        return callback

    def link_error(self, callback: Canvas[U]) -> Canvas[U]:
        """As `on_error`, but returns `callback`."""
        self.set(link_error=[*self.options.get("link_error", ()), callback])
        return callback

    def on_error(self, callback: Canvas[Any]) -> Self:
        """Runs `callback` if it fails for good, or is cancelled."""
        self.link_error(callback)
        return self

    def clone(
        self,
        args: Sequence[Any] | None = None,
        kwargs: Mapping[str, Any] | None = None,
        **options: Unpack[SignatureOptions],
    ) -> Self:
        """A copy whose first jobs get `args` before their own, and `kwargs` besides."""
        return self._with_arguments(listed_args(args), kwargs or {}).set(**options)

    def delay(self, /, *args: Any, **kwargs: Any) -> T:
        """Submits it with these further arguments, as `clone` adds them."""
        return self.apply_async(args, kwargs)

    def apply_async(
        self,
        args: Sequence[Any] | None = None,
        kwargs: Mapping[str, Any] | None = None,
        **options: Unpack[SignatureOptions],
    ) -> T:
        """As `delay`, with options."""
        return self.clone(args, kwargs, **options)._submit()

    def _submit(self) -> T:
        return self._submit_flow()

    def _submit_flow(self) -> T:
        plan = FlowPlan(self._kind)
        output = self._add(plan, Place())
        plan.submit()
        return cast(T, output.result)

    def _add(self, plan: FlowPlan, place: Place) -> Output:
        own = replace(
            place,
            options=without_links({**self.options, **place.options}),
            error_callbacks=[*place.error_callbacks, *(self.options.get("link_error") or ())],
        )
        output = self._add_jobs(plan, own)
        for callback in self.options.get("link") or ():
            callback._add(plan, Place(output))
        return output

    def _add_jobs(self, plan: FlowPlan, place: Place) -> Output:
        raise NotImplementedError

    def _with_arguments(self, args: Sequence[Any], kwargs: Mapping[str, Any]) -> Self:
        raise NotImplementedError

    def _as_tasks(self) -> list[Any]:
        return [self]


class Chain(Canvas[T]):
    """Jobs that run in turn, each with the result of the one before. Made by `chain` or `|`."""

    _kind = "chain"

    def __init__(self, tasks: list[Any]) -> None:
        self.tasks = tasks
        self.options = {}

    def __repr__(self) -> str:
        return " | ".join(map(repr, self.tasks))

    def __call__(self, /, *args: Any, **kwargs: Any) -> T:
        return self.delay(*args, **kwargs)

    def _add_jobs(self, plan: FlowPlan, place: Place) -> Output:
        """As in Celery, its options are for its first part."""
        if not self.tasks:
            raise TypeError("a chain needs at least one task")
        *first, last = self.tasks
        for part in first:
            output = add_part(part, plan, replace(place, is_followed=True))
            place = replace(
                place, after=output, options=self._later(place), is_error_callback=False
            )
        return add_part(last, plan, place)

    def _later(self, place: Place) -> Mapping[str, Any]:
        """The options of the parts after the first."""
        return {}

    def _with_arguments(self, args: Sequence[Any], kwargs: Mapping[str, Any]) -> Self:
        changed = copy.copy(self)
        changed.tasks = [*(with_arguments(one, args, kwargs) for one in self.tasks[:1])]
        changed.tasks += self.tasks[1:]
        return changed

    def _as_tasks(self) -> list[Any]:
        return [self] if self.options else self.tasks


def chain(*tasks: Canvas[Any] | Mapping[str, Any] | Iterable[Any]) -> Chain[Any]:
    """Takes signatures, groups, chains and chords, or iterables of them."""
    return Chain(parts_in(tasks, "chain"))


def parts_in(given: Iterable[Any], kind: str) -> list[Any]:
    """Each is a `Canvas`, or a job as `submit_many` takes it."""
    parts = [part for one in given for part in (one if _is_list(one) else [one])]
    for part in parts:
        if not isinstance(part, Canvas | Mapping):
            raise TypeError(f"a {kind} takes jobs such as task.s(…), not a {type(part).__name__}")
    return parts


def with_arguments(part: Any, args: Sequence[Any], kwargs: Mapping[str, Any]) -> Any:
    if not (args or kwargs):
        return part
    if not isinstance(part, Canvas):
        raise TypeError("a job that is a plain dict takes no further arguments: use task.s(…)")
    return part._with_arguments(args, kwargs)


def add_part(part: Any, plan: FlowPlan, place: Place) -> Output:
    if isinstance(part, Canvas):
        return part._add(plan, place)
    if place.after is not None and getattr(part["name"], "_is_task", False):
        raise TypeError(
            f"a plain dict can't give {part['name'].name} the result before it: use task.s(…) or"
            " task.si(…), and .set(…) for its options"
        )
    if is_chord_body(place):
        raise TypeError("the body of a chord with an error callback must be a task's signature")
    return add_job({**part, **options_at(place)}, plan, place)


def add_job(job: Mapping[str, Any], plan: FlowPlan, place: Place, call: Any = None) -> Output:
    after = place.after
    parents = {}
    if after is not None and is_chord_body(place):
        parents = dict.fromkeys(after.keys, "ignore") | dict.fromkeys(after.gate, "fail")
    elif after is not None:
        parents = dict.fromkeys(after.keys, "compensate" if place.is_error_callback else "fail")
    output = plan.add(job, parents, call)
    output.result.parent = after and after.result
    for callback in place.error_callbacks:
        callback._add(plan, Place(output, is_error_callback=True))
    return output


def is_chord_body(place: Place) -> bool:
    """Whether it follows a group, and must report that group's failure to an error callback.

    No dependency means "if any of these fails". So the job is created however the group ends, and
    then fails itself, without a call of its function.
    """
    after = place.after
    return after is not None and isinstance(after.source, list) and bool(place.error_callbacks)


def options_at(place: Place) -> Mapping[str, Any]:
    return from_celery(place.options, is_later=place.after is not None)


def without_links(options: Mapping[str, Any]) -> dict[str, Any]:
    return {name: value for name, value in options.items() if name not in LINKS}


def _callbacks(given: Any, name: str) -> list[Canvas[Any]]:
    callbacks = list(given) if isinstance(given, list | tuple) else [] if given is None else [given]
    for one in callbacks:
        if not isinstance(one, Canvas):
            raise TypeError(
                f"{name} takes signatures such as task.s(…), not a {type(one).__name__}"
            )
    return callbacks


def _is_list(value: object) -> bool:
    return isinstance(value, Iterable) and not isinstance(value, Canvas | Mapping)

"""What signatures, groups, chains and chords have in common, and the chain that `|` makes."""

from __future__ import annotations

import copy
import functools
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from types import MappingProxyType
from typing import TYPE_CHECKING, Any, Generic, NoReturn, Self, TypeVar, Unpack, cast

from .celery_delivery import Start, handed_down
from .celery_nesting import follows_celery, joined
from .celery_options import (
    LINKS,
    SignatureOptions,
    from_celery,
    listed_args,
    without_links,
    without_none,
)
from .flow_plan import FlowPlan, Output
from .submissions import warn_in_replay

T = TypeVar("T")
U = TypeVar("U")

_INSTEAD_OF_CELERY = {
    "apply": "submit it inside orrery.testing.TestNode(eager=True)",
    "freeze": "read the id from the result, or give a single task a task_id",
    "stamp": "use .set(headers=…)",
    "replace": "change the args, kwargs or options of a clone",
}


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
    reports_header: bool = True


class Canvas(Generic[T]):
    """Describes one job or several. Submitting it gives a `T`."""

    options: dict[str, Any] = cast(Any, MappingProxyType({}))  # For groups that 0.5.0 has pickled.
    """Those of `apply_async` that it has been given."""
    _kind = "link"
    """It also names its flow. A single task has one only for its links."""
    _reports_header = True
    """As a chord's body, it tells its error callbacks of the header's failure."""
    _is_from_group = False
    """As an error callback. Celery runs it besides an equal one that the task has already."""

    if not TYPE_CHECKING:  # Type checkers would accept any attribute.

        def __getattr__(self, name: str) -> NoReturn:
            advice = f": {_INSTEAD_OF_CELERY[name]}" if name in _INSTEAD_OF_CELERY else ""
            raise AttributeError(f"{type(self).__name__} has no attribute {name!r}{advice}")

    def __copy__(self) -> Self:
        same = type(self).__new__(type(self))
        vars(same).update(vars(self), options=dict(self.options))
        return same

    def __or__(self, other: Canvas[U]) -> Chain[U]:
        if not isinstance(other, Canvas):
            return NotImplemented
        return joined(self, other) if follows_celery() else Chain([*self._as_tasks(), other])

    def set(self, **options: Unpack[SignatureOptions]) -> Self:
        """Changes its options, which are those of `apply_async`, and returns it."""
        merged = {**self.options, **options}
        from_celery(without_links(merged))
        for name in merged.keys() & LINKS:
            if merged[name] is not None:
                merged[name] = listed_callbacks(merged[name], name)
        self.options = merged
        return self

    def link(self, callback: Canvas[U]) -> Canvas[U]:
        """Runs `callback` with its result when it has completed. Returns `callback`."""
        self._attach("link", callback)
        return callback

    def link_error(self, callback: Canvas[U]) -> Canvas[U]:
        """As `on_error`, but returns `callback`."""
        self._attach("link_error", callback)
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
        if (args or kwargs) and self._kind != "link" and follows_celery():
            raise TypeError(
                "in Celery, the arguments of a cloned group, chain or chord are often lost or"
                " doubled: pass them to .delay, or to its first tasks"
            )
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
        return self._prepared(listed_args(args), kwargs or {}, options)._submit()

    def _prepared(
        self, args: Sequence[Any], kwargs: Mapping[str, Any], options: Mapping[str, Any]
    ) -> Canvas[T]:
        """`None` takes back an option of a group or a chain, but not one of a task."""
        given = without_none(options) if self._kind == "link" else options
        whole = copy.copy(self).set(**given)
        if follows_celery():
            whole = handed_down(self, Start(given, bool(args), bool(kwargs)))
        return whole._with_arguments(args, kwargs)

    def _callbacks(self, name: str) -> list[Canvas[Any]]:
        return listed_callbacks(self.options.get(name), name)

    def _has_links(self) -> bool:
        return any(map(self.options.get, LINKS))

    def _attach(self, name: str, callback: Canvas[Any]) -> None:
        both: Any = {name: _united(self._callbacks(name), listed_callbacks([callback], name))}
        self.set(**both)

    def _is_among(self, others: Sequence[Canvas[Any]]) -> bool:
        return any(self._meaning() == other._meaning() for other in others)

    def _meaning(self) -> object:
        """Equal for parts that would submit the same jobs."""
        links = [[one._meaning() for one in self._callbacks(name)] for name in LINKS]
        return self._kind, self._content(), without_links(self.options), links, self._is_from_group

    def _content(self) -> object:
        return [self._as_part(one)._meaning() for one in cast(Any, self).tasks]

    def _submit(self) -> T:
        return self._submit_flow()

    def _submit_flow(self) -> T:
        plan = FlowPlan(self._kind)
        output = self._add(plan, Place())
        warn_in_replay(f"a {self._kind}", {})
        plan.announce()
        plan.send()
        return cast(T, output.result)

    def _inside(self, place: Place) -> Place:
        return replace(
            place,
            options=without_links({**self.options, **without_none(place.options)}),
            error_callbacks=_united(place.error_callbacks, self._callbacks("link_error")),
            reports_header=self._reports_header,
        )

    def _add(self, plan: FlowPlan, place: Place) -> Output:
        output = self._add_jobs(plan, self._inside(place))
        for callback in self._callbacks("link"):
            callback._add(plan, Place(output))
        return output

    def _add_jobs(self, plan: FlowPlan, place: Place) -> Output:
        raise NotImplementedError

    def _with_arguments(self, args: Sequence[Any], kwargs: Mapping[str, Any]) -> Self:
        raise NotImplementedError

    def _as_tasks(self) -> list[Any]:
        return [self]

    @staticmethod
    def _chain(tasks: list[Any]) -> Chain[Any]:
        return Chain(tasks)

    @staticmethod
    def _as_part(part: Any) -> Canvas[Any]:
        return part if isinstance(part, Canvas) else PlainJob(part)


class PlainJob(Canvas[Any]):
    """Gives options and callbacks to a job as `submit_many` takes it."""

    def __init__(self, job: Mapping[str, Any]) -> None:
        self.job = job
        self.options = {}

    def _content(self) -> object:
        return self.job

    def _as_job(self) -> dict[str, Any]:
        return {**self.job, **from_celery(without_links(self.options))}

    def _with_arguments(self, args: Sequence[Any], kwargs: Mapping[str, Any]) -> Self:
        if args or kwargs:
            raise TypeError("a job that is a plain dict takes no further arguments: use task.s(…)")
        return copy.copy(self)

    def _add_jobs(self, plan: FlowPlan, place: Place) -> Output:
        if place.after is not None and getattr(task := self.job["name"], "_is_task", False):
            raise TypeError(
                f"a plain dict can't give {task.name} the result before it: use task.s(…) or"
                " task.si(…), and .set(…) for its options"
            )
        if is_chord_body(place):
            raise TypeError("the body of a chord with an error callback must be a task's signature")
        return add_job({**self.job, **options_at(place)}, plan, place)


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

    def __copy__(self) -> Self:
        same = super().__copy__()
        same.tasks = copies_of(self.tasks)
        return same

    def _submit(self) -> T:
        return cast(T, None) if _is_empty_chain(self) else self._submit_flow()

    def _add_jobs(self, plan: FlowPlan, place: Place) -> Output:
        """Its options are for its first part. A group shares them with the part after it."""
        if _is_empty_chain(self):
            raise TypeError(
                "an empty chain can't be a member of a group or a callback, as in Celery: leave it"
                " out"
            )
        *first, last = (self._as_part(one) for one in self.tasks if not _is_empty_chain(one))
        for part in first:
            output = part._add(plan, replace(place, is_followed=True))
            shared = place.options if part._kind == "group" else {}
            later = {name: one for name, one in shared.items() if name not in ("countdown", "eta")}
            place = replace(place, after=output, options=later, is_error_callback=False)
        return last._add(plan, place)

    def _with_arguments(self, args: Sequence[Any], kwargs: Mapping[str, Any]) -> Self:
        changed = copy.copy(self)
        for at, part in enumerate(changed.tasks):
            if not _is_empty_chain(part):
                changed.tasks[at] = with_arguments(part, args, kwargs)
                break
        return changed

    def _as_tasks(self) -> list[Any]:
        return [self] if self.options else self.tasks


def chain(
    *tasks: Canvas[Any] | Mapping[str, Any] | Iterable[Any], **options: Unpack[SignatureOptions]
) -> Chain[Any]:
    """Takes signatures, groups, chains and chords, or iterables of them."""
    parts = parts_in(tasks, "chain")
    if follows_celery() and not options and (len(tasks) != 1 or _is_list(tasks[0])):
        return functools.reduce(joined, parts, Chain([]))
    return Chain(parts).set(**options)


def parts_in(given: Iterable[Any], kind: str) -> list[Any]:
    """Each is a `Canvas`, or a job as `submit_many` takes it."""
    parts = [part for one in given for part in (one if _is_list(one) else [one])]
    for part in parts:
        if not isinstance(part, Canvas | Mapping):
            raise TypeError(f"a {kind} takes jobs such as task.s(…), not a {type(part).__name__}")
    return [*map(Canvas._as_part, parts)] if follows_celery() else parts


def copies_of(parts: Iterable[Any]) -> list[Any]:
    return [copy.copy(one) if isinstance(one, Canvas) else one for one in parts]


def with_arguments(part: Any, args: Sequence[Any], kwargs: Mapping[str, Any]) -> Any:
    return Canvas._as_part(part)._with_arguments(args, kwargs) if args or kwargs else part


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
    reports = place.reports_header and bool(place.error_callbacks)
    return reports and after is not None and isinstance(after.source, list)


def options_at(place: Place) -> Mapping[str, Any]:
    return from_celery(place.options, is_later=place.after is not None)


def _united(first: Sequence[Canvas[Any]], more: Sequence[Canvas[Any]]) -> list[Canvas[Any]]:
    return [*first, *(one for one in more if not one._is_among(first))]


def _is_empty_chain(part: Any) -> bool:
    return isinstance(part, Chain) and all(map(_is_empty_chain, part.tasks))


def listed_callbacks(given: Any, name: str) -> list[Canvas[Any]]:
    callbacks = list(given) if isinstance(given, list | tuple) else [] if given is None else [given]
    for one in callbacks:
        if not isinstance(one, Canvas):
            raise TypeError(
                f"{name} takes signatures such as task.s(…), not a {type(one).__name__}"
            )
    return callbacks


def _is_list(value: object) -> bool:
    return isinstance(value, Iterable) and not isinstance(value, Canvas | Mapping)

"""Jobs of tasks that run side by side, and the chord, which gives their results to one more."""

from __future__ import annotations

import contextlib
import copy
from collections.abc import Generator, Iterable, Mapping, Sequence
from dataclasses import replace
from typing import Any, Self, TypeVar, Unpack, overload

from .._client.calls import Outcome
from .._errors import OrreryError
from .._values.annotations import signature_of
from .canvas import Canvas, Chain, Place, copies_of, listed_callbacks, parts_in, with_arguments
from .celery_nesting import follows_celery, members_of
from .celery_options import SignatureOptions, from_celery, without_links
from .celery_results import AsyncResult, GroupResult, result_of_delay
from .flow_plan import FlowPlan, FlowSizeError, Output
from .group_submission import MemberFlows, submit_jobs
from .signature import Signature

T = TypeVar("T")
U = TypeVar("U")

_Jobs = Canvas[Any] | Mapping[str, Any] | Iterable[Canvas[Any] | Mapping[str, Any]]


class GroupError(OrreryError):
    """Not all jobs of a group were accepted. The others run; `outcomes` tells which."""

    def __init__(self, message: str, outcomes: list[Outcome]) -> None:
        super().__init__(message)
        self.outcomes = outcomes


class Group(Canvas[GroupResult]):
    """Jobs that are submitted together, and run each on its own. Made by `group`.

    Alone, it can have any number of members, and raises `GroupError` unless all are stored.
    """

    _kind = "group"

    def __init__(self, jobs: list[Any]) -> None:
        self._jobs = jobs
        self.options = {}

    def __repr__(self) -> str:
        return f"group({self._jobs!r})"

    def __call__(self, /, *args: Any, **kwargs: Any) -> GroupResult:
        """Keywords are options of `apply_async`. Others, and a task's own, are arguments."""
        names = {*kwargs}
        if names and not follows_celery():
            names &= SignatureOptions.__annotations__.keys() - _parameters_of(self)
        options = {name: kwargs.pop(name) for name in names}
        return self.apply_async(args, kwargs, **options)

    def __copy__(self) -> Self:
        same = super().__copy__()
        same._jobs = list(self._jobs)
        return same

    @property
    def tasks(self) -> list[Any]:
        return self._jobs

    def set(self, **options: Unpack[SignatureOptions]) -> Self:
        """Changes the options of each job."""
        if options.get("task_id"):
            raise TypeError("a group has no task_id: give each job its own with task.options(id=…)")
        return super().set(**options)

    def skew(self, start: float = 1.0, stop: float | None = None, step: float = 1.0) -> Self:
        """Gives its members countdowns that grow by `step`, as long as they stay within `stop`."""
        self._jobs = [*map(self._as_part, self._jobs)]
        for member in self._jobs:
            is_past = bool(stop and start > stop)
            member.set(countdown=start - step if is_past else start)
            start += 0 if is_past else step
        return self

    def _attach(self, name: str, callback: Canvas[Any]) -> None:
        if not follows_celery():
            return super()._attach(name, callback)
        (own,) = map(copy.copy, listed_callbacks([callback], name))
        if name == "link_error":
            own._is_from_group = True
            for member in self._jobs:
                member.link_error(own)
        elif self._jobs and isinstance(own, Signature):
            self._jobs[0].link(own.set(immutable=True))
        else:
            raise TypeError(
                "in Celery, a group's link follows only its first member. Here it must be a single"
                " task, on a group that isn't empty: use a chord"
            )

    def _with_body(self, body: Canvas[U] | None) -> Chord[U]:
        """The chord that Celery makes of it."""
        return Chord(Group(members_of(self)), body)

    def _with_arguments(self, args: Sequence[Any], kwargs: Mapping[str, Any]) -> Self:
        changed = copy.copy(self)
        changed._jobs = [with_arguments(one, args, kwargs) for one in self._jobs]
        return changed

    def _submit(self) -> GroupResult:
        if self.options.get("link"):  # It waits for all members.
            return self._submit_flow()
        members: list[Any] = [*map(self._as_part, self._jobs)]
        if not self._has_links() and not any(map(_needs_flow, members)):
            shared = from_celery(without_links(self.options))
            return GroupResult(map(result_of_delay, submit_jobs(members, shared, GroupError)))
        if not follows_celery():  # One flow is stored as a whole or not at all.
            with contextlib.suppress(FlowSizeError):
                return self._submit_flow()
        flows = MemberFlows(GroupError)
        results = self._add_apart(flows, Place())
        flows.submit()
        if follows_celery() and len(results) == 1 and isinstance(results[0], GroupResult):
            return results[0]
        return results

    def _add_apart(self, flows: MemberFlows, around: Place) -> GroupResult:
        place, results = self._inside(around), GroupResult()
        for member in map(self._as_part, self._jobs):
            if not isinstance(member, Group):
                results.append(_as_member(flows.add(member, place), place))
            elif member.options.get("link"):
                results += flows.add(member, place)
            else:
                results += member._add_apart(flows, place)
        return results

    def _add(self, plan: FlowPlan, place: Place) -> Output:
        """The part that follows it reports its failures to the error callbacks around both."""
        return super()._add(
            plan, replace(place, error_callbacks=()) if place.is_followed else place
        )

    def _add_jobs(self, plan: FlowPlan, place: Place) -> Output:
        keys: list[str] = []
        sources, results = [], GroupResult()
        for member in self._jobs:
            output = self._as_part(member)._add(plan, replace(place, is_followed=False))
            keys += output.keys
            if isinstance(member, Group):
                sources += output.source
                results += output.result
            else:
                sources.append(output.source)
                results.append(_as_member(output.result, place))
        if (after := place.after) is None:
            return Output(keys, sources, results, ())
        results.parent = after.result
        gate = after.keys if follows_celery() else after.gate
        return Output(keys or after.keys, sources, results, gate)


class Chord(Chain[T]):
    """A group, and a body that gets the list of its results. Made by `chord`."""

    _kind = "chord"

    def __init__(self, header: Group, body: Canvas[T] | None) -> None:
        super().__init__([header] if body is None else [header, body])

    def __call__(self, body: Canvas[U] | None = None, /, **options: Any) -> Any:
        """Submits it, with this body if it has none."""
        whole = self if body is None else chord(self.header, body, **self.options)
        return whole.apply_async(**options)

    def __copy__(self) -> Self:
        same = super().__copy__()
        same.header.tasks[:] = copies_of(self.header.tasks)
        return same

    @property
    def header(self) -> Any:
        return self.tasks[0]

    @property
    def body(self) -> Any:
        return self.tasks[1] if len(self.tasks) > 1 else None

    def _submit(self) -> T:
        """In Celery, the result's parent is the header, even if the body has several parts."""
        result = super()._submit()
        last: Any = result
        while follows_celery() and last.parent is not None and last.parent.parent is not None:
            last.parent = last.parent.parent
        return result

    def _required_body(self) -> Any:
        if self.body is None:
            raise TypeError(
                "this chord has no body: write chord(header, body), or chord(header)(body)"
            )
        return self.body

    def _attach(self, name: str, callback: Canvas[Any]) -> None:
        if not follows_celery():
            return super()._attach(name, callback)
        for member in self.header.tasks:
            if name == "link_error" and isinstance(member, Chord):
                member._attach(name, callback)
        self._required_body()._attach(name, callback)

    def _add_jobs(self, plan: FlowPlan, place: Place) -> Output:
        self._required_body()
        return super()._add_jobs(plan, place)

    def _as_tasks(self) -> list[Any]:
        return [self]


def group(*jobs: _Jobs, **options: Unpack[SignatureOptions]) -> Group:
    """Takes jobs that `task.s(…)` describes, chains and the like, or iterables of them."""
    members = parts_in(jobs, "group")
    if follows_celery() and len(jobs) == 1 and isinstance(only := jobs[0], Canvas):
        members = members_of(only) if isinstance(only, Group) else [copy.copy(only)]
    return Group(members).set(**options)


@overload
def chord[T](header: _Jobs, body: Canvas[T], **options: Unpack[SignatureOptions]) -> Chord[T]: ...
@overload
def chord(header: _Jobs, body: None = None, **options: Unpack[SignatureOptions]) -> Chord[Any]: ...
def chord[T](
    header: _Jobs, body: Canvas[T] | None = None, **options: Unpack[SignatureOptions]
) -> Chord[T]:
    """Runs the jobs of `header`, and then `body` with the list of their results."""
    if body is not None:
        (body,) = parts_in([body], "chord")
    members = header if isinstance(header, Group) else Group(parts_in([header], "chord"))
    if not follows_celery():
        return Chord(members, body).set(**options)
    if type(header) is Chain:
        raise TypeError(
            "in Celery, a chain that is a chord's whole header runs as a group: write a group, or"
            " put the chain into a list"
        )
    if not isinstance(header, Canvas | Generator):
        members = Group(copies_of(members.tasks))
    return members._with_body(body).set(**options)


def _parameters_of(part: object) -> set[str]:
    """Those of the tasks that get its further arguments."""
    if isinstance(part, Signature):
        return set() if part.immutable else {*signature_of(part._task.function).parameters}
    if not isinstance(part, Group | Chain):
        return set()
    first = part.tasks if isinstance(part, Group) else part.tasks[:1]
    return {name for one in first for name in _parameters_of(one)}


def _needs_flow(member: Canvas[Any]) -> bool:
    return member._kind != "link" or member._has_links()


def _as_member(result: Any, place: Place) -> Any:
    """Its parents end inside the group, so that revoking them spares the other members."""
    first = result
    while first.parent is not None and first.parent is not (place.after and place.after.result):
        first = first.parent
    first.parent = None
    if not isinstance(result, AsyncResult):
        return result
    member = result_of_delay(result.job)
    member.parent = result.parent
    return member

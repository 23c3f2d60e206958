"""Jobs of tasks that run side by side, and the chord, which gives their results to one more."""

from __future__ import annotations

import copy
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace
from typing import TYPE_CHECKING, Any, TypeVar, overload

from .._client.calls import Outcome, Submitted
from .._client.default_client import default_client
from .._client.sync_client import JobHandle
from .._errors import OrreryError
from .._handler.definition import Handler
from .._protocol.task_settings import task_settings
from .canvas import LINKS, Canvas, Chain, Place, add_part, parts_in, with_arguments, without_links
from .celery_options import SignatureOptions, from_celery
from .celery_results import AsyncResult, GroupResult, result_of_delay
from .flow_plan import FlowPlan, Output
from .signature import Signature
from .submissions import TaskCall, announced

if TYPE_CHECKING:
    from typing_extensions import Self, Unpack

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

    If none waits for another, they need no flow, and there is no limit to their number. Submitting
    them then raises `GroupError` unless all are stored.
    """

    _kind = "group"

    def __init__(self, jobs: list[Any]) -> None:
        self._jobs = jobs
        self.options = {}

    def __repr__(self) -> str:
        return f"group({self._jobs!r})"

    def __call__(self, /, *args: Any, **kwargs: Any) -> GroupResult:
        return self.delay(*args, **kwargs)

    @property
    def tasks(self) -> list[Any]:
        return self._jobs

    def set(self, **options: Unpack[SignatureOptions]) -> Self:
        """Changes the options of each job."""
        if options.get("task_id"):
            raise TypeError("a group has no task_id: give each job its own with task.options(id=…)")
        return super().set(**options)

    def _with_arguments(self, args: Sequence[Any], kwargs: Mapping[str, Any]) -> Self:
        changed = copy.copy(self)
        changed._jobs = [with_arguments(one, args, kwargs) for one in self._jobs]
        return changed

    def _submit(self) -> GroupResult:
        if any(map(self.options.get, LINKS)) or any(map(_needs_flow, self._jobs)):
            return self._submit_flow()
        shared = from_celery(without_links(self.options))
        jobs = [
            {**(one._as_job() if isinstance(one, Signature) else one), **shared}
            for one in self._jobs
        ]
        if task_settings.on_submit:
            calls = map(_call_of, self._jobs)
            jobs = [
                announced(call, job) if call else job for call, job in zip(calls, jobs, strict=True)
            ]
        return GroupResult(map(result_of_delay, _submit_all(jobs)))

    def _add(self, plan: FlowPlan, place: Place) -> Output:
        """The part that follows it reports its failures to the error callbacks around both."""
        return super()._add(
            plan, replace(place, error_callbacks=()) if place.is_followed else place
        )

    def _add_jobs(self, plan: FlowPlan, place: Place) -> Output:
        keys: list[str] = []
        sources, results = [], GroupResult()
        for member in self._jobs:
            output = add_part(member, plan, replace(place, is_followed=False))
            keys += output.keys
            if isinstance(member, Group):
                sources += output.source
                results += output.result
            else:
                sources.append(output.source)
                is_job = isinstance(output.result, AsyncResult)
                results.append(result_of_delay(output.result.job) if is_job else output.result)
        if (after := place.after) is None:
            return Output(keys, sources, results, ())
        results.parent = after.result
        return Output(keys or after.keys, sources, results, after.gate)


class Chord(Chain[T]):
    """A group, and a body that gets the list of its results. Made by `chord`."""

    _kind = "chord"

    def __init__(self, header: Group, body: Canvas[T] | None) -> None:
        super().__init__([header] if body is None else [header, body])

    def __call__(self, body: Canvas[U] | None = None, /, **options: Any) -> Any:
        """Submits it, with this body if it has none."""
        whole = self if body is None else Chord(self.tasks[0], body).set(**self.options)
        return whole.apply_async(**options)

    @property
    def header(self) -> Any:
        return self.tasks[0]

    @property
    def body(self) -> Any:
        return self.tasks[1] if len(self.tasks) > 1 else None

    def _add_jobs(self, plan: FlowPlan, place: Place) -> Output:
        if self.body is None:
            raise TypeError(
                "this chord has no body: write chord(header, body), or chord(header)(body)"
            )
        return super()._add_jobs(plan, place)

    def _later(self, place: Place) -> Mapping[str, Any]:
        return {
            name: one for name, one in place.options.items() if name not in ("countdown", "eta")
        }

    def _as_tasks(self) -> list[Any]:
        return [self]


def group(*jobs: _Jobs) -> Group:
    """Takes jobs that `task.s(…)` describes, chains and the like, or iterables of them."""
    return Group(parts_in(jobs, "group"))


@overload
def chord(header: _Jobs, body: Canvas[T]) -> Chord[T]: ...
@overload
def chord(header: _Jobs, body: None = None) -> Chord[Any]: ...
def chord(header: _Jobs, body: Canvas[T] | None = None) -> Chord[T]:
    """Runs the jobs of `header`, and then `body` with the list of their results."""
    if body is not None:
        (body,) = parts_in([body], "chord")
    return Chord(header if isinstance(header, Group) else Group(parts_in([header], "chord")), body)


def _needs_flow(member: object) -> bool:
    return member._has_links() if isinstance(member, Signature) else isinstance(member, Canvas)


def _call_of(job: Any) -> TaskCall | None:
    if isinstance(job, Signature):
        return job._call_with((), {})
    if getattr(task := job["name"], "_is_task", False):
        payload = task._write_payload(job.get("payload"), "the payload")
        return TaskCall(task.name, *task.read_payload(payload))
    return None


def _submit_all(jobs: list[Any]) -> list[JobHandle[Any]]:
    client = default_client()
    outcomes = client.submit_many(jobs)
    if missing := [at for at, one in enumerate(outcomes) if one.kind != "accepted"]:
        first = outcomes[missing[0]]
        reason = (first.problem or {}).get("detail", "no node has answered")
        raise GroupError(
            f"{len(missing)} of {len(outcomes)} jobs weren't accepted, first job {missing[0]}"
            f" ({first.kind}): {reason}",
            outcomes,
        )
    handlers = (job["name"] if isinstance(job["name"], Handler) else None for job in jobs)
    return [
        JobHandle(client, Submitted(str(outcome.id)), handler)
        for outcome, handler in zip(outcomes, handlers, strict=True)
    ]

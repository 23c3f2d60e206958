"""Submits the members of a group that nothing waits for: as plain jobs, or in several flows."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from typing import Any

from .._client.calls import Outcome, Submitted
from .._client.default_client import default_client
from .._client.item_ids import is_list_id
from .._client.sync_client import JobHandle
from .._errors import OrreryError, RefusedError, UnreachableError
from .._handler.definition import Handler
from .._protocol.task_settings import task_settings
from .canvas import Canvas, Place, PlainJob
from .flow_plan import FlowPlan
from .signature import Signature
from .submissions import TaskCall, announced, warn_in_replay, with_parent_key

_SHARED_FLOW_JOBS = 200
"""Single tasks share a flow until it has so many jobs, which saves requests."""

_PartialError = Callable[[str, list[Outcome]], OrreryError]
"""`GroupError`, which its stored path keeps in the file of `Group`."""


class MemberFlows:
    """Each chain or chord gets its own flow, so that it can be cancelled and retried alone."""

    def __init__(self, error: _PartialError) -> None:
        self._error = error
        self._shared = FlowPlan("group")
        self._members: list[tuple[FlowPlan, str | None]] = []

    def add(self, member: Canvas[Any], place: Place) -> Any:
        """Returns its result."""
        if self._shared.size >= _SHARED_FLOW_JOBS:
            self._shared = FlowPlan("group")
        plan = self._shared if member._kind == "link" else FlowPlan("group")
        result = member._add(plan, place).result
        self._members.append((plan, getattr(result, "id", None)))
        return result

    def submit(self) -> None:
        """Stops at the first flow that isn't accepted."""
        plans = list(dict.fromkeys(plan for plan, _ in self._members))
        warn_in_replay("a group", {})
        for plan in plans:
            plan.announce()
        for at, plan in enumerate(plans):
            try:
                plan.send()
            except (RefusedError, UnreachableError) as error:
                if at == 0:
                    raise
                raise self._partly(set(plans[:at]), plan, error) from error

    def _partly(
        self, sent: set[FlowPlan], failed: FlowPlan, error: RefusedError | UnreachableError
    ) -> OrreryError:
        def outcome_of(plan: FlowPlan, job_id: str | None) -> Outcome:
            if plan in sent:
                return Outcome("accepted", job_id)
            if plan is not failed:
                return Outcome("refused", None, {"detail": "not sent, after an earlier failure"})
            if isinstance(error, RefusedError) and not error.doubtful:
                return Outcome("refused", None, error.problem)
            return Outcome("unknown", job_id)

        outcomes = [outcome_of(*member) for member in self._members]
        missing = sum(one.kind != "accepted" for one in outcomes)
        return self._error(
            f"{missing} of {len(outcomes)} members weren't accepted: {error}", outcomes
        )


def submit_jobs(
    members: Sequence[Signature[Any] | PlainJob], shared: Mapping[str, Any], error: _PartialError
) -> list[JobHandle[Any]]:
    jobs = [with_parent_key({**one._as_job(), **shared}) for one in members]
    if task_settings.on_submit:
        calls = map(_call_of, members)
        jobs = [
            announced(call, job) if call else job for call, job in zip(calls, jobs, strict=True)
        ]
    return _submit_all(jobs, error)


def _call_of(member: Signature[Any] | PlainJob) -> TaskCall | None:
    if isinstance(member, Signature):
        return member._call_with((), {})
    if getattr(task := member.job["name"], "_is_task", False):
        payload = task._write_payload(member.job.get("payload"), "the payload")
        return TaskCall(task, *task.read_payload(payload))
    return None


def _submit_all(jobs: list[Any], error: _PartialError) -> list[JobHandle[Any]]:
    client = default_client()
    outcomes = client.submit_many(jobs)
    if missing := [at for at, one in enumerate(outcomes) if one.kind != "accepted"]:
        first = outcomes[missing[0]]
        reason = (first.problem or {}).get("detail", "no node has answered")
        raise error(
            f"{len(missing)} of {len(outcomes)} jobs weren't accepted, first job {missing[0]}"
            f" ({first.kind}): {reason}",
            outcomes,
        )
    handlers = (job["name"] if isinstance(job["name"], Handler) else None for job in jobs)
    ids = (str(outcome.id) for outcome in outcomes)
    return [
        JobHandle(client, Submitted(one, None, (), bool(job.get("signal")), is_list_id(one)), typed)
        for job, one, typed in zip(jobs, ids, handlers, strict=True)
    ]

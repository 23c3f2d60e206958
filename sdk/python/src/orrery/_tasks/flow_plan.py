"""Collects the jobs of a chain, a chord or a link, and submits them as one flow."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from .._client.calls import Submitted
from .._client.default_client import default_client
from .._client.sync_client import JobHandle
from .._errors import UnsendableError
from .._handler.definition import Handler
from .._protocol.options import job_request, payload_for
from .celery_results import AsyncResult
from .flow_jobs import new_flow_id
from .job_rules import SHARED_KEYS
from .submissions import TaskCall, announced, with_parent_key

FLOW_JOBS_MAX = 2_000
FLOW_EDGES_MAX = 10_000
"""A node's limits."""


class FlowSizeError(UnsendableError):
    """There are too many jobs or dependencies for one flow."""


@dataclass(frozen=True)
class Output:
    """The end of a part of a flow, for the part that follows it."""

    keys: Sequence[str]
    """The jobs to wait for."""
    source: Any
    """Where its result comes from, as `inputs` describes. A list is that of a group."""
    result: Any
    gate: Sequence[str]
    """The last job up to here that is outside of a group, if any."""


@dataclass(eq=False)
class FlowPlan:
    kind: str
    _nodes: list[dict[str, Any]] = field(default_factory=list)
    _first: list[tuple[dict[str, Any], TaskCall]] = field(default_factory=list)
    _edges: int = 0

    def __post_init__(self) -> None:
        self._id = new_flow_id(self.kind)
        self._client = default_client()

    @property
    def size(self) -> int:
        return len(self._nodes)

    def add(
        self, job: Mapping[str, Any], parents: Mapping[str, str], call: TaskCall | None
    ) -> Output:
        """`parents` has the `onFailure` of each key."""
        key, handler = str(len(self._nodes) + 1), job["name"]
        name = handler if isinstance(handler, str) else handler.name
        for option in ("id", *SHARED_KEYS):
            if job.get(option) is not None:
                raise TypeError(
                    f"{name} can't have {'a task_id' if option == 'id' else option} in a"
                    f" {self.kind}, whose flow names its jobs: read the id from the result"
                )
        self._edges += len(parents)
        if len(self._nodes) == FLOW_JOBS_MAX or self._edges > FLOW_EDGES_MAX:
            raise FlowSizeError(
                f"a {self.kind} can have {FLOW_JOBS_MAX} jobs and {FLOW_EDGES_MAX} dependencies"
                " between them: give each job several items, or use ctx.call_each in a handler"
            )
        edges = [
            one if how == "fail" else {"key": one, "onFailure": how} for one, how in parents.items()
        ]
        payload = payload_for(handler, job.get("payload"), f"the payload of {name}")
        request = {**with_parent_key(job), "payload": payload}
        if isinstance(handler, str):  # `submit_flow` takes such a job in the API's own form.
            request = job_request(handler, request)
        self._nodes.append(node := {"key": key, "job": request, "dependsOn": edges})
        if call is not None and not parents:
            self._first.append((node, call))
        typed = handler if isinstance(handler, Handler) else None
        handle = JobHandle(self._client, Submitted(f"{self._id}/{key}"), typed)
        return Output([key], {"job": key, "name": name}, AsyncResult(handle), [key])

    def announce(self) -> None:
        """The hooks hear of the jobs that are created now, and not of those that may follow."""
        for node, call in self._first:
            known = {"id": f"{self._id}/{node['key']}", "metadata": node["job"].get("metadata")}
            if (metadata := announced(call, known)["metadata"]) is not None:
                node["job"]["metadata"] = metadata

    def send(self) -> None:
        if not self._nodes:
            return
        flow = {"id": self._id, "jobs": self._nodes}
        self._client._run(self._client._calls.submit_flow(flow, has_new_id=True))

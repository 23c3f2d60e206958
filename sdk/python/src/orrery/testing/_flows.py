"""The test node's flows, by the rules of docs/flows.md."""

from __future__ import annotations

import graphlib
import json
from collections import Counter, deque
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any

from .._protocol.ids import new_id
from .._tasks.flow_plan import FLOW_EDGES_MAX, FLOW_JOBS_MAX
from .._tasks.job_rules import SHARED_KEYS, Refusal, check
from ._agenda import Agenda
from ._frozen import Handlers, check_job, refuse_declared_options
from ._jobs import FINISHED_KEPT_MAX, Jobs, new_incarnation
from ._lists import refuse_item
from ._requests import not_modelled, parts_of, read_body
from ._stored_job import StoredJob, _iso

_RUNS_AFTER = {
    "fail": ("completed",),
    "ignore": ("completed", "failed", "cancelled", "skipped"),
    "compensate": ("failed", "cancelled"),
}
_STATES = ("waiting", "active", *_RUNS_AFTER["ignore"])
_UNSTARTED = ("waiting", "skipped")
_COMPENSATED = (
    "a compensation for this job has started, so the flow would go on with work that was taken"
    " back. Only if you have reversed the compensation, or it does no harm, retry with resume_flow"
)
_FAILED = _RUNS_AFTER["compensate"]
_FAILED_LISTED_MAX = 100


@dataclass(eq=False)
class _Node:
    key: str
    request: dict[str, Any]
    payload: str
    parents: dict[str, str]
    """The `onFailure` of each key."""
    children: list[_Node] = field(default_factory=list)
    ended_parents: int = 0
    state: str = "waiting"
    job: StoredJob | None = None


@dataclass(frozen=True)
class RetryWish:
    retry_alone: Callable[[], None]
    resumes_flow: bool
    is_plain: bool
    """It leaves the job's payload and history as they are."""


class Flow:
    """Reads the body of `POST /flow`, and raises a `Refusal` for a wrong one."""

    def __init__(self, jobs: Jobs, body: str, agenda: Agenda[StoredJob]) -> None:
        texts = _fields_of(body, {"id", "jobs", "onFailure", "callback"})
        self.id: str = json.loads(texts["id"]) if "id" in texts else new_id()
        self._incarnation = new_incarnation() if "id" in texts else None
        self.agenda = agenda
        self.ended_ms: int | None = None
        self._jobs = jobs
        self._state = "running"
        self._run = 1
        self._created_ms = agenda.now_ms
        self._on_failure = _policy(json.loads(texts.get("onFailure", '"fail"')))
        self._callback = _job_of(texts["callback"], jobs.handlers) if "callback" in texts else None
        if self._callback and self._callback[1] != "null" and self._callback[1][0] != "{":
            raise Refusal(400, "must be an object, or omitted", "callback.payload")
        if not texts.get("jobs", "").startswith("[") or not (listed := [*parts_of(texts["jobs"])]):
            raise Refusal(400, "must be a list of at least one job", "jobs")
        self._nodes = {node.key: node for node in map(self._read_node, listed)}
        self._unfinished = len(self._nodes)
        self._connect(len(listed))

    def start(self) -> None:
        for node in self._nodes.values():
            if (job_id := f"{self.id}/{node.key}") in self._jobs.by_id:
                raise Refusal(409, f"a job with the id {job_id} exists", "id", id=job_id)
        for node in self._nodes.values():
            if not node.parents:
                self._create(node)

    def cancel(self) -> None:
        if self.ended_ms is not None:
            raise Refusal(409, f"the flow is already {self._state}")
        self._state = "cancelling"
        for node in self._nodes.values():
            if node.state == "waiting":
                node.state, self._unfinished = "cancelled", self._unfinished - 1
        for node in self._nodes.values():
            if node.job is not None and not node.job.is_finished:
                self._jobs.cancel(node.job)

    def revoke(self, key: str) -> None:
        node = self._nodes.get(key)
        if node is None or node.job is not None or node.state == "skipped":
            raise Refusal(409, f"no job with the key {key} waits for its parents")
        if node.state == "waiting":
            self._end(node, "cancelled")

    def retry(self, job: StoredJob, wish: RetryWish) -> list[str]:
        """Retries a job that may be one of its own. Returns the warnings."""
        node = self._nodes.get(job.id.partition("/")[2])
        if node is None or node.job is not job or node.state in ("active", "completed"):
            wish.retry_alone()
            return []
        why = self._why_no_resume(node)
        if why is None:
            if not wish.resumes_flow and _is_compensated(node):
                raise Refusal(409, _COMPENSATED)
            return self._resume(node, job, wish)
        if node.state == "skipped" or (wish.resumes_flow and self._state != "completed"):
            raise Refusal(409, why)
        wish.retry_alone()
        return [f"the flow {self.id} won't go on, because {why}"]

    def view(self) -> dict[str, Any]:
        """The answer to `GET /flow/{id}`."""
        has_called_back = self.ended_ms is not None and self._callback is not None
        jobs = [
            {
                "key": node.key,
                "name": node.request["name"],
                "state": node.state,
                "jobId": node.job and node.job.id,
                "dependsOn": [{"key": key, "onFailure": how} for key, how in node.parents.items()],
            }
            for node in self._nodes.values()
        ]
        return self._summary() | {
            "onFailure": self._on_failure,
            "callbackJobId": self._callback_id if has_called_back else None,
            "jobs": jobs,
        }

    @property
    def _callback_id(self) -> str:
        return f"{self.id}/~callback" + (f"-{self._run}" if self._run > 1 else "")

    def _why_no_resume(self, node: _Node) -> str | None:
        if self._state == "completed":
            return "the flow has completed without this job"
        if self._state in ("cancelled", "cancelling"):
            return "the flow was cancelled"
        if node.state == "skipped":
            return "the flow has skipped this job: resume it from the job that has failed before"
        return None

    def _resume(self, node: _Node, job: StoredJob, wish: RetryWish) -> list[str]:
        for parent in (self._nodes[key] for key in node.parents):
            is_retried = parent.job and parent.state in _FAILED and parent.job.state not in _FAILED
            if is_retried or parent.state not in _RUNS_AFTER[node.parents[parent.key]]:
                raise not_modelled("resuming of a flow from a job whose parent was retried")
        if job.state in _FAILED or not wish.is_plain:
            wish.retry_alone()
        self._run += self.ended_ms is not None
        self._state, self.ended_ms = "running", None
        started = _reopen(node)
        # The ends that stay decide anew which of the waiting nodes are skipped.
        nodes = self._nodes.values()
        self._unfinished = len(nodes)
        for one in nodes:
            one.ended_parents = 0
        self._follow(node, job)
        self._pass_on([one for one in nodes if one.state not in ("waiting", "active")])
        return [
            f"{name} has already started after the failure, and is neither taken back nor repeated"
            for name in started
        ]

    def _summary(self) -> dict[str, Any]:
        counts = Counter(node.state for node in self._nodes.values())
        return {
            "id": self.id,
            "state": self._state,
            "createdAt": _iso(self._created_ms),
            "endedAt": _iso(self.ended_ms),
            "counts": {"total": len(self._nodes)} | {state: counts[state] for state in _STATES},
        }

    def _read_node(self, text: str) -> _Node:
        texts = _fields_of(text, {"key", "job", "dependsOn"})
        request, payload = _job_of(texts.get("job", "null"), self._jobs.handlers)
        edges = json.loads(texts.get("dependsOn", "[]"))
        edges = [{"key": edge} if isinstance(edge, str) else edge for edge in edges]
        parents = {edge["key"]: _policy(edge.get("onFailure", self._on_failure)) for edge in edges}
        key = json.loads(texts["key"]) if "key" in texts else request["name"]
        check({"name": key}, "null")
        return _Node(key, request, payload, parents)

    def _connect(self, count: int) -> None:
        nodes = self._nodes
        if len(nodes) < count:
            raise Refusal(422, "two jobs have the same key", "jobs")
        if (
            count > FLOW_JOBS_MAX
            or sum(len(one.parents) for one in nodes.values()) > FLOW_EDGES_MAX
        ):
            most = f"must be at most {FLOW_JOBS_MAX} jobs, with {FLOW_EDGES_MAX} dependencies"
            raise Refusal(422, most, "jobs")
        for node in nodes.values():
            for key in node.parents:
                if key not in nodes:
                    raise Refusal(422, f"there is no job with the key {key}", "jobs")
                nodes[key].children.append(node)
        try:
            graphlib.TopologicalSorter({key: one.parents for key, one in nodes.items()}).prepare()
        except graphlib.CycleError:
            raise Refusal(422, "have a dependency cycle", "jobs") from None

    def _create(self, node: _Node) -> None:
        """After a resumption, its job may exist."""
        job_id = f"{self.id}/{node.key}"
        job = node.job or self._jobs.create(job_id, node.request, node.payload, self.agenda)
        job.incarnation = self._incarnation
        if job.state in _FAILED:
            self._jobs.retry(job, None, from_start=False, accept_change=False)
        self._follow(node, job)

    def _follow(self, node: _Node, job: StoredJob) -> None:
        """One that was retried alone may have completed already."""
        node.state, node.job = job.state if job.is_finished else "active", job
        if job.is_finished:
            return
        outcomes = (f"{json.dumps(key)}:{_outcome(self._nodes[key])}" for key in node.parents)
        job.parents = f"{{{','.join(outcomes)}}}"
        job.on_finish = lambda: self._end(node, job.state)

    def _end(self, node: _Node, state: str) -> None:
        node.state = state
        self._pass_on([node])

    def _pass_on(self, nodes: list[_Node]) -> None:
        ended = deque(nodes)
        while ended:
            node = ended.popleft()
            self._unfinished -= 1
            for child in (child for child in node.children if child.state == "waiting"):
                child.ended_parents += 1
                if (node.state if node.job else "skipped") not in _RUNS_AFTER[
                    child.parents[node.key]
                ]:
                    child.state = "skipped"
                    ended.append(child)
                elif child.ended_parents == len(child.parents):
                    self._create(child)
                    if child.state != "active":
                        ended.append(child)
        if not self._unfinished:
            self._finish()

    def _finish(self) -> None:
        def fails_flow(node: _Node) -> bool:
            rules = [child.parents[node.key] for child in node.children] or [self._on_failure]

            return node.job is not None and node.state in _FAILED and set(rules) != {"ignore"}

        nodes = self._nodes.values()
        has_revoked = any(one.state == "cancelled" and one.job is None for one in nodes)
        outcome = (
            "failed" if any(map(fails_flow, nodes)) else "cancelled" if has_revoked else "completed"
        )
        self._state = "cancelled" if self._state == "cancelling" else outcome
        self.ended_ms = self.agenda.now_ms
        if self._callback is not None:
            request, payload = self._callback
            failed = [key for key, node in self._nodes.items() if _is_named(node)]
            summary = json.dumps(self._summary() | {"failed": failed[:_FAILED_LISTED_MAX]})
            texts = ({} if payload == "null" else _fields_of(payload)) | {"flow": summary}
            payload = ",".join(f"{json.dumps(name)}:{text}" for name, text in texts.items())
            callback = self._jobs.create(self._callback_id, request, f"{{{payload}}}", self.agenda)
            callback.incarnation = self._incarnation


class Flows:
    def __init__(self, jobs: Jobs) -> None:
        self._jobs = jobs
        self._by_id: dict[str, Flow] = {}

    def submit(self, body: str, agenda: Agenda[StoredJob]) -> Flow:
        flow = Flow(self._jobs, body, agenda)
        if flow.id in self._by_id:
            raise Refusal(409, f"a flow with the id {flow.id} exists", "id", id=flow.id)
        flow.start()
        self._by_id[flow.id] = flow
        if len(self._by_id) > FINISHED_KEPT_MAX:
            ended = (one.id for one in self._by_id.values() if one.ended_ms is not None)
            self._by_id.pop(next(ended, ""), None)
        return flow

    def retry(self, job: StoredJob, wish: RetryWish) -> list[str]:
        """Retries any job. Returns the warnings about its flow."""
        if (flow := self._by_id.get(job.id.partition("/")[0])) is not None:
            return flow.retry(job, wish)
        wish.retry_alone()
        return []

    def find(self, flow_id: str) -> Flow:
        if (flow := self._by_id.get(flow_id)) is None:
            raise Refusal(404, f"the test node has no flow {flow_id}")
        return flow


def _is_named(node: _Node) -> bool:
    """Tells whether the callback lists it as failed. It does so with an expired job too."""
    error = node.job.error if node.job and node.state == "cancelled" else None
    return node.state == "failed" or (error or {}).get("name") == "JobExpired"


def _is_compensated(failed: _Node) -> bool:
    """Tells whether a compensation has started for it, or for a node that would run with it."""
    left = [failed]
    while left:
        parent = left.pop()
        for child in parent.children:
            if child.parents[parent.key] == "compensate" and child.state not in _UNSTARTED:
                return True
            if child.state in ("skipped", "failed"):
                left.append(child)
    return False


def _reopen(failed: _Node) -> list[str]:
    """Lets the skipped and failed nodes below it wait. Returns the names of started ones."""
    started, left = set(), [failed]
    while left:
        for child in left.pop().children:
            if child.state in ("skipped", "failed"):
                child.state = "waiting"
                left.append(child)
            elif child.state in ("active", "completed"):
                started.add(child.request["name"])
    return sorted(started)


def _fields_of(text: str, known: set[str] | None = None) -> dict[str, str]:
    """The text of each field of an object."""
    if not text.startswith("{"):
        raise Refusal(400, "a flow and each of its jobs must be an object")
    parts = parts_of(text)
    texts = {json.loads(name): next(parts) for name in parts}
    for name in texts.keys() - (known or texts.keys()):
        raise Refusal(400, "there is no such field", name, code="unknown-field")
    return texts


def _job_of(text: str, handlers: Handlers) -> tuple[dict[str, Any], str]:
    if "name" not in _fields_of(text):
        raise Refusal(400, "is required", "name")
    request, payload = read_body(text)
    for name in request.keys() & {"id", *SHARED_KEYS}:
        raise Refusal(400, "can't be set in a flow", name)
    check_job(request, payload or "null")
    refuse_declared_options(request, handlers)
    refuse_item(request, "a flow")
    return request, payload or "null"


def _policy(name: str) -> str:
    if name not in _RUNS_AFTER:
        raise Refusal(400, f"must be one of {', '.join(_RUNS_AFTER)}", "onFailure")
    return name


def _outcome(node: _Node) -> str:
    """An entry of `ctx.parents`. A result keeps its digits."""
    if node.job is not None and node.state == "completed":
        return f'{{"state":"completed","result":{node.job.result}}}'
    error = node.job.error if node.job and node.state in _FAILED else None
    told = {"error": {name: error[name] for name in ("name", "message")}} if error else {}
    return json.dumps({"state": node.state, **told})

"""Follows a job of a chain or a chord, which exists only once the jobs before it have ended."""

from __future__ import annotations

import contextlib
import re
import time
from collections.abc import Iterator
from dataclasses import replace
from datetime import UTC, datetime
from typing import Any

from .._client.sync_client import Client
from .._errors import JobNotCompletedError, OrreryError, RefusedError
from .._job import Job
from .._protocol.ids import ID_PATTERN, new_id
from .celery_nesting import follows_celery

_JOB_ID = re.compile(rf"((?:chain|chord|group|link)-(?:{ID_PATTERN}))/(\d+)")
_CATCH_UP_SECONDS = 0.05
"""A flow hears of a job's end a moment after it."""
_CREATION_SECONDS_MAX = 60
"""It creates its first jobs a moment after it is accepted, or after a failover."""


def new_flow_id(kind: str) -> str:
    """By its form, an id that was stored as text is known to belong to such a flow."""
    return f"{kind}-{new_id()}"


def is_of_canvas(job_id: str) -> bool:
    return _JOB_ID.fullmatch(job_id) is not None


class FlowJob:
    def __init__(self, client: Client, flow_id: str, key: str) -> None:
        self._client = client
        self._flow_id = flow_id
        self._key = key

    @staticmethod
    def of(client: Client, job_id: str) -> FlowJob | None:
        match = _JOB_ID.fullmatch(job_id)
        return match and FlowJob(client, match[1], match[2])

    def deciding_job(self) -> Job | None:
        """The job, or if it will never exist, the one that is to blame. `None` while it waits."""
        node, is_deciding = self._find()
        return self._job_of(node) if node and is_deciding else None

    def wait(self, timeout: float | None) -> float | None:
        """Until it exists. Returns the seconds left, or raises the failure that prevents it."""
        deadline = None if timeout is None else time.monotonic() + timeout
        ended = None
        while True:
            node, is_deciding = self._find()
            job_id = node and node["jobId"]
            if node and node["state"] == "active" and not self._exists(job_id):
                node = job_id = None  # A flow that is retried lists a job just before it exists.
            left = None if deadline is None else max(0, deadline - time.monotonic())
            if job_id == f"{self._flow_id}/{self._key}":
                return left
            if node and is_deciding:
                raise JobNotCompletedError(self._job_of(node))
            if left == 0:
                raise TimeoutError(
                    f"job {self._flow_id}/{self._key} still waits for others after {timeout} s"
                )
            if job_id in (None, ended):
                time.sleep(_CATCH_UP_SECONDS)
            elif job_id:
                self._client.job(ended := job_id).wait(left)

    def revoke(self, terminate: bool) -> bool:
        """For a job that didn't exist a moment ago. False: it may by now, so revoke that."""
        nodes = self._nodes()
        if (own := nodes.get(self._key)) is None or own["state"] != "waiting":
            return False
        if not own["dependsOn"]:
            with contextlib.suppress(JobNotCompletedError):
                self.wait(_CREATION_SECONDS_MAX)
            return False
        if terminate and not follows_celery():
            member = _connected(self._key, nodes)
            if len(member) == len(nodes):
                self._client.request("DELETE", f"/flow/{self._flow_id}")
            else:
                # From its end, so that no cancellation starts an error callback.
                for node in reversed(member):
                    self._stop(node)
            return True
        if any(edge["onFailure"] == "ignore" for edge in own["dependsOn"]):
            raise OrreryError(
                "in Celery, a chord's revoked body still calls its error callbacks, which it can't"
                " here: revoke the header instead, which is the result's parent"
            )
        return self._revoke_alone(self._key) == "cancelled"

    def _stop(self, node: Any) -> None:
        state: str = node["state"]
        if state == "waiting":
            state = self._revoke_alone(node["key"])
        if state == "active":
            with _if_possible():
                self._client.job(f"{self._flow_id}/{node['key']}").cancel()

    def _revoke_alone(self, key: str) -> str:
        """Returns the job's state in its flow."""
        try:
            self._client.request("POST", f"/flow/{self._flow_id}/revoke?key={key}")
        except RefusedError as error:
            if error.status not in (404, 409):
                raise
            # It may have been created or have ended meanwhile.
            if (state := str(self._nodes()[key]["state"])) == "waiting":
                why = f"job {self._flow_id}/{key} waits for others, and wasn't revoked: {error}"
                raise OrreryError(why) from error
            return state
        return "cancelled"

    def _nodes(self) -> dict[str, Any]:
        flow = self._client.request("GET", f"/flow/{self._flow_id}")
        return {node["key"]: node for node in flow["jobs"]}

    def _exists(self, job_id: str) -> bool:
        try:
            self._client.job(job_id).get()
        except RefusedError as error:
            if error.status != 404:
                raise
            return False
        return True

    def _job_of(self, node: Any) -> Job:
        """A job that is to blame keeps the end that its flow has taken, whatever it did since."""
        if node["jobId"] is None:
            return _never_created(f"{self._flow_id}/{node['key']}", node["name"])
        job = self._client.job(node["jobId"]).get()
        if node["key"] == self._key or job.state == node["state"]:
            return job
        message = (
            f"it was retried without its flow, so job {self._flow_id}/{self._key} has not run."
            f" To go on, run: orrery retry {job.id}"
        )
        error = {"name": "FlowNotResumed", "message": message}
        return replace(job, state=node["state"], result=None, error=error)

    def _find(self) -> tuple[Any, bool]:
        """The node of the job that decides, or else of one that it waits for; and which it is."""
        flow = self._client.request("GET", f"/flow/{self._flow_id}")
        nodes = {node["key"]: node for node in flow["jobs"]}
        if (own := nodes.get(self._key)) is None:
            detail = f"the flow {self._flow_id} has no job {self._key}"
            raise RefusedError(404, {"status": 404, "type": "not-found", "detail": detail})
        if own["jobId"] is not None:
            return own, True
        before = _nearest_jobs(own, nodes)
        if own["state"] in ("waiting", "active"):
            return next((one for one in before if one["state"] == "active"), None), False
        if own["state"] == "cancelled":
            before = [one for one in nodes.values() if one["state"] == "cancelled" and one["jobId"]]
            if flow["state"] != "cancelling" and not (flow["state"] == "cancelled" and before):
                return own, True
        blamed = next((one for one in before if one["state"] in ("failed", "cancelled")), None)
        if blamed is None and flow["endedAt"] is not None:
            detail = f"job {self._flow_id}/{self._key} was {own['state']}, and its flow has ended"
            raise RefusedError(404, {"status": 404, "type": "not-found", "detail": detail})
        return blamed, True


@contextlib.contextmanager
def _if_possible() -> Iterator[None]:
    try:
        yield
    except RefusedError as error:
        if error.status not in (404, 409):
            raise


def _connected(key: str, nodes: dict[str, Any]) -> list[Any]:
    """The jobs that dependencies join it with, parents first: in a group, those of one member."""
    neighbours: dict[str, set[str]] = {one: set() for one in nodes}
    for child, node in nodes.items():
        for edge in node["dependsOn"]:
            neighbours[child].add(edge["key"])
            neighbours[edge["key"]].add(child)
    found, left = {key}, [key]
    while left:
        left += (new := neighbours[left.pop()] - found)
        found |= new
    return [nodes[one] for one in sorted(found, key=int)]


def _never_created(job_id: str, name: str) -> Job:
    now = datetime.now(UTC)
    return Job(job_id, name, "", "cancelled", 0, None, now, now, None, None, None, None, None, {})


def _nearest_jobs(node: Any, nodes: dict[str, Any]) -> list[Any]:
    """The existing or revoked jobs that it depends on, directly or through others."""
    found: list[Any] = []
    seen, left = set(), [node]
    while left:
        for edge in reversed(left.pop()["dependsOn"]):
            if edge["key"] not in seen:
                seen.add(edge["key"])
                parent = nodes[edge["key"]]
                (found if parent["jobId"] or parent["state"] == "cancelled" else left).append(
                    parent
                )
    return found

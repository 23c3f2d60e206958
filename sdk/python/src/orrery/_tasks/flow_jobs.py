"""Follows a job of a chain or a chord, which exists only once the jobs before it have ended."""

from __future__ import annotations

import re
import time
from dataclasses import replace
from typing import Any

from .._client.sync_client import Client
from .._errors import JobNotCompletedError, RefusedError
from .._job import Job
from .._protocol.ids import ID_PATTERN, new_id

_JOB_ID = re.compile(rf"((?:chain|chord|group|link)-(?:{ID_PATTERN}))/(\d+)")
_CATCH_UP_SECONDS = 0.05
"""A flow hears of a job's end a moment after it."""


def new_flow_id(kind: str) -> str:
    """By its form, an id that was stored as text is known to belong to such a flow."""
    return f"{kind}-{new_id()}"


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

    def cancel_flow(self) -> None:
        self._client.request("DELETE", f"/flow/{self._flow_id}")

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
        job = self._client.job(node["jobId"]).get()
        if node["key"] == self._key or job.state == node["state"]:
            return job
        message = (
            f"it was retried without its flow, so job {self._flow_id}/{self._key} has not run."
            f" To go on, run: orrery retry {job.id} --resume-flow"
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
        if own["state"] == "cancelled":  # With its flow, which has stopped the jobs that were open.
            before = [one for one in nodes.values() if one["state"] in ("cancelled", "active")]
        ended = (one for one in before if one["state"] in ("failed", "cancelled"))
        blamed = next((one for one in ended if one["jobId"]), None)
        if blamed is None and flow["endedAt"] is not None:
            detail = f"job {self._flow_id}/{self._key} was {own['state']}, and its flow has ended"
            raise RefusedError(404, {"status": 404, "type": "not-found", "detail": detail})
        return blamed, True


def _nearest_jobs(node: Any, nodes: dict[str, Any]) -> list[Any]:
    """The existing jobs that it depends on, directly or through jobs that don't exist."""
    found: list[Any] = []
    seen, left = set(), [node]
    while left:
        for edge in reversed(left.pop()["dependsOn"]):
            if edge["key"] not in seen:
                seen.add(edge["key"])
                parent = nodes[edge["key"]]
                (left if parent["jobId"] is None else found).append(parent)
    return found

"""The requests of a trial replay. All of them only read."""

from collections.abc import Iterator, Sequence
from typing import Any
from urllib.parse import urlencode

from .._client.sync_client import Client
from .._errors import RefusedError, UnreachableError
from .._protocol.outbox import Report, Verdict


class Source:
    def __init__(self, nodes: Sequence[Client], queues: Sequence[str] | None = None) -> None:
        """When a node fails, the next one is asked."""
        self._nodes = nodes
        self._queues = queues
        self._seen: set[str] = set()

    def replays_of(self, name: str) -> Iterator[dict[str, Any]]:
        """The data of attempts, and the skipped jobs, which have a `reason`."""
        for page in self._pages("/replays", {"name": name}):
            jobs = page["skipped"] + page["attempts"]
            yield from (job for job in jobs if self._takes(job["jobId"], job["queue"]))

    def other_waiting_jobs(self) -> Iterator[dict[str, Any]]:
        """Those of all handlers that `replays_of` hasn't given."""
        for page in self._pages("/jobs", {"waitingFor": "any"}):
            yield from (job for job in page["jobs"] if self._takes(job["id"], job["queue"]))

    def verdict_of(self, report: Report) -> Verdict:
        """`stale`: the job no longer exists."""
        try:
            return self._send("POST", "/replays", {"token": report.token, **report.fields})
        except RefusedError as error:
            if error.status == 404:
                return {"verdict": "stale"}
            raise

    def _takes(self, job_id: str, queue: str) -> bool:
        """A job that changes its state meanwhile is listed again."""
        is_new = job_id not in self._seen
        self._seen.add(job_id)
        return is_new and (self._queues is None or queue in self._queues)

    def _pages(self, path: str, query: dict[str, str]) -> Iterator[dict[str, Any]]:
        while True:
            yield (page := self._send("GET", f"{path}?{urlencode(query)}"))
            if not page["cursor"]:
                return
            query["cursor"] = page["cursor"]

    def _send(self, method: str, path: str, body: object = None) -> dict[str, Any]:
        while True:
            node, *others = self._nodes
            try:
                return dict(node.request(method, path, body))
            except (RefusedError, UnreachableError) as error:
                if not others or (isinstance(error, RefusedError) and error.status < 500):
                    raise
                self._nodes = others

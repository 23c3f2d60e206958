"""Celery's events, such as those for Flower, travel as lines in the log of one job.

That job is a delayed `noop`, which the receivers keep putting off. So it exists only while somebody
listens. A node keeps a log's latest 1,000 lines, so events can't pile up.
"""

import base64
import re
import secrets
import zlib
from typing import Any, NamedTuple

from kombu.exceptions import OperationalError
from kombu.utils import json

from .._client.calls import job_path
from .._client.sync_client import Client
from ._messages import Message
from ._nodes import Nodes, unless_too_late

BYTES_MAX = 16 * 1024 * 1024
"""Of the events that wait in one process."""

_PART_CHARS = 4_000
_LINE = re.compile(r"\S+ events (\w+) (\d{1,3})/(\d{1,3}) (\S+)")
_BATCHES_KNOWN_MAX = 5_000
_LIFETIME = "60s"
_EXPLANATION = "This job's log carries Celery's events. It ends a minute after their last receiver."


class Event(NamedTuple):
    time: float
    """On its sender's clock."""
    routing_key: str
    message: Message


class EventLog:
    def __init__(self, nodes: Nodes, exchange: str) -> None:
        self._nodes = nodes
        self._queue = nodes.queue(exchange)
        self.id = f"celery-events:{self._queue}"

    def may_have_receivers(self) -> bool:
        """A key that may not read learns it only from `append`."""
        try:
            return self._is_put_off(self._request("GET", ""))
        except OperationalError:
            return True

    def append(self, lines: list[str]) -> bool:
        """False: nobody listens."""
        return self._is_put_off(self._request("POST", "/amend", {"log": lines}))

    def put_off(self) -> str | None:
        """Returns the time at which the job was created, or None if there is no such job."""
        job = self._request("PATCH", "", {"delay": _LIFETIME})
        return str(job["createdAt"]) if self._is_ours(job) else None

    def create(self) -> None:
        job = {
            "id": self.id,
            "name": "noop",
            "queue": self._queue,
            "payload": _EXPLANATION,
            "delay": _LIFETIME,
            "retention": {"completed": "0s", "failed": "0s"},
        }

        def submit(client: Client) -> None:
            with unless_too_late():  # Another receiver has been quicker.
                client.request("POST", "/job", job)

        self._nodes.call(submit)

    def read(self, after: int) -> list[tuple[int, str]] | None:
        """The lines after this one, with their numbers. None: the job is gone."""
        page = self._request("GET", f"/logs?after={after}")
        return page and [(line["n"], line["text"]) for line in page["lines"]]

    def _request(self, method: str, path: str, body: object = None) -> Any:
        """None: the job has ended."""

        def request(client: Client) -> Any:
            with unless_too_late():
                return client.request(method, job_path(self.id) + path, body)

        return self._nodes.call(request)

    def _is_ours(self, job: Any) -> bool:
        """All namespaces share the ids, so the readers of another queue could have this one.

        A key that may not read isn't told the queue.
        """
        return job is not None and job.get("queue", self._queue) == self._queue

    def _is_put_off(self, job: Any) -> bool:
        """In a paused queue, the job outlasts its receivers, but as `pending`."""
        return self._is_ours(job) and job["state"] == "scheduled"


def pack(events: list[Event]) -> list[str]:
    """Each line names its batch, because those of several senders mix, and may be repeated."""
    text = base64.b64encode(zlib.compress(json.dumps(events).encode(), 1)).decode()
    parts = [text[at : at + _PART_CHARS] for at in range(0, len(text), _PART_CHARS)]
    batch = secrets.token_hex(8)
    return [f"events {batch} {at}/{len(parts)} {part}" for at, part in enumerate(parts, 1)]


class Unpacker:
    def __init__(self) -> None:
        self._batches: dict[str, dict[int, str] | None] = {}
        """The parts that have arrived, or None once all have."""

    def add(self, line: str) -> list[Event]:
        """Returns the events of the batch that this line completes. Raises `ValueError`."""
        if (match := _LINE.fullmatch(line)) is None:
            return []  # Nodes write to the log too.
        batch, at, count, part = match.groups()
        parts = self._batches.setdefault(batch, {})
        if len(self._batches) > _BATCHES_KNOWN_MAX:
            del self._batches[next(iter(self._batches))]
        if parts is None:
            return []
        parts[int(at)] = part
        if len(parts) < int(count):
            return []
        self._batches[batch] = None
        try:
            packed = base64.b64decode("".join(part for _, part in sorted(parts.items())))
            text = zlib.decompressobj().decompress(packed, 8 * BYTES_MAX)
            return [Event(float(time), key, message) for time, key, message in json.loads(text)]
        except Exception as error:  # kombu's JSON calls the constructors of several types.
            raise ValueError(error) from error

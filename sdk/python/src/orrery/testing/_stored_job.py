"""A job as the test node keeps it, and as its API shows it."""

from __future__ import annotations

import json
import math
from collections import deque
from collections.abc import Callable
from dataclasses import dataclass, field
from datetime import UTC, datetime
from typing import Any

from .._handler.attempt import Attempt
from .._job import JobState
from ._agenda import Agenda
from ._history import History, OpenWait
from ._postponements import Postponements
from ._setbacks import Setback
from ._stream import Stream

_COOLDOWN_MS_MAX = 86_400_000


@dataclass(eq=False, repr=False)
class StoredJob:
    id: str
    request: dict[str, Any]
    """The body of `POST /job` without the payload."""
    payload: str
    queue: str
    agenda: Agenda[StoredJob]
    created_ms: int
    state: JobState = "scheduled"
    due_ms: float = math.inf
    first_due_ms: int = 0
    ticket: int = 0
    """Of its valid entry in the agenda."""
    expires_ms: float = math.inf
    started_ms: int | None = None
    finished_ms: int | None = None
    incarnation: str | None = None
    """It tells its idempotency keys from those of earlier jobs with its id."""
    has_item: bool = False
    """It was submitted as an item, so its payload became a list of one."""
    run: int = 1
    fence: int = 0
    counted: int = 0
    """Its attempts that have ended and count."""
    spent_before: int = 0
    """Those before the last retry by hand, and the failures whose steps have succeeded."""
    setbacks: list[Setback] = field(default_factory=list)
    postponements: Postponements = field(default_factory=Postponements)
    attempt: Attempt | None = None
    """The one that is running."""
    is_cancelling: bool = False
    is_suspended: bool = False
    is_undoing: bool = False
    """A job that undoes one of its steps has yet to end."""
    is_wound_up: bool = False
    """Its parent was told of its end."""
    history: History[StoredJob] = field(default_factory=History)
    stream: Stream = field(default_factory=Stream)
    result: str = "null"
    error: dict[str, Any] | None = None
    progress: float | None = None
    status: str = "null"
    log: deque[str] = field(default_factory=lambda: deque(maxlen=1_000))
    submitted: list[str] = field(default_factory=list)
    submitted_by: str | None = None
    parent: tuple[StoredJob, OpenWait[StoredJob] | None] | None = None
    """The job that waits for it. Without a wait, it undoes a step of that job."""
    parents: str | None = None
    """In a flow: the JSON of `ctx.parents`."""
    on_finish: Callable[[], None] | None = None
    """Tells its flow, which ignores a later retry."""
    keys: list[tuple[str, str]] = field(default_factory=list)
    """The keys that were given with it, each after its kind."""
    follower: StoredJob | None = None
    """The next job of its unique key, which waits until it is no longer at work."""
    leader: StoredJob | None = None
    """The job whose follower it is, until that releases it."""
    attached: set[StoredJob] = field(default_factory=set)
    """Its attached children and undos that are at work."""
    signal_keys: dict[tuple[str, str], tuple[str, str | None]] = field(default_factory=dict)

    @property
    def name(self) -> str:
        return str(self.request["name"])

    @property
    def idempotency_key(self) -> str:
        prefix = self.id if self.incarnation is None else f"{self.id}#{self.incarnation}"
        return prefix if self.run == 1 else f"{prefix}#{self.run}"

    @property
    def is_finished(self) -> bool:
        return self.finished_ms is not None

    @property
    def is_at_work(self) -> bool:
        return not self.is_finished or bool(self.attached or self.history.undos)

    @property
    def shown_state(self) -> JobState:
        is_due = self.state == "scheduled" and self.due_ms <= self.agenda.now_ms
        return "pending" if is_due else self.state

    @property
    def awaited(self) -> list[OpenWait[StoredJob]]:
        return [] if self.is_finished else self.history.awaited

    @property
    def cooldown_end_ms(self) -> float:
        keys = (None, self.request.get("concurrencyKey"))
        return max(self.agenda.cooldowns.get((self.queue, key), -math.inf) for key in keys)

    def cool_down(self, scope: str, until_ms: int) -> None:
        """Pauses its queue, or its key if it has one."""
        key = self.request.get("concurrencyKey") if scope == "key" else None
        if scope == "queue" or key is not None:
            ends = self.agenda.cooldowns
            until_ms = min(until_ms, self.agenda.now_ms + _COOLDOWN_MS_MAX)
            ends[self.queue, key] = max(until_ms, ends.get((self.queue, key), until_ms))

    def schedule(self, due_ms: float, state: JobState = "scheduled") -> None:
        self.state, self.due_ms = state, due_ms
        self.wake_at(due_ms)

    def wake_at(self, due_ms: float) -> None:
        self.agenda.put(self, min(due_ms, self.expires_ms) if self.started_ms is None else due_ms)

    def text(self) -> str:
        """The answer to `GET /job/{id}`. Users' values keep their digits."""
        fields = {
            "id": self.id,
            "name": self.name,
            "queue": self.queue,
            "state": self.shown_state,
            "priority": self.request.get("priority", 0),
            "tags": self.request.get("tags", []),
            "metadata": self.request.get("metadata"),
            "uniqueKey": self.request.get("unique", {}).get("key"),
            "error": self.error,
            "progress": self.progress,
            "attempt": self.counted + (self.state == "running"),
            "run": self.run,
            "expiresAt": _iso(self.expires_ms),
            "createdAt": _iso(self.created_ms),
            "runAt": _iso(self.due_ms) or _iso(self.started_ms or self.created_ms),
            "startedAt": _iso(self.started_ms),
            "finishedAt": _iso(self.finished_ms),
            "submitted": self.submitted,
            "submittedBy": self.submitted_by,
            "waitingFor": [_wait_view(wait) for wait in self.awaited],
        }
        if self.stream.bytes:
            fields["stream"] = {"bytes": self.stream.bytes}
        checkpoint = self.history.checkpoint.get("checkpoint", "null")
        values = f'"payload":{self.payload},"result":{self.result},"checkpoint":{checkpoint}'
        return f'{{{values},"status":{self.status},{json.dumps(fields)[1:]}'


def time_of(ms: float) -> datetime:
    return datetime.fromtimestamp(ms / 1000, UTC)


def _iso(ms: float | None) -> str | None:
    if ms is None or ms == math.inf:
        return None
    return time_of(ms).isoformat(timespec="milliseconds").replace("+00:00", "Z")


def _wait_view(wait: OpenWait[StoredJob]) -> dict[str, Any]:
    view = {key: wait.terms.get(key) for key in ("kind", "name", "turn", "signal")}
    child_id = wait.children[0].id if view["kind"] == "call" else None
    return view | {"until": _iso(wait.until_ms), "childId": child_id}

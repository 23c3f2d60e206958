"""A job as the API shows it."""

import re
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from typing import Any, Generic, Literal, TypeVar

JobState = Literal[
    "scheduled", "pending", "running", "retrying", "completed", "failed", "cancelled"
]

_OPTIONS = (
    *("queue", "priority", "keepPlace", "retry", "timeout", "expires", "sla", "delivery", "tags"),
    *("retention", "concurrencyKey", "keyInherited", "metadata", "maxPostponements", "collect"),
    "idleTimeout",
)
_DEADLINES = ("startWithin", "finishWithin", "succeedWithin", "cancelAfter")
_TIMEOUTS = ("timeout", "idleTimeout")
_DURATIONS = (*_TIMEOUTS, "expires", "base", "max", "completed", "failed", *_DEADLINES)

_Value = TypeVar("_Value")


class _Derived(Generic[_Value]):
    """A property that lets a subclass have an attribute of its own with the same name."""

    def __init__(self, read: Callable[[Any], _Value]) -> None:
        self._read = read
        self.__doc__ = read.__doc__

    def __get__(self, job: Any, owner: Any = None) -> _Value:
        return self if job is None else self._read(job)  # type: ignore[return-value]


@dataclass(frozen=True)
class Collected:
    """The list of a job whose items were collected."""

    key: str | None
    count: int
    size: int
    """The most items that it takes."""
    open: bool
    """It still takes items."""


@dataclass(frozen=True)
class JobFailure:
    """The payload of the job that a handler's `on_failure` names: the job that has failed."""

    id: str
    name: str
    payload: Any
    error: dict[str, Any]
    """With `name` and `message`."""


@dataclass(frozen=True)
class Job:
    """A job at the moment when it was read. `raw` has all fields of `GET /job/{id}`."""

    id: str
    name: str
    queue: str
    state: JobState
    attempt: int
    progress: float | None
    created_at: datetime
    run_at: datetime
    started_at: datetime | None
    finished_at: datetime | None
    payload: Any = field(repr=False)
    result: Any = field(repr=False)
    error: Mapping[str, Any] | None = field(repr=False)
    raw: Mapping[str, Any] = field(repr=False)

    @property
    def finished(self) -> bool:
        return self.state in ("completed", "failed", "cancelled")

    @_Derived
    def values_hidden(self) -> bool:
        """The key has the scope `observe`, so `payload`, `result` and the like raise."""
        return bool(self.raw.get("valuesHidden"))

    @property
    def status(self) -> Any:
        """What its handler has last given to `ctx.status`, as parsed JSON, or `None`."""
        return self.raw.get("status")

    @_Derived
    def signals(self) -> Mapping[str, Any] | None:
        """Of signals sent by its key: `unread`, `interrupted`, `successor` and `predecessor`."""
        signals: Mapping[str, Any] | None = self.raw.get("signals")
        return signals

    @property
    def is_held(self) -> bool:
        """Its code doesn't fit its history, or it waits for a person instead of failing."""
        return self.raw.get("heldSince") is not None

    @property
    def completed_by(self) -> str | None:
        """Who has completed it by hand."""
        name: str | None = self.raw.get("completedBy")
        return name

    @property
    def unique_key(self) -> str | None:
        """The key of its option `unique`."""
        key: str | None = self.raw.get("uniqueKey")
        return key

    @property
    def collected(self) -> Collected | None:
        """Its list, if its payload was collected from items."""
        shown = self.raw.get("collected")
        return shown and Collected(shown["key"], shown["count"], shown["size"], shown["open"])

    @property
    def handled_by(self) -> str | None:
        """The parent of a failed child, if that has not failed for it."""
        parent: str | None = self.raw.get("handled", {}).get("by")
        return parent

    @property
    def retrying_group(self) -> str | None:
        """The failure group of a job that waits for a retry, its own or a step's."""
        group: str | None = self.raw.get("retryingGroup")
        return group

    @property
    def blocked_by(self) -> str | None:
        """The id of the job that blocks this one's ordered or unique key, if it waits."""
        blocker: str | None = (self.raw.get("waiting") or {}).get("blockedBy")
        return blocker

    @_Derived
    def options(self) -> dict[str, Any]:
        """The options that it has, as `submit` takes them, without its id and its unique key.

        They include `run_at` only while the job waits for that time.
        """
        shown = {name: self.raw.get(name) for name in _OPTIONS}
        shown["sla"] = {k: v for k, v in (shown["sla"] or {}).items() if k in _DEADLINES} or None
        options = _as_options(shown)
        # Deadlines count from `run_at`, so a copy with a past one could expire at once.
        if self.state == "scheduled" and not self.started_at and self.run_at > self.created_at:
            options["run_at"] = self.run_at
        elif options.get("keep_place"):
            options["delay"] = timedelta(0)  # A job without a time can't keep its place.
        if self.raw.get("expiresAt"):
            options.setdefault("expires", _time(self.raw["expiresAt"]))
        if self.collected:  # Its payload is a list already, and must not become an item of another.
            options["collect"] = False
        return options


def _as_options(shown: Mapping[str, Any]) -> dict[str, Any]:
    """Fields of the API with Python's names and durations."""
    options = {}
    for name, value in shown.items():
        if value is None:
            continue
        if name in _DURATIONS:
            value = timedelta(milliseconds=value)
        elif isinstance(value, Mapping) and name != "metadata":
            value = _as_options(value)
        options[re.sub("(?=[A-Z])", "_", name).lower()] = value
    return options


def _time(text: str) -> datetime:
    return datetime.fromisoformat(text.replace("Z", "+00:00"))


def read_job(raw: Mapping[str, Any]) -> Job:
    return Job(
        id=raw["id"],
        name=raw["name"],
        queue=raw["queue"],
        state=raw["state"],
        attempt=raw["attempt"],
        progress=raw["progress"],
        created_at=_time(raw["createdAt"]),
        run_at=_time(raw["runAt"]),
        started_at=_time(raw["startedAt"]) if raw["startedAt"] else None,
        finished_at=_time(raw["finishedAt"]) if raw["finishedAt"] else None,
        payload=raw.get("payload"),
        result=raw.get("result"),
        error=raw["error"],
        raw=raw,
    )

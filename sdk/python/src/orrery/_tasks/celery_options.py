"""Translates the options of Celery's `apply_async`."""

from collections.abc import Mapping
from datetime import datetime, timedelta, timezone
from typing import Any, TypedDict, cast
from uuid import UUID

from .._protocol import stand_in
from .._protocol.options import SubmitOptions
from .._values.durations import parse_time


class CeleryOptions(TypedDict, total=False):
    """Numbers are seconds, and a time without a zone is in UTC."""

    countdown: float | None
    eta: datetime | str | None
    expires: float | datetime | str | None
    queue: str | None
    priority: int | None
    task_id: str | UUID | None
    time_limit: float | None
    soft_time_limit: float | None
    headers: Mapping[str, str | None] | None
    # These concern Celery's broker and result backend, and have no effect.
    retry: bool | None
    retry_policy: Mapping[str, Any] | None
    ignore_result: bool | None
    serializer: str | None
    compression: str | None


_INSTEAD = {
    "link": "submit the next task from this one, or use ctx.call in a handler",
    "link_error": "use on_failure of the task's base, or middleware",
    "routing_key": "pass queue",
    "exchange": "pass queue",
}
_OWN_OPTIONS = "Orrery's own options go into task.options(…).apply_async(…)"


def from_celery(options: CeleryOptions) -> SubmitOptions:
    """Raises `TypeError` for an option that has no counterpart."""
    given: dict[str, Any] = {name: value for name, value in options.items() if value is not None}
    for name in given.keys() - CeleryOptions.__annotations__.keys():
        raise TypeError(f"apply_async has no option {name}: {_INSTEAD.get(name, _OWN_OPTIONS)}")
    if isinstance(given.get("retry"), Mapping):
        raise TypeError(f"retry of apply_async is True or False: {_OWN_OPTIONS}")
    own: dict[str, Any] = {name: given[name] for name in ("queue", "priority") if name in given}
    if task_id := given.get("task_id"):
        own["id"] = str(task_id)
    if headers := given.get("headers"):
        own["metadata"] = headers
    if countdown := given.get("countdown"):
        own["delay"] = max(_seconds(countdown, "countdown"), timedelta())
    elif "eta" in given:
        own["run_at"] = _time(given["eta"], "eta")
    if limit := given.get("time_limit") or given.get("soft_time_limit"):
        own["timeout"] = _seconds(limit, "a time limit")
    if isinstance(expires := given.get("expires"), datetime | str):
        own["expires"] = _time(expires, "expires")
    elif expires is not None:
        now = datetime.now(timezone.utc) if (node := stand_in.active) is None else node.now
        own["expires"] = now + _seconds(expires, "expires")
    return cast(SubmitOptions, own)


def _seconds(value: object, what: str) -> timedelta:
    if not isinstance(value, int | float):
        raise TypeError(f"{what} must be a number of seconds, not {value!r}")
    return timedelta(seconds=value)


def _time(value: object, what: str) -> datetime:
    if isinstance(value, str):
        value = parse_time(value)
    if not isinstance(value, datetime):
        raise TypeError(f"{what} must be a datetime, not {value!r}")
    return value.replace(tzinfo=timezone.utc) if value.utcoffset() is None else value

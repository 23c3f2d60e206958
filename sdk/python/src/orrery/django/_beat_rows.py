"""Translates a `PeriodicTask` of django-celery-beat into the job and the rule of a schedule."""

import json
from collections.abc import Mapping, Set
from datetime import timedelta
from typing import Any

from .._handler.definition import Handler
from .._protocol.options import job_request, with_defaults
from .._protocol.trace_context import untraced
from .._tasks.task import Task


def job_of(row: Any, handlers: Mapping[str, Handler[Any, Any]]) -> dict[str, Any]:
    """Raises `ValueError` if there is none. The same row always gives the same job."""
    if not isinstance(task := handlers.get(row.task), Task):
        raise ValueError(f"this project has no task {row.task}")
    if (row.exchange or row.routing_key) and not row.queue:
        raise ValueError("it has an exchange or a routing key, but no queue: give it one")
    args, kwargs = json.loads(row.args or "[]"), json.loads(row.kwargs or "{}")
    headers = json.loads(row.headers or "{}") or {}
    if not (isinstance(args, list) and isinstance(kwargs, dict) and isinstance(headers, dict)):
        raise ValueError("its args must be a JSON list, and its kwargs and headers JSON objects")
    options = {
        "payload": task.payload(*args, **kwargs),
        "queue": row.queue or None,
        "priority": row.priority,
        "expires": timedelta(seconds=row.expire_seconds) if row.expire_seconds else None,
    }
    job = untraced(job_request(task, options))
    job.pop("metadata", None)  # That of whoever runs the import.
    metadata = {
        name: value if isinstance(value, str) else json.dumps(value)
        for name, value in headers.items()
        if value is not None
    }
    return with_defaults(job | {"metadata": metadata} if metadata else job, task.declaration)


def rule_of(row: Any) -> dict[str, Any]:
    """How it repeats, as a node shows that. A clocked row doesn't."""
    if row.interval:
        return {"every": interval_of(row) // timedelta(milliseconds=1)}
    if row.crontab:
        return {"cron": _cron(row.crontab.schedule), "timezone": str(row.crontab.timezone)}
    if row.clocked:
        return {}
    raise ValueError("Orrery has no solar schedules: give it a crontab")


def interval_of(row: Any) -> timedelta:
    if row.interval.every < 1:
        raise ValueError("its interval must be at least 1")
    return timedelta(**{row.interval.period: row.interval.every})


def _cron(crontab: Any) -> str:
    """From the values that Celery has read, because its steps and ranges differ from cron's."""
    days, weekdays = _field(crontab.day_of_month, 31), _field(crontab.day_of_week, 7)
    both_match = "" if "*" in (days, weekdays) else "+"
    time = f"{_field(crontab.minute, 60)} {_field(crontab.hour, 24)}"
    return f"{time} {days} {_field(crontab.month_of_year, 12)} {both_match}{weekdays}"


def _field(values: Set[int], count: int) -> str:
    return "*" if len(values) == count else ",".join(map(str, sorted(values)))

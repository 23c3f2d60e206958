"""Translates a `PeriodicTask` of django-celery-beat into the body of `PUT /schedule/{id}`."""

import json
from collections.abc import Mapping, Set
from datetime import datetime, timedelta
from typing import Any

from django.utils import timezone

from .._handler.definition import Handler
from .._protocol.options import job_request
from .._protocol.trace_context import untraced
from .._tasks.task import Task


def schedule_of(row: Any, handlers: Mapping[str, Handler[Any, Any]]) -> dict[str, Any]:
    """Raises `ValueError` if there is none. The same row always gives the same schedule."""
    schedule = {"job": _job(row, handlers.get(row.task)), "overlap": "allow"}
    if row.start_time:
        schedule["startAt"] = _iso(row.start_time)
    if row.expires:
        schedule["endAt"] = _iso(row.expires)
    return schedule | ({"count": 1} if row.one_off else {}) | _rule(row)


def _job(row: Any, task: object) -> dict[str, Any]:
    if not isinstance(task, Task):
        raise ValueError(f"this project has no task {row.task}")
    if (row.exchange or row.routing_key) and not row.queue:
        raise ValueError("it has an exchange or a routing key, but no queue: give it one")
    args, kwargs = json.loads(row.args or "[]"), json.loads(row.kwargs or "{}")
    if not (isinstance(args, list) and isinstance(kwargs, dict)):
        raise ValueError("its args must be a JSON list, and its kwargs a JSON object")
    options = {
        "payload": task.payload(*args, **kwargs),
        "queue": row.queue or None,
        "priority": row.priority,
        "expires": timedelta(seconds=row.expire_seconds) if row.expire_seconds else None,
    }
    job = untraced(job_request(task, options))
    job.pop("metadata", None)  # That of whoever runs the import.
    headers = json.loads(row.headers or "{}")
    return job | {"metadata": headers} if headers else job


def _rule(row: Any) -> dict[str, Any]:
    if row.crontab:
        return {"cron": _cron(row.crontab.schedule), "timezone": str(row.crontab.timezone)}
    if row.interval:
        every = timedelta(**{row.interval.period: row.interval.every})
        # Beat counts from the last run. Before the first, from the row's last change.
        start = (row.last_run_at or row.date_changed) + every
        if row.start_time:
            start = max(start, row.start_time) if row.last_run_at else row.start_time
        return {"every": f"{every // timedelta(milliseconds=1)}ms", "startAt": _iso(start)}
    if row.clocked:
        time = row.clocked.clocked_time
        return {"every": "1d", "startAt": _iso(time), "endAt": _iso(time + timedelta(hours=1))}
    raise ValueError("Orrery has no solar schedules: give it a crontab")


def _cron(crontab: Any) -> str:
    """From the values that Celery has read, because its steps and ranges differ from cron's."""
    days, weekdays = _field(crontab.day_of_month, 31), _field(crontab.day_of_week, 7)
    both_match = "" if "*" in (days, weekdays) else "+"
    time = f"{_field(crontab.minute, 60)} {_field(crontab.hour, 24)}"
    return f"{time} {days} {_field(crontab.month_of_year, 12)} {both_match}{weekdays}"


def _field(values: Set[int], count: int) -> str:
    return "*" if len(values) == count else ",".join(map(str, sorted(values)))


def _iso(time: datetime) -> str:
    if timezone.is_naive(time):
        time = timezone.make_aware(time, timezone.get_default_timezone())
    return time.isoformat(timespec="milliseconds")

"""Makes Orrery's schedules match the periodic tasks of django-celery-beat, which it only reads.

A schedule belongs to the row whose number is in its id. A tag has the row's digest, so it is
written only when the row has changed. That tag is written last: an import that was cut off leaves
a schedule without it, which the next one completes. The tag ends with a mark of the row's database,
because the numbers of another project's rows are the same.
"""

import hashlib
import logging
import re
from collections.abc import Iterator, Mapping
from typing import Any, Literal, NamedTuple
from urllib.parse import urlencode

from django.apps import apps
from django.core.exceptions import ImproperlyConfigured
from django.db import Error as DatabaseError
from django.db import connections
from django.db.migrations.recorder import MigrationRecorder
from django.utils.text import slugify

from .._client.default_client import default_client
from .._errors import RefusedError, UnreachableError
from .._handler.definition import Handler
from .._protocol import stand_in
from .._values.json_text import to_bytes
from ._beat_rows import job_of
from ._beat_times import Times, iso
from ._handlers import find_handlers

__all__ = ["Imported", "import_schedules"]

logger = logging.getLogger("orrery")

_TAG = "import:celery-beat"
_PAUSE_NOTE = "disabled in django-celery-beat"
_DIGEST = "beat:"
_NOT_SOON = {"every": "1d", "startAt": "2199-01-01T00:00:00Z"}
_INVALID = (400, 403, 413, 422)
_DESTRUCTIVE = ("updated", "deleted")
_OWN_PREFIX = "give each project its own --id-prefix"


class Imported(NamedTuple):
    """What the import did about one schedule."""

    id: str
    action: Literal["created", "updated", "unchanged", "deleted", "skipped"]
    detail: str = ""
    """Its rule, or why it was skipped."""


def import_schedules(*, id_prefix: str = "beat:", dry_run: bool = False) -> list[Imported]:
    """Creates, changes and pauses schedules, and runs once what beat would run now.

    Deletes the schedules whose rows are gone or invalid. Leaves those alone that come from another
    database, and whose task this project lacks.
    """
    if not apps.is_installed("django_celery_beat"):
        raise ImproperlyConfigured('The import needs "django_celery_beat" in INSTALLED_APPS.')
    if not re.fullmatch(r"[\w.:-]{1,39}:", id_prefix, re.ASCII):
        raise ImproperlyConfigured('The id prefix must be a short name and a colon, as in "shop:".')
    handlers = {one.name: one for one in find_handlers()}
    mark = _database_mark()
    imported = {one["id"]: one for one in _imported_before(id_prefix)}
    stale = {
        one["id"]: one
        for one in imported.values()
        if one["job"]["name"] in handlers or _mark_of(one) in ("", mark)
    }
    foreign = imported.keys() - stale.keys()
    # A database that was built again has a new mark, so these may be this project's or not.
    doubtful = {
        one["id"]
        for one in stale.values()
        if _mark_of(one) != mark and (_mark_of(one) or one["job"]["name"] not in handlers)
    }
    # Version 0.5.0 could leave several for a row that was renamed.
    by_last_run = sorted(
        stale.values(), key=lambda one: (one.get("last") or {}).get("nominalAt", "")
    )
    by_row = {one["id"].removeprefix(id_prefix).partition("-")[0]: one for one in by_last_run}
    report = []
    for row in _rows():
        before = by_row.get(str(row.pk), {})
        schedule_id = before.get("id") or f"{id_prefix}{row.pk}-{_label_of(row)}"
        try:
            if schedule_id in foreign:
                raise ValueError(f"another project has the schedule {schedule_id}: {_OWN_PREFIX}")
            report.append(_Import(schedule_id, row, before, dry_run).run(handlers, mark))
        except Exception as error:
            report.append(_skipped(schedule_id, row.name, error))
            may_pass = isinstance(error, RefusedError) and error.status not in _INVALID
            # One that has ended is the only record of its run.
            if not may_pass and before.get("state") != "ended":
                continue
        stale.pop(schedule_id, None)
    report += [_delete(schedule_id, dry_run) for schedule_id in stale]
    taken = [one.id for one in report if one.id in doubtful and one.action in _DESTRUCTIVE]
    if taken:
        logger.warning(
            "The import changes or deletes schedules that may be another project's: %s. "
            "If projects share the cluster, %s.",
            ", ".join(taken),
            _OWN_PREFIX,
        )
    return report


def _database_mark() -> str:
    """From the time of the database's first migration, which a restored backup keeps."""
    recorder = MigrationRecorder(connections[_rows().db])
    first = recorder.migration_qs.order_by("pk").first() if recorder.has_table() else None
    return hashlib.sha256(str(first and first.applied).encode()).hexdigest()[:8]


def _mark_of(schedule: Any) -> str:
    """Empty if the import was cut off, or is older than version 0.9.0."""
    tag = next((tag for tag in reversed(schedule["job"]["tags"]) if tag.startswith(_DIGEST)), "")
    return tag.removeprefix(_DIGEST).partition(":")[2]


def _rows() -> Any:
    """Without Celery's own clean-up, and the one-off tasks that beat has run."""
    rows = apps.get_model("django_celery_beat", "PeriodicTask").objects.order_by("pk")
    return (
        # Not the crontabs: one with an unknown time zone would fail the query.
        rows.select_related("interval", "clocked")
        .exclude(task="celery.backend_cleanup")
        .exclude(one_off=True, enabled=False)
        .exclude(one_off=True, total_run_count__gt=0)
    )


def _imported_before(id_prefix: str) -> Iterator[Any]:
    query = {"search": id_prefix}
    while True:
        page = default_client().request("GET", f"/schedules?{urlencode(query)}")
        for one in page["schedules"]:
            has_prefix = re.fullmatch(rf"{re.escape(id_prefix)}\d+-[\w-]*", one["id"])
            if has_prefix and _TAG in one.get("job", {}).get("tags", ()):
                yield one
        if page["cursor"] is None:
            return
        query["cursor"] = page["cursor"]


def _label_of(row: Any) -> str:
    """Celery names an unnamed entry after its call. Ids aren't hidden, so arguments stay out."""
    label: str = slugify(row.task if row.name.startswith(f"{row.task}(") else row.name)
    return label[:40]


def _skipped(schedule_id: str, name: str, error: Exception) -> Imported:
    """Raises the error unless it is about this one task."""
    status = error.status if isinstance(error, RefusedError) else 0
    if isinstance(error, UnreachableError | DatabaseError) or status == 401 or status >= 500:
        raise error
    logger.warning('The periodic task "%s" is not imported: %s', name, error)
    return Imported(schedule_id, "skipped", str(error))


def _delete(schedule_id: str, dry_run: bool) -> Imported:
    try:
        if not dry_run:
            default_client().request("DELETE", f"/schedule/{schedule_id}")
    except RefusedError as error:
        if error.status != 404:
            return _skipped(schedule_id, schedule_id, error)
    return Imported(schedule_id, "deleted")


class _Import:
    """Of one row. `before` is its schedule, or empty."""

    def __init__(self, schedule_id: str, row: Any, before: Any, dry_run: bool) -> None:
        self._id = schedule_id
        self._row = row
        self._before = before
        self._dry_run = dry_run
        self._state = before.get("state")
        self._tags = before["job"]["tags"] if before else []
        self._resumes = (
            row.enabled and self._state == "paused" and before["pauseNote"] == _PAUSE_NOTE
        )
        is_complete = any(tag.startswith(_DIGEST) for tag in self._tags)
        self._times = Times(row, before, restarts=self._resumes or not is_complete)

    def run(self, handlers: Mapping[str, Handler[Any, Any]], mark: str) -> Imported:
        if self._times.has_run():
            return Imported(self._id, "unchanged", "has run")
        job = job_of(self._row, handlers)
        described = to_bytes([job, self._times.description()])
        digest = f"{_DIGEST}{hashlib.sha256(described).hexdigest()[:12]}"
        if any(tag.startswith(digest) for tag in self._tags) and not self._resumes:
            pauses = not self._row.enabled and self._state == "active"
            if pauses:
                self._send("POST", "/pause", {"note": _PAUSE_NOTE})
            return Imported(
                self._id, "updated" if pauses else "unchanged", self._detail(self._before)
            )
        timing = self._times.timing()
        try:
            runs_now = self._write(timing, job, f"{digest}:{mark}")
        except RefusedError as error:
            if not self._before and not self._row.enabled:
                _delete(self._id, self._dry_run)  # The stand-in that was made to be paused.
            if self._state != "ended" or not _has_no_time_left(error):
                raise
            return Imported(self._id, "unchanged", "has ended")
        detail = self._detail(timing) + (", runs now" if runs_now else "")
        return Imported(self._id, "updated" if self._before else "created", detail)

    def _write(self, timing: dict[str, Any], job: dict[str, Any], digest: str) -> bool:
        """Returns whether a run was due."""

        def put(timing: dict[str, Any], *tags: str) -> None:
            tagged = job | {"tags": [*job.get("tags", ()), _TAG, *tags]}
            self._send("PUT", "", {**timing, "overlap": "allow", "job": tagged})

        stays_paused = not self._row.enabled or (self._state == "paused" and not self._resumes)
        if stays_paused:
            if self._state != "paused":
                # Only an active schedule can be paused, and it must not fire until then.
                if self._state != "active":
                    put(_NOT_SOON)
                self._send("POST", "/pause", {"note": _PAUSE_NOTE})
            put(timing, digest)
            return False
        if self._times.goes_on():
            put(timing, digest)
            return False
        is_once = "count" in timing
        put(timing, *([digest] if is_once else []))
        if self._resumes:
            self._send("POST", "/resume")
        # Only now, so that no time falls between this look and the schedule's start.
        due = self._times.overdue()
        if is_once:
            return due is not None
        # The test node's schedules fire only when they are triggered.
        if due is not None and stand_in.active is None:
            self._send("POST", "/backfill", {"from": iso(due), "to": iso(due)})
        put(timing, digest)
        return due is not None

    def _send(self, method: str, action: str, body: object = None) -> None:
        if not self._dry_run:
            default_client().request(method, f"/schedule/{self._id}{action}", body)

    def _detail(self, timing: Mapping[str, Any]) -> str:
        keys = ("cron", "timezone") if "cron" in timing else ("every",)
        shown = {key: timing[key] for key in (*keys, "startAt", "endAt", "count") if key in timing}
        if isinstance(shown.get("every"), int):
            shown["every"] = f"{shown['every']}ms"
        rule = [f"{key} {value}" for key, value in shown.items()]
        if self._row.priority is not None:
            rule.append(f"priority {self._row.priority} (9 runs first, unlike in Celery on Redis)")
        return ", ".join(rule if self._row.enabled else [*rule, "paused"])


def _has_no_time_left(error: RefusedError) -> bool:
    paths = [one.get("path") for one in error.problem.get("errors", ())]
    return error.status == 409 or paths in (["endAt"], ["cron"], ["every"])

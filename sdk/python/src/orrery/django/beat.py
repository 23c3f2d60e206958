"""Makes Orrery's schedules match the periodic tasks of django-celery-beat, which it only reads."""

import hashlib
import logging
import re
from collections.abc import Iterator
from typing import Any, Literal, NamedTuple
from urllib.parse import urlencode

from django.apps import apps
from django.core.exceptions import ImproperlyConfigured
from django.utils.text import slugify

from .._client.default_client import default_client
from .._errors import RefusedError
from .._values.json_text import to_bytes
from ._beat_rows import schedule_of
from ._handlers import find_handlers

__all__ = ["Imported", "import_schedules"]

logger = logging.getLogger("orrery")

_TAG = "import:celery-beat"
_PAUSE_NOTE = "disabled in django-celery-beat"


class Imported(NamedTuple):
    """What the import did about one schedule."""

    id: str
    action: Literal["created", "updated", "unchanged", "deleted", "skipped"]
    detail: str = ""
    """Its rule, or why it was skipped."""


def import_schedules(*, id_prefix: str = "beat:", dry_run: bool = False) -> list[Imported]:
    """Creates, changes and pauses schedules. Deletes those whose rows are gone or are skipped."""
    if not apps.is_installed("django_celery_beat"):
        raise ImproperlyConfigured('The import needs "django_celery_beat" in INSTALLED_APPS.')
    if not re.fullmatch(r"[\w.:-]{1,39}:", id_prefix, re.ASCII):
        raise ImproperlyConfigured('The id prefix must be a short name and a colon, as in "shop:".')
    handlers = {one.name: one for one in find_handlers()}
    stale = {one["id"]: one for one in _imported_before(id_prefix)}
    report = []
    for row in _rows():
        schedule_id = f"{id_prefix}{row.pk}-{slugify(row.name)[:40]}"
        try:
            schedule = schedule_of(row, handlers)
            report.append(_put(schedule_id, schedule, stale.get(schedule_id), row.enabled, dry_run))
            stale.pop(schedule_id, None)
        except (ValueError, RefusedError) as error:
            if isinstance(error, RefusedError) and error.status not in (400, 403, 413, 422):
                raise
            logger.warning('The periodic task "%s" is not imported: %s', row.name, error)
            report.append(Imported(schedule_id, "skipped", str(error)))
    for schedule_id in stale:
        if not dry_run:
            default_client().request("DELETE", f"/schedule/{schedule_id}")
        report.append(Imported(schedule_id, "deleted"))
    return report


def _rows() -> Any:
    """Without Celery's own clean-up, and the one-off tasks that beat has run."""
    rows = apps.get_model("django_celery_beat", "PeriodicTask").objects.order_by("pk")
    return (
        rows.select_related("interval", "crontab", "clocked")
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


def _put(
    schedule_id: str, schedule: dict[str, Any], before: Any, enabled: bool, dry_run: bool
) -> Imported:
    """A tag has the row's digest, so that a schedule is written only when its row has changed."""
    digest = f"beat:{hashlib.sha256(to_bytes(schedule)).hexdigest()[:12]}"
    schedule["job"]["tags"] = [_TAG, digest]
    path = f"/schedule/{schedule_id}"
    requests: list[tuple[str, str, object]] = []
    if before is None or digest not in before["job"]["tags"]:
        requests.append(("PUT", path, schedule))
    state = before and before["state"]
    if not enabled and (state == "active" or (requests and state != "paused")):
        requests.append(("POST", f"{path}/pause", {"note": _PAUSE_NOTE}))
    if enabled and state == "paused" and before["pauseNote"] == _PAUSE_NOTE:
        requests.append(("POST", f"{path}/resume", None))
    for request in () if dry_run else requests:
        default_client().request(*request)
    rule = [f"{key} {value}" for key, value in schedule.items() if key not in ("job", "overlap")]
    detail = ", ".join(rule if enabled else [*rule, "paused"])
    if before is None:
        return Imported(schedule_id, "created", detail)
    return Imported(schedule_id, "updated" if requests else "unchanged", detail)

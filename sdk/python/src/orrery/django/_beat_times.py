"""When a row of django-celery-beat runs, and whether beat would run it now.

Beat notes each run in the row. The import only reads rows, so from then on the row's schedule says
when it last ran.
"""

from collections.abc import Mapping
from datetime import UTC, datetime, time, timedelta
from typing import Any

from django.utils.timezone import get_default_timezone, is_naive, make_aware

from .._values.durations import parse_time
from ._beat_rows import interval_of, rule_of

_LONG_AGO = timedelta(days=30 * 365)
"""For beat, a row with a start time that has never run last ran so long before it was saved."""


class Times:
    """The times of a row.

    Args:
        before: the row's schedule as the node shows it, or an empty one.
        restarts: it goes by the row alone, because it was disabled or never fully imported.
    """

    def __init__(self, row: Any, before: Mapping[str, Any], restarts: bool) -> None:
        self._row = row
        self._before = before
        self._rule = rule_of(row)
        self._start, self._end = _utc(row.start_time), _utc(row.expires)
        self._clocked = None if self._rule else _utc(row.clocked.clocked_time)
        self._is_once = row.one_off or not self._rule
        self._began = _utc(before.get("startAt"))
        self._fired_at = _utc((before.get("last") or {}).get("nominalAt"))
        self._last_run = _latest(_utc(row.last_run_at), None if restarts else self._fired_at)
        has_rule = all(before.get(key) == value for key, value in self._rule.items())
        self._has_rule = has_rule and not restarts and "count" not in before

    def description(self) -> list[object]:
        """All that the row says about its times. Saving it again changes none of it."""
        times = [one and iso(one) for one in (self._start, self._end, self._clocked)]
        return [self._rule, self._is_once, *times]

    def has_run(self) -> bool:
        """Whether it is a one-off that has run, and wasn't given another time since."""
        count = self._before.get("count")
        if not self._is_once or count is None or self._before.get("fired", 0) < count:
            return False
        if self._clocked:
            return self._began in (self._clocked, self._start)
        began = self._began or self._fired_at
        return _latest(self._start, began) == began

    def goes_on(self) -> bool:
        """Whether its schedule has been firing at these times, so that none is owed."""
        return self._has_rule and not self._is_once and self._first_time() == self._began

    def timing(self) -> dict[str, Any]:
        """The fields of its schedule. With `count`, a run that is due needs no backfill."""
        rule, start = self._rule, self._first_time()
        is_last = self._is_last_run_due()
        if self._clocked or is_last or (self._is_once and "every" in rule):
            # A node passes over the times before a request, so the first second after it stands in.
            rule, start = {"every": 1000}, start or self._start
        fields = {
            **rule,
            "startAt": start and iso(start),
            "endAt": self._end and iso(self._end),
            "count": self._before.get("fired", 0) + 1 if self._is_once or is_last else None,
        }
        if "every" in rule:
            fields["every"] = f"{rule['every']}ms"
        return {key: value for key, value in fields.items() if value is not None}

    def overdue(self) -> datetime | None:
        """The latest of its times if beat would run it now, and its schedule hasn't seen to it."""
        now, first = _now(), self._first_time()
        if (first and first > now) or (self._end and self._end <= now):
            return None
        if self.goes_on():
            return None
        if first is None or "cron" in self._rule:
            crontab, zone = self._row.crontab.schedule, self._row.crontab.timezone
            if not crontab.is_due(self._counted_from().astimezone(zone)).is_due:
                return None
            latest = _latest_of_crontab(crontab, now.astimezone(zone))
        elif self._is_once:
            return first
        else:
            latest = now - (now - first) % interval_of(self._row)
        return None if latest and self._fired_at and latest <= self._fired_at else latest

    def _first_time(self) -> datetime | None:
        """Where its schedule starts."""
        if self._clocked:
            return _latest(self._clocked, self._start)
        kept = self._began if self._has_rule else None
        if "cron" in self._rule:
            # One that has passed would keep a backfill from the crontab's last time before it.
            is_needed = self._start and (self._start > _now() or self._start == kept)
            return self._start if is_needed else None
        first = self._counted_from() + interval_of(self._row)
        first = max(first, self._start) if self._start else first
        return min(first, kept) if kept and _latest(kept, self._start) == kept else first

    def _counted_from(self) -> datetime:
        saved = _utc(self._row.date_changed) or _now()
        return self._last_run or (saved - _LONG_AGO if self._start else saved)

    def _is_last_run_due(self) -> bool:
        if not (self._is_once or self._end) or (due := self.overdue()) is None:
            return False
        if self._is_once or self._end is None:
            return True
        if "every" in self._rule:
            return due + interval_of(self._row) > self._end
        zone = self._row.crontab.timezone
        return _latest_of_crontab(self._row.crontab.schedule, self._end.astimezone(zone)) == due


def iso(moment: datetime) -> str:
    return moment.isoformat(timespec="milliseconds")


def _now() -> datetime:
    return datetime.now(UTC)


def _utc(moment: datetime | str | None) -> datetime | None:
    """In whole milliseconds, as a node keeps it."""
    if moment is None:
        return None
    read = parse_time(moment) if isinstance(moment, str) else moment
    read = make_aware(read, get_default_timezone()) if is_naive(read) else read
    return read.astimezone(UTC).replace(microsecond=read.microsecond // 1000 * 1000)


def _latest(*moments: datetime | None) -> datetime | None:
    return max((one for one in moments if one is not None), default=None)


def _latest_of_crontab(crontab: Any, until: datetime) -> datetime | None:
    """`until` is in the crontab's zone. Times that daylight saving skips don't count."""
    for back in range(_LONG_AGO.days):
        day = until.date() - timedelta(days=back)
        if not (
            day.month in crontab.month_of_year
            and day.day in crontab.day_of_month
            and day.isoweekday() % 7 in crontab.day_of_week
        ):
            continue
        for hour in sorted(crontab.hour, reverse=True):
            for minute in sorted(crontab.minute, reverse=True):
                moment = datetime.combine(day, time(hour, minute), until.tzinfo)
                utc = moment.astimezone(UTC)
                if utc <= until and utc.astimezone(until.tzinfo) == moment:
                    return utc
    return None

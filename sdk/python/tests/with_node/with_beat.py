"""Imports the tables of the real django-celery-beat. test_celery.py runs this in a process."""

import contextlib
from collections.abc import Iterator
from datetime import datetime, timedelta, timezone
from typing import Any

import django
import pytest
from django.apps import apps
from django.conf import settings
from django.core.management import CommandError, call_command

import orrery
from orrery.django.beat import import_schedules
from orrery.testing import TestNode

settings.configure(
    INSTALLED_APPS=["orrery.django", "django_celery_beat"],
    DATABASES={"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": ":memory:"}},
    MIGRATION_MODULES={"django_celery_beat": None},
)
django.setup()
call_command("migrate", run_syncdb=True, verbosity=0)

LATER = datetime(2090, 1, 1, tzinfo=timezone.utc)


@orrery.task(queue="beat")
def clean(days: int = 1, *, dry: bool = False) -> None: ...


def table(name: str) -> Any:
    return apps.get_model("django_celery_beat", name).objects


def add(name: str, kind: str, rule: dict[str, Any], **fields: Any) -> str:
    fields = {"task": clean.name, kind: table(f"{kind}schedule").create(**rule), **fields}
    return f"/schedule/beat:{table('PeriodicTask').create(name=name, **fields).pk}-{name}"


def ask(path: str, method: str = "GET") -> Any:
    return orrery.default_client().request(method, path)


def actions(**options: Any) -> list[str]:
    return [one.action for one in import_schedules(**options)]


@pytest.fixture(autouse=True)
def empty() -> Iterator[None]:
    yield
    table("PeriodicTask").all().delete()
    import_schedules()


def test_rules_keep_their_meaning() -> None:
    def cron(name: str, **rule: str) -> str:
        return add(name, "crontab", {"minute": "0", "hour": "9", **rule}, start_time=LATER)

    hours = {"every": 5, "period": "hours"}
    expected = {
        cron("both", day_of_month="13", day_of_week="fri,sat"): ["01-13T09", "05-13T09"],
        cron("wrapped", hour="22-2/3", timezone="Asia/Tokyo"): ["01-01T13", "01-01T16"],
        add("ran", "interval", hours, last_run_at=LATER): ["01-01T05", "01-01T10"],
        add("ends", "interval", hours, start_time=LATER, expires=LATER + timedelta(hours=1)): [
            "01-01T00"
        ],
        add("once", "clocked", {"clocked_time": LATER}, one_off=True): ["01-01T00"],
    }
    call_command("orrery_import_beat")
    for path, times in expected.items():
        assert [one["at"][5:13] for one in ask(f"{path}/next?count=2")["next"]] == times, path


@pytest.mark.parametrize("node", [contextlib.nullcontext, TestNode])
def test_another_import_follows_edits(node: Any) -> None:
    rows = table("PeriodicTask")
    with node():
        path = add("clean", "interval", {"every": 9, "period": "days"}, args="[7]", enabled=False)
        assert actions(dry_run=True) + actions() + actions() == ["created", "created", "unchanged"]
        assert ask(path)["state"] == "paused"
        rows.update(enabled=True, kwargs='{"dry": true}', headers='{"tenant": "a"}')
        assert (actions(), ask(path)["state"]) == (["updated"], "active")
        job = orrery.default_client().job(ask(f"{path}/trigger", "POST")["jobId"]).cancel()
        assert (job.queue, job.payload) == ("beat", {"days": 7, "dry": True})
        assert ask(path)["job"]["metadata"] == {"tenant": "a"}
        ask(f"{path}/pause", "POST")
        assert (actions(), ask(path)["state"]) == (["unchanged"], "paused")
        rows.update(args="[7, 8]")
        assert actions() == ["skipped", "deleted"]
        rows.update(args="[7]")
        assert (actions(), ask(path)["state"]) == (["created"], "active")
        rows.all().delete()
        assert (actions(id_prefix="eat:"), actions(), actions()) == ([], ["deleted"], [])


def test_what_cannot_be_imported_is_named(capsys: pytest.CaptureFixture[str]) -> None:
    days = {"every": 9, "period": "days"}
    add("sun", "solar", {"event": "sunrise", "latitude": 0, "longitude": 0})
    add("gone", "interval", days, task="shop.gone")
    add("urgent", "interval", days, priority=200)
    add("past", "clocked", {"clocked_time": LATER.replace(year=2020)}, one_off=True)
    add("own", "interval", days, task="celery.backend_cleanup")
    add("fine", "interval", days)
    with pytest.raises(CommandError, match="won't run: 4"):
        call_command("orrery_import_beat")
    out = capsys.readouterr().out
    assert all(text in out for text in ("solar", "no task shop.gone", "priority", "created"))

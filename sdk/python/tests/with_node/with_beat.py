"""Imports the tables of the real django-celery-beat. test_celery.py runs this in a process."""

import contextlib
import importlib
from collections.abc import Iterator
from datetime import UTC, datetime, timedelta, timezone
from typing import Any

import django
import pytest
from django.apps import apps
from django.conf import settings
from django.core.management import CommandError, call_command
from django.db import connection
from django.db.migrations.recorder import MigrationRecorder
from rig import until

import orrery
from orrery.django import beat
from orrery.django.beat import import_schedules
from orrery.testing import TestNode

settings.configure(
    INSTALLED_APPS=["orrery.django", "django_celery_beat"],
    DATABASES={"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": ":memory:"}},
    MIGRATION_MODULES={"django_celery_beat": None},
)
django.setup()
call_command("migrate", run_syncdb=True, verbosity=0)

LATER = datetime(2090, 1, 1, tzinfo=UTC)
WEEKLY = {"every": 7, "period": "days"}


@orrery.task(queue="beat")
def clean(days: int = 1, *, dry: bool = False) -> None: ...


@orrery.task(tags=["mail"], metadata={"team": "a"}, priority=7)
def remind() -> None: ...


def table(name: str) -> Any:
    return apps.get_model("django_celery_beat", name).objects


def add(name: str, kind: str, rule: dict[str, Any], **fields: Any) -> str:
    fields = {"task": clean.name, kind: table(f"{kind}schedule").create(**rule), **fields}
    return f"/schedule/beat:{table('PeriodicTask').create(name=name, **fields).pk}-{name}"


def ask(path: str, method: str = "GET") -> Any:
    return orrery.default_client().request(method, path)


def actions(**options: Any) -> list[str]:
    return [one.action for one in import_schedules(**options)]


def ago(**duration: float) -> datetime:
    return datetime.now(UTC) - timedelta(**duration)


def daily(time: datetime) -> dict[str, str]:
    """In a zone with another date or hour."""
    there = time.astimezone(timezone(timedelta(hours=9)))
    return {"minute": str(there.minute), "hour": str(there.hour), "timezone": "Asia/Tokyo"}


def is_due_for_beat() -> bool:
    entry = importlib.import_module("django_celery_beat.schedulers").ModelEntry
    return bool(entry(table("PeriodicTask").get()).is_due().is_due)


def runs(path: str) -> list[str]:
    """The ids of its jobs. One that fires every second, once, is waited for."""
    until(lambda: (one := ask(path))["state"] != "active" or not is_about_to_fire(one))
    return [one["jobId"] for one in ask(f"{path}/occurrences")["occurrences"] if one["jobId"]]


def is_about_to_fire(schedule: Any) -> bool:
    return bool(schedule["nextAt"] < ago(minutes=-1).isoformat())


def edit(**fields: Any) -> None:
    """As the admin does, which also sets `date_changed`."""
    row = table("PeriodicTask").get()
    for name, value in fields.items():
        setattr(row, name, value)
    row.save()


@pytest.fixture(autouse=True)
def empty() -> Iterator[None]:
    yield
    table("PeriodicTask").all().delete()
    import_schedules()


def test_arguments_in_a_name_that_celery_has_made_stay_out_of_the_id() -> None:
    add(f"{clean.name}(4111)", "interval", WEEKLY, args="[4111]")
    (imported,) = import_schedules()
    assert (imported.action, imported.id.partition("-")[2]) == ("created", "with_beatclean")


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
    add("list", "interval", days, headers="[1]")
    add("never", "crontab", {"day_of_month": "31", "month_of_year": "2"})
    add("mars", "crontab", {"minute": "7"})
    with connection.cursor() as cursor:
        cursor.execute(
            "UPDATE django_celery_beat_crontabschedule SET timezone = 'Mars' WHERE minute = '7'"
        )
    expired = add("expired", "interval", days, enabled=False, expires=ago(days=1))
    add("own", "interval", days, task="celery.backend_cleanup")
    add("fine", "interval", days)
    with pytest.raises(CommandError, match="won't run: 7"):
        call_command("orrery_import_beat")
    out = capsys.readouterr().out
    assert all(text in out for text in ("solar", "no task shop.gone", "priority", "created"))
    assert "contain the rows' names, which keys with the scope observe see" in out
    with pytest.raises(orrery.RefusedError, match="404"):
        ask(expired)


def rows_of_all_kinds() -> dict[str, tuple[bool, str, dict[str, Any], dict[str, Any]]]:
    """Whether it is due, its rule, and its other fields."""
    passed, coming, week_ago = daily(ago(minutes=2)), daily(ago(hours=-12)), ago(days=7, minutes=2)
    once, expiring = {"one_off": True}, {"expires": ago(hours=-1)}
    return {
        "interval": (True, "interval", WEEKLY, {"last_run_at": week_ago}),
        "interval, long ago": (True, "interval", WEEKLY, {"last_run_at": ago(days=100)}),
        "interval, not yet": (False, "interval", WEEKLY, {"last_run_at": ago(days=6)}),
        "interval, new": (False, "interval", WEEKLY, {}),
        "interval, old": (True, "interval", WEEKLY, {"date_changed": week_ago}),
        "interval, started": (True, "interval", WEEKLY, {"start_time": ago(seconds=30)}),
        "interval, to start": (False, "interval", WEEKLY, {"start_time": LATER}),
        "interval, disabled": (False, "interval", WEEKLY, {"last_run_at": week_ago, "enabled": 0}),
        "interval, last run": (True, "interval", WEEKLY, {"last_run_at": week_ago, **expiring}),
        "interval, once": (True, "interval", WEEKLY, {"date_changed": week_ago, **once}),
        "interval, once later": (False, "interval", WEEKLY, once),
        "crontab": (True, "crontab", passed, {"last_run_at": ago(days=1)}),
        "crontab, long ago": (True, "crontab", coming, {"last_run_at": ago(days=100)}),
        "crontab, has run": (False, "crontab", passed, {"last_run_at": ago(minutes=1)}),
        "crontab, new": (False, "crontab", passed, {}),
        "crontab, started": (True, "crontab", coming, {"start_time": ago(seconds=30)}),
        "crontab, last run": (True, "crontab", passed, {"last_run_at": week_ago, **expiring}),
        "crontab, once": (True, "crontab", passed, {"date_changed": week_ago, **once}),
        "crontab, once later": (False, "crontab", coming, once),
        "clocked": (True, "clocked", {"clocked_time": ago(seconds=2)}, once),
        "clocked, long ago": (True, "clocked", {"clocked_time": ago(days=900)}, once),
        "clocked, to start": (
            False,
            "clocked",
            {"clocked_time": week_ago},
            {"start_time": LATER, **once},
        ),
    }


def test_what_beat_would_run_now_runs_once() -> None:
    entry = importlib.import_module("django_celery_beat.schedulers").ModelEntry
    rows, due = table("PeriodicTask"), {}
    for name, (is_due, kind, rule, fields) in rows_of_all_kinds().items():
        slug = name.replace(",", "").replace(" ", "-")
        path = add(slug, kind, rule, one_off=kind == "clocked")
        rows.filter(name=slug).update(**fields)
        assert entry(rows.get(name=slug)).is_due().is_due == is_due, name
        due[path] = is_due
    for report in import_schedules(dry_run=True), import_schedules():
        assert {f"/schedule/{one.id}": "runs now" in one.detail for one in report} == due
    assert {path: len(runs(path)) for path in due} == due
    assert set(actions()) == {"unchanged"}
    for row in rows.filter(enabled=True):
        row.name, row.args = f"{row.name} again", "[3]"
        row.save()
    assert set(actions()) == {"unchanged", "updated"}
    assert {path: len(runs(path)) for path in due} == due


def move_to_another_database() -> None:
    table("PeriodicTask").all().delete()
    recorder = MigrationRecorder(connection)
    recorder.ensure_schema()
    recorder.flush()
    recorder.record_applied("shop", "0001_initial")


def test_another_projects_schedules_stay(
    monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    theirs = [add(name, "interval", WEEKLY, pk=pk) for pk, name in enumerate("abc", 1)]
    import_schedules()
    move_to_another_database()
    monkeypatch.setattr(beat, "find_handlers", lambda: [remind])
    add("ours", "interval", WEEKLY, pk=1, task=remind.name)
    assert (actions(), actions(), caplog.text) == (["created"], ["unchanged"], "")
    add("b", "interval", WEEKLY, pk=2, task=remind.name)
    assert actions() == ["unchanged", "skipped"]
    assert "--id-prefix" in caplog.text
    assert [ask(path)["job"]["name"] for path in theirs] == [clean.name] * 3


def test_a_removed_task_loses_its_schedule(
    monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    add("a", "interval", WEEKLY)
    import_schedules()
    table("PeriodicTask").all().delete()
    monkeypatch.setattr(beat, "find_handlers", lambda: [remind])
    assert (actions(), caplog.text) == (["deleted"], "")


def test_schedules_of_the_same_tasks_from_another_database_go_with_a_warning(
    caplog: pytest.LogCaptureFixture,
) -> None:
    path = add("a", "interval", WEEKLY)
    import_schedules()
    move_to_another_database()
    for dry_run in True, False:
        caplog.clear()
        assert actions(dry_run=dry_run) == ["deleted"]
        assert f"another project's: {path.removeprefix('/schedule/')}." in caplog.text


def test_a_priority_is_named_with_its_order() -> None:
    add("urgent", "interval", WEEKLY, priority=0)
    add("plain", "interval", WEEKLY, task=remind.name)
    details = [one.detail for one in import_schedules(dry_run=True)]
    assert ["priority 0 (9 runs first" in detail for detail in details] == [True, False]


def test_a_task_keeps_its_defaults() -> None:
    path = add("remind", "interval", WEEKLY, task=remind.name, headers='{"user": "b"}')
    import_schedules()
    job = ask(path)["job"]
    assert (job["priority"], job["metadata"]) == (7, {"team": "a", "user": "b"})
    assert "mail" in job["tags"]


def test_a_late_run_does_not_expire_for_being_late() -> None:
    path = add("late", "interval", WEEKLY, last_run_at=ago(days=8), expire_seconds=3600)
    import_schedules()
    job = orrery.default_client().job(*runs(path)).get()
    assert job.state == "pending"
    assert job.run_at > ago(minutes=30)


def test_a_schedule_keeps_its_phase_until_its_rule_changes() -> None:
    path = add("phase", "interval", WEEKLY)
    table("PeriodicTask").update(date_changed=ago(days=6))
    import_schedules()
    next_at = ask(path)["nextAt"]
    edit()
    assert actions() == ["unchanged"]
    edit(name="renamed", headers='{"urgent": true, "tries": 2, "user": null}')
    assert (actions(), ask(path)["nextAt"], runs(path)) == (["updated"], next_at, [])
    assert ask(path)["job"]["metadata"] == {"urgent": "true", "tries": "2"}
    edit(interval=table("IntervalSchedule").create(every=30, period="days"))
    assert (actions(), ask(path)["nextAt"] > ago(days=-29).isoformat()) == (["updated"], True)


def test_a_one_off_runs_again_only_at_a_new_time() -> None:
    path = add("remind", "clocked", {"clocked_time": ago(seconds=9)}, one_off=True)
    assert (actions(), len(runs(path))) == (["created"], 1)
    edit(task="shop.gone", clocked=table("ClockedSchedule").create(clocked_time=ago(seconds=5)))
    assert actions() == ["skipped"]
    edit(task=clean.name)
    assert (actions(), len(runs(path))) == (["updated"], 2)
    edit(clocked=table("ClockedSchedule").create(clocked_time=LATER))
    assert (actions(), ask(path)["nextAt"]) == (["updated"], "2090-01-01T00:00:00.000Z")


def spy_on_requests(monkeypatch: pytest.MonkeyPatch, after: Any) -> None:
    request = orrery.Client.request

    def spied(client: orrery.Client, method: str, path: str, body: object = None) -> Any:
        answer = request(client, method, path, body)
        after(method, path, answer)
        return answer

    monkeypatch.setattr(orrery.Client, "request", spied)


def test_a_disabled_row_is_never_about_to_fire(monkeypatch: pytest.MonkeyPatch) -> None:
    add("off", "interval", {"every": 1, "period": "seconds"}, enabled=False)
    answers = []
    spy_on_requests(monkeypatch, lambda *request: answers.append(request[2]))
    import_schedules()
    assert answers[-1]["state"] == "paused"
    assert not any(is_about_to_fire(one) for one in answers if one.get("nextAt"))


def test_a_row_that_is_enabled_again_runs_if_beat_would_run_it() -> None:
    path = add("off", "interval", WEEKLY, enabled=False)
    import_schedules()
    table("PeriodicTask").update(enabled=True, date_changed=ago(days=8))
    assert (is_due_for_beat(), actions(), len(runs(path))) == (True, ["updated"], 1)
    edit(enabled=False)
    import_schedules()
    edit(enabled=True)
    assert (is_due_for_beat(), actions(), len(runs(path))) == (False, ["updated"], 1)


@pytest.mark.parametrize("writes", [1, 2])
def test_an_import_that_is_cut_off_is_completed(
    writes: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    path = add("cut", "interval", WEEKLY, last_run_at=ago(days=8))
    methods = []

    def fail(method: str, *_: object) -> None:
        methods.append(method)
        if len(methods) == 1 + writes:
            raise orrery.UnreachableError("the answer was lost")

    spy_on_requests(monkeypatch, fail)
    with pytest.raises(orrery.UnreachableError):
        import_schedules()
    assert (actions(), actions(), len(runs(path))) == (["updated"], ["unchanged"], 1)


def test_a_refusal_that_may_pass_leaves_the_schedule(monkeypatch: pytest.MonkeyPatch) -> None:
    first, _ = add("first", "interval", WEEKLY), add("second", "interval", WEEKLY)
    import_schedules()
    table("PeriodicTask").update(args="[2]")

    def refuse(method: str, path: str, _: object) -> None:
        if (method, path) == ("PUT", first):
            raise orrery.RefusedError(409, {"status": 409, "detail": "it was changed meanwhile"})

    spy_on_requests(monkeypatch, refuse)
    assert (actions(), ask(first)["state"]) == (["skipped", "updated"], "active")


def test_the_schedules_of_version_0_5_are_adopted() -> None:
    def put(path: str, **timing: object) -> str:
        job = {"name": clean.name, "queue": "beat", "tags": ["import:celery-beat", "beat:0a1b2c"]}
        orrery.default_client().request("PUT", path, {"job": job, "overlap": "allow", **timing})
        return path

    time = ago(seconds=9)
    start = {"startAt": time.isoformat(timespec="milliseconds")}
    weekly = put(add("weekly", "interval", WEEKLY), every="7d", **start)
    # These two fire at once, as if the time had just come.
    clocked = add("clocked", "clocked", {"clocked_time": time}, one_off=True)
    once = add("once", "interval", WEEKLY, one_off=True, start_time=time)
    for path in (clocked, once):
        put(path, every="1s", count=1, **start)
    renamed = put(f"{once}-renamed", every="7d", count=1)
    assert [len(runs(path)) for path in (clocked, once)] == [1, 1]
    table("PeriodicTask").filter(name="weekly").update(name="every week")
    next_at = ask(weekly)["nextAt"]
    assert [(f"/schedule/{one.id}", one.action) for one in import_schedules()] == [
        (weekly, "updated"),
        (clocked, "unchanged"),
        (once, "unchanged"),
        (renamed, "deleted"),
    ]
    assert [len(runs(path)) for path in (weekly, clocked, once)] == [0, 1, 1]
    assert ask(weekly)["nextAt"] == next_at

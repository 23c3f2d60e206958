"""The setting, discovery, logging and eager mode, without a worker."""

import logging
import logging.config
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from asgiref.sync import sync_to_async
from django.conf import settings
from django.core import checks
from django.core.management import CommandError, call_command
from django.db import transaction
from django.test import modify_settings, override_settings
from django.utils import translation
from orders.models import Product

import orrery
from orrery.django._discovery import import_tasks
from orrery.django._logging import log_to_console

from .probes.tasks.standard import add
from .waiting import events


@pytest.mark.parametrize(
    ("value", "expected"),
    [
        ("http://orrery", "must be a dict"),
        ({"url": "http://orrery"}, 'Did you mean "URL"?'),
        ({"BROKER": "x"}, "The keys are URL"),
        ({"URL": "redis://:s3cret@cache"}, "not that of its store"),
        ({"URL": ["http://orrery", "redis://:s3cret@cache"]}, "not that of its store"),
        ({"KEY": b"s3cret"}, "must be text"),
        ({"EAGER": "False"}, "True or False"),
        ({"CONCURRENCY": "4"}, "a whole number"),
        ({"CONCURRENCY": 4, "PROCESSES": 2}, "has both"),
        ({"QUEUES": "mail"}, "a list"),
        ({"LEASE": 30}, "a timedelta"),
        ({"RETRY": {"max_retries": 3}}, "of the keys attempts"),
        ({"TIMEZONE": "Berlin"}, "a time zone"),
        ({"MIDDLEWARE": ["with_django.probes.middleware.Missing"]}, "can't be used"),
        ({"MIDDLEWARE": ["with_django.probes.middleware.note"]}, "is not middleware"),
    ],
)
def test_a_wrong_setting_is_named(value: object, expected: str) -> None:
    with override_settings(ORRERY=value):
        (error,) = checks.run_checks(tags=["orrery"])
    assert expected in str(error)
    assert "s3cret" not in str(error)


def test_an_unknown_option_of_the_backend_is_named() -> None:
    assert checks.run_checks() == []
    backend = {**settings.TASKS["default"], "OPTIONS": {"retries": 3}}
    with override_settings(TASKS={"default": backend}):
        assert [error.id for error in checks.run_checks()] == ["orrery.E003"]
    with modify_settings(INSTALLED_APPS={"remove": "orrery.django"}):
        assert {error.id for error in checks.run_checks()} == {"orrery.E004"}


@pytest.mark.parametrize(
    ("orrery_setting", "options", "is_reported"),
    [
        ({"DELIVERY": "at-most-once"}, {}, True),
        ({"DELIVERY": "at-most-once"}, {"delivery": "at-least-once"}, False),
        ({"DELIVERY": "at-most-once"}, {"retry": {"attempts": 2}}, False),
        ({"RETRY": {"attempts": 5}}, {}, True),
        ({"RETRY": {"attempts": 5}}, {"retry": {"attempts": 1}}, False),
    ],
)
def test_a_setting_that_misses_djangos_tasks_is_reported(
    orrery_setting: dict[str, object], options: dict[str, object], is_reported: bool
) -> None:
    backend = {**settings.TASKS["default"], "OPTIONS": options}
    with override_settings(ORRERY=orrery_setting, TASKS={"default": backend}):
        found = [(one.id, one.is_serious(checks.DEBUG)) for one in checks.run_checks()]
    assert found == [("orrery.I003", False)] * is_reported


def test_the_client_follows_the_setting() -> None:
    wrong = override_settings(ORRERY={**settings.ORRERY, "KEY": "a\nb"})
    with wrong, pytest.raises(ValueError, match="key"):
        add.enqueue(1, 1)
    add.enqueue(1, 1)


@orrery.task
def speak() -> list[object]:
    found: list[object] = [translation.get_language(), Product.objects.filter(name="draft").count()]
    translation.activate("fr")
    return found


@orrery.task
async def count_async() -> int:
    return await sync_to_async(Product.objects.filter(name="draft").count)()


def test_eager_jobs_share_the_transaction_but_not_the_language() -> None:
    eager = override_settings(ORRERY={**settings.ORRERY, "EAGER": True})
    with eager, transaction.atomic(), translation.override("de"):
        Product.objects.create(name="draft", price=1, stock=1)
        assert speak.delay().result() == ["en-us", 1]
        assert translation.get_language() == "de"
        job = count_async.delay()
        assert job.result() == 1
        assert events(job.id, 1) == ["completed"]
        assert "OrreryBackend SUCCESSFUL" in events(add.enqueue(1, 1).id, 1)
        with pytest.raises(CommandError, match="EAGER"):
            call_command("orrery_worker")
        transaction.set_rollback(True)
    assert speak.options(queue="unserved").delay().get().state == "pending"


def test_a_task_outside_of_tasks_modules_has_the_project_s_retry_rules() -> None:
    runs = []
    with override_settings(ORRERY={**settings.ORRERY, "EAGER": True}):

        @orrery.task
        def elsewhere() -> None:
            runs.append(1)
            raise KeyError

        with pytest.raises(KeyError):
            elsewhere.delay()
    assert runs == [1]


def test_an_import_error_in_tasks_is_raised(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "legacy").mkdir()
    (tmp_path / "legacy/tasks.py").write_text("import legacy.tasks_of_old")
    (tmp_path / "extra.py").write_text("import orrery\n@orrery.task\ndef more(): pass")
    monkeypatch.syspath_prepend(tmp_path)
    with modify_settings(INSTALLED_APPS={"append": "legacy"}):
        with pytest.raises(ModuleNotFoundError, match="tasks_of_old"):
            call_command("orrery_worker")
        with override_settings(ORRERY={"EXCLUDE": ["legacy.tasks"], "IMPORTS": ["extra"]}):
            assert "extra.more" in [handler.name for handler in import_tasks()]


@pytest.fixture
def own_logging(monkeypatch: pytest.MonkeyPatch) -> Iterator[None]:
    loggers = [logging.getLogger(), logging.getLogger("orrery")]
    levels = [logger.level for logger in loggers]
    for logger in loggers:
        monkeypatch.setattr(logger, "handlers", [])
    yield
    for logger, level in zip(loggers, levels, strict=True):
        logger.setLevel(level)


@pytest.mark.parametrize(
    "config",
    [
        {},
        {"root": {"handlers": ["console"]}},
        {"root": {"handlers": ["console"], "level": "CRITICAL"}},
        {"root": {"handlers": ["elsewhere"]}},
        {"root": {"handlers": ["in production"]}},
        {"loggers": {"orrery": {"handlers": ["console"]}}},
        {"loggers": {"orrery": {"level": "WARNING"}}, "root": {"handlers": ["elsewhere"]}},
    ],
)
@pytest.mark.usefixtures("own_logging")
def test_an_error_reaches_the_console_once(
    config: dict[str, Any], capsys: pytest.CaptureFixture[str]
) -> None:
    console = {"class": "logging.StreamHandler", "stream": sys.stderr}
    handlers = {
        "console": console,
        "in production": {**console, "filters": ["never"]},
        "elsewhere": {"class": "logging.NullHandler"},
    }
    filters = {"never": {"()": "django.utils.log.RequireDebugFalse"}}
    base = {"version": 1, "disable_existing_loggers": False, "filters": filters}
    logging.getLogger().handlers.clear()  # Those of pytest.
    logging.config.dictConfig({**base, "handlers": handlers, **config})
    log_to_console("INFO")
    logging.getLogger("orrery").error("it failed")
    assert capsys.readouterr().err.count("it failed") == 1

"""Django's and Celery's results with a key of the scope observe. django_test.ts runs this."""

import os
from collections.abc import Iterator
from typing import Any

import django
import pytest
from django.conf import settings
from django.tasks import task

import orrery

SECRET = "ann-4111"
HANGS_AFTER_SECONDS = 60

settings.configure(
    INSTALLED_APPS=["orrery.django"],
    TASKS={"default": {"BACKEND": "orrery.django.backend.OrreryBackend"}},
)
django.setup()


@task
def greet(name: str) -> str:
    return name


@orrery.task
def same(text: str) -> str:
    return text


@orrery.task(retry={"attempts": 1})
def decline(text: str) -> None:
    raise ValueError(text)


@pytest.fixture(autouse=True)
def worker() -> Iterator[None]:
    orrery.configure(key=os.environ["ORRERY_KEY"])
    with orrery.Worker([same, decline]):
        yield


def observe() -> None:
    orrery.configure(key=os.environ["OBSERVER_KEY"])


def hidden() -> pytest.RaisesExc[orrery.RefusedError]:
    return pytest.raises(orrery.RefusedError, match=r"hidden.*the scope read")


def test_djangos_result_is_refused() -> None:
    enqueued = greet.enqueue(SECRET)
    assert greet.get_result(enqueued.id).args == [SECRET]
    observe()
    with hidden():
        greet.get_result(enqueued.id)


def test_celerys_result_has_a_state_but_no_value() -> None:
    jobs: list[orrery.JobHandle[Any]] = [same.delay(SECRET), decline.delay(SECRET)]
    for job in jobs:
        job.wait(HANGS_AFTER_SECONDS)
    observe()
    done, failed = (orrery.AsyncResult(job.id) for job in jobs)
    assert (done.state, failed.state, done.traceback) == ("SUCCESS", "FAILURE", None)
    for result in (done, failed):
        with hidden():
            result.get(HANGS_AFTER_SECONDS, propagate=False)
        with hidden():
            _ = result.info
    with hidden():
        _ = failed.traceback


def test_the_end_of_a_broken_chain_names_the_errors_class() -> None:
    last = (decline.s(SECRET) | same.s()).apply_async()
    with pytest.raises(orrery.JobNotCompletedError, match=SECRET):
        last.get(HANGS_AFTER_SECONDS)
    observe()
    result = orrery.AsyncResult(last.id)
    assert result.state == "FAILURE"
    with pytest.raises(orrery.JobNotCompletedError, match=r"ValueError: \(message hidden\)$"):
        result.get(HANGS_AFTER_SECONDS)

"""What jobs find in a worker, with threads and with processes."""

import os
import tempfile
import urllib.request
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
from django.db import connection, connections

import orrery

from .probes.models import elsewhere
from .probes.tasks.worker import fail, leave_transaction_open, look, look_async
from .waiting import HANGS_AFTER, QUEUES, events, eventually

Run = Callable[..., list[Any]]


@pytest.fixture
def run(tmp_path: Path) -> Run:
    """Runs a task in both slots of a worker at once, and waits for its events too."""

    def run(task: orrery.Task[[str, int], Any], queue: str, count: int = 2) -> list[Any]:
        folder = tempfile.mkdtemp(dir=tmp_path)
        ids = [task.options(queue=queue).delay_in(connection, folder, count) for _ in range(count)]
        assert [events(one, 1) for one in ids] == [["completed"]] * count
        jobs = [orrery.default_client().job(one).get() for one in ids]
        assert {job.attempt for job in jobs} == {1}
        return [job.result for job in jobs]

    return run


@pytest.mark.parametrize("queue", QUEUES)
def test_a_job_inherits_only_lasting_connections(run: Run, queue: str) -> None:
    first, second = run(look, queue)
    for alias, at_import in first["at_import"].items():
        assert len({at_import, first["sessions"][alias], second["sessions"][alias]}) == 3
    # The worker may have further threads, for events.
    again = eventually(lambda: [one for one in run(look, queue) if one["has_cache"]])
    for found in again:
        assert (found["language"], found["zone"]) == ("en-us", "Europe/Berlin")
        assert (found["logged"], found["open"]) == (0, ["default"])


@pytest.mark.parametrize("queue", QUEUES)
def test_the_thread_of_an_async_job_closes_its_connection(run: Run, queue: str) -> None:
    own = [session for session, _ in run(look_async, queue)]

    def have_ended() -> bool:
        with connection.cursor() as cursor:
            cursor.execute("select from pg_stat_activity where pid = any(%s)", [own])
            return not cursor.rowcount

    eventually(have_ended)


def test_an_open_transaction_does_not_reach_the_next_job(run: Run) -> None:
    run(leave_transaction_open, "processes")
    run(look, "processes")


def test_a_restart_of_the_database_costs_no_attempt(run: Run) -> None:
    for queue in QUEUES:
        run(look, queue)
        run(look_async, queue)
    connections.close_all()
    urllib.request.build_opener(urllib.request.ProxyHandler({})).open(
        os.environ["RESTART_URL"], b""
    ).close()
    for queue in QUEUES:
        run(look, queue, count=1)
        run(look, queue)
        run(look_async, queue)


@pytest.mark.parametrize("queue", QUEUES)
def test_a_failure_reaches_the_console_and_sentry_once(
    queue: str, logs: dict[str, Path], sentry: tuple[str, list[Any]]
) -> None:
    def received(job_id: str) -> list[Any]:
        return [event for event in sentry[1] if event["tags"]["job_id"] == job_id]

    job = fail.options(queue=queue).delay("no such thing")
    assert events(job.id, 1) == ["failed"]
    eventually(lambda: received(job.id))
    eventually(lambda: logs[queue].read_text().count("LookupError: no such thing") >= 2)
    lines = [line for line in logs[queue].read_text().splitlines() if job.id in line]
    assert sorted(line.split()[2] for line in lines) == ["ERROR", "WARNING"]
    (event,) = received(job.id)
    assert event["exception"]["values"][-1]["value"] == "no such thing"


def test_a_task_in_another_imported_module_is_found() -> None:
    assert elsewhere.delay().result(HANGS_AFTER) == "found"

"""The backend for `django.tasks`."""

from __future__ import annotations

import asyncio
import json
import sys
from datetime import timedelta
from typing import Any

import pytest
from django.tasks import TaskResult, default_task_backend
from django.tasks.exceptions import TaskResultDoesNotExist, TaskResultMismatch
from django.test import override_settings
from django.utils import timezone

import orrery

from .probes.tasks.standard import add, echo, fail_once, leave, parse, wait
from .waiting import HANGS_AFTER, QUEUES, events, eventually


def finished(result: TaskResult[..., Any]) -> TaskResult[..., Any]:
    orrery.default_client().job(result.id).wait(HANGS_AFTER)
    result.refresh()
    return result


def signals(result: TaskResult[..., Any], count: int) -> set[str]:
    """The worker may start a task before `enqueue` has returned, so they have no order."""
    return {event.removeprefix("OrreryBackend ") for event in events(result.id, count)}


@pytest.mark.parametrize("queue", QUEUES)
def test_a_task_returns_its_value(queue: str) -> None:
    enqueued = add.using(queue_name=queue, priority=-7).enqueue(2, second=3)
    assert (enqueued.status, enqueued.attempts) == ("READY", 0)
    enqueued_at = enqueued.enqueued_at
    result = add.get_result(finished(enqueued).id)
    assert result.enqueued_at == enqueued_at
    assert (result.return_value, result.attempts, result.errors) == (5, 1, [])
    assert (result.args, result.kwargs) == ([2], {"second": 3})
    assert (result.task.queue_name, result.task.priority) == (queue, -7)
    times = [result.enqueued_at, result.started_at, result.last_attempted_at, result.finished_at]
    assert all(times)
    assert signals(result, 4) == {"READY", "RUNNING", "SUCCESSFUL", "completed"}
    with pytest.raises(TaskResultMismatch):
        parse.get_result(result.id)


@pytest.mark.parametrize("queue", QUEUES)
def test_a_task_fails_once_with_its_class_and_traceback(
    queue: str, sentry: tuple[str, list[Any]]
) -> None:
    result = finished(parse.using(queue_name=queue).enqueue("{"))
    (error,) = result.errors
    assert (result.status, result.attempts) == ("FAILED", 1)
    assert error.exception_class is json.JSONDecodeError
    assert "return json.loads(text)" in error.traceback
    assert signals(result, 4) == {"READY", "RUNNING", "FAILED with exc_info", "failed"}
    # Django logs the failure too, but Sentry gets it once.
    received = eventually(lambda: [one for one in sentry[1] if one["tags"]["job_id"] == result.id])
    assert len(received) == 1


def test_a_task_that_exits_fails_with_that_class() -> None:
    assert [error.exception_class for error in finished(leave.enqueue()).errors] == [SystemExit]


def test_a_task_succeeds_although_its_value_is_too_large_to_store() -> None:
    result = finished(echo.enqueue("x" * 1_100_000))
    assert (result.status, result.errors) == ("SUCCESSFUL", [])
    with pytest.raises(ValueError, match="at most 2097152 bytes"):
        _ = result.return_value
    alike = {"$result": 1, "$unsent": "no"}
    assert finished(parse.enqueue(json.dumps(alike))).return_value == alike


def test_an_argument_arrives_as_it_was_sent_or_is_refused() -> None:
    value = {"$result": [2**70, 0.1, 1.0, 1e300, "ü\0", None], "$types": {"$result": "set"}}
    assert finished(echo.enqueue(value)).return_value == [value, repr(value)]
    for refused in ([{"a": {7: 1}}], float("nan"), {1}):
        with pytest.raises((TypeError, ValueError)):
            echo.enqueue(refused)


def test_options_give_retries_and_the_context_counts_them() -> None:
    result = finished(fail_once.enqueue())
    assert result.return_value == [result.id, "builtins.ConnectionResetError"]
    assert result.attempts == 2
    assert "at first" in result.errors[0].traceback
    assert result.started_at != result.last_attempted_at


def test_an_async_task_of_another_backend_runs_or_times_out() -> None:
    async def enqueue() -> TaskResult[..., Any]:
        result = await wait.using(backend="default").aenqueue(0)
        return await default_task_backend.aget_result(result.id)

    assert finished(asyncio.run(enqueue())).return_value == [0]
    late = finished(wait.using(backend="hasty").enqueue(3_600))
    assert [error.exception_class for error in late.errors] == [TimeoutError]
    eventually(lambda: "FAILED with exc_info" in signals(late, 2))


@pytest.mark.parametrize("use_tz", [True, False])
def test_a_deferred_task_waits_and_can_be_cancelled(use_tz: bool) -> None:
    due = timezone.now().replace(microsecond=0) + timedelta(hours=5)
    with override_settings(USE_TZ=use_tz):
        run_after = due if use_tz else timezone.make_naive(due)
        result = add.get_result(add.using(run_after=run_after).enqueue(1, 1).id)
        assert (result.status, result.task.run_after) == ("READY", run_after)
    job = orrery.default_client().job(result.id)
    assert job.cancel().run_at == due
    assert (finished(result).status, len(result.errors)) == ("FAILED", 1)


def test_priorities_keep_their_order() -> None:
    ids = [
        add.using(priority=priority, queue_name="unserved").enqueue(1, 1).id
        for priority in (-100, -10, -1, 0, 1, 2, 5, 10, 50, 100)
    ]
    assert [orrery.default_client().job(one).get().raw["priority"] for one in ids] == [*range(10)]


def test_no_job_makes_it_import_a_module() -> None:
    foreign = orrery.default_client().submit("this.s", {"args": []}, queue="unserved")
    for result_id in (foreign.id, "unknown", "", "a b/ü?", "x" * 300):
        with pytest.raises(TaskResultDoesNotExist):
            default_task_backend.get_result(result_id)
    assert "this" not in sys.modules


def test_a_job_with_another_payload_fails() -> None:
    job = orrery.default_client().submit(add.module_path, {"first": 1, "second": 2})
    (error,) = finished(add.get_result(job.id)).errors
    assert error.traceback.startswith("InvalidPayloadError: the payload of with_django.")

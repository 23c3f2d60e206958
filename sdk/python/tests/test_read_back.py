"""A job's options are read back as `submit` takes them."""

import json
import re
from datetime import timedelta

import pytest

from orrery._job import Job, read_job
from orrery._protocol.options import job_request


def test_a_jobs_options_make_the_same_request_again() -> None:
    options = {
        "queue": "mail",
        "keepPlace": True,
        "retry": {"attempts": 9, "base": 4_000, "notOn": ["Declined"], "inherit": ["notOn"]},
        "expires": 62_000,
        "sla": {"startWithin": 63_000},
        "retention": {"completed": 5_000, "failed": 6_000},
        "metadata": {"max": "1", "requestId": "r"},
        "maxPostponements": 0,
        "collect": False,
    }
    at = "2027-01-01T00:00:00.000Z"
    job = read_job(
        {
            **dict.fromkeys(("progress", "startedAt", "finishedAt", "error", "timeout")),
            **{"id": "a", "name": "far", "state": "scheduled", "attempt": 0},
            **{"createdAt": "2026-12-31T00:00:00.000Z", "runAt": at, "expiresAt": at},
            **options,
            "sla": {"startWithin": 63_000, "startBy": at, "breached": []},
        }
    )
    job.options.clear()
    assert Job(**vars(job)) == job
    assert job.options["sla"] == {"start_within": timedelta(seconds=63)}
    request = job_request("far", job.options)
    assert request.pop("runAt").startswith("2027-01-01T00:00:00")
    in_numbers = re.sub(r'"(\d+)ms"', r"\1", json.dumps(request))
    assert json.loads(in_numbers) == {"name": "far", **options}


@pytest.mark.parametrize("state", ["pending", "retrying", "failed"])
@pytest.mark.parametrize("place", [{}, {"keepPlace": True}])
def test_a_copy_of_a_job_that_was_due_expires_from_now(state: str, place: dict[str, bool]) -> None:
    job = read_job(
        {
            **dict.fromkeys(("progress", "startedAt", "finishedAt", "error")),
            **{"id": "a", "name": "far", "queue": "mail", "state": state, "attempt": 0},
            **{"createdAt": "2020-01-01T00:00:00.000Z", "runAt": "2020-01-01T00:05:00.000Z"},
            **{"expires": 60_000, "expiresAt": "2020-01-01T00:06:00.000Z", **place},
        }
    )
    due = {**place, "delay": "0ms"} if place else {}
    expected = {"name": "far", "queue": "mail", "expires": "60000ms", **due}
    assert job_request("far", job.options) == expected


def test_a_subclass_of_job_may_set_attributes_whose_names_job_has_gained() -> None:
    class Own(Job):
        def __init__(self) -> None:
            self.options = {"a": 1}
            self.signals = {"b": 2}
            self.values_hidden = True

    own = Own()
    assert (own.options, own.signals, own.values_hidden) == ({"a": 1}, {"b": 2}, True)

"""Jobs that come without their values, as for a key with the scope observe."""

import pytest

from orrery import RefusedError
from orrery._client.hidden_values import read_shown_job

SHOWN = {
    "id": "order-7",
    "name": "invoice",
    "queue": "default",
    "state": "failed",
    "attempt": 1,
    "progress": None,
    "createdAt": "2027-01-10T12:00:00Z",
    "runAt": "2027-01-10T12:00:00Z",
    "startedAt": None,
    "finishedAt": None,
    "error": {"name": "CardError", "message": "(message hidden)"},
    "valuesHidden": True,
}


@pytest.mark.parametrize("name", ["payload", "result", "status", "options", "unique_key"])
def test_a_hidden_value_is_not_taken_for_none(name: str) -> None:
    with pytest.raises(RefusedError, match=f"hidden: to read `{name}`, use a key with the scope"):
        getattr(read_shown_job(SHOWN), name)


def test_the_rest_of_the_job_can_be_used() -> None:
    job = read_shown_job(SHOWN)
    assert (job.values_hidden, job.finished, job.error) == (True, True, SHOWN["error"])
    assert job == read_shown_job(SHOWN)
    assert "order-7" in repr(job)


@pytest.mark.parametrize("name", ["code", "details", "stack"])
def test_a_hidden_field_of_an_error_is_not_taken_for_none(name: str) -> None:
    report = {"name": "CardError", "message": "(message hidden)"}
    nested = {**report, "cause": report, "errors": [report]}
    error = read_shown_job({**SHOWN, "error": nested}).error
    assert error is not None
    for one in (error, error["cause"], error["errors"][0]):
        assert (one.get("name"), one.get("other", 1)) == ("CardError", 1)
        for read in (one.get, one.__getitem__):
            with pytest.raises(RefusedError, match=f"hidden: to read `error.{name}`, use a key"):
                read(name)

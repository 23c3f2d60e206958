"""The version that a worker names when an older node refuses a job's `cancel_after`."""

from typing import Any

from orrery._worker.field_versions import add_version_advice


def test_a_refused_submission_and_a_refused_child_name_the_version() -> None:
    unknown = "sla.cancelAfter: unknown field"
    refusal: dict[str, Any] = {"verdict": "refused", "message": unknown}
    end: dict[str, Any] = {"verdict": "ok", "error": {"message": unknown}}
    other: dict[str, Any] = {"verdict": "refused", "message": "too large"}
    for verdict in (refusal, end, other):
        add_version_advice(verdict)
    assert "0.10.0" in refusal["message"]
    assert "0.10.0" in end["error"]["message"]
    assert other["message"] == "too large"

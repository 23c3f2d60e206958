"""Jobs as a key with the scope `observe` gets them: without their values."""

from collections.abc import Mapping
from typing import Any

from .._errors import RefusedError
from .._job import Job, read_job

_VALUES = frozenset(("payload", "result", "status", "options", "unique_key", "collected"))
_OF_ERRORS = frozenset(("code", "details", "stack"))


class _ErrorWithoutValues(dict[str, Any]):
    """An error of the job `job_id`, or a cause. Asking for a hidden field raises."""

    job_id: str

    def __missing__(self, key: str) -> Any:
        if key in _OF_ERRORS:
            raise _refusal(self.job_id, f"error.{key}")
        raise KeyError(key)

    def get(self, key: str, default: Any = None, /) -> Any:
        return self[key] if key in self or key in _OF_ERRORS else default


def _guarded(report: Mapping[str, Any], job_id: str) -> _ErrorWithoutValues:
    error = _ErrorWithoutValues(report)
    error.job_id = job_id
    if report.get("cause"):
        error["cause"] = _guarded(report["cause"], job_id)
    if report.get("errors"):
        error["errors"] = [_guarded(one, job_id) for one in report["errors"]]
    return error


class _JobWithoutValues(Job):
    """Asking for a value raises, because `None` would say that the job has none."""

    def __getattribute__(self, name: str) -> Any:
        if name in _VALUES:
            require_values(self, name)
        return super().__getattribute__(name)

    def __eq__(self, other: object) -> bool:
        return isinstance(other, Job) and self.raw == other.raw


def read_shown_job(raw: Mapping[str, Any]) -> Job:
    job = read_job(raw)
    if not raw.get("valuesHidden"):
        return job
    fields: dict[str, Any] = {**vars(job), "error": job.error and _guarded(job.error, job.id)}
    return _JobWithoutValues(**fields)


def require_values(job: Job, wanted: str) -> None:
    """Raises if the job's values are hidden. `wanted` names the one that is asked for."""
    if job.raw.get("valuesHidden"):
        raise _refusal(job.id, wanted)


def _refusal(job_id: str, wanted: str) -> RefusedError:
    detail = (
        f"the values of job {job_id} are hidden: to read `{wanted}`, use a key with the scope read"
    )
    problem = {"type": "urn:orrery:problem:forbidden", "title": "Forbidden", "status": 403}
    return RefusedError(403, {**problem, "detail": detail})

"""Jobs as a key with the scope `observe` gets them: without their values."""

from collections.abc import Mapping
from typing import Any

from .._errors import RefusedError
from .._job import Job, read_job

_VALUES = frozenset(("payload", "result", "status", "options", "unique_key", "collected"))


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
    return _JobWithoutValues(**vars(job)) if raw.get("valuesHidden") else job


def require_values(job: Job, wanted: str) -> None:
    """Raises if the job's values are hidden. `wanted` names the one that is asked for."""
    if job.raw.get("valuesHidden"):
        detail = (
            f"the values of job {job.id} are hidden: to read `{wanted}`, use a key with the"
            " scope read"
        )
        problem = {"type": "urn:orrery:problem:forbidden", "title": "Forbidden", "status": 403}
        raise RefusedError(403, {**problem, "detail": detail})

"""Submits many jobs of tasks together."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import TYPE_CHECKING, Any, cast

from .._client.calls import Outcome, Submitted
from .._client.default_client import default_client
from .._client.sync_client import JobHandle
from .._errors import OrreryError
from .._handler.definition import Handler
from .._protocol.options import NewJob
from .celery_options import CeleryOptions, from_celery

if TYPE_CHECKING:
    from typing_extensions import Unpack


class GroupError(OrreryError):
    """Not all jobs of a group were accepted. The others run; `outcomes` tells which."""

    def __init__(self, message: str, outcomes: list[Outcome]) -> None:
        super().__init__(message)
        self.outcomes = outcomes


class Group:
    """Jobs that are submitted together, and run each on its own. Made by `group`."""

    def __init__(self, jobs: list[NewJob]) -> None:
        self._jobs = jobs

    def delay(self) -> list[JobHandle[Any]]:
        """Submits them with few requests. Raises `GroupError` unless all are stored."""
        client = default_client()
        outcomes = client.submit_many(self._jobs)
        if missing := [at for at, one in enumerate(outcomes) if one.kind != "accepted"]:
            first = outcomes[missing[0]]
            reason = (first.problem or {}).get("detail", "no node has answered")
            raise GroupError(
                f"{len(missing)} of {len(outcomes)} jobs weren't accepted, first job {missing[0]}"
                f" ({first.kind}): {reason}",
                outcomes,
            )
        handlers = (job["name"] if isinstance(job["name"], Handler) else None for job in self._jobs)
        return [
            JobHandle(client, Submitted(str(outcome.id)), handler)
            for outcome, handler in zip(outcomes, handlers, strict=True)
        ]

    def apply_async(self, **options: Unpack[CeleryOptions]) -> list[JobHandle[Any]]:
        """As `delay`, with the options of a task's `apply_async` for each job."""
        shared = from_celery(options)
        if "id" in shared:
            raise TypeError("a group has no task_id: give each job its own with task.options(id=…)")
        return Group([cast(NewJob, {**job, **shared}) for job in self._jobs]).delay()


def group(*jobs: NewJob | Iterable[NewJob]) -> Group:
    """Takes jobs that `task.s(…)` describes, or iterables of them."""
    flat: list[Any] = [job for one in jobs for job in ([one] if isinstance(one, Mapping) else one)]
    for job in flat:
        if not isinstance(job, Mapping):
            raise TypeError(f"a group takes jobs such as task.s(…), not a {type(job).__name__}")
    return Group(flat)

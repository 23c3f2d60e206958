"""The option `collect`. The test node collects nothing: each item runs as a list of one."""

import logging
from collections.abc import Mapping
from typing import Any

from .._protocol.ids import is_short_id
from .._protocol.options import with_defaults
from .._tasks.job_rules import SHARED_KEYS, Refusal, moment_ms
from ._jobs import Jobs
from ._stored_job import StoredJob

logger = logging.getLogger("orrery")

_AS_LIST = "send a list as the payload, with collect=False"
_ALONE = (
    "orrery.testing runs each item of %s as a list of one. To test the handler with more, submit a"
    " list with collect=False. To test how items are collected, use a real node"
)


def as_job(jobs: Jobs, request: dict[str, Any], payload: str) -> tuple[dict[str, Any], str]:
    """The request and the payload of a submission's job. Refuses what a node would."""
    if not _is_item(request := _with_declared(jobs, request)):
        if request.get("collect") is False and not payload.startswith("["):
            raise Refusal(400, "is false, so the payload must be a list of items", "collect")
        return request, payload
    if "wait" not in request["collect"]:
        raise Refusal(400, "is required, unless the handler declares collect", "collect.wait")
    for name in ("id", "delay", "runAt", *SHARED_KEYS):
        if name in request and not (name == "id" and is_short_id(request["id"])):
            why = f"can't be used with collect. For a job of its own, {_AS_LIST}"
            raise Refusal(400, why, name, code="not-for-items")
    return request, f"[{payload}]"


def begin_list(jobs: Jobs, job: StoredJob) -> None:
    """Makes a new job of `as_job` due when a list would be, and tells the test that it's alone."""
    if not _is_item(job.request):
        return
    job.has_item = True
    if (rule := job.request["collect"]).get("size") != 1:
        job.first_due_ms = moment_ms(rule["wait"], job.agenda.now_ms)
        job.schedule(job.first_due_ms)
    if job.name not in jobs.with_items:
        jobs.with_items.add(job.name)
        logger.warning(_ALONE, job.name)


def refuse_item(request: Mapping[str, Any], place: str) -> None:
    """For a job that is created in a way that can't collect."""
    if _is_item(request):
        why = f"the job of {place} can't be collected. To run it alone, {_AS_LIST}"
        raise Refusal(400, why, "collect")


def has_list(job: StoredJob) -> bool:
    """A user may have replaced the list with something else."""
    return (job.has_item or job.request.get("collect") is False) and job.payload.startswith("[")


def _is_item(request: Mapping[str, Any]) -> bool:
    return isinstance(request.get("collect"), Mapping)


def _with_declared(jobs: Jobs, request: dict[str, Any]) -> dict[str, Any]:
    handler = jobs.handlers.get(request["name"])
    if handler is None or "collect" not in handler.declaration:
        return request
    return with_defaults(request, handler.declaration)

"""Accepts a submission, unless its id, its idempotency key or a shared key has a job already."""

from __future__ import annotations

import math
from typing import Any

from .._handler.definition import allows_retries
from .._protocol import ids
from .._tasks.job_rules import OF_CALLER, SHARED_KEYS, Refusal, moment_ms
from ._agenda import Agenda
from ._frozen import refuse_declared_options
from ._jobs import Jobs, new_incarnation
from ._lists import as_job, begin_list
from ._stored_job import StoredJob


def submit(
    jobs: Jobs,
    request: dict[str, Any],
    payload: str,
    key: str | None,
    by: StoredJob | Agenda[StoredJob],
    new_id: str | None = None,
) -> tuple[StoredJob, str | None]:
    """Returns the job, and how the submission was deduplicated. The request has been checked."""
    refuse_declared_options(request, jobs.handlers)
    _refuse_idle_retry(jobs, request)
    request, payload = as_job(jobs, request, payload)
    kind = next((kind for kind in SHARED_KEYS if kind in request), None)
    job_key = None if key is None else ("idempotency", key)
    if kind is not None:
        job_key = kind, request[kind]["key"]
    earlier = None if job_key is None else jobs.by_key.get(job_key)

    if earlier is not None and kind is None:
        blank = dict.fromkeys((*OF_CALLER, "parentKey"))
        if "parentKey" in earlier.request and "concurrencyKey" not in request:
            blank["concurrencyKey"] = None
        if (earlier.request | blank, earlier.payload) != (request | blank, payload):
            raise Refusal(422, "the idempotency key was used for another request")
        return earlier, None
    if earlier is not None and earlier.is_finished and earlier.leader is not None:
        earlier = earlier.leader if earlier.leader.is_at_work else earlier
    if earlier is not None and (how := _deduplicate(jobs, earlier, request, payload)):
        return earlier, how
    if "id" in request:
        jobs.free_id(request["id"])
    if request.get("id") in jobs.by_id:
        raise Refusal(409, f"a job with the id {request['id']} exists", "id", id=request["id"])

    follows = earlier is not None and kind == "unique" and _is_awaited(earlier)
    job_id = request.get("id") or new_id or ids.new_id()
    job = jobs.create(job_id, request, payload, earlier.agenda if earlier and follows else by)
    begin_list(jobs, job)
    if "id" in request:
        job.incarnation = new_incarnation()
    if job_key is not None:
        jobs.by_key[job_key] = job
        job.keys.append(job_key)
    if earlier is not None and follows:
        earlier.follower, job.leader = job, earlier
        job.schedule(math.inf)
    elif kind == "debounce":
        _debounce(job)
    elif kind == "throttle" and earlier is not None and earlier.started_ms is not None:
        job.schedule(max(job.due_ms, moment_ms(request[kind]["every"], earlier.started_ms)))
    return job, None


def find_unique(jobs: Jobs, key: str, queue: str | None) -> StoredJob:
    job = jobs.by_key.get(("unique", key))
    if job is None or (job.is_finished and not _has_key(job)) or queue not in (None, job.queue):
        raise Refusal(404, f"the test node has no job with the unique key {key}", uniqueKey=key)
    return job


def _deduplicate(jobs: Jobs, job: StoredJob, request: dict[str, Any], payload: str) -> str | None:
    is_untouched = job.started_ms is None and not job.is_finished
    due_ms = job.due_ms
    if "unique" in request:
        rule = request["unique"].get("onConflict", "reject")
        is_stopping = job.is_cancelling and not job.is_finished
        if not _has_key(job) or is_stopping or (rule == "queue-one" and not is_untouched):
            return None
        if rule == "keep":
            _refuse_other_handler(job, request)
            return "kept"
        if rule == "reject" or not is_untouched:
            raise Refusal(409, f"the job {job.id} has this key", "unique.key", id=job.id)
    elif not is_untouched:
        return None
    _refuse_other_handler(job, request)
    jobs.specify(job, request, payload)
    if "debounce" in request:
        _debounce(job)
        return "debounced"
    if "throttle" in request or due_ms == math.inf:
        job.schedule(max(due_ms, job.due_ms))
    return "throttled" if "throttle" in request else "replaced"


def _refuse_idle_retry(jobs: Jobs, request: dict[str, Any]) -> None:
    handler = jobs.handlers.get(request["name"])
    delivery = request.get("delivery", handler and handler._delivery_for())
    if delivery == "at-most-once" and allows_retries({"inherit": True, **request.get("retry", {})}):
        advice = 'remove retry, or set delivery: "at-least-once"'
        raise Refusal(400, f"this job is at-most-once, so it is never retried: {advice}", "retry")


def _refuse_other_handler(job: StoredJob, request: dict[str, Any]) -> None:
    kind = next(one for one in ("unique", "debounce", "throttle") if one in request)
    if job.request["name"] != request["name"] and not request[kind].get("shared"):
        why = (
            f"a job of {job.request['name']} has this key, so only one of it and {request['name']}"
            f" would run. Put the handler's name into the key, or add {kind}.shared: true"
        )
        raise Refusal(409, why, f"{kind}.key", id=job.id, takenBy="handler")


def _has_key(job: StoredJob) -> bool:
    window = job.request["unique"].get("window")
    if window is None or job.state in ("failed", "cancelled") or job.leader is not None:
        return not job.is_finished
    return job.agenda.now_ms < moment_ms(window, job.created_ms)


def _is_awaited(job: StoredJob) -> bool:
    """Whether a new job of its unique key waits for it."""
    window = job.request["unique"].get("window")
    is_within = window is None or job.agenda.now_ms < moment_ms(window, job.created_ms)
    return job.is_at_work and is_within


def _debounce(job: StoredJob) -> None:
    rule = job.request["debounce"]
    latest_ms = moment_ms(rule["maxWait"], job.created_ms) if "maxWait" in rule else math.inf
    job.schedule(min(moment_ms(rule["wait"], job.agenda.now_ms), latest_ms))

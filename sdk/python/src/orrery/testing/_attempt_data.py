"""What an attempt reads of its job. Nothing here changes a job, so trial replays share it."""

import json
from collections.abc import Mapping
from typing import Any

from .._handler.defaults import Defaults
from .._handler.definition import Handler
from .._protocol.revision import REVISION
from .._protocol.value_limit import BYTES_MAX
from .._tasks.job_rules import OF_CALLER, Refusal, moment_ms
from ._frozen import check_handlers_job
from ._jobs import derived_id, outcome_of
from ._lists import has_list
from ._stored_job import StoredJob

_OUTCOMES_PER_PAGE = 250


def retry_rules(job: StoredJob, handler: Handler[Any, Any]) -> Any:
    given = job.request.get("retry")
    if given is not None:
        given = {"inherit": True, **given}
    if job.request.get("delivery", handler._delivery_for()) == "at-most-once":
        return {"attempts": 1}
    own, of_handler = dict(given or {}), handler.declaration.get("retry", {})
    return of_handler | own if own.pop("inherit", False) else own or of_handler


def attempt_data(job: StoredJob, handler: Handler[Any, Any], defaults: Defaults) -> dict[str, Any]:
    data = {
        "token": f"{job.id} {job.fence}",
        "jobId": job.id,
        "name": job.name,
        "queue": job.queue,
        "payload": job.payload,
        "attempt": job.counted + 1,
        "maxAttempts": job.spent_before + retry_rules(job, handler).get("attempts", 3),
        "idempotencyKey": job.idempotency_key,
        "fence": job.fence,
        "scheduledForMs": job.first_due_ms,
        "createdAtMs": job.created_ms,
        "revision": REVISION,
        "valueBytesMax": BYTES_MAX,
        "takesSubmitOrder": True,
        **{
            name: job.request[name]
            for name in (*OF_CALLER, "concurrencyKey", "tags")
            if name in job.request
        },
        **job.history.for_attempt(),
    }
    may_skip = job.history.checkpoint or job.history.cursors
    if job.counted > 0 and job.status != "null" and not may_skip:
        data["restoresStatus"] = True
        if job.history.status_before_error is not None:
            data["initialStatus"] = job.history.status_before_error
    if has_list(job):
        data["isList"] = True
    if job.parents is not None:
        data["parents"] = job.parents
    declared = defaults.with_timeout(handler.declaration)
    if timeout := job.request.get("timeout") or declared.get("timeout"):
        data["timeoutMs"] = moment_ms(timeout, 0)
    return data | defaults.limits_of(handler.declaration, data)


def answer_to(job: StoredJob, report: Mapping[str, Any]) -> dict[str, Any]:
    """The further fields of the verdict of a `submit` or `outcomes` report."""
    if report["kind"] == "submit":
        return {"id": read_call(job, report["call"])[0]}
    first = report["page"] * _OUTCOMES_PER_PAGE
    page = job.history.fan_outs[report["batch"]][first : first + _OUTCOMES_PER_PAGE]
    outcomes = [outcome_of(one) | {"index": at} for at, one in enumerate(page, first)]
    return {"outcomes": outcomes[report["after"] :]}


def read_call(job: StoredJob, call: Mapping[str, Any]) -> tuple[str, dict[str, Any]]:
    """The id and the request of a job that the handler submits."""
    request = json.loads(call["request"])
    key = request.pop("key", None)
    check_handlers_job(request, call["payload"])
    for name in {"debounce", "throttle", "onConflict"} & {*request, *request.get("unique", ())}:
        raise Refusal(422, "is not available in ctx.submit", name)
    place = ["key", key] if key is not None else call.get("step", call.get("number"))
    return request.get("id") or derived_id(job, "", place), request

"""Submits a job when Django's transaction has committed."""

import contextvars
import importlib
import json
import logging
from collections.abc import Mapping
from functools import partial
from typing import Any

from .._client.default_client import default_client
from .._errors import RefusedError, UnreachableError, UnsendableError
from .._handler.definition import Handler
from .._protocol.http import check_header
from .._protocol.options import job_request
from .._protocol.value_limit import BYTES_MAX, SMALL_BYTES_MAX, why_too_large
from .._values.json_text import to_text
from .job_rules import Refusal, check
from .submissions import TaskCall, announced_alone

logger = logging.getLogger("orrery")

_ABOUT_ONE_JOB = (400, 403, 409, 413, 422, 429)


def submit_on_commit(
    job: Handler[Any, Any], payload: object, options: Mapping[str, Any], call: TaskCall
) -> None:
    connections = _awaited_connections()
    is_deferred = any(one.in_atomic_block for one in connections)
    if is_deferred:
        _check(job, payload, options)
    variables = contextvars.copy_context()  # With the trace and the metadata of this call.

    def submit() -> None:
        try:
            told = variables.run(announced_alone, call, options)
            variables.run(lambda: default_client().submit(job, payload, **told))
        except RefusedError as error:
            # If this raises, Django drops the transaction's later callbacks.
            if error.status not in _ABOUT_ONE_JOB or not is_deferred:
                raise
            message = "A job of %s was refused after its transaction had committed, and won't run"
            logger.exception(message, job.name, extra={"orrery_job_name": job.name})

    uncommitted = set(connections)

    def note_commit(connection: Any) -> None:
        uncommitted.discard(connection)
        if not uncommitted:
            submit()

    default, *others = connections
    # Projects replace this function in their tests, often by one without `using`.
    importlib.import_module("django.db.transaction").on_commit(lambda: note_commit(default))
    for connection in others:
        connection.on_commit(partial(note_commit, connection))


def _awaited_connections() -> list[Any]:
    """Those that the job waits for, `default` first. One without a transaction calls at once."""
    db = importlib.import_module("django.db")
    default = db.connections[db.DEFAULT_DB_ALIAS]
    others = [
        one
        for one in db.connections.all(initialized_only=True)
        if one is not default and _is_in_transaction(one)
    ]
    return [default, *others]


def _is_in_transaction(connection: Any) -> bool:
    """Those that Django's `TestCase` has around a test don't count, because they never commit.

    A manual one counts, so that Django refuses to wait for it.
    """
    if not connection.in_atomic_block:
        return connection.connection is not None and not connection.autocommit
    return any(not block._from_testcase for block in connection.atomic_blocks)


def _check(job: Handler[Any, Any], payload: object, options: Mapping[str, Any]) -> None:
    """A mistake must raise while the transaction can still roll back."""
    request = job_request(job, {**options, "payload": payload})
    text = to_text(request.pop("payload"), "the payload")
    if (key := request.pop("idempotencyKey", None)) is not None:
        check_header(key, "the idempotency key")
    try:
        check(json.loads(to_text(request, "an option")), text, key)
    except Refusal as refusal:
        raise UnsendableError(f"the job of {job.name} would be refused: {refusal}") from None
    if why_too_large(text, SMALL_BYTES_MAX) and (why := why_too_large(text, _limit_of_nodes())):
        raise UnsendableError(f"the job of {job.name} would be refused: payload: {why}")


def _limit_of_nodes() -> int:
    """As an attempt's `valueBytesMax`. If no node tells it, the submission will show it."""
    try:
        return int(default_client().request("GET", "/limits")["valueBytesMax"])
    except RefusedError, UnreachableError:
        return BYTES_MAX

"""What happens before a job of a task is sent: hooks, the key that it inherits, and warnings."""

from __future__ import annotations

import logging
from collections.abc import Mapping, Sequence
from typing import Any, NamedTuple

from .._client.error_keys import key_for_id
from .._handler.attempt import current_attempt
from .._handler.definition import Handler
from .._protocol.ids import new_id
from .._protocol.metadata import metadata_for
from .._protocol.task_settings import Submission, task_settings
from .job_rules import SHARED_KEYS

logger = logging.getLogger("orrery")


class TaskCall(NamedTuple):
    task: Handler[Any, Any]
    args: Sequence[Any]
    kwargs: Mapping[str, Any]


def announced(call: TaskCall, options: Mapping[str, Any]) -> Any:
    """Calls the hooks `on_submit`, and returns the options to send, with the id that they heard."""
    options = with_parent_key(options)
    if not (hooks := task_settings.on_submit):
        return options
    if not any(options.get(name) for name in ("id", "idempotency_key", *SHARED_KEYS)):
        options = {**options, "id": new_id()}
    before = metadata_for(options.get("metadata")) or {}
    submission = Submission(
        options.get("id"), call.task.name, tuple(call.args), dict(call.kwargs), dict(before)
    )
    for hook in hooks:
        hook(submission)
    if submission.metadata == before:
        return options
    own = {**(options.get("metadata") or {}), **dict.fromkeys(before), **submission.metadata}
    return {**options, "metadata": own}


def announced_alone(call: TaskCall, options: Mapping[str, Any]) -> Any:
    """For `submit`. A new id becomes a key, so that an error tells how to try again safely."""
    told = announced(call, options)
    if told.get("id") == options.get("id"):
        return told
    told["idempotency_key"] = key_for_id(told.pop("id"))
    return told


def warn_in_replay(name: str, options: Mapping[str, Any]) -> None:
    attempt = current_attempt.get()
    is_deduplicated = options.keys() & {"id", "unique", "idempotency_key"}
    if (
        attempt is not None
        and (attempt.is_repeating or attempt.is_suspended)
        and not is_deduplicated
    ):
        when = "is suspended" if attempt.is_suspended else "wakes"
        line = (
            f"{name} is submitted again each time that this job {when}: call .delay in a step, or"
            " use ctx.call"
        )
        attempt.explain(line)
        logger.warning("Job %s (%s): %s", attempt.data["jobId"], attempt.handler.name, line)


def with_parent_key(options: Mapping[str, Any]) -> Any:
    """Inside a tenant's job, tells the node its key. Only the node knows which queues inherit."""
    attempt = current_attempt.get()
    if attempt is None or options.get("concurrency_key") is not None:
        return options
    key = attempt.data.get("concurrencyKey")
    # Nodes of 0.10.0 refuse both fields.
    is_known = attempt.data.get("takesSubmitOrder")
    return {**options, "parent_key": key} if key and is_known else options

"""Ends a retry that begins after its job's `expires`. A node looks only at the first attempt."""

import logging
from datetime import UTC, datetime

from .._client.default_client import default_client
from .._errors import JobError, OrreryError
from .._handler.context.base import BaseContext
from .._protocol import stand_in
from .._protocol.task_settings import task_settings
from .._values.durations import parse_time

logger = logging.getLogger("orrery")

EXPIRED = "JobExpired"


def is_checked(ctx: BaseContext) -> bool:
    return task_settings.calls == "celery" and ctx.attempt > 1


def refuse_if_expired(ctx: BaseContext) -> None:
    """An attempt doesn't know its job's `expires`, so this asks the node."""
    try:
        expires = default_client().job(ctx.job_id).get().raw.get("expiresAt")
    except OrreryError as error:
        logger.warning("Job %s is retried, because its expiry can't be read: %s", ctx.job_id, error)
        return
    now = datetime.now(UTC) if (node := stand_in.active) is None else node.now
    if expires is not None and parse_time(expires) <= now:
        message = f"the job expired at {expires} before its retry started"
        raise JobError(message, name=EXPIRED, retryable=False)

"""Tells the application how an attempt has ended: in its log, and through its middleware."""

import contextvars
import inspect
import logging
from collections.abc import Awaitable, Callable, Sequence

from .._errors import JobError
from .._protocol.metadata import current_metadata
from .._protocol.outbox import Verdict
from .attempt import Attempt
from .context.base import context_of
from .defaults import default_timeout_advice

logger = logging.getLogger("orrery")

_UNCONFIRMED = "and the node didn't confirm that, so what becomes of the job isn't known here"

Await = Callable[[Awaitable[object]], object]
"""Blocks until an `async def` listener has run."""


def has_news(attempt: Attempt, verdict: Verdict) -> bool:
    """False if `announce` would do nothing, as for most attempts."""
    if attempt.is_trial:
        return False
    kind = attempt.end_report["kind"]
    if kind == "completed" and attempt.hooks.on_completed:
        return True
    return kind in ("failed", "timeout", "stale") or "error" in verdict


def announce(attempt: Attempt, verdict: Verdict, wait_for: Await) -> None:
    """Call it with the verdict of the attempt's end, without holding its lock."""
    if has_news(attempt, verdict):
        variables = contextvars.Context() if attempt.variables is None else attempt.variables.copy()
        variables.run(_announce, attempt, verdict, wait_for)


def log_interruption(attempt: Attempt) -> None:
    """At once, because the process may be killed before the attempt has ended."""
    job_id, name = attempt.data["jobId"], attempt.handler.name
    message = (
        "Job %s (%s) was interrupted, because the worker stops. It will run again, unless its"
        " delivery is at-most-once. Its stored steps won't run again. To let jobs finish, raise"
        " stop_timeout"
    )
    logger.warning(message, job_id, name, extra={"orrery_job_id": job_id, "orrery_job_name": name})


def log_uncalled_listeners(attempt: Attempt) -> None:
    """No worker hears of it when a deadline cancels a job that waits."""
    message = (
        "Job %s (%s) has a cancel_after. Neither on_failed nor on_failure is called for a job that"
        " it cancels: to hear of those, use a webhook or an alert rule"
    )
    logger.warning(message, attempt.data["jobId"], attempt.handler.name)


def _announce(attempt: Attempt, verdict: Verdict, wait_for: Await) -> None:
    ctx = context_of(attempt)
    kind, hooks = attempt.end_report["kind"], attempt.hooks
    state = verdict.get("state")
    job = {"orrery_job_id": ctx.job_id, "orrery_job_name": ctx.name}
    is_stored = verdict["verdict"] == "ok" or state is not None
    value: object
    if attempt.variables is None:
        current_metadata.set(ctx.metadata)

    def tell(listeners: Sequence[Callable[..., object]], value: object) -> None:
        for listener in listeners:
            try:
                if inspect.isawaitable(returned := listener(ctx, value)):
                    wait_for(returned)
            except BaseException:
                name = getattr(listener, "__qualname__", "A listener")
                logger.exception("%s failed for job %s", name, ctx.job_id, extra=job)

    if kind == "stale":
        message = "Job %s (%s) was stopped, because this worker no longer holds it"
        return logger.warning(message, ctx.job_id, ctx.name, extra=job)
    if kind == "completed" and "error" not in verdict:
        is_completed = is_stored and state in (None, "completed")
        listeners, value = hooks.on_completed if is_completed else [], attempt.result
    else:
        value = error = _error_of(attempt, verdict)
        if not is_stored:
            state = "unknown"
        elif state is None:  # The node may have taken the end without telling what came of it.
            is_final = ctx.is_last_attempt or attempt.end_report.get("retryable") is False
            state = "failed" if is_final else "retrying"
        level, message, listeners = {
            "failed": (logging.ERROR, "and the job has failed for good", hooks.on_failed),
            "cancelled": (logging.WARNING, "and the job was cancelled", []),
            "unknown": (logging.WARNING, _UNCONFIRMED, []),
        }.get(state, (logging.WARNING, "and will be retried", hooks.on_retry))
        ended = "failed"
        if verdict.get("held"):
            level, message = logging.ERROR, "and is held until you retry, complete or cancel it"
        if attempt.is_mismatched and state not in ("failed", "cancelled", "unknown"):
            ended, message = "stopped", "and the job is held until its code fits its history"
        advice = default_timeout_advice(attempt.data, attempt.has_idled)
        if kind == "timeout" and advice:
            message += f". It has timed out{advice}"
        if state == "failed":
            tell(hooks._before_failure_log, error)
        facts = (ctx.job_id, ctx.name, ctx.attempt)
        message = f"Job %s (%s) {ended} in attempt %d, {message}"
        logger.log(level, message, *facts, exc_info=error, extra=job)
    tell(listeners, value)


def _error_of(attempt: Attempt, verdict: Verdict) -> BaseException:
    """The node may have recorded another failure than the one that was reported."""
    if "error" not in verdict and attempt.error is not None:
        return attempt.error
    recorded = verdict.get("error") or attempt.end_report["error"]
    error = JobError(recorded["message"], name=recorded["name"])
    error.__cause__ = attempt.error
    return error

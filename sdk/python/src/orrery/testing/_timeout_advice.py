"""Says, as a node does, that a timeout is the default one, which the handler doesn't mention."""

from typing import Any

from .._handler.defaults import Defaults, default_timeout_advice
from .._handler.definition import Handler
from ._stored_job import StoredJob


def timeout_advice(job: StoredJob, handler: Handler[Any, Any], defaults: Defaults) -> str:
    """For an attempt that has timed out."""
    has_own = job.request.get("timeout") or handler.declaration.get("timeout")
    return "" if has_own else default_timeout_advice(defaults.steps_restart_timeout)


def with_advice(end: dict[str, Any], error: BaseException | None, advice: str) -> dict[str, Any]:
    """Also adds it to `error`, which the test node raises in the test."""
    if not advice:
        return end
    if error is not None:
        error.args = (f"{error}{advice}",)
    return end | {"error": end["error"] | {"message": end["error"]["message"] + advice}}

"""Describes a handler's exception for the node."""

import contextlib
import time
import traceback
from datetime import datetime
from typing import Any

from ._durations import milliseconds
from ._errors import JobError

_TEXT_MAX = 8_192
_DEPTH_MAX = 3
_DETAILS = ("status", "status_code", "errno", "sqlstate", "returncode")


def failure_report(error: BaseException) -> dict[str, Any]:
    report: dict[str, Any] = {"kind": "failed", "error": _describe(error, 0)}
    if _attribute(error, "retryable") is False:
        report["retryable"] = False
    after = _attribute(error, "retry_after")
    if isinstance(after, datetime):
        report["retryAfterMs"] = max(0, round((after.timestamp() - time.time()) * 1000))
    elif after is not None:
        # Other libraries' errors have this attribute too, with the seconds of a Retry-After header.
        is_seconds = isinstance(after, int | float) or (isinstance(after, str) and after.isdigit())
        with contextlib.suppress(ValueError):
            duration = f"{after}s" if is_seconds else after
            report["retryAfterMs"] = max(0, milliseconds(duration, "retry_after"))
    return report


def _attribute(error: BaseException, name: str) -> object:
    try:
        return getattr(error, name, None)
    except Exception:
        return None


def _describe(error: BaseException, depth: int) -> dict[str, Any]:
    name = type(error).__name__
    if isinstance(error, JobError):
        name = str(_attribute(error, "name") or name)
    try:
        message = str(error)[:_TEXT_MAX]
    except Exception:
        message = "(the exception's __str__ failed)"
    described: dict[str, Any] = {"name": name, "message": message}
    if error.__traceback__ is not None:
        lines = traceback.format_exception(type(error), error, error.__traceback__, chain=False)
        described["stack"] = "".join(lines)[-_TEXT_MAX:]
    if _is_plain(code := _attribute(error, "code")):
        described["code"] = code
    if details := {key: value for key in _DETAILS if _is_plain(value := _attribute(error, key))}:
        described["details"] = details
    if depth < _DEPTH_MAX:
        cause = error.__cause__ or (None if error.__suppress_context__ else error.__context__)
        if cause is not None:
            described["cause"] = _describe(cause, depth + 1)
        group = _attribute(error, "exceptions")
        if isinstance(group, tuple) and all(isinstance(one, BaseException) for one in group):
            described["errors"] = [_describe(one, _DEPTH_MAX) for one in group[:10]]
    return described


def _is_plain(value: object) -> bool:
    return isinstance(value, str | int) and not isinstance(value, bool)

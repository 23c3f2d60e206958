"""Describes a handler's exception for the node."""

import contextlib
import time
import traceback
from collections.abc import Iterable, Sequence
from datetime import datetime
from types import FrameType, TracebackType
from typing import Any

from .._errors import AttemptTimeoutError, ChildError, JobError, ReplayMismatchError
from .._values.durations import milliseconds, parse_retry_after

TEXT_MAX = 8_192
OVERRUN = {
    "name": "TimeoutError",
    "message": "the attempt timed out",
    "bases": ["AttemptTimeoutError"],
}
"""An attempt's time-out, as retry rules see it."""
_DEPTH_MAX = 3
_BASES_MAX = 32
_NAME_MAX = 200
_DELAY_MS_MAX = 3_653 * 86_400_000
"""A node refuses a report with a longer delay."""
_DETAILS = ("status", "status_code", "errno", "sqlstate", "returncode")


def failure_report(error: BaseException, also: Sequence[str] = ()) -> dict[str, Any]:
    """Retry rules match the error's base classes, and the names in `also`.

    For the decision about a retry, an exception group counts as each of its members.
    """
    report: dict[str, Any] = {"kind": "failed", "error": describe(error)}
    errors = _with_members(error)
    report["error"]["bases"] = [*also, *_bases(errors)][:_BASES_MAX]
    if any(attribute(one, "retryable") is False for one in errors):
        report["retryable"] = False
    if delays := [ms for one in errors if (ms := _retry_after_ms(one)) is not None]:
        report["retryAfterMs"] = min(max(0, *delays), _DELAY_MS_MAX)
    return report


def timeout_error(
    timeout_ms: int | None, frames: Iterable[FrameType], is_idle: bool = False
) -> TimeoutError:
    """Its traceback shows where the handler is."""
    stack = None
    for frame in reversed(list(frames)):
        stack = TracebackType(stack, frame, frame.f_lasti, frame.f_lineno or 0)
    limit = "" if timeout_ms is None else f" of {timeout_ms / 1000:g} s"
    idled = "has stored no step, checkpoint, cursor or progress within its idle_timeout"
    what = idled if is_idle else "ran longer than its timeout"
    error = AttemptTimeoutError(f"the attempt {what}{limit}")
    return error.with_traceback(stack)


def error_name(error: object) -> object:
    """What stands in `on` and `not_on` for a class. Two libraries' `ConnectionError`s differ."""
    if error is TimeoutError:
        return "TimeoutError"  # The node's name for an attempt that has timed out.
    if error is AttemptTimeoutError:
        return "AttemptTimeoutError"
    is_class = isinstance(error, type) and issubclass(error, BaseException)
    return path_of(error) if is_class else error  # type: ignore[arg-type]


def grouped_errors(error: BaseException) -> tuple[BaseException, ...]:
    """The members of an exception group, or of another error that has a tuple `exceptions`."""
    group = attribute(error, "exceptions")
    if isinstance(group, tuple) and all(isinstance(one, BaseException) for one in group):
        return group
    return ()


def path_of(kind: type) -> str:
    return f"{kind.__module__}.{kind.__qualname__}"


def _with_members(error: BaseException) -> list[BaseException]:
    return [*(one for member in grouped_errors(error) for one in _with_members(member)), error]


def _retry_after_ms(error: BaseException) -> int | None:
    after = attribute(error, "retry_after")
    if isinstance(after, str) and (header := parse_retry_after(after)) is not None:
        after = header
    if isinstance(after, datetime):
        return round((after.timestamp() - time.time()) * 1000)
    # Other libraries' errors have this attribute too, with the seconds of a Retry-After header.
    is_seconds = isinstance(after, int | float) or (isinstance(after, str) and after.isdigit())
    with contextlib.suppress(ValueError, OverflowError):
        return round(float(str(after)) * 1000) if is_seconds else milliseconds(after, "retry_after")
    return None


def _name_of(error: BaseException) -> str:
    if isinstance(error, AttemptTimeoutError):
        return "TimeoutError"
    return str((isinstance(error, JobError) and attribute(error, "name")) or type(error).__name__)


def _bases(errors: list[BaseException]) -> list[str]:
    """The further names that `on` and `not_on` match. The most general ones are never cut."""
    classes = [
        one for error in errors for one in type(error).__mro__ if issubclass(one, BaseException)
    ]
    names = dict.fromkeys(map(_name_of, errors[:-1]))
    names |= dict.fromkeys(name for one in classes for name in (one.__name__, path_of(one)))
    bases = [name for name in names if len(name) <= _NAME_MAX]
    return bases if len(bases) <= _BASES_MAX else bases[: _BASES_MAX - 8] + bases[-8:]


def attribute(owner: object, name: str) -> object:
    try:
        return getattr(owner, name, None)
    except Exception:
        return None


def name_and_message(error: BaseException) -> dict[str, str]:
    try:
        message = str(error)[:TEXT_MAX]
    except Exception:
        message = "(the exception's __str__ failed)"
    return {"name": _name_of(error), "message": message}


def describe(error: BaseException, depth: int = 0) -> dict[str, Any]:
    described: dict[str, Any] = name_and_message(error)
    if error.__traceback__ is not None:
        lines = traceback.format_exception(type(error), error, error.__traceback__, chain=False)
        described["stack"] = "".join(lines)[-TEXT_MAX:]
    if _is_plain(code := attribute(error, "code")):
        described["code"] = code
    if details := {key: value for key in _DETAILS if _is_plain(value := attribute(error, key))}:
        described["details"] = details
    if isinstance(error, ChildError) and error.child_id is not None:
        described["details"] = {**error.details, "childId": error.child_id}
    if isinstance(error, ReplayMismatchError) and error.change is not None:
        described["details"] = {"change": error.change}
    if depth < _DEPTH_MAX:
        cause = error.__cause__ or (None if error.__suppress_context__ else error.__context__)
        if cause is not None:
            described["cause"] = describe(cause, depth + 1)
        if group := grouped_errors(error):
            described["errors"] = [describe(one, _DEPTH_MAX) for one in group[:10]]
    return described


def _is_plain(value: object) -> bool:
    return isinstance(value, str | int) and not isinstance(value, bool)

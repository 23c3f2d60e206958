"""Describes a handler's exception for the node."""

import asyncio
import contextlib
import time
import traceback
from collections.abc import Iterable, Iterator, Mapping, Sequence
from datetime import datetime
from types import FrameType, SimpleNamespace, TracebackType
from typing import Any

from ._durations import milliseconds
from ._errors import ChildError, JobError, ReplayMismatchError

_TEXT_MAX = 8_192
_DEPTH_MAX = 3
_BASES_MAX = 32
_NAME_MAX = 200
_DETAILS = ("status", "status_code", "errno", "sqlstate", "returncode")
_CLASS = "pythonClass"
_RESPONSE_STATUS = "responseStatus"
_ATTRIBUTES_MAX = 14
_DETAILS_MAX = 20


def failure_report(
    error: BaseException, with_bases: bool = False, also: Sequence[str] = ()
) -> dict[str, Any]:
    """Nodes of 0.3.0 don't know the base classes of an error. It counts as the names in `also`.

    For the decision about a retry, an exception group counts as each of its members.
    """
    report: dict[str, Any] = {"kind": "failed", "error": _describe(error, 0)}
    errors = _with_members(error)
    if with_bases:
        report["error"]["bases"] = [*also, *_bases(errors)][:_BASES_MAX]
    if any(_attribute(one, "retryable") is False for one in errors):
        report["retryable"] = False
    if delays := [ms for one in errors if (ms := _retry_after_ms(one)) is not None]:
        report["retryAfterMs"] = max(0, *delays)
    return report


def timeout_error(timeout_ms: int | None, frames: Iterable[FrameType]) -> TimeoutError:
    """Its traceback shows where the handler is."""
    stack = None
    for frame in reversed(list(frames)):
        stack = TracebackType(stack, frame, frame.f_lasti, frame.f_lineno or 0)
    limit = "" if timeout_ms is None else f" of {timeout_ms / 1000:g} s"
    return TimeoutError(f"the attempt ran longer than its timeout{limit}").with_traceback(stack)


def error_name(error: object) -> object:
    """What stands in `on` and `not_on` for a class. Two libraries' `ConnectionError`s differ."""
    if error is TimeoutError or error is asyncio.TimeoutError:
        return "TimeoutError"  # The node's name for an attempt that has timed out.
    is_class = isinstance(error, type) and issubclass(error, BaseException)
    return _path_of(error) if is_class else error  # type: ignore[arg-type]


def step_error_report(error: BaseException) -> dict[str, Any]:
    """Describes a step's error with what `copy_of_step_error` needs."""
    described = _describe(error, 0)
    attributes = [
        (key, value)
        for key, value in vars(error).items()
        if isinstance(value, str | int) and len(str(value)) <= _TEXT_MAX
    ]
    response = _attribute(error, "response")
    status = _attribute(response, "status_code") or _attribute(response, "status")
    details = {
        _CLASS: _path_of(type(error)),
        **described.get("details", {}),
        **({_RESPONSE_STATUS: status} if isinstance(status, int) else {}),
        **dict(attributes[:_ATTRIBUTES_MAX]),
    }
    return described | {"details": dict(list(details.items())[:_DETAILS_MAX])}


def copy_of_step_error(report: Mapping[str, Any], is_retryable: bool) -> Exception:
    """An exception that the same `except` clauses catch as the stored one, if its class exists."""
    message, details = report["message"], dict(report.get("details", {}))
    path = details.pop(_CLASS, None)
    if (status := details.get(_RESPONSE_STATUS)) is not None:
        details["response"] = SimpleNamespace(status_code=status, status=status)
    error: Exception = JobError(message, name=report["name"])
    if original := next((one for one in _subclasses(Exception) if _path_of(one) == path), None):
        # Its own __init__ and __str__ may need what wasn't stored. Some classes allow no subclass.
        with contextlib.suppress(Exception):
            copy: Any = type(original.__name__, (original,), {"__str__": lambda _: message})
            copy.__module__ = __name__
            error = copy.__new__(copy)
            error.args = (message,)
    code = {"code": report["code"]} if "code" in report else {}
    for key, value in (details | code | {"retryable": is_retryable}).items():
        with contextlib.suppress(Exception):
            setattr(error, key, value)
    return error


def is_cancellation(report: Mapping[str, Any]) -> bool:
    """Whether a step's stored error says that its task was cancelled."""
    return bool(report.get("details", {}).get(_CLASS) == _path_of(asyncio.CancelledError))


def grouped_errors(error: BaseException) -> tuple[BaseException, ...]:
    """The members of an exception group, also of the backport for Python 3.10."""
    group = _attribute(error, "exceptions")
    if isinstance(group, tuple) and all(isinstance(one, BaseException) for one in group):
        return group
    return ()


def _path_of(kind: type) -> str:
    return f"{kind.__module__}.{kind.__qualname__}"


def _with_members(error: BaseException) -> list[BaseException]:
    return [*(one for member in grouped_errors(error) for one in _with_members(member)), error]


def _retry_after_ms(error: BaseException) -> int | None:
    after = _attribute(error, "retry_after")
    if isinstance(after, datetime):
        return round((after.timestamp() - time.time()) * 1000)
    # Other libraries' errors have this attribute too, with the seconds of a Retry-After header.
    is_seconds = isinstance(after, int | float) or (isinstance(after, str) and after.isdigit())
    with contextlib.suppress(ValueError):
        return milliseconds(f"{after}s" if is_seconds else after, "retry_after")
    return None


def _name_of(error: BaseException) -> str:
    return str((isinstance(error, JobError) and _attribute(error, "name")) or type(error).__name__)


def _bases(errors: list[BaseException]) -> list[str]:
    """The further names that `on` and `not_on` match. The most general ones are never cut."""
    classes = [
        one for error in errors for one in type(error).__mro__ if issubclass(one, BaseException)
    ]
    names = dict.fromkeys(map(_name_of, errors[:-1]))
    names |= dict.fromkeys(name for one in classes for name in (one.__name__, _path_of(one)))
    bases = [name for name in names if len(name) <= _NAME_MAX]
    return bases if len(bases) <= _BASES_MAX else bases[: _BASES_MAX - 8] + bases[-8:]


def _subclasses(kind: type[Exception]) -> Iterator[type[Exception]]:
    yield kind
    for subclass in kind.__subclasses__():
        yield from _subclasses(subclass)


def _attribute(owner: object, name: str) -> object:
    try:
        return getattr(owner, name, None)
    except Exception:
        return None


def _describe(error: BaseException, depth: int) -> dict[str, Any]:
    try:
        message = str(error)[:_TEXT_MAX]
    except Exception:
        message = "(the exception's __str__ failed)"
    described: dict[str, Any] = {"name": _name_of(error), "message": message}
    if error.__traceback__ is not None:
        lines = traceback.format_exception(type(error), error, error.__traceback__, chain=False)
        described["stack"] = "".join(lines)[-_TEXT_MAX:]
    if _is_plain(code := _attribute(error, "code")):
        described["code"] = code
    if details := {key: value for key in _DETAILS if _is_plain(value := _attribute(error, key))}:
        described["details"] = details
    if isinstance(error, ChildError) and error.child_id is not None:
        described["details"] = {**error.details, "childId": error.child_id}
    if isinstance(error, ReplayMismatchError) and error.change is not None:
        described["details"] = {"change": error.change}
    if depth < _DEPTH_MAX:
        cause = error.__cause__ or (None if error.__suppress_context__ else error.__context__)
        if cause is not None:
            described["cause"] = _describe(cause, depth + 1)
        if group := grouped_errors(error):
            described["errors"] = [_describe(one, _DEPTH_MAX) for one in group[:10]]
    return described


def _is_plain(value: object) -> bool:
    return isinstance(value, str | int) and not isinstance(value, bool)

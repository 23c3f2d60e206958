"""Stores a step's error so that a replay's `except` takes the same way with its copy.

The copy has the error's plain attributes, and the class that has the stored name. Of the other
attributes it has only the names, so that reading one can be warned of.
"""

import asyncio
import contextlib
import inspect
import sys
from collections.abc import Callable, Iterator, Mapping
from types import FrameType, SimpleNamespace
from typing import Any

from ..._errors import JobError
from ..._protocol.failure import TEXT_MAX, attribute, describe, path_of
from .warnings import Warn, class_by_name, class_not_found, field_not_stored

_CLASS = "pythonClass"
_RESPONSE_STATUS = "responseStatus"
_OMITTED = "omittedFields"
_NONE = "noneFields"
_NUMBERS = "numberFields"
"""Names the integers that are stored as text, because a node would round them."""
_ATTRIBUTES_MAX = 14
_DETAILS_MAX = 18
"""A node keeps 20, and two are the lists of names."""
_UNCUT_CHARS_MAX = 2_000
_REDACTED = "[redacted]"
_REPORTERS = ("orrery", "contextlib", "traceback", "sentry_sdk")
"""These packages read an error only to show it or to pass it on."""


def step_error_report(error: BaseException) -> dict[str, Any]:
    """Describes a step's error with what `copy_of_step_error` needs."""
    described = describe(error)
    plain = [
        (key, value)
        for key, value in vars(error).items()
        if isinstance(value, str | int) and len(str(value)) <= TEXT_MAX
    ]
    response = attribute(error, "response")
    status = attribute(response, "status_code") or attribute(response, "status")
    details = {
        _CLASS: path_of(type(error)),
        **described.get("details", {}),
        **({_RESPONSE_STATUS: status} if isinstance(status, int) else {}),
        **dict(plain[:_ATTRIBUTES_MAX]),
    }
    if long := {key: str(value) for key, value in details.items() if _is_long(value)}:
        details = {_NUMBERS: " ".join(long)} | details | long
    details = dict(list(details.items())[:_DETAILS_MAX])
    details[_OMITTED] = " ".join(_omitted(error, described["message"], details))
    if empty := [key for key, value in vars(error).items() if value is None]:
        details[_NONE] = " ".join(empty)
    return described | {"details": details}


def copy_of_step_error(
    report: Mapping[str, Any], step: str, is_retryable: bool, warn: Warn
) -> Exception:
    """An exception that the same `except` clauses catch as the stored one, if its class exists."""
    message, details = report["message"], dict(report.get("details", {}))
    path = details.pop(_CLASS, report["name"])
    is_listed = _OMITTED in details  # Before 0.5.0, any missing attribute may have been there.
    omitted = {*details.pop(_OMITTED, "").split()}
    omitted |= {key for key, value in details.items() if _REDACTED in str(value)}
    details = dict.fromkeys(details.pop(_NONE, "").split()) | details
    for key in details.pop(_NUMBERS, "").split():
        with contextlib.suppress(KeyError, ValueError):
            details[key] = int(details[key])

    def note_read(name: str, is_missing: bool) -> None:
        if name in omitted or (is_missing and not is_listed):
            warn(field_not_stored(step, name))

    def note_read_of_response(name: str, is_missing: bool) -> None:
        if is_missing:
            warn(field_not_stored(step, f"response.{name}"))

    if (status := details.get(_RESPONSE_STATUS)) is not None:
        response = _watched(SimpleNamespace, note_read_of_response)
        details["response"] = response(status_code=status, status=status)
    classes = list(dict.fromkeys(one for one in _subclasses(Exception) if path_of(one) == path))
    error: Exception
    try:
        # Its own __init__ and __str__ may need what wasn't stored. Some classes allow no subclass.
        copy = _watched(classes[0], note_read, __str__=lambda _: message)
        error = copy.__new__(copy)
        error.args = (message,)
    except Exception:
        error = JobError(message, name=report["name"])
        warn(class_not_found(step, path))
    else:
        if len(classes) > 1:
            warn(class_by_name(step, path))
    code = {"code": report["code"]} if "code" in report else {}
    for key, value in (details | code | {"retryable": is_retryable}).items():
        with contextlib.suppress(Exception):
            setattr(error, key, value)
    return error


def is_cancellation(report: Mapping[str, Any]) -> bool:
    """Whether a step's stored error says that its task was cancelled."""
    return bool(report.get("details", {}).get(_CLASS) == path_of(asyncio.CancelledError))


def _omitted(error: BaseException, message: str, details: Mapping[str, Any]) -> Iterator[str]:
    """The attributes that a copy lacks, or has with another value."""
    if not all(type(one) is str for one in error.args) or error.args != (message,):
        yield "args"
    slots = (
        name
        for kind in type(error).__mro__
        for name, member in vars(kind).items()
        if inspect.ismemberdescriptor(member) and not name.startswith("__")
    )
    for name in dict.fromkeys(["__cause__", "__context__", *vars(error), *slots]):
        value = attribute(error, name)
        is_stored = not _is_long(value) if name == "code" else name in details
        is_kept = is_stored and _arrives_unchanged(value)
        if not (value is None or is_kept or (name == "response" and _RESPONSE_STATUS in details)):
            yield name


def _arrives_unchanged(value: Any) -> bool:
    if type(value) is str:
        return len(value) <= _UNCUT_CHARS_MAX
    return type(value) in (int, bool)


def _is_long(value: object) -> bool:
    return isinstance(value, int) and abs(value) > 2**53


def _watched(original: Any, note_read: Callable[[str, bool], None], **members: object) -> Any:
    """A subclass that tells which attributes the application reads, and if they are missing."""

    def read(self: object, name: str) -> object:
        is_missing = False
        try:
            return original.__getattribute__(self, name)
        except AttributeError:
            is_missing = not name.startswith("_")
            raise
        finally:
            frame = sys._getframe().f_back
            while frame is not None and _is_method_of(self, frame):
                frame = frame.f_back
            reader = "" if frame is None else frame.f_globals.get("__name__", "")
            if reader.partition(".")[0] not in _REPORTERS:
                note_read(name, is_missing)

    members |= {"__getattribute__": read, "__module__": __name__}
    return type(original.__name__, (original,), members)


def _is_method_of(owner: object, frame: FrameType) -> bool:
    """A property reads for whoever has asked for it."""
    return frame.f_code.co_varnames[:1] == ("self",) and frame.f_locals.get("self") is owner


def _subclasses(kind: type[Exception]) -> Iterator[type[Exception]]:
    yield kind
    for subclass in kind.__subclasses__():
        yield from _subclasses(subclass)

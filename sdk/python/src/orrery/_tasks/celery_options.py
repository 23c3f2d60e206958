"""Translates the options of Celery's `apply_async`."""

import functools
import logging
import time
from collections.abc import Mapping, Sequence
from datetime import UTC, datetime, timedelta
from typing import Any, TypedDict, cast
from uuid import UUID

from .._protocol import stand_in
from .._protocol.options import SubmitOptions
from .._values.durations import parse_time

logger = logging.getLogger("orrery")


class CeleryOptions(TypedDict, total=False):
    """Numbers are seconds, and a time without a zone is in UTC."""

    countdown: float | None
    eta: datetime | str | None
    expires: float | datetime | str | None
    queue: str | None
    priority: int | None
    task_id: str | UUID | None
    time_limit: float | None
    soft_time_limit: float | None
    headers: Mapping[str, str | None] | None
    # These concern Celery's broker and result backend, and have no effect.
    retry: bool | None
    retry_policy: Mapping[str, Any] | None
    ignore_result: bool | None
    serializer: str | None
    compression: str | None


class SignatureOptions(CeleryOptions, total=False):
    """The callbacks are signatures or lists of them. With any, the jobs become a flow."""

    link: Any
    link_error: Any


LINKS = ("link", "link_error")

_WITH_LINKS = "call transaction.on_commit(task.s(…).set(link=…).delay)"
_INSTEAD = {
    "link": _WITH_LINKS,
    "link_error": _WITH_LINKS,
    "routing_key": "pass queue",
    "exchange": "pass queue",
}
_OWN_OPTIONS = "Orrery's own options go into task.options(…).apply_async(…)"


def from_celery(options: Mapping[str, Any], is_later: bool = False) -> SubmitOptions:
    """Raises `TypeError` for an option that has no counterpart.

    `is_later`: the job is created when others have ended, and its seconds count from then.
    """
    if not options:
        return {}
    given = without_none(options)
    for name in given.keys() - CeleryOptions.__annotations__.keys():
        raise TypeError(f"apply_async has no option {name}: {_INSTEAD.get(name, _OWN_OPTIONS)}")
    if isinstance(given.get("retry"), Mapping):
        raise TypeError(f"retry of apply_async is True or False: {_OWN_OPTIONS}")
    own: dict[str, Any] = {name: given[name] for name in ("queue", "priority") if name in given}
    if task_id := given.get("task_id"):
        own["id"] = str(task_id)
    if headers := given.get("headers"):
        own["metadata"] = headers
    if countdown := given.get("countdown"):
        own["delay"] = max(_seconds(countdown, "countdown"), timedelta())
    elif "eta" in given:
        own["run_at"] = _time(given["eta"], "eta")
    if limit := given.get("time_limit") or given.get("soft_time_limit"):
        own["timeout"] = _seconds(limit, "a time limit")
    if isinstance(expires := given.get("expires"), datetime | str):
        own["expires"] = _time(expires, "expires")
    elif expires is not None and is_later and "run_at" not in own:
        own["expires"] = _seconds(expires, "expires") - own.get("delay", timedelta())
    elif expires is not None:
        now = datetime.now(UTC) if (node := stand_in.active) is None else node.now
        own["expires"] = now + _seconds(expires, "expires")
    return cast(SubmitOptions, own)


def without_links(options: Mapping[str, Any]) -> dict[str, Any]:
    return {name: value for name, value in options.items() if name not in LINKS}


def without_none(options: Mapping[str, Any]) -> dict[str, Any]:
    return {name: value for name, value in options.items() if value is not None}


def listed_args(args: Sequence[Any] | None) -> Sequence[Any]:
    """`("text")` lacks a comma, and would be passed letter by letter."""
    if args is not None and not isinstance(args, list | tuple):
        raise TypeError(f"args must be a list or a tuple, such as (7,), not {type(args).__name__}")
    return args or ()


def _seconds(value: object, what: str) -> timedelta:
    if not isinstance(value, int | float):
        raise TypeError(f"{what} must be a number of seconds, not {value!r}")
    return timedelta(seconds=value)


def _time(value: object, what: str) -> datetime:
    if isinstance(value, str):
        value = parse_time(value)
    if not isinstance(value, datetime):
        raise TypeError(f"{what} must be a datetime, not {value!r}")
    if value.utcoffset() is not None:
        return value
    if time.localtime().tm_gmtoff:
        _warn_of_zone(what)
    return value.replace(tzinfo=UTC)


@functools.cache
def _warn_of_zone(what: str) -> None:
    logger.warning(
        "%s has no time zone, so it is read as UTC, as in Celery, although this process has another"
        " zone. Use datetime.now(timezone.utc), or Django's timezone.now()",
        what,
    )

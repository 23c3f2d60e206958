"""Reads and checks the setting `ORRERY`."""

import contextlib
import difflib
import inspect
import os
import weakref
import zoneinfo
from collections.abc import Callable, Mapping
from typing import Any
from urllib.parse import urlsplit

from django.conf import settings
from django.core import checks
from django.core.exceptions import ImproperlyConfigured
from django.utils.module_loading import import_string

from .._client.default_client import configure, configured
from .._handler.defaults import NO_TIMEOUT, defaults_rule
from .._handler.definition import Handler, allows_retries
from .._handler.middleware import Middleware, hooks_of
from .._protocol.http import urls_of
from .._protocol.options import RETRY_RULES, for_api
from .._protocol.task_settings import CHOICES, Submission
from .._tasks.discovery import load_middleware
from .._upgrades import LATE_RESULTS_RULE, STRICT_RULE, UPGRADE_PAGE
from .._values.durations import milliseconds

_own_declarations: weakref.WeakKeyDictionary[Handler[Any, Any], Any] = weakref.WeakKeyDictionary()

Rule = Callable[[Any], str | None]
"""Says what a wrong value must be instead. It never repeats the value, which may be a secret."""


def _text(value: Any) -> str | None:
    return None if isinstance(value, str) else "text"


def _url(value: Any) -> str | None:
    with contextlib.suppress(ValueError):
        texts = [value] if isinstance(value, str) else value
        if _list(texts) is None and all(texts):
            urls = map(urlsplit, urls_of(texts))
            if all(url.scheme in ("http", "https") and url.hostname for url in urls):
                return None
    return 'the address of a node, such as "http://127.0.0.1:8080", not that of its store'


def _flag(value: Any) -> str | None:
    return None if isinstance(value, bool) else "True or False"


def _count(value: Any) -> str | None:
    return None if type(value) is int and value >= 1 else "a whole number from 1"


def _list(value: Any) -> str | None:
    is_list = isinstance(value, list | tuple) and all(isinstance(one, str) for one in value)
    return None if is_list else "a list of texts"


def _hooks(value: Any) -> str | None:
    with contextlib.suppress(ImportError):
        if _list(value) is None and all(_is_plain_function(import_string(one)) for one in value):
            return None
    return 'a list of the paths of functions that are written with def, such as ["shop.jobs.track"]'


def _is_plain_function(value: object) -> bool:
    return callable(value) and not inspect.iscoroutinefunction(value)


def _duration(value: Any) -> str | None:
    with contextlib.suppress(TypeError, ValueError):
        if milliseconds(value, "it") >= 0:
            return None
    return 'a timedelta, or text such as "30s"'


def _retry(value: Any) -> str | None:
    with contextlib.suppress(TypeError, ValueError):
        if isinstance(value, Mapping) and value.keys() <= set(RETRY_RULES):
            for_api({"retry": value})
            return None
    return f'retry rules such as {{"attempts": 5}}, of the keys {", ".join(RETRY_RULES)}'


def _zone(value: Any) -> str | None:
    with contextlib.suppress(TypeError, ValueError, LookupError, OSError):
        zoneinfo.ZoneInfo(value)
        return None
    return 'the name of a time zone, such as "Europe/Berlin"'


def _one_of(choices: tuple[str, ...]) -> Rule:
    return lambda value: None if value in choices else " or ".join(f'"{one}"' for one in choices)


_WORKER: dict[str, Rule] = {
    "URL": _url,
    "KEY": _text,
    "CA_FILE": _text,
    "CERT_FILE": _text,
    "KEY_FILE": _text,
    "CONCURRENCY": _count,
    "PROCESSES": _count,
    "MAX_JOBS_PER_PROCESS": _count,
    "QUEUES": _list,
    "NAME": _text,
    "LEASE": _duration,
    "STOP_TIMEOUT": _duration,
    "DEFAULTS": defaults_rule,
    "STRICT": lambda value: None if value is True else STRICT_RULE,
    "IDLE_TIMEOUT": lambda value: None if value == NO_TIMEOUT else _duration(value),
    "DROP_LATE_RESULTS": lambda value: None if value is True else LATE_RESULTS_RULE,
    "TIMEZONE": _zone,
}
_RULES: dict[str, Rule] = {
    **_WORKER,
    **{name.upper(): _one_of(choices) for name, choices in CHOICES.items()},
    "RETRY": _retry,
    "TIMEOUT": lambda value: None if value == NO_TIMEOUT else _duration(value),
    "EAGER": _flag,
    "MIDDLEWARE": _list,
    "ON_SUBMIT": _hooks,
    "IMPORTS": _list,
    "EXCLUDE": _list,
}


def unchecked(name: str) -> Any:
    """The value, or `None` if it is absent."""
    values = getattr(settings, "ORRERY", {})
    value = values.get(name) if isinstance(values, Mapping) else None
    return os.fspath(value) if isinstance(value, os.PathLike) else value


def setting(name: str) -> Any:
    """As `unchecked`, but a wrong value raises `ImproperlyConfigured`."""
    value = unchecked(name)
    if value is not None and (wanted := _RULES[name](value)):
        raise ImproperlyConfigured(f'ORRERY["{name}"] must be {wanted}.')
    return value


def configured_arguments() -> dict[str, Any]:
    """Those that `orrery.configure` was last called with, by the project or by this app."""
    names = inspect.signature(configure).parameters
    return {name: value for name in names if (value := configured(name)) is not None}


def worker_arguments() -> dict[str, Any]:
    given = {name.lower(): value for name in _WORKER if (value := setting(name)) is not None}
    return {"timezone": settings.TIME_ZONE, **given}


def with_defaults(
    handlers: list[Handler[Any, Any]], with_timeout: bool = True
) -> list[Handler[Any, Any]]:
    """Gives `RETRY` and `TIMEOUT` to the handlers that have none of their own."""
    names = ("RETRY", "TIMEOUT") if with_timeout else ("RETRY",)
    given = {name.lower(): value for name in names if (value := setting(name))}
    for handler in handlers:
        own = _own_declarations.setdefault(handler, handler.declaration)
        handler.declaration = {**for_api(given), **own}
    return handlers


def project_middleware() -> list[Middleware]:
    found = []
    for path in setting("MIDDLEWARE") or ():
        try:
            found.append(load_middleware(path))
            hooks_of(found[-1:])
        except (ImportError, AttributeError, TypeError, ValueError) as error:
            message = f'"{path}" in ORRERY["MIDDLEWARE"] can\'t be used: {error}'
            raise ImproperlyConfigured(message) from error
    return found


def call_project_hooks(submission: Submission) -> None:
    """They are imported at their first use, when all apps are ready."""
    for path in setting("ON_SUBMIT") or ():
        import_string(path)(submission)


class Advice(checks.Info):
    """It fails at no `--fail-level`, so that projects which passed their checks still do."""

    def is_serious(self, level: int = checks.ERROR) -> bool:
        return False


def check_settings(**_: object) -> list[checks.CheckMessage]:
    names = getattr(settings, "ORRERY", {})
    if not isinstance(names, Mapping):
        message = 'ORRERY must be a dict, such as {"URL": "http://127.0.0.1:8080"}.'
        return [checks.Error(message, id="orrery.E002")]
    errors: list[checks.CheckMessage] = []
    for name in names:
        if name not in _RULES:
            near = difflib.get_close_matches(str(name).upper(), _RULES, 1)
            hint = f'Did you mean "{near[0]}"?' if near else f"The keys are {', '.join(_RULES)}."
            hint += f" After an upgrade, see {UPGRADE_PAGE}."
            errors.append(checks.Error(f'ORRERY has no key "{name}".', hint, id="orrery.E001"))
            continue
        try:
            project_middleware() if name == "MIDDLEWARE" else setting(name)
        except ImproperlyConfigured as error:
            errors.append(checks.Error(str(error), id="orrery.E002"))
    if all(unchecked(name) is not None for name in ("CONCURRENCY", "PROCESSES")):
        message = 'ORRERY has both "CONCURRENCY" and "PROCESSES".'
        hint = "Remove one: jobs run either in threads or in processes."
        errors.append(checks.Error(message, hint, id="orrery.E002"))
    if unchecked("DELIVERY") == "at-most-once" and allows_retries(unchecked("RETRY")):
        message = 'ORRERY["RETRY"] has no effect on tasks, because "DELIVERY" is "at-most-once".'
        hint = "Remove one, or declare retry on the tasks that may repeat."
        errors.append(checks.Error(message, hint, id="orrery.E002"))
    return errors

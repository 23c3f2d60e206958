"""Tests the tasks of a Django project without a node."""

from collections.abc import Iterable
from datetime import datetime
from typing import Any

from .. import testing
from .._handler.definition import Handler
from .._handler.middleware import Middleware
from .._upgrades import refusing_unknown_keywords
from .._values.durations import Duration
from ._discovery import import_tasks
from ._handlers import task_signals
from ._middleware import DefaultLocale
from ._settings import project_middleware, setting, with_defaults

__all__ = ["TestNode"]


class TestNode(testing.TestNode):
    """An `orrery.testing.TestNode` with the project's tasks and middleware.

    Jobs use the test's own database connection, which stays open.
    """

    @refusing_unknown_keywords
    def __init__(
        self,
        eager: bool = False,
        handlers: Iterable[Handler[Any, Any]] = (),
        middleware: Iterable[Middleware] = (),
        *,
        now: datetime | None = None,
        raise_failures: bool = True,
        strict: bool | None = None,
        defaults: str | None = None,
        timeout: Duration | None = None,
        idle_timeout: Duration | None = None,
        drop_late_results: bool | None = None,
    ) -> None:
        if idle_timeout is None:
            idle_timeout = setting("IDLE_TIMEOUT")
        if drop_late_results is None:
            drop_late_results = setting("DROP_LATE_RESULTS")
        super().__init__(
            eager,
            [*import_tasks(), *handlers],
            [DefaultLocale(), *task_signals(), *project_middleware(), *middleware],
            now=now,
            raise_failures=raise_failures,
            strict=setting("STRICT") if strict is None else strict,
            defaults=setting("DEFAULTS") if defaults is None else defaults,
            timeout=timeout,
            idle_timeout=idle_timeout,
            drop_late_results=drop_late_results,
        )

    def _prepare(self, handler: Handler[Any, Any]) -> None:
        with_defaults([handler])

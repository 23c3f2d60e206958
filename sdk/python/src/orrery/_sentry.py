"""If the application uses Sentry: gives each attempt its own scope, and reports final failures."""

import contextlib
import sys
from collections.abc import Iterator
from typing import Any

from ._context import BaseContext
from ._middleware import Middleware


def sentry_middleware() -> list[Middleware]:
    sentry = sys.modules.get("sentry_sdk")
    # Version 1 has no such scopes, and makes its events of the log.
    return [_Sentry(sentry)] if sentry is not None and hasattr(sentry, "isolation_scope") else []


class _Sentry(Middleware):
    def __init__(self, sentry: Any) -> None:
        self._sentry = sentry
        self._base = sentry.Scope.get_isolation_scope()
        """It has the tags that the application set at its start."""

    @contextlib.contextmanager
    def around(self, ctx: BaseContext) -> Iterator[None]:
        with self._sentry.scope.use_isolation_scope(self._base.fork()) as scope:
            scope.clear_breadcrumbs()
            _describe(scope, ctx)
            yield

    def on_failed(self, ctx: BaseContext, error: BaseException) -> None:
        # If Sentry has made an event of the log's line, it drops this one as a repetition.
        with self._sentry.new_scope() as scope:  # A killed job's own scope is gone.
            _describe(scope, ctx)
            self._sentry.capture_exception(error)

    def on_process_stop(self) -> None:
        self._sentry.flush()


def _describe(scope: Any, ctx: BaseContext) -> None:
    scope.set_transaction_name(ctx.name, source="task")
    scope.set_tag("job_id", ctx.job_id)

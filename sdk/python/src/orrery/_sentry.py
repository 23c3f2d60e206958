"""Gives each attempt its own scope in Sentry, if the application uses it.

Failures reach Sentry through the log, so nothing else is needed.
"""

import contextlib
import sys
from collections.abc import Iterator
from typing import Any

from ._context import BaseContext
from ._middleware import Middleware


def sentry_middleware() -> list[Middleware]:
    sentry = sys.modules.get("sentry_sdk")
    return [_Scopes(sentry)] if sentry is not None and hasattr(sentry, "isolation_scope") else []


class _Scopes(Middleware):
    def __init__(self, sentry: Any) -> None:
        self._sentry = sentry
        self._base = sentry.Scope.get_isolation_scope()
        """It has the tags that the application set at its start."""

    @contextlib.contextmanager
    def around(self, ctx: BaseContext) -> Iterator[None]:
        with self._sentry.scope.use_isolation_scope(self._base.fork()) as scope:
            scope.clear_breadcrumbs()
            scope.set_transaction_name(ctx.name, source="task")
            scope.set_tag("job_id", ctx.job_id)
            yield

    def on_process_stop(self) -> None:
        self._sentry.flush()

"""If the application uses Sentry: a scope and a span for each attempt, and its final failures."""

import contextlib
from collections.abc import Iterator
from typing import Any

from .._handler.context.base import BaseContext
from .._handler.middleware import Middleware
from .._protocol.trace_context import SENTRY_BAGGAGE, loaded_sentry

_OPERATION = "queue.process"


def sentry_middleware() -> list[Middleware]:
    return [_Sentry(sentry)] if (sentry := loaded_sentry()) else []


class _Sentry(Middleware):
    def __init__(self, sentry: Any) -> None:
        self._sentry = sentry
        self._base = sentry.Scope.get_isolation_scope()
        """It has the tags that the application set at its start."""

    @contextlib.contextmanager
    def around(self, ctx: BaseContext) -> Iterator[None]:
        with self._scope(ctx) as transaction, self._span(ctx, transaction):
            yield

    def _before_failure_log(self, ctx: BaseContext, error: BaseException) -> None:
        """Sentry may make an event of that line too, and then drops it as a repetition."""
        has_scope = ctx._attempt.variables is not None  # That of a killed job is gone.
        with contextlib.nullcontext() if has_scope else self._scope(ctx):
            # Version 3 reads the client's options itself.
            is_2 = self._sentry.VERSION.startswith("2.")
            options = {"client_options": self._sentry.get_client().options} if is_2 else {}
            event, hint = self._sentry.utils.event_from_exception(
                error, mechanism={"type": "orrery", "handled": False}, **options
            )
            self._sentry.capture_event(event, hint=hint)

    def on_process_stop(self) -> None:
        self._sentry.flush()

    @contextlib.contextmanager
    def _scope(self, ctx: BaseContext) -> Iterator[Any]:
        """Yields version 2's transaction, which has not begun."""
        sent = ctx._data.get("traceContext", {})
        names = {"sentry-trace": "sentry-trace", "baggage": SENTRY_BAGGAGE}
        headers = {header: sent[name] for header, name in names.items() if name in sent}
        with self._sentry.scope.use_isolation_scope(self._base.fork()) as scope:
            scope.clear_breadcrumbs()
            scope.set_transaction_name(ctx.name, source="task")
            scope.set_tag("job_id", ctx.job_id)
            scope.set_new_propagation_context()
            if self._has_transactions():
                yield self._sentry.continue_trace(headers, _OPERATION, ctx.name, "task")
            else:
                yield self._sentry.traces.continue_trace(headers)

    def _span(self, ctx: BaseContext, transaction: Any) -> Any:
        if not self._sentry.tracing_utils.has_tracing_enabled(self._sentry.get_client().options):
            return contextlib.nullcontext()
        attributes = {
            "messaging.system": "orrery",
            "messaging.destination.name": ctx.queue,
            "messaging.message.id": ctx.job_id,
            "messaging.message.retry.count": ctx.attempt - 1,
        }
        if transaction is None:
            attributes["sentry.op"] = _OPERATION
            return self._sentry.traces.start_span(ctx.name, attributes, parent_span=None)
        for name, value in attributes.items():
            transaction.set_data(name, value)
        transaction.set_status("ok")
        return self._sentry.start_transaction(transaction)

    def _has_transactions(self) -> bool:
        """Version 3 streams spans instead, and late releases of version 2 can."""
        streams = getattr(self._sentry.tracing_utils, "has_span_streaming_enabled", None)
        is_streaming = streams is not None and streams(self._sentry.get_client().options)
        return hasattr(self._sentry, "start_transaction") and not is_streaming

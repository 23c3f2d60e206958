"""If the application uses OpenTelemetry: runs each attempt in a span of its submitter's trace."""

import contextlib
import importlib
from collections.abc import Iterator

from .._handler.context.base import BaseContext
from .._handler.middleware import Middleware
from .._protocol.trace_context import uses_opentelemetry

_TRACE_ID = slice(3, 35)
"""Of a `traceparent`."""


def opentelemetry_middleware() -> list[Middleware]:
    return [_OpenTelemetry()] if uses_opentelemetry() else []


class _OpenTelemetry(Middleware):
    def __init__(self) -> None:
        self._context = importlib.import_module("opentelemetry.context")
        self._propagate = importlib.import_module("opentelemetry.propagate")
        self._trace = importlib.import_module("opentelemetry.trace")
        self._tracer = self._trace.get_tracer("orrery")

    @contextlib.contextmanager
    def around(self, ctx: BaseContext) -> Iterator[None]:
        headers, kind = dict(ctx._data.get("traceContext", {})), self._trace.SpanKind.CONSUMER
        of_node = ctx.traceparent
        if of_node and headers.get("traceparent", of_node)[_TRACE_ID] == of_node[_TRACE_ID]:
            headers["traceparent"], kind = of_node, self._trace.SpanKind.INTERNAL
        attributes = {
            "messaging.system": "orrery",
            "messaging.operation.type": "process",
            "messaging.operation.name": "process",
            "messaging.destination.name": ctx.queue,
            "messaging.message.id": ctx.job_id,
            "orrery.job.name": ctx.name,
            "orrery.job.attempt": ctx.attempt,
        }
        token = self._context.attach(self._propagate.extract(headers, self._context.Context()))
        try:
            with self._tracer.start_as_current_span(
                f"run {ctx.name}", kind=kind, attributes=attributes
            ) as span:
                try:
                    yield
                except Exception as raised:
                    span.set_attribute("error.type", type(raised).__name__)
                    raise
                finally:
                    if (error := ctx._attempt.error) is not None:  # Such as its time-out.
                        span.set_attribute("error.type", type(error).__name__)
                        span.set_status(self._trace.StatusCode.ERROR, str(error))
        finally:
            self._context.detach(token)

    def on_process_stop(self) -> None:
        if flush := getattr(self._trace.get_tracer_provider(), "force_flush", None):
            flush()

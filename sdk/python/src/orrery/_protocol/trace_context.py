"""The trace in which a job is submitted, if the application uses OpenTelemetry or Sentry.

It is sent unasked, so it must never be the reason why a job is refused.
"""

import importlib
import sys
from collections.abc import Mapping
from typing import Any

from .._values.json_text import to_bytes
from .metadata import BYTES_MAX

SENTRY_BAGGAGE = "sentry-baggage"
"""Both libraries have a header `baggage`."""


def loaded_sentry() -> Any:
    sentry = sys.modules.get("sentry_sdk")
    # Version 1 has no such scopes, and makes its events of the log.
    return sentry if hasattr(sentry, "isolation_scope") else None


def uses_opentelemetry() -> bool:
    return "opentelemetry.trace" in sys.modules


def with_trace(request: dict[str, Any]) -> dict[str, Any]:
    headers: dict[str, str] = {}
    if uses_opentelemetry():
        importlib.import_module("opentelemetry.propagate").inject(headers)
    sentry = loaded_sentry()
    if sentry and sentry.tracing_utils.has_tracing_enabled(sentry.get_client().options):
        for name, value in sentry.Scope.get_current_scope().iter_trace_propagation_headers():
            headers[SENTRY_BAGGAGE if name == "baggage" else name] = value
    while headers and len(to_bytes(headers)) > BYTES_MAX:
        del headers[max(headers, key=lambda name: len(headers[name]))]
    return {**request, "traceContext": headers} if headers else request


def trace_header(request: Mapping[str, Any]) -> dict[str, str]:
    """Puts the node's own spans into the job's trace."""
    parent = request.get("traceContext", {}).get("traceparent")
    return {} if parent is None else {"traceparent": parent}


def untraced(request: Mapping[str, Any]) -> dict[str, Any]:
    return {name: value for name, value in request.items() if name != "traceContext"}


def may_refuse_trace(problem: Mapping[str, Any]) -> bool:
    """A request may fit only without it."""
    return problem.get("status") == 413

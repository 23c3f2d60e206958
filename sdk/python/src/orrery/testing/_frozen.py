"""The options that the test node knows. It is frozen, so it refuses those that the library gains.

Add no name to these lists: a new option is tested against a real node (CONTRIBUTING.md).
"""

from collections.abc import Mapping
from typing import Any

from .._handler.definition import Handler
from .._protocol import options
from .._protocol.options import camel_case
from .._tasks.job_rules import Refusal, check, snake_case
from ._requests import not_modelled

Handlers = Mapping[str, Handler[Any, Any]]

_OF_JOBS = (
    "queue priority run_at delay retry timeout expires tags concurrency_key id sla delivery"
    " retention unique metadata max_postponements collect debounce throttle keep_place"
)
_KNOWN: list[tuple[str | None, type, str]] = [
    (None, options.SubmitOptions, _OF_JOBS),
    (None, options.JobDefaults, _OF_JOBS),
    ("retry", options.Retry, "attempts backoff base factor max jitter on not_on inherit"),
    ("unique", options.Unique, "key window on_conflict shared"),
    ("debounce", options.Debounce, "key wait max_wait shared"),
    ("throttle", options.Throttle, "key every shared"),
    ("collect", options.Collect, "key wait size"),
    ("collect", options.DeclaredCollect, "wait size"),
    ("sla", options.Sla, "start_within finish_within succeed_within"),
    ("retention", options.Retention, "completed failed"),
]
"""The option that holds some fields, the library's type for them, and those that are known here."""

_OF_RETRIES = {"fromStart", "acceptChange", "resumeFlow"}


def _refuse_new_options(fields: Mapping[str, Any], job_name: object) -> None:
    """`fields`: a submission, or a handler's declaration."""
    for within, kind, known in _KNOWN:
        given = fields if within is None else fields.get(within)
        for name in kind.__annotations__.keys() - known.split():
            if isinstance(given, Mapping) and camel_case(name) in given:
                where = f" in {within}" if within else ""
                raise not_modelled(f"option {name}{where}, which the job {job_name} has")


def refuse_declared_options(request: Mapping[str, Any], handlers: Handlers) -> None:
    """A handler with a new option is refused only with its jobs, so that others can be tested."""
    name = request.get("name")
    if isinstance(name, str) and name in handlers:
        _refuse_new_options(handlers[name].declaration, name)
        if "onFailure" in handlers[name].declaration:
            raise not_modelled(f"option on_failure, which the job {name} has")


def refuse_new_retry_options(fields: Mapping[str, Any]) -> None:
    """`fields`: the body of a retry by hand."""
    for name in fields.keys() - _OF_RETRIES:
        if fields[name] is not False:
            raise not_modelled(f"retry with {snake_case(name)}")


def check_job(request: Mapping[str, Any], payload: str, idempotency_key: str | None = None) -> None:
    """For a job that a client submits."""
    _refuse_new_options(request, request.get("name"))
    check(request, payload, idempotency_key)


def check_called_handler(request: Mapping[str, Any], handlers: Handlers) -> None:
    """For a job that a handler creates."""
    try:
        refuse_declared_options(request, handlers)
    except NotImplementedError as error:
        raise Refusal(422, str(error)) from None


def check_handlers_job(request: Mapping[str, Any], payload: str) -> None:
    """For a job that a handler creates. An attempt can take only refusals from its node."""
    try:
        check_job(request, payload)
    except NotImplementedError as error:
        raise Refusal(422, str(error)) from None

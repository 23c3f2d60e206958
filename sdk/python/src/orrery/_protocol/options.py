"""The options of jobs, and their translation to the API's names and units."""

import re
from collections.abc import Mapping, Sequence, Set
from datetime import datetime, timedelta
from enum import Enum
from typing import Any, Final, Literal, Protocol, TypedDict

from .._errors import UnsendableError
from .._values.durations import Duration, milliseconds, with_time_zone
from .._values.json_text import to_text
from . import stand_in
from .failure import error_name
from .metadata import Metadata, metadata_for
from .task_settings import Delivery
from .trace_context import with_trace


class Named(Protocol):
    """What a submission needs of a handler."""

    name: str
    queue: str | None


class NoKey(Enum):
    NO_KEY = "no key"


NO_KEY: Final = NoKey.NO_KEY
"""As the `concurrency_key` of a job that a handler creates: it doesn't inherit its parent's."""


class Retry(TypedDict, total=False):
    attempts: int
    backoff: Literal["exponential", "fixed"]
    base: Duration
    factor: float
    max: Duration
    jitter: float
    on: Sequence[str | type[BaseException]]
    not_on: Sequence[str | type[BaseException]]
    exhausted: Literal["fail", "hold"]
    """With "hold", the job waits for a person instead of failing, except for errors of `not_on`."""
    inherit: bool
    """Only for a job: the rules that it leaves out are its handler's."""


RETRY_RULES = tuple(key for key in Retry.__annotations__ if key != "inherit")


def as_for_step(retry: Any) -> Any:
    """A job's rules, without those that a step can't have."""
    if not isinstance(retry, Mapping):
        return retry
    return {key: value for key, value in retry.items() if key not in ("inherit", "exhausted")}


class Unique(TypedDict, total=False):
    key: str
    window: Duration
    on_conflict: Literal["reject", "keep", "replace", "queue-one"]
    shared: bool
    """A job of another handler may stand for this one, or be replaced by it."""


class _HasSignalName(TypedDict):
    name: str


class Signal(_HasSignalName, total=False):
    """Goes to the job of the submission's `unique` key, which is created if there is none."""

    body: object


class Debounce(TypedDict, total=False):
    key: str
    wait: Duration
    max_wait: Duration
    shared: bool


class _HasPeriod(TypedDict):
    key: str
    every: Duration


class Throttle(_HasPeriod, total=False):
    shared: bool


class Collect(TypedDict, total=False):
    """Makes the payload an item of a list. What is left out comes from the handler."""

    key: str
    wait: Duration
    size: int


class _HasWait(TypedDict):
    wait: Duration


class DeclaredCollect(_HasWait, total=False):
    """A handler's list is due `wait` after its first item, or when it has `size` items."""

    size: int
    require_key: bool
    """Refuses items without a key, which would all share one list."""


class Sla(TypedDict, total=False):
    start_within: Duration
    finish_within: Duration
    succeed_within: Duration
    cancel_after: Duration
    """Cancels the job if it has not ended this long after it is due, whatever it is doing."""


class Retention(TypedDict, total=False):
    completed: Duration
    failed: Duration


class JobSettings(TypedDict, total=False):
    """What can be changed while a job waits."""

    queue: str
    priority: int
    run_at: datetime
    delay: Duration
    retry: Retry
    timeout: Duration | None
    idle_timeout: Duration | None
    expires: Duration | datetime | None
    tags: Sequence[str]
    concurrency_key: str | NoKey | None


class JobChanges(JobSettings, total=False):
    payload: object


class JobOptions(JobSettings, total=False):
    id: str
    sla: Sla
    delivery: Delivery
    retention: Retention
    unique: Unique
    metadata: Metadata
    max_postponements: int
    collect: Collect | Literal[False]
    """`False`: the payload is a whole list."""


class SubmitOptions(JobOptions, total=False):
    """The fields of `POST /job`, in snake case."""

    signal: Signal
    debounce: Debounce
    throttle: Throttle
    keep_place: bool


class JobDefaults(TypedDict, total=False):
    """With `queue`, `retry`, `timeout` and `delivery`: what a handler declares for its jobs."""

    priority: int
    expires: Duration
    sla: Sla
    tags: Sequence[str]
    retention: Retention
    concurrency_key: str
    metadata: Mapping[str, str]
    max_postponements: int
    idle_timeout: Duration
    """Or `"none"`, to decline that of the worker."""


class _HasName(TypedDict):
    name: str | Named


class NewJob(_HasName, SubmitOptions, total=False):
    """One job of `submit_many`. `name` may be a handler."""

    payload: object
    idempotency_key: str
    """Only with a `signal`."""


_DURATIONS = frozenset(
    {"delay", "timeout", "idle_timeout", "expires", "base", "window", "wait", "max_wait", "every"}
    | {*Sla.__annotations__, *Retention.__annotations__}
)
# Elsewhere, `max` is a count and `jitter` a fraction.
_DURATIONS_WITHIN = frozenset({("retry", "max"), ("schedule", "jitter")})


def camel_case(name: str) -> str:
    return re.sub(r"_([a-z])", lambda match: match[1].upper(), name) if "_" in name else name


# Like its timeout, a handler's idle timeout reaches a job when that starts.
_DEFAULTED = (*map(camel_case, JobDefaults.__annotations__.keys() - {"idle_timeout"}), "collect")
NOT_BESIDE_SIGNAL = ("delay", "runAt", "expires", "priority", "sla")


def with_defaults(request: dict[str, Any], declaration: Mapping[str, Any]) -> dict[str, Any]:
    """As a node applies a handler's `JobDefaults`: objects are merged field by field."""
    filled = dict(request)
    # Beside a signal, a node takes these only from the worker's declaration.
    left_out = NOT_BESIDE_SIGNAL if "signal" in request else ()
    for name in (declaration.keys() & _DEFAULTED).difference(left_out):
        default = _as_item_rule(declaration[name]) if name == "collect" else declaration[name]
        own = filled.setdefault(name, default)
        if isinstance(default, Mapping) and isinstance(own, Mapping):
            filled[name] = {**default, **own}
    return filled


def _as_item_rule(declared: Mapping[str, Any]) -> dict[str, Any]:
    """A required key that the item doesn't give stays null, which every node refuses."""
    rule = dict(declared)
    return rule | {"key": None} if rule.pop("requireKey", False) else rule


def for_api(options: Mapping[str, Any], within: str = "") -> dict[str, Any]:
    """Renames the fields, and writes durations and times. A payload or signal stays as it is."""
    return {camel_case(name): _value(name, value, within) for name, value in options.items()}


def _value(name: str, value: Any, within: str) -> object:
    if name in ("payload", "metadata", "signal") or value is None or isinstance(value, str):
        return value
    if value is NO_KEY:
        return None
    if within == "retry" and name in ("on", "not_on") and isinstance(value, Sequence | Set):
        return [error_name(one) for one in value]
    if name == "schedule" and isinstance(value, Sequence):
        return [_value(name, one, within) for one in value]
    if isinstance(value, datetime):
        return with_time_zone(value, name).isoformat()
    if name == "delay":  # A computed one may have passed.
        return f"{max(0, milliseconds(value, name))}ms"
    if name in _DURATIONS or (within, name) in _DURATIONS_WITHIN or isinstance(value, timedelta):
        return f"{milliseconds(value, name)}ms"
    return for_api(value, name) if isinstance(value, Mapping) else value


def payload_for(
    job: object, payload: object, what: str = "the payload", collect: object = False
) -> object:
    """What to write for the payload. A handler refuses one that wouldn't reach it as it is.

    With `collect` as the rule of a submission, the payload is one item of the handler's list.
    """
    write = getattr(job, "_write_item" if isinstance(collect, Mapping) else "_write_payload", None)
    return payload if write is None else write(payload, what)


def job_request(
    job: str | Named, options: Mapping[str, Any], what: str = "the payload"
) -> dict[str, Any]:
    """The body of a submission. A handler supplies its name and its defaults.

    A node knows these too, but only once a worker has declared them.
    """
    declaration = getattr(job, "declaration", {})
    if getattr(job, "_whole_list_of", None) is not None:
        options = {**options, "collect": False}
    if (collect := options.get("collect")) is None:
        collect = declaration.get("collect")
    if "payload" in options:
        options = {**options, "payload": payload_for(job, options["payload"], what, collect)}
    if (node := stand_in.active) is not None:
        node._note(job)
    given = ((name, value) for name, value in options.items() if value is not None)
    request = for_api({name: value for name, value in given if value is not NO_KEY})
    request["name"] = job if isinstance(job, str) else job.name
    if not isinstance(job, str) and job.queue is not None:
        request.setdefault("queue", job.queue)
    delivery_for = getattr(job, "_delivery_for", None)
    if delivery_for is not None and (delivery := delivery_for(request.get("retry"))):
        request.setdefault("delivery", delivery)
    request = request if "schedule" in request else with_caller(request)
    return with_defaults(request, declaration)


def child_job_request(job: str | Named, options: Mapping[str, Any]) -> dict[str, Any]:
    """Likewise for a job that a handler creates, which may inherit a key."""
    has_no_key = options.get("concurrency_key") is NO_KEY
    return job_request(job, options) | ({"concurrencyKey": None} if has_no_key else {})


def with_caller(request: dict[str, Any]) -> dict[str, Any]:
    """Adds the metadata and the trace of the calling code. It may change `request`."""
    if (metadata := metadata_for(request.pop("metadata", None))) is not None:
        request["metadata"] = metadata
    return with_trace(request)


def child_text(request: Mapping[str, Any]) -> str:
    """The request of a job that an attempt submits or calls."""
    if request.get("signal") is not None:
        raise UnsendableError(
            "signal: only a client can signal the job of a key. Send the signal with a client"
            " inside a step, and pass the step's idempotency key: see docs/python/actors.md"
        )
    return to_text(request, "an option")

"""The methods of `ctx` that wait: checks their arguments, and turns outcomes into their values."""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from datetime import datetime
from typing import Any, Literal

from .._errors import ChildError, SignalTimeoutError, UnsendableError
from .._protocol.checks import Check, PayloadCheck, chars, hash_of
from .._protocol.keys import NAME_MAX
from .._protocol.metadata import Metadata
from .._protocol.options import JobSettings, Retention, Sla, child_job_request, payload_for
from .._protocol.task_results import read_any_result
from .._protocol.trace_context import untraced
from .._protocol.value_limit import why_too_large
from .._values.durations import Duration, milliseconds, with_time_zone
from .._values.json_text import to_text
from .._values.parsing import parse
from .._values.sets import in_stable_order
from .definition import Handler

PAYLOAD_CHARS_MAX = 262_144
"""A report takes no further payload after the one that reaches this."""
SIGNAL_NAME = re.compile(r"[A-Za-z0-9][A-Za-z0-9._:@~+=-]{0,199}")
_DELAY_DAYS_MAX = 3_653
DELAY_MS_MAX = _DELAY_DAYS_MAX * 86_400_000
_YEAR_END = 2200


class ChildOptions(JobSettings, total=False):
    metadata: Metadata
    sla: Sla
    delivery: Literal["at-least-once", "at-most-once"]
    retention: Retention
    max_postponements: int
    collect: Literal[False]
    """The payload is a whole list, for a handler that collects."""


@dataclass
class WaitCall:
    """What a handler has asked to wait for."""

    kind: str
    name: str
    check: Check | None
    """What a stored wait must have to be this one."""
    terms: dict[str, Any]
    value_of: Callable[[Mapping[str, Any]], Any]
    """Turns the outcome into what the handler gets. May raise."""
    refusal: str | None = None
    """Why it can't be begun. One that an older library has begun goes on."""
    payload: PayloadCheck | None = None
    """Tells a call without a key from the others of its name."""
    takes_keyless: bool = False
    """The option `keyless_signals` of a wait for a signal."""

    def __post_init__(self) -> None:
        if not isinstance(self.name, str) or not 0 < chars(self.name) <= NAME_MAX:
            raise ValueError(f"name must be text of 1 to {NAME_MAX} characters")


def sleep(when: Duration | datetime, name: str) -> WaitCall:
    return WaitCall("sleep", name, None, _time(when, "the time"), lambda _: None)


def wait_for(
    signal: str,
    timeout: Duration | datetime | None,
    name: str | None,
    *,
    has_key: bool,
    keyless_signals: bool,
) -> WaitCall:
    def body(outcome: Mapping[str, Any]) -> Any:
        if "result" not in outcome:
            raise SignalTimeoutError(f'the signal "{signal}" did not come in time', retryable=False)
        return parse(outcome["result"])

    if not isinstance(signal, str) or not SIGNAL_NAME.fullmatch(signal):
        raise ValueError(
            "the name of a signal must be 1 to 200 characters from A-Z a-z 0-9 . _ : @ ~ + = -,"
            " and begin with a letter or digit"
        )
    if not isinstance(keyless_signals, bool):
        raise ValueError("keyless_signals must be True or False")
    if keyless_signals and not has_key:
        raise ValueError(
            "keyless_signals needs key=, because a wait without a key takes such signals anyway"
        )
    terms = {"signal": signal} | ({} if timeout is None else _time(timeout, "timeout"))
    name = signal if name is None else name
    return WaitCall("signal", name, Check(signal), terms, body, takes_keyless=keyless_signals)


def call(
    job: Handler[Any, Any] | str,
    payload: object,
    name: str | None,
    detached: bool,
    options: ChildOptions,
    *,
    has_key: bool,
    undo: str | None,
) -> WaitCall:
    def result(outcome: Mapping[str, Any]) -> Any:
        if "error" in outcome:
            raise ChildError(outcome["error"])
        return read_result(job, outcome.get("result", "null"))

    handler, request = child_request(job, options)
    refusal = None
    try:
        text = payload_text(payload_for(job, payload), "the payload")
    except UnsendableError as error:
        refusal = str(error)
        try:
            text = payload_text(payload, "the payload")
        except ValueError:
            raise error from None
    terms = {"request": request, "payload": text, "detached": bool(detached)}
    if undo is not None:
        terms["undo"] = undo
    own = None if has_key else PayloadCheck(payload, text)
    # Without a name, only its payload tells it from another call that new code has put before it.
    check = own if own is not None and name is None else Check(hash_of(handler))
    return WaitCall("call", handler if name is None else name, check, terms, result, refusal, own)


def child_request(job: Handler[Any, Any] | str, options: ChildOptions) -> tuple[str, str]:
    """The handler's name, and the JSON text of it with the options."""
    if not isinstance(job, Handler | str):
        raise ValueError(f"the child must be a handler or a name, not {job!r}")
    request = child_job_request(job, options)
    return request["name"], to_text(untraced(request), "an option")


def payload_text(payload: object, what: str, keeps_non_finite: bool = False) -> str:
    """A lower setting is for the node to apply."""
    if why := why_too_large(text := to_text(payload, what, keeps_non_finite)):
        raise ValueError(f"{what} {why}")
    return text


def read_result(job: Handler[Any, Any] | str, text: str) -> Any:
    data = parse(text)
    value = read_any_result(data) if isinstance(job, str) else job.read_result(data)
    return value if value is data else in_stable_order(value)


def _time(when: Duration | datetime, what: str) -> dict[str, int]:
    if isinstance(when, datetime):
        if with_time_zone(when, what).year >= _YEAR_END:
            raise ValueError(f"{what} must be before the year {_YEAR_END}")
        return {"untilMs": max(0, round(when.timestamp() * 1000))}
    delay = max(0, milliseconds(when, what))
    if delay > DELAY_MS_MAX:
        raise ValueError(f"{what} can be {_DELAY_DAYS_MAX} days at most")
    return {"delayMs": delay}

"""A node's rules for a submission, for where none can be asked: before a commit, and in tests."""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Any

from .._handler.step_options import RetryPolicy
from .._handler.wait_calls import SIGNAL_NAME
from .._protocol.options import NOT_BESIDE_SIGNAL, SubmitOptions, as_for_step, camel_case
from .._protocol.value_limit import why_too_large
from .._values.durations import milliseconds, parse_time
from .._values.json_text import to_text

_FIELDS = {"name", "traceContext", "parentKey", *map(camel_case, SubmitOptions.__annotations__)}
_NAME = (
    r"(?!orrery\.)[A-Za-z0-9][A-Za-z0-9._:-]{0,99}",
    'must be 1 to 100 characters from A-Z a-z 0-9 . _ : -, and not begin with "orrery."',
)
_OF_IDS = "A-Z a-z 0-9 . _ : @ / ~ + = -"
_TAG = (r"[\w.:@/~+=-]{1,100}", f"must be 1 to 100 characters from {_OF_IDS}")
_TEXTS = {
    "name": _NAME,
    "queue": _NAME,
    "id": (r"[\w.:@/~+=-]{1,200}", f"must be 1 to 200 characters from {_OF_IDS}"),
    "tags": _TAG,
    "concurrencyKey": _TAG,
}
_ON_CONFLICT = ("reject", "keep", "replace", "queue-one")
OF_CALLER = ("metadata", "traceContext")
"""Child jobs inherit these fields, and a repeated request may differ in them."""
SHARED_KEYS = ("unique", "debounce", "throttle")
_RIVALS = (SHARED_KEYS, ("id", "debounce", "throttle"), ("delay", "runAt", "debounce", "throttle"))
PAYLOAD_BYTES_MAX = 256 * 1024
_SIGNAL_BYTES_MAX = 64 * 1024
_TAGS_MAX = 20
_TIMEOUT_MS_MAX = 7 * 86_400_000
_KEY_CHARS_MAX = 255
_PROBLEM_TYPES = {404: "not-found", 409: "conflict"}
_FIELD_CODES = {409: "taken", 413: "too-large"}


class Refusal(Exception):
    """What a node would answer with a problem document or the verdict `refused`."""

    def __init__(self, status: int, detail: str, path: str | None = None, **more: object) -> None:
        super().__init__(detail if path is None else f"{path}: {detail}")
        code = more.pop("code", _FIELD_CODES.get(status, "invalid"))
        errors = [] if path is None else [{"path": path, "message": detail, "code": code}]
        self.status = status
        self.problem = {"status": status, "detail": str(self), "errors": errors, **more}
        if status in _PROBLEM_TYPES:
            self.problem["type"] = _PROBLEM_TYPES[status]


def why_wrong_name(name: object) -> str | None:
    """The rule that a job's name breaks, or `None`."""
    pattern, rule = _NAME
    return None if isinstance(name, str) and re.fullmatch(pattern, name) else rule


def check(request: Mapping[str, Any], payload: str, idempotency_key: str | None = None) -> None:
    for key in request.keys() - _FIELDS:
        raise Refusal(400, "there is no such option", key, code="unknown-field")
    for key, (pattern, rule) in _TEXTS.items():
        if key == "concurrencyKey" and request.get(key) is None:
            continue
        for text in request.get(key, ()) if key == "tags" else [request.get(key, "none")]:
            if not (isinstance(text, str) and re.fullmatch(pattern, text, re.ASCII)):
                raise Refusal(400, rule, key)
    if request.get("priority", 0) not in range(10):
        raise Refusal(400, "must be a whole number from 0 to 9", "priority")
    if request.get("maxPostponements", 0) not in range(1_000_001):
        raise Refusal(400, "must be a whole number from 0 to 1000000", "maxPostponements")
    if request.get("delivery", "at-most-once") not in ("at-least-once", "at-most-once"):
        raise Refusal(400, "must be at-least-once or at-most-once", "delivery")
    if request.get("unique", {}).get("onConflict", "keep") not in _ON_CONFLICT:
        raise Refusal(400, f"must be one of {', '.join(_ON_CONFLICT)}", "unique.onConflict")
    for rivals in _RIVALS:
        if len(keys := [key for key in rivals if key in request]) > 1:
            raise Refusal(400, f"can't be combined with {keys[1]}", keys[0])
    for kind in request.keys() & SHARED_KEYS:
        if idempotency_key is not None and "signal" not in request:
            raise Refusal(400, "can't be combined with an idempotency key", kind)
        shared = request[kind].get("key")
        if not (isinstance(shared, str) and 0 < len(shared) <= _KEY_CHARS_MAX):
            raise Refusal(400, f"must be text of 1 to {_KEY_CHARS_MAX} characters", f"{kind}.key")
    if "signal" in request:
        _check_signal(request, payload)
    if isinstance(tags := request.get("tags", ()), str) or len(tags) > _TAGS_MAX:
        raise Refusal(400, f"must be a list of at most {_TAGS_MAX} tags", "tags")
    if why := why_too_large(payload):
        raise Refusal(413, why, "payload")
    try:
        retry_policy(request.get("retry", {}))
        milliseconds(request.get("delay", "0s"), "delay")
        if not 0 < milliseconds(request.get("timeout", "1s"), "timeout") <= _TIMEOUT_MS_MAX:
            raise Refusal(400, "must be from 1 ms to 7 days", "timeout")
        for kind, key in [("debounce", "wait"), ("throttle", "every")]:
            milliseconds(request.get(kind, {key: "0s"}).get(key), f"{kind}.{key}")
        due_ms = moment_ms(request.get("runAt", "0s"), 0)
        if moment_ms(request.get("expires", "1s"), due_ms) <= due_ms and "runAt" in request:
            raise Refusal(400, "must be later than runAt, or the job would never run", "expires")
    except ValueError as error:
        raise Refusal(400, str(error)) from None


def _check_signal(request: Mapping[str, Any], payload: str) -> None:
    signal, unique = request["signal"], request.get("unique")
    if not isinstance(signal, Mapping) or signal.keys() - {"name", "body"}:
        raise Refusal(400, "must have a name, and may have a body", "signal")
    if not (isinstance(name := signal.get("name"), str) and SIGNAL_NAME.fullmatch(name)):
        rule = "must be 1 to 200 of A-Z a-z 0-9 . _ : @ ~ + = -, beginning with a letter or digit"
        raise Refusal(400, rule, "signal.name")
    if unique is None:
        raise Refusal(400, "needs unique, whose key names the job that gets it", "signal")
    if unique.keys() - {"key", "onConflict"} or unique.get("onConflict", "keep") != "keep":
        raise Refusal(400, "can have only a key beside a signal", "unique")
    if "id" in request or isinstance(request.get("collect"), Mapping):
        raise Refusal(400, "can't be combined with id or collect", "signal")
    for option in NOT_BESIDE_SIGNAL:
        if option in request:
            why = "it would apply to a whole job with the signals of others, and not to this one"
            raise Refusal(400, f"can't be used with signal, because {why}", option)
    for path, text in ("payload", payload), ("signal.body", to_text(signal.get("body"), "a body")):
        if len(text.encode()) > _SIGNAL_BYTES_MAX:
            raise Refusal(413, f"must be at most {_SIGNAL_BYTES_MAX} bytes with a signal", path)


def retry_policy(rules: Mapping[str, Any]) -> RetryPolicy:
    """Without jitter, so that a test knows when the next attempt is due."""
    rules = as_for_step(rules)
    return RetryPolicy({snake_case(key): value for key, value in rules.items()} | {"jitter": 0})


def snake_case(name: str) -> str:
    return re.sub("[A-Z]", lambda capital: f"_{capital[0].lower()}", name)


def is_time(text: str) -> bool:
    return re.match(r"\s*\d{4}-\d\d-\d\d[Tt ]", text) is not None


def moment_ms(text: str, from_ms: int) -> int:
    """A time, or a duration from `from_ms` on."""
    if is_time(text):
        return round(parse_time(text).timestamp() * 1000)
    return from_ms + milliseconds(text, "the time")

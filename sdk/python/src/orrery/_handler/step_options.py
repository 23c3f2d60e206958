"""The options of a step: tells them from its function's, and checks them."""

import contextlib
import math
import random
from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import KW_ONLY, dataclass
from typing import Any, Literal, TypedDict

from .._protocol.failure import OVERRUN, error_name
from .._protocol.keys import Key, key_text
from .._protocol.options import RETRY_RULES, Named, Retry, as_for_step
from .._values.annotations import signature_of
from .._values.durations import Duration, milliseconds
from .._values.parsing import parse
from .definition import Handler, declared_tasks
from .wait_calls import DELAY_MS_MAX, ChildOptions, child_request, payload_text

_RETRY_AFTER_MS_MAX = 7 * 86_400_000
_ERROR_NAMES_MAX = 20


class _UndoOptions(ChildOptions, total=False):
    payload: Callable[[Any], object]


class Undo(_UndoOptions):
    """The job that undoes a step. `payload` makes its payload of what `ctx.step` returns."""

    name: str | Named


class StepOptions(TypedDict, total=False):
    retry: Retry | None
    undo: Named | str | Undo | None
    key: Key | None
    timeout: Duration | None
    keep_late_result: bool | None


@dataclass(frozen=True)
class StepWith:
    """A step's name with its options, for `ctx.step`. All keywords then go to the function."""

    name: str
    _: KW_ONLY
    key: Key | None = None
    retry: Retry | None = None
    timeout: Duration | None = None
    undo: Named | str | Undo | None = None
    keep_late_result: bool | None = None


def name_and_options(
    name: str | StepWith, function: Callable[..., Any], kwargs: dict[str, Any]
) -> tuple[str, dict[str, Any]]:
    """Leaves in `kwargs` what is for the function."""
    if not isinstance(name, StepWith):
        return name, take_options(function, kwargs)
    options = {key: value for key, value in vars(name).items() if value is not None}
    return options.pop("name", ""), options


def doubtful_keyword(
    name: str | StepWith, function: Callable[..., Any], kwargs: Mapping[str, Any]
) -> str | None:
    """One that is a valid option of the step, but would go to its function."""
    if isinstance(name, StepWith):
        return None
    checks: dict[str, Callable[[object], object]] = {
        "key": key_text,
        "timeout": timeout_seconds,
        "retry": RetryPolicy,
        "undo": UndoCall.of,
        "keep_late_result": check_keep_late_result,
    }
    for key, check in checks.items():
        value = kwargs.get(key)
        if value is not None and _passes(check, value) and _is_argument(function, key, value):
            return key
    return None


def check_keep_late_result(option: object) -> None:
    """Raises `ValueError` for a wrong option."""
    if not isinstance(option, bool):
        raise ValueError(f"keep_late_result must be a bool, not {option!r}")


def _passes(check: Callable[[object], object], value: object) -> bool:
    try:
        check(value)
    except ValueError:
        return False
    return True


def take_options(function: Callable[..., Any], kwargs: dict[str, Any]) -> dict[str, Any]:
    """Removes the step's own options from `kwargs`, and returns those that aren't `None`."""
    given = [key for key in StepOptions.__annotations__ if key in kwargs]
    own = {key: kwargs.pop(key) for key in given if not _is_argument(function, key, kwargs[key])}
    return {key: value for key, value in own.items() if value is not None}


def _is_argument(function: Callable[..., Any], key: str, value: object) -> bool:
    """A function gets the keywords that it names, and with `**kwargs` what is no such option."""
    way = _way_into(function, key, value)
    return way == "name" or (way == "kwargs" and not _looks_like_option(key, value))


def _way_into(
    function: Callable[..., Any], key: str, value: object
) -> Literal["name", "kwargs"] | None:
    """How the function can take a keyword. One without a signature may take any."""
    if key in ("key", "timeout") and _is_for_decorator(function, key, value):
        return "name"
    try:
        parameters = signature_of(function).parameters
    except TypeError, ValueError:
        return "kwargs"
    named = parameters.get(key)
    if named is not None and named.kind in (named.POSITIONAL_OR_KEYWORD, named.KEYWORD_ONLY):
        return "name"
    return "kwargs" if any(one.kind is one.VAR_KEYWORD for one in parameters.values()) else None


def _is_for_decorator(function: Callable[..., Any], key: str, value: object) -> bool:
    """A wrapper may take a keyword that the signature of its function doesn't show."""
    if not (hasattr(function, "__code__") and hasattr(function, "__wrapped__")):
        return False
    code = function.__code__
    is_named = key in code.co_varnames[: code.co_argcount + code.co_kwonlyargcount]
    return is_named or (key == "timeout" and isinstance(value, int | float))


def _looks_like_option(key: str, value: object) -> bool:
    if key in ("key", "timeout"):
        return False  # Any value may be meant for the function.
    if key == "keep_late_result":
        return True
    if key == "undo":
        return isinstance(value, Handler | str) or (isinstance(value, Mapping) and "name" in value)
    return isinstance(value, Mapping) and (not value or any(rule in value for rule in RETRY_RULES))


def timeout_seconds(option: object) -> float:
    """Raises `ValueError` for a wrong option."""
    if option is None:
        return math.inf
    if not 0 < (ms := milliseconds(option, "timeout")) <= DELAY_MS_MAX:
        raise ValueError(f"timeout must be from 1 ms to {DELAY_MS_MAX // 86_400_000} days")
    return ms / 1000


class RetryPolicy:
    """The rules of a job's `retry`, for one step. Raises `ValueError` for wrong ones."""

    def __init__(self, option: object) -> None:
        rules = _fields(option, RETRY_RULES, "retry", '{"attempts": 5}')
        if "exhausted" in rules:
            raise ValueError("a step can't be held by itself: give exhausted to its handler or job")
        self.attempts = _number(rules, "attempts", 3, 1, 100)
        if self.attempts % 1:
            raise ValueError(f"retry.attempts must be a whole number, not {self.attempts!r}")
        if (backoff := rules.get("backoff", "exponential")) not in ("exponential", "fixed"):
            raise ValueError(f'retry.backoff must be "exponential" or "fixed", not {backoff!r}')
        factor = _number(rules, "factor", 2, 1, 100)
        self._factor = 1 if backoff == "fixed" else factor
        self._base_ms = _delay_ms(rules, "base", 1_000)
        self._max_ms = _delay_ms(rules, "max", max(3_600_000, self._base_ms))
        self._jitter = _number(rules, "jitter", 0.2, 0, 1)
        self._on = _error_names(rules, "on")
        self._not_on = _error_names(rules, "not_on")

    @property
    def counts_timeout(self) -> bool:
        """False if `on` leaves the job's timeout out, and `not_on` too: the job's rules decide."""
        names = {OVERRUN["name"], *OVERRUN["bases"]}
        return not self._on or bool(names & (self._on | self._not_on))

    def backoff_ms(self, failed: Mapping[str, Any], failures: int) -> int | None:
        """The delay after so many failures, the last with this report. `None`: no try follows."""
        names = {failed["error"]["name"], *failed["error"].get("bases", ())}
        is_listed = not names & self._not_on and (not self._on or names & self._on)
        if failed.get("retryable") is False or not is_listed or failures >= self.attempts:
            return None
        if "retryAfterMs" in failed:
            return int(min(failed["retryAfterMs"], _RETRY_AFTER_MS_MAX))
        nominal = min(self._base_ms * self._factor ** (failures - 1), self._max_ms)
        longest = min(nominal * (1 + self._jitter), self._max_ms)
        # Not the shared generator, which the handler may have seeded.
        return round(random.SystemRandom().uniform(nominal * (1 - self._jitter), longest))


@dataclass(frozen=True)
class UndoCall:
    """A checked option `undo`."""

    request: str
    payload_of: Callable[[Any], object] | None
    job: Handler[Any, Any] | str

    @staticmethod
    def of(option: object) -> UndoCall:
        """Raises `ValueError` for a wrong option."""
        given = {"name": option} if isinstance(option, Handler | str) else option
        if callable(given):
            raise ValueError(
                "undo must be a handler or its name, not a plain function, because it runs as a"
                " job of its own: decorate the function with @orrery.handler"
            )
        options: Any = _fields(given, Undo.__annotations__, "undo", '{"name": "unbook"}')
        job, payload_of = options.pop("name", None), options.pop("payload", None)
        if not isinstance(job, Handler | str) or not job:
            raise ValueError(f"undo.name must be a handler or its name, not {job!r}")
        if payload_of is not None and not callable(payload_of):
            raise ValueError("undo.payload must be a function that takes the step's result")
        if "retry" in options:
            RetryPolicy(as_for_step(options["retry"]))
        return UndoCall(child_request(job, options)[1], payload_of, job)

    def payload(self, result: object, stored: str | None) -> tuple[str, str | None]:
        """Its JSON text, and why the handler can't take that. `stored` is the text of the result.

        Calls the user's function, which may raise anything.
        """
        if self.payload_of is not None:
            result, stored = self.payload_of(result if stored is None else parse(stored)), None
        text = stored or payload_text(result, "the payload", keeps_non_finite=True)
        handler = self.job if isinstance(self.job, Handler) else _task_named(self.job)
        if handler is None or (misfit := _misfit(handler, text)) is None:
            return text, None
        with contextlib.suppress(ValueError):
            as_argument = payload_text(handler._payload_of_one(result), "the payload")
            if _misfit(handler, as_argument) is None:
                return as_argument, None
        return text, misfit


def undo_of_call(option: object, detached: bool) -> str | None:
    """The request of the job that undoes a call. Raises `ValueError` for a wrong option."""
    if option is None:
        return None
    undo = UndoCall.of(option)
    if detached:
        raise ValueError("a detached child can't have undo, because it may outlive this job")
    if undo.payload_of is not None or (isinstance(undo.job, Handler) and undo.job._is_task):
        raise ValueError(
            "the undo of a call always gets the child's result as its payload: name a function"
            " with @orrery.handler, not a task, and give no undo.payload"
        )
    return undo.request


def _task_named(name: str) -> Handler[Any, Any] | None:
    return next((task for task in reversed(declared_tasks()) if task.name == name), None)


def _misfit(handler: Handler[Any, Any], payload: str) -> str | None:
    try:
        handler.read_payload(parse(payload))
    except Exception as error:
        return f"{handler.name} can't take its payload: {error}"
    return None


def _fields(option: object, known: Collection[str], what: str, example: str) -> dict[str, Any]:
    if not isinstance(option, Mapping):
        raise ValueError(f"{what} must be a dict such as {example}, not {option!r}")
    for key in option:
        if key not in known:
            raise ValueError(f"{what} has no field {key!r}, only {', '.join(sorted(known))}")
    return {key: value for key, value in option.items() if value is not None}


def _number(rules: Mapping[str, Any], key: str, default: float, low: int, high: int) -> float:
    value = rules.get(key, default)
    if isinstance(value, bool) or not isinstance(value, int | float) or not low <= value <= high:
        raise ValueError(f"retry.{key} must be a number from {low} to {high}, not {value!r}")
    return value


def _delay_ms(rules: Mapping[str, Any], key: str, default: int) -> int:
    delay = milliseconds(rules[key], f"retry.{key}") if key in rules else default
    if not 0 <= delay <= DELAY_MS_MAX:
        raise ValueError(f"retry.{key} must be from 0 to {DELAY_MS_MAX // 86_400_000} days")
    return delay


def _error_names(rules: Mapping[str, Any], key: str) -> frozenset[object]:
    given = rules.get(key, ())
    is_list = isinstance(given, Sequence) and not isinstance(given, str)
    names = [error_name(one) for one in given] if is_list else []
    if not is_list or len(names) > _ERROR_NAMES_MAX or not all(type(one) is str for one in names):
        raise ValueError(
            f"retry.{key} must be a list of up to {_ERROR_NAMES_MAX} names or classes, such as"
            " [KeyError]"
        )
    return frozenset(names)

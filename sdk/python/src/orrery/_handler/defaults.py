"""The options that a worker or a test node gives to all of its handlers."""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from typing import Any

from .._upgrades import UPGRADE_PAGE
from .._values.durations import Duration, milliseconds

NO_TIMEOUT = "none"
"""The `timeout` or `idle_timeout` of a handler that declines the default one."""

_LIMITS = ("timeout", "idleTimeout")


@dataclass(frozen=True)
class Defaults:
    timeout_ms: int | None = None
    idle_timeout_ms: int | None = None

    def with_timeout(self, declaration: Mapping[str, Any]) -> dict[str, Any]:
        """Returns a handler's declaration for the nodes, with the timeout that applies to it."""
        filled = dict(declaration)
        if self.timeout_ms is not None:
            filled.setdefault("timeout", f"{self.timeout_ms}ms")
        for name in _LIMITS:
            if filled.get(name) == NO_TIMEOUT:
                del filled[name]
        return filled

    def sdk_word(self, declarations: Iterable[Mapping[str, Any]]) -> str:
        """Tells the nodes of the idle timeout, and whether a handler declines it."""
        if self.idle_timeout_ms is None:
            return ""
        is_declined = any(
            {one[name] for name in _LIMITS if name in one} == {NO_TIMEOUT} for one in declarations
        )
        return f" idle{'-partly' if is_declined else ''}/{self.idle_timeout_ms}"

    def limits_of(self, declaration: Mapping[str, Any], data: Mapping[str, Any]) -> dict[str, Any]:
        """What the data of an attempt lack: the nodes name only the idle timeout of its job.

        The default one is only for attempts that have no timeout of their job or handler.
        """
        has_default = "timeout" not in declaration and data.get("timeoutMs") == self.timeout_ms
        limits: dict[str, Any] = {"hasDefaultTimeout": has_default}
        own = declaration.get("idleTimeout")
        if "idleTimeoutMs" in data or own == NO_TIMEOUT:
            return limits
        if own is not None:
            return limits | {"idleTimeoutMs": milliseconds(own, "idle_timeout")}
        if has_default and self.idle_timeout_ms is not None:
            return limits | {"idleTimeoutMs": self.idle_timeout_ms, "hasDefaultIdleTimeout": True}
        return limits


def default_timeout_advice(data: Mapping[str, Any], is_idle: bool) -> str:
    """Follows the message of a timeout, if it is a default one: the handler doesn't mention it."""
    if not data.get("hasDefaultIdleTimeout" if is_idle else "hasDefaultTimeout"):
        return ""
    if is_idle:
        return (
            ". That is the default `idle_timeout` here: let the handler report its progress, or"
            ' give it a longer one, or "none"'
        )
    return '. That is the default `timeout` here: give the handler a longer one, or "none"'


def defaults_rule(name: object) -> str | None:
    """What the argument `defaults` must be, if it is wrong."""
    if name in (None, "0.10"):
        return None
    if name in (0.1, "0.1"):  # What YAML, TOML and Python make of 0.10 without quotes.
        return '"0.10", in quotes: as a number, it is 0.1'
    return f'"0.10" or be left out: see {UPGRADE_PAGE}'


def defaults_of(
    name: str | None,
    *,
    timeout: Duration | None,
    idle_timeout: Duration | None,
) -> Defaults:
    """The name `"0.10"` stands for an `idle_timeout` of ten minutes, unless that is given."""
    if rule := defaults_rule(name):
        raise ValueError(f"defaults is {name!r}, but must be {rule}")
    if name is not None and timeout is not None:
        spellings = (
            "Remove defaults. To end only attempts that store no progress, write"
            f" idle_timeout={timeout!r} instead. To limit the whole attempt, keep"
            f" timeout={timeout!r}"
        )
        raise ValueError(
            "timeout can't be used beside defaults, which has changed its meaning."
            f" {'Remove both' if timeout == NO_TIMEOUT else spellings}: see {UPGRADE_PAGE}"
        )
    if name is not None and idle_timeout is None:
        idle_timeout = "10m"
    return Defaults(_limit_ms(timeout, "timeout"), _limit_ms(idle_timeout, "idle_timeout"))


def _limit_ms(limit: Duration | None, option: str) -> int | None:
    if limit is None or limit == NO_TIMEOUT:
        return None
    if (ms := milliseconds(limit, option)) <= 0:
        raise ValueError(f'{option} must be above zero, or "none", not {limit}')
    return ms

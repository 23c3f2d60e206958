"""The options that a worker or a test node gives to all of its handlers."""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from .._upgrades import UPGRADE_PAGE
from .._values.durations import Duration, milliseconds

NO_TIMEOUT = "none"
"""The `timeout` of a handler that declines the default one."""


@dataclass(frozen=True)
class Defaults:
    timeout: Duration = NO_TIMEOUT
    steps_restart_timeout: bool = False

    def with_timeout(self, declaration: Mapping[str, Any]) -> dict[str, Any]:
        """Returns a handler's declaration with the timeout that applies to it, if any does."""
        filled = dict(declaration)
        if filled.get("timeout") == NO_TIMEOUT:
            del filled["timeout"]
        elif self.timeout != NO_TIMEOUT:
            filled.setdefault("timeout", f"{milliseconds(self.timeout, 'timeout')}ms")
        return filled


def default_timeout_advice(steps_restart_it: bool) -> str:
    """Follows the message of a timeout that is the default one."""
    advice = '. That is the default `timeout` here: give the handler a longer one, or "none"'
    restart = ". With `steps_restart_timeout`, each stored step would restart it"
    steps = (
        ". Or make each part of the work a step: a step's result restarts this timeout, but a"
        " checkpoint or a cursor doesn't"
    )
    return advice + (steps if steps_restart_it else restart)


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
    steps_restart_timeout: bool | None,
) -> Defaults:
    """The name `"0.10"` stands for ten minutes that steps restart. The other arguments win."""
    if rule := defaults_rule(name):
        raise ValueError(f"defaults is {name!r}, but must be {rule}")
    if timeout is None:
        timeout = NO_TIMEOUT if name is None else "10m"
    if steps_restart_timeout is None:
        steps_restart_timeout = name is not None
    if timeout != NO_TIMEOUT and milliseconds(timeout, "timeout") <= 0:
        raise ValueError(f'timeout must be above zero, or "none", not {timeout}')
    return Defaults(timeout, steps_restart_timeout)

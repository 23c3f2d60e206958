"""The ordinary options that the argument `defaults` stands for. A released table never changes."""

from collections.abc import Mapping
from dataclasses import dataclass, replace
from typing import Any

from .._compat import number_hint
from .._protocol.task_settings import OnCommit
from .._values.durations import Duration, milliseconds

NO_TIMEOUT = "none"
"""The `timeout` of a handler that declines the default one."""


@dataclass(frozen=True)
class Defaults:
    """A worker uses the first six, and a Django project `on_commit`.

    The others are a node's, which the test node stands in for.
    """

    strict: bool = False
    timeout: Duration = NO_TIMEOUT
    steps_restart_timeout: bool = False
    drop_late_results: bool | None = None
    """With `None`, such results are stored with a warning."""
    reserve_step_keywords: bool = False
    exit_when_refused: bool = False
    on_commit: OnCommit | None = None
    inherit_concurrency_key: bool = False
    inherit_retry: bool = False
    fresh_idempotency_keys: bool = False
    strict_signal_keys: bool = False
    progress_resets_postponements: bool = False
    guesses_progress: bool = False
    """No option of its own: `progress_resets_postponements` is on only because of a table."""

    def with_timeout(self, declaration: Mapping[str, Any]) -> dict[str, Any]:
        """Returns a handler's declaration with the timeout that applies to it, if any does."""
        filled = dict(declaration)
        if filled.get("timeout") == NO_TIMEOUT:
            del filled["timeout"]
        elif self.timeout != NO_TIMEOUT:
            filled.setdefault("timeout", f"{milliseconds(self.timeout, 'timeout')}ms")
        return filled


TABLES = {
    "0.8": Defaults(
        strict=True,
        timeout="10m",
        inherit_concurrency_key=True,
        inherit_retry=True,
        fresh_idempotency_keys=True,
        strict_signal_keys=True,
    ),
    "0.9": Defaults(
        strict=True,
        timeout="10m",
        steps_restart_timeout=True,
        reserve_step_keywords=True,
        exit_when_refused=True,
        on_commit="all",
        inherit_concurrency_key=True,
        inherit_retry=True,
        fresh_idempotency_keys=True,
        strict_signal_keys=True,
        progress_resets_postponements=True,
    ),
    "0.10": Defaults(
        strict=True,
        timeout="10m",
        steps_restart_timeout=True,
        exit_when_refused=True,
        on_commit="all",
        inherit_concurrency_key=True,
        inherit_retry=True,
        fresh_idempotency_keys=True,
        strict_signal_keys=True,
    ),
}
NO_DEFAULTS = Defaults()


def default_timeout_advice(steps_restart_it: bool) -> str:
    """Follows the message of a timeout that is the default one."""
    advice = (
        ". That is the default `timeout` here (docs/new-project.md):"
        ' give the handler a longer one, or "none"'
    )
    restart = ". With `steps_restart_timeout`, each stored step would restart it"
    steps = (
        ". Or make each part of the work a step: a step's result restarts this timeout, but a"
        " checkpoint or a cursor doesn't"
    )
    return advice + (steps if steps_restart_it else restart)


def defaults_of(name: str | None, **explicit: Any) -> Defaults:
    """Returns the table `name`, overridden by the options that aren't `None`."""
    if name not in (None, *TABLES):
        names = " or ".join(f'"{one}"' for one in TABLES)
        raise ValueError(f"defaults must be the text {names}, not {name!r}{number_hint(name)}")
    given = {option: value for option, value in explicit.items() if value is not None}
    options = replace(NO_DEFAULTS if name is None else TABLES[name], **given)
    if options.progress_resets_postponements and "progress_resets_postponements" not in given:
        options = replace(options, guesses_progress=True)
    if options.timeout != NO_TIMEOUT and milliseconds(options.timeout, "timeout") <= 0:
        raise ValueError(f'timeout must be above zero, or "none", not {options.timeout}')
    return options

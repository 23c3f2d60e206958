"""The functions that are called around an attempt and after it. `hooks_of` collects them."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import Any

_Methods = Sequence[Callable[..., Any]]


@dataclass(frozen=True)
class Hooks:
    """The methods that a list of middleware overrides, in its order."""

    around: _Methods = ()
    on_completed: _Methods = ()
    on_retry: _Methods = ()
    on_failed: _Methods = ()
    _before_failure_log: _Methods = ()
    on_process_start: _Methods = ()
    on_process_stop: _Methods = ()

    def plus(self, last: Hooks) -> Hooks:
        return Hooks(**{name: [*own, *getattr(last, name)] for name, own in vars(self).items()})


NO_HOOKS = Hooks()

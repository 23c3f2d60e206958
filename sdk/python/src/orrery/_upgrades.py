"""Refuses the settings that ask for a behaviour which the library doesn't have."""

import difflib
import functools
import inspect
import os
from collections.abc import Callable

UPGRADE_PAGE = "docs/upgrades.md"
HELD_WORKFLOWS_PAGE = f"{UPGRADE_PAGE}#workflows-that-were-not-strict"
STRICT_RULE = f"True or be left out, because every handler is strict: see {HELD_WORKFLOWS_PAGE}"
LATE_RESULTS_RULE = (
    "True or be left out. Give a step whose late result must stay the option keep_late_result:"
    f" see {UPGRADE_PAGE}"
)


def refuse_compat_variable() -> None:
    if os.environ.get("ORRERY_COMPAT", "").strip():
        raise ValueError(
            "ORRERY_COMPAT is set, but Orrery no longer has the earlier behaviours that it"
            f" selected. Adapt your programs as {UPGRADE_PAGE} describes, and then remove the"
            " variable"
        )


def check_drop_late_results(drops: object) -> None:
    if drops not in (None, True):
        raise ValueError(f"drop_late_results must be {LATE_RESULTS_RULE}")


def check_strict(strict: object) -> None:
    if strict not in (None, True):
        raise ValueError(f"strict must be {STRICT_RULE}")


def refusing_unknown_keywords[**P, R](function: Callable[P, R]) -> Callable[P, R]:
    """Python's own `TypeError` wouldn't name the upgrade page."""
    name = function.__qualname__.removesuffix(".__init__")

    @functools.wraps(function)
    def checked(*args: P.args, **kwargs: P.kwargs) -> R:
        known = inspect.signature(function).parameters
        for unknown in kwargs.keys() - known:
            near = difflib.get_close_matches(unknown, known, 1, cutoff=0.8)
            hint = f" Did you mean {near[0]!r}?" if near else ""
            raise TypeError(
                f"{name} has no argument {unknown!r}.{hint} After an upgrade, see {UPGRADE_PAGE}"
            )
        return function(*args, **kwargs)

    return checked

"""Refuses the settings that ask for a behaviour which the library doesn't have."""

import os

UPGRADE_PAGE = "docs/upgrades.md"
HELD_WORKFLOWS_PAGE = f"{UPGRADE_PAGE}#workflows-that-were-not-strict"
STRICT_RULE = f"True or be left out, because every handler is strict: see {HELD_WORKFLOWS_PAGE}"


def refuse_compat_variable() -> None:
    if os.environ.get("ORRERY_COMPAT", "").strip():
        raise ValueError(
            "ORRERY_COMPAT is set, but Orrery no longer has the earlier behaviours that it"
            f" selected. Adapt your programs as {UPGRADE_PAGE} describes, and then remove the"
            " variable"
        )


def check_strict(strict: object) -> None:
    if strict not in (None, True):
        raise ValueError(f"strict must be {STRICT_RULE}")

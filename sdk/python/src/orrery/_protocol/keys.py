"""The key of a step or wait, which is stored as a part of its name."""

import re
from typing import TypeAlias
from uuid import UUID

from .checks import chars

Key: TypeAlias = str | int | UUID
"""Tells the uses of one name apart, such as an item's id."""

NAME_MAX = 200
BACKOFF_SUFFIX = " (retry)"
"""After a step's name, it names the sleep between two tries."""
PATCH_MARKER = "patched"
"""The name of the steps that `ctx.patched` stores."""
SUBMITTED_MARKER = "submitted before checkpoint"
"""The name of those in which releases up to 0.10.0 stored calls of `ctx.submit`."""
_WITH_KEY = re.compile(r"(.*?) \[key (.*)\]", re.DOTALL)


def key_text(key: object) -> str:
    """Raises `ValueError` for a wrong key."""
    if isinstance(key, bool) or not isinstance(key, Key) or key == "":
        raise ValueError(f"key must be text that isn't empty, an int or a UUID, not {key!r}")
    # How the member of an enum is formatted depends on Python's version.
    return (
        str.__str__(key) if isinstance(key, str) else str(int(key) if isinstance(key, int) else key)
    )


def stored_name(name: str, key: object) -> str:
    """Raises `ValueError` for a wrong key."""
    if key is None:
        return name
    whole = "".join([name, " [key ", key_text(key), "]"])
    if (size := chars(whole)) > NAME_MAX:
        raise ValueError(f"its name and key are stored as {size} characters, but {NAME_MAX} fit")
    return whole


def key_of(stored: str) -> str | None:
    return match[2] if (match := _WITH_KEY.fullmatch(stored)) else None


def without_key(stored: str) -> str:
    return match[1] if (match := _WITH_KEY.fullmatch(stored)) else stored


def is_marker(step: str) -> bool:
    """Whether the library has stored this step for itself. It stands for no work."""
    return step.startswith((f"{PATCH_MARKER} [key ", f"{SUBMITTED_MARKER} [key "))


def change_of(kind: str, stored: str) -> str:
    """What an operator accepts, for all uses of a name and whatever their keys."""
    return f"{kind}:{without_key(stored)}"


def title_of(kind: str, stored: str) -> str:
    """For messages."""
    return f'the {"fan-out" if kind == "each" else kind} "{stored}"'


def keyless_mark_of(wait_id: str) -> str:
    """What a report's `awaited` has beside the id of a wait with `keyless_signals`."""
    return f"keyless:{wait_id}"

"""Guesses by its name whether the step after a caught error was for the next item of a loop.

A replay may skip such an item because it is done, and has then taken no other way.
"""

import re
from collections.abc import Iterable

from ..._protocol.keys import key_of


def is_next_item(failed: str, following: str, earlier: Iterable[str]) -> bool:
    """True for `send 2` after `send 1`, and for `render 2` after `render 1` and `send 1`.

    `earlier` has the names up to `failed` that are of the same kind as `following`.
    """
    if key_of(failed) is not None or key_of(following) is not None:
        return False
    work, item = _first_word(following), _last_word(failed)
    return any(_first_word(name) == work and _last_word(name) == item for name in earlier)


def _first_word(name: str) -> str:
    return re.split(r"[\W\d_]", name)[0]


def _last_word(name: str) -> str:
    return re.split(r"[\W_]", name)[-1]

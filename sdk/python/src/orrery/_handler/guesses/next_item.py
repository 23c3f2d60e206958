"""Guesses whether the step after a caught error was for the next item of a loop without keys.

A replay may skip such an item because it is done, and has then taken no other way.
"""

import re

from ..._protocol.keys import key_of

_IDS = re.compile(r"[0-9a-f-]{32,}|[0-9]+")


def is_next_item(failed: str, following: str, has_skipped: bool, is_replaced: bool) -> bool:
    """Takes the names of both steps.

    `has_skipped`: the replay has passed over a step before the error. `is_replaced`: it is about to
    do new work, and has reached nothing that was stored after `following`.
    """
    if key_of(failed) is not None or key_of(following) is not None:
        return False
    if has_skipped or _IDS.sub("", failed) == _IDS.sub("", following):
        return True
    # `send bob` after `send ann`, but also `order.cancel` after `order.charge`.
    return _first_word(failed) == _first_word(following) and not is_replaced


def _first_word(name: str) -> str:
    return re.split(r"[\W\d_]", name)[0]

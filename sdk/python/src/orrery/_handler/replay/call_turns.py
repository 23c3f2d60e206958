"""Gives each call without a key the stored turn that has its own payload.

So calls of one name may come in another order, as they do from `asyncio.as_completed`.
"""

from __future__ import annotations

import itertools
from collections.abc import Iterable, Mapping
from typing import Any

from ..._protocol.checks import Check, PayloadCheck
from .warnings import Warn


class CallTurns:
    """Those of one name. Not thread-safe: the host's lock guards it."""

    def __init__(self, name: str, stored: Iterable[Mapping[str, Any]], warn: Warn) -> None:
        ids = ((one["id"].split(":", 2), one) for one in stored if one["id"])
        turns = {int(turn): one for (kind, turn, its), one in ids if (kind, its) == ("call", name)}
        self._unclaimed = dict(sorted(turns.items()))
        self._claimed: set[int] = set()
        self._lowest = 1
        self._name = name
        self._warn = warn
        self._has_other_payload = False

    def take(self, check: Check, payload: PayloadCheck) -> int:
        turns = self._unclaimed.items()
        own = (turn for turn, one in turns if _is_own(one, check, payload))
        if (turn := next(own, None)) is None:
            free = (one for one in itertools.count(self._lowest) if one not in self._claimed)
            turn = self._lowest = next(free)
            stored = self._unclaimed.get(turn, {})
            if "payloadCheck" in stored and check.accepts(stored.get("check")):
                self._has_other_payload = True
        self._unclaimed.pop(turn, None)
        self._claimed.add(turn)
        if self._has_other_payload and len(self._claimed) + len(self._unclaimed) > 1:
            self._warn(
                f'the call "{self._name}" got the result of a call with another payload. If these'
                " are different items, give each call a key"
            )
        return turn


def _is_own(stored: Mapping[str, Any], check: Check, payload: PayloadCheck) -> bool:
    """The `check` of a call without a name is that of its payload. Older nodes stored no other."""
    if not check.accepts(stored.get("check")):
        return False
    is_known = check is not payload and "payloadCheck" in stored
    return not is_known or payload.accepts(stored["payloadCheck"])

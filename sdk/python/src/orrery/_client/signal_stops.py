"""Keeps a list's signals from overtaking an earlier one that its sender may want to repeat."""

from collections.abc import Mapping
from typing import Any, Final

BEHIND_STOP: Final = {
    "status": 503,
    "detail": "an earlier signal of its key was not accepted; send both again in their order",
}


class SignalStops:
    """The unique keys of one list that get no more of its signals."""

    def __init__(self) -> None:
        self._keys: set[str] = set()

    def holds_back(self, request: Mapping[str, Any]) -> bool:
        return "signal" in request and _key_of(request) in self._keys

    def note_refusal(self, request: Mapping[str, Any], status: int, doubtful: bool) -> None:
        """A signal that can never be accepted stops nothing."""
        if "signal" in request and (doubtful or status == 429 or status >= 500):
            self._keys.add(_key_of(request))


def _key_of(request: Mapping[str, Any]) -> str:
    return str(request.get("unique", {}).get("key"))

"""Which waits a signal is for, and the warnings when its key doesn't fit them."""

from __future__ import annotations

from typing import NamedTuple

from .._protocol.keys import key_of


class Signal(NamedTuple):
    name: str
    body: str
    at_ms: int
    key: str | None = None
    """Only the wait with this key takes it."""
    is_strict: bool = False
    """If it has no key, no wait with a key takes it."""

    def fits(self, wait: str) -> bool:
        """`wait` is the stored name of a wait for this signal."""
        return self.key == key_of(wait) or (self.key is None and not self.is_strict)

    def warning(self, waits: list[str]) -> str | None:
        """`waits` are the stored names of the job's present waits for this signal."""
        takers = [wait for wait in waits if self.fits(wait)]
        is_early = self.key is not None and any(key_of(wait) for wait in waits)
        if self.is_strict and waits and not takers and not is_early:
            key = "without a key" if self.key is None else f'with the key "{self.key}"'
            return (
                f'no wait takes the signal "{self.name}" {key} now, because the job waits for'
                f' "{waits[0]}", and with strict_signal_keys the keys must be equal. If it is meant'
                " for a present wait, send it again with that wait's key"
            )
        if self.key is None and any(key_of(wait) for wait in takers):
            return (
                f'a signal "{self.name}" names no key, so it may go to another item\'s wait. Send'
                " each signal with the key of its wait, and set strict_signal_keys"
            )
        return None

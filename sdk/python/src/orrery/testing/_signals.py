"""Which waits a signal is for, and the warning when its key doesn't fit them."""

from __future__ import annotations

from typing import NamedTuple

from .._protocol.keys import key_of


class Signal(NamedTuple):
    name: str
    body: str
    at_ms: int
    key: str | None = None
    """Only the wait with this key takes it."""

    def fits(self, wait: str, takes_keyless: bool) -> bool:
        """`wait` is the stored name of a wait for this signal."""
        return self.key == key_of(wait) or (self.key is None and takes_keyless)

    def warning(self, waits: list[str]) -> str | None:
        """`waits` are the stored names of the job's present waits for this signal. None fits."""
        is_early = self.key is not None and any(key_of(wait) for wait in waits)
        if waits and not is_early:
            key = "without a key" if self.key is None else f'with the key "{self.key}"'
            advice = ". If its senders use no keys, give the wait keyless_signals=True"
            return (
                f'no wait takes the signal "{self.name}" {key} now, because the job waits for'
                f' "{waits[0]}", and the keys must be equal. If it is meant'
                " for a present wait, send it again with that wait's key"
            ) + (advice if self.key is None else "")
        return None

"""Counts postponements for `max_postponements`, and knows which cooldowns let jobs through."""

from dataclasses import dataclass

Place = tuple[str, str | None]
"""The queue of a cooldown, and its key."""


@dataclass
class Postponements:
    """Those of one job, since it last got a new budget of attempts."""

    count: int = 0
    has_cooldown: bool = False
    """It has asked for one since its last progress."""
    passages_seen: int = 0
    """How many there had been when its previous attempt ended."""


class Passages:
    """Jobs that have got through after a cooldown: that is progress for other refused jobs."""

    def __init__(self) -> None:
        self.count = 0
        self._latest: dict[Place, int] = {}

    def note(self, queue: str, key: str | None) -> None:
        self.count += 1
        self._latest[queue, None] = self._latest[queue, key] = self.count

    def has_new(self, place: Place, postponements: Postponements) -> bool:
        return self._latest.get(place, 0) > postponements.passages_seen

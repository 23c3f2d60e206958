"""Counts postponements for `max_postponements`, and tells which ones follow progress."""

from dataclasses import dataclass
from typing import Literal

Place = tuple[str, str | None]
"""The queue of a cooldown, and its key."""

Progress = Literal["none", "checkpoint", "work"]
"""`checkpoint`: an attempt has stored a checkpoint or two, and no step's result."""

COUNTING_CHECKPOINTS_MAX = 2
"""A job that only counts its refusals may store one before its call, and another after it."""

REMEDIES: dict[Progress, str] = {
    "none": "Remove the cause, and retry the job",
    "checkpoint": (
        "A new checkpoint doesn't reset the count. If the job may go on, raise the limit, and"
        " retry it"
    ),
    "work": (
        "Its work was making progress, which doesn't reset the count. If the job may go on, raise"
        " the limit, and retry it. If your jobs store steps and checkpoints only when they get"
        " further, and not when they are refused, progress_resets_postponements can spare such jobs"
    ),
}


def passed_limit_line(limit: float) -> str:
    """For the log of a job that has just passed its limit, and goes on because of checkpoints."""
    return (
        f"the job has been postponed {limit + 1} times, which is more than maxPostponements"
        f" ({limit}) allows. It goes on because progress_resets_postponements takes its"
        " checkpoints for progress. If the limit is to hold, turn that option off. If progress is"
        " to reset the count, do the work in steps, because a checkpoint may only count refusals"
    )


@dataclass
class Postponements:
    """Those of one job, since it last got a new budget of attempts."""

    count: int = 0
    forgiven: int = 0
    """Those that doubtful progress has taken off the count. They only decide a warning."""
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

"""The tries of steps that have begun and aren't stored, and the report `begun` that lists them.

That report causes no request. It goes with the attempt's next reports, or with a heartbeat.
"""

from __future__ import annotations

import time
from collections.abc import Iterable
from typing import Any, NamedTuple

_LISTED_MAX = 100
_ERROR_CHARS_MAX = 200


class StepTry(NamedTuple):
    """Its times are those of `time.monotonic`, which all processes of a machine share."""

    name: str
    turn: int
    number: int
    began_at: float
    ended_at: float | None = None
    error: dict[str, str] | None = None
    order: dict[str, Any] | None = None

    def failed_with(self, name: str, message: str) -> StepTry:
        error = {"name": name[:_ERROR_CHARS_MAX], "message": message[:_ERROR_CHARS_MAX]}
        return self._replace(error=error)

    def times(self) -> dict[str, int]:
        """As of now, because the node's clock may differ."""
        now = time.monotonic()
        if self.ended_at is None:
            return {"runMs": _ms(now - self.began_at)}
        return {"runMs": _ms(self.ended_at - self.began_at), "agoMs": _ms(now - self.ended_at)}


class StepStarts:
    """An attempt's list. Not thread-safe: the host's lock guards it."""

    def __init__(self) -> None:
        self._tries: dict[tuple[str, int], StepTry] = {}
        self._reported: list[StepTry] = []
        self._in_heartbeat: list[StepTry] = []

    def note(self, one: StepTry) -> None:
        self._tries[one.name, one.turn] = one

    def forget(self, one: StepTry) -> None:
        """It is about to be stored."""
        if self._tries.get((one.name, one.turn)) is one:
            del self._tries[one.name, one.turn]

    def replace(self, tries: Iterable[StepTry]) -> None:
        """With the list of the child process that runs the attempt."""
        self._tries = {(one.name, one.turn): one for one in tries}

    def take_for_reports(self) -> list[StepTry] | None:
        """The list, unless the node has it. That a try has left it is no news."""
        if (tries := self._unless_in(self._reported)) is not None:
            self._reported = self._in_heartbeat = tries
        return tries

    def take_for_heartbeat(self) -> list[StepTry] | None:
        """Likewise. The next reports repeat it, because they may overtake the heartbeat."""
        if (tries := self._unless_in(self._in_heartbeat)) is not None:
            self._in_heartbeat = tries
        return tries

    def _unless_in(self, known: list[StepTry]) -> list[StepTry] | None:
        if not self._tries:
            return None
        running_first = sorted(self._tries.values(), key=lambda one: one.ended_at is not None)
        tries = sorted(running_first[:_LISTED_MAX], key=lambda one: one.began_at)
        return None if all(one in known for one in tries) else tries


def begun_report(tries: Iterable[StepTry]) -> dict[str, Any]:
    steps = [
        {"name": one.name, "turn": one.turn, "try": one.number, **one.times()}
        | ({"error": one.error} if one.error else {})
        | (one.order or {})
        for one in tries
    ]
    return {"kind": "begun", "steps": steps}


def _ms(seconds: float) -> int:
    return max(0, round(seconds * 1000))

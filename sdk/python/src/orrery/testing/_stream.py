"""A job's stream as the test node keeps it."""

from __future__ import annotations

import json
from collections.abc import Iterable, Mapping
from typing import Any, NamedTuple

from .._tasks.job_rules import Refusal

_BYTES_MAX = 8 * 1024 * 1024


class Entry(NamedTuple):
    step: str | None
    value: str | None
    """The JSON of a chunk. Without it, the step's chunks are discarded, or those of all steps."""

    @property
    def data(self) -> str:
        value = "" if self.value is None else f',"value":{self.value}'
        return f'{{"step":{json.dumps(self.step)}{value}}}'


class Stream:
    def __init__(self) -> None:
        self.entries: list[Entry] = []
        self.bytes = 0
        """Those of its present run."""
        self._unstored: dict[str, None] = {}
        """The steps whose tries have emitted, and are neither stored nor discarded."""

    def add(self, entries: Iterable[Mapping[str, Any]]) -> None:
        new = [Entry(_step_of(one), one.get("value")) for one in entries]
        size = sum(len(f"{one.step}{one.value or ''}".encode(errors="replace")) for one in new)
        if self.bytes + size > _BYTES_MAX:
            raise Refusal(413, "a job's stream can have 8 MiB, with its discarded chunks")
        self.entries += new
        self.bytes += size
        for step, value in new:
            assert step is not None
            if value is None:
                self._unstored.pop(step, None)
            else:
                self._unstored[step] = None

    def keep(self, report: Mapping[str, Any]) -> None:
        """The step's result is stored."""
        if "emitted" in report:
            del self._unstored[_step_of(report)]

    def end_attempt(self) -> None:
        self.entries += (Entry(step, None) for step in self._unstored)
        self._unstored.clear()

    def begin_again(self) -> None:
        if self.bytes:
            self.entries.append(Entry(None, None))
            self.bytes = 0


def _step_of(use: Mapping[str, Any]) -> str:
    return str(use["name"]) + ("" if use["turn"] == 1 else f" [turn {use['turn']}]")

"""What the processes of one installation have done, in the order in which they did it."""

import json
import os
import threading
import time
from pathlib import Path
from typing import Any, NamedTuple


class Entry(NamedTuple):
    kind: str
    subject: str
    """A worker, a queue, a gate or a run. `early-7/2` is the second retry of the call `early-7`."""
    runner: str
    """The process and thread that wrote it."""
    time: float
    details: dict[str, Any]


class Ledger:
    def __init__(self, path: Path) -> None:
        self._path = path
        self._entries: list[Entry] = []
        self._read_bytes = 0
        path.touch()

    def note(self, kind: str, subject: str = "", **details: object) -> None:
        runner = f"{os.getpid()}/{threading.get_ident()}"
        with self._path.open("a") as file:
            file.write(json.dumps([kind, subject, runner, time.time(), details]) + "\n")

    def entries(self, *kinds: str) -> list[Entry]:
        """Those of these kinds, or all."""
        with self._path.open("rb") as file:
            file.seek(self._read_bytes)
            *lines, _unfinished = file.read().split(b"\n")
        self._read_bytes += sum(len(line) + 1 for line in lines)
        self._entries += [Entry(*json.loads(line)) for line in lines]
        return [one for one in self._entries if not kinds or one.kind in kinds]

    def subjects(self, *kinds: str) -> list[str]:
        return [one.subject for one in self.entries(*kinds)]

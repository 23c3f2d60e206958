"""Keeps the calls of `ctx.submit` that a checkpoint may skip, and guesses which of them come again.

They are stored as a step of their own, which the checkpoint's note names. A later call that looks
the same takes the number of the kept one, so the node makes one job of both. Any other call takes a
number that no kept one has.
"""

from __future__ import annotations

import json
from collections.abc import Collection, Iterable, Mapping
from concurrent.futures import Future
from dataclasses import dataclass
from typing import Any, NamedTuple

from ..._compat import behaves_as
from ..._protocol.keys import SUBMITTED_MARKER, key_of, stored_name, without_key
from ..._protocol.outbox import Verdict
from ..._protocol.trace_context import untraced
from ..step_history import Step
from .warnings import SUBMISSION_NOT_KEPT, Warn, submission_after_resuming

Call = dict[str, Any]


class _Look(NamedTuple):
    job: str
    has_key: bool
    text: str


@dataclass
class _Kept:
    call: Call
    look: _Look
    batch: int
    has_come_again: bool = False


class KeptSubmissions:
    """Not thread-safe: the session's lock guards it."""

    def __init__(
        self, steps: Iterable[Mapping[str, Any]], batches: Collection[int] | None, warn: Warn
    ) -> None:
        """`batches`: the keys of the steps that belong to the checkpoint, or `None` for all."""
        self.batches: list[int] = []
        """For the note of the next checkpoint."""
        self._warn = warn
        self._kept: list[_Kept] = []
        # The calls that no step has stored: those since the latest checkpoint, and those before.
        self._recent: list[tuple[Call, Future[Verdict]]] = []
        self._passed: list[tuple[Call, Future[Verdict]]] = []
        self._leading: set[str] | None = None
        """The jobs before its first checkpoint: their loop submits first, as it should."""
        self._last_batch = 0
        for step in steps:
            if without_key(step["name"]) == SUBMITTED_MARKER and (key := key_of(step["name"])):
                batch = int(key)
                self._last_batch = max(self._last_batch, batch)
                if counts := batches is None or batch in batches:
                    self.batches.append(batch)
                # A step that has completed since won't make its calls again.
                calls = [call for call in step.get("submitted", ()) if counts or "step" in call]
                self._kept += [_Kept(call, _look_of(call), batch) for call in calls]

    @property
    def calls(self) -> list[Call]:
        """What earlier attempts have submitted."""
        return [kept.call for kept in self._kept]

    @property
    def has_late_call(self) -> bool:
        """Whether a call that no step has stored seems to belong to the checkpoint before it."""
        return any(_look_of(call).job not in (self._leading or ()) for call, _ in self._recent)

    def has_place(self, place: Call) -> bool:
        """Whether a kept call has this `number` or `step`."""
        return any(place.items() <= kept.call.items() for kept in self._kept)

    def repeated_by(self, call: Call) -> Call | None:
        """The kept call to send in its place, if any."""
        if not self._kept:
            return None
        look = _look_of(call)
        if not look.has_key and any(kept.look.job == look.job for kept in self._kept):
            self._warn(submission_after_resuming(look.job))
        alike = [kept for kept in self._kept if kept.look.text == look.text]
        is_of_each_round = len({kept.batch for kept in alike}) > 1
        same = next((kept for kept in alike if not kept.has_come_again), None)
        if same is None or is_of_each_round:
            return None
        same.has_come_again = True
        return {field: value for field, value in same.call.items() if field != "restored"}

    def note_sent(self, call: Call, verdict: Future[Verdict]) -> None:
        """The handler has made a call that a checkpoint may skip."""
        self._recent.append((call, verdict))

    def note_checkpoint(self) -> None:
        if self._leading is None:
            self._leading = {_look_of(call).job for call, _ in self._recent}
        if self._recent and behaves_as("0.4"):
            self._warn(SUBMISSION_NOT_KEPT)
        else:
            self._passed += self._recent
        self._recent = []

    def forget(self, calls: list[Call]) -> None:
        """These were stored with their step, or taken back."""
        self._recent = [sent for sent in self._recent if sent[0] not in calls]

    def next_batch(self) -> Step | None:
        """The step to store before a checkpoint, if there are new calls."""
        sent, self._passed = self._passed, []
        if not sent:
            return None
        self._last_batch += 1
        self.batches.append(self._last_batch)
        step = Step(stored_name(SUBMITTED_MARKER, self._last_batch), 1, None)
        step.calls, step.verdicts = [call for call, _ in sent], [verdict for _, verdict in sent]
        return step


def _look_of(call: Call) -> _Look:
    request = untraced(json.loads(call["request"]))
    request.pop("metadata", None)
    job, key = request["name"], request.get("key", request.get("id"))
    identity = [request, call["payload"]] if key is None else key
    return _Look(job, key is not None, json.dumps(identity))

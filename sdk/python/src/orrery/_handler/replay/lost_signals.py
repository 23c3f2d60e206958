"""Notices a signal that goes to a `wait_for` which has lost a race, but was never cancelled."""

from __future__ import annotations

import asyncio
import contextlib

from ..step_history import Wait
from .attempt_state import AttemptState


class LostSignals:
    """Follows the handler's outer steps and waits. Not thread-safe: the host's lock guards it."""

    def __init__(self, attempt: AttemptState) -> None:
        self._attempt = attempt
        self._moves = 0
        """How often the handler has gone on from a result to another step or wait."""
        self._has_result = False
        self._pending: dict[Wait, tuple[str, int]] = {}
        """The waits for signals, each with its signal and the moves before it."""
        self._unanswered: tuple[Wait, str] | None = None
        """A wait that the handler may have left behind, and the signal that it has just got."""
        self._lost: set[str] = set()
        self._lost_by_key: dict[str, None] = {}
        """The names of those that were sent to the job's unique key."""
        self._forgotten: list[tuple[str, list[object]]] = []
        """Such signals, each with the forgotten tasks that got it and have begun nothing since."""

    def note_use(self, wait: Wait | None = None, signal: str | None = None) -> None:
        self._moves += self._has_result
        self._has_result, self._unanswered = False, None
        if self._forgotten:
            with contextlib.suppress(RuntimeError):  # A thread has no task.
                task = asyncio.current_task()
                self._forgotten = [one for one in self._forgotten if task not in one[1]]
        if wait is not None and signal is not None:
            self._pending[wait] = signal, self._moves
            if signal in self._lost:
                self._explain(signal)

    def note_result(self, wait: Wait | None = None) -> None:
        self.note_rest()
        self._has_result = True
        if wait in self._pending:
            signal, moves = self._pending.pop(wait)
            if moves < self._moves and "result" in (wait.outcome or {}):
                self._unanswered = wait, signal

    def note_forgotten(self, signal: str, tasks: list[object]) -> None:
        """These tasks, which the handler isn't awaiting, get a signal of the job's unique key."""
        self._forgotten.append((signal, tasks))

    def note_rest(self) -> None:
        """The handler has reacted to its last result as far as it will."""
        if self._unanswered is not None:
            (taker, signal), self._unanswered = self._unanswered, None
            self._lost.add(signal)
            if "byKey" in (taker.outcome or {}):
                self._lost_by_key[signal] = None
            others = (wait for wait, (its, _) in self._pending.items() if its == signal)
            if taker.key is None and any(one.is_awaited and one.key is None for one in others):
                self._explain(signal)

    def note_end(self) -> None:
        """asyncio doesn't tell whether a task's result was read, so these can't be handed back."""
        for signal in [*self._lost_by_key, *(name for name, _ in self._forgotten)]:
            self._attempt.explain_once(
                f'the signal "{signal}" of the job\'s unique key went to a wait_for in a task. If'
                " the handler never read that task's result, the signal is lost: no later run or"
                " job gets it. Cancel the tasks that lose a race"
            )

    def _explain(self, signal: str) -> None:
        self._lost.discard(signal)
        if not self._attempt.is_replaying:
            self._attempt.explain_once(
                f'the signal "{signal}" went to an earlier wait_for, and the handler did nothing'
                " with it. If that wait has lost a race, cancel its task, or use its timeout"
            )

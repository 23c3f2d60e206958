"""What `ctx.patched` answers, and the markers by which later attempts get the same answer.

The rules are in spec/worker-protocol-workflows.md.
"""

from __future__ import annotations

import math
from collections.abc import Iterable, Mapping
from typing import Any, Protocol

from ..._protocol.keys import PATCH_MARKER, key_of
from ..step_history import Step, StepHistory
from .attempt_state import AttemptState
from .guard import ReplayGuard
from .rules import broken_by_patch
from .step_runs import StepRuns
from .waits import Waits

_LOGGED_MAX = 3
_KEY_HAS_CHANGED = (
    "If another step replaces it, the idempotency key has changed: check that the earlier try had"
    " no effect"
)


class _Attempt(AttemptState, Protocol):
    @property
    def waits(self) -> Waits: ...


class Patches:
    """Not thread-safe: the host's lock guards it."""

    def __init__(
        self, attempt: _Attempt, history: StepHistory, guard: ReplayGuard, runs: StepRuns
    ) -> None:
        self._attempt = attempt
        self._history = history
        self._guard = guard
        self._runs = runs
        self._markers: dict[str, Mapping[str, Any]] = {
            name: line
            for (name, _), line in history.last_tries.items()
            if name.startswith(f"{PATCH_MARKER} [key ")
        }
        """The highest try of each, as earlier attempts have stored it."""
        self._tries: dict[str, int] = {name: line["try"] for name, line in self._markers.items()}
        self._voided: set[str] = set()
        self._answers: dict[str, bool] = {}

    def answer(self, name: str, patch_id: str) -> bool:
        if name not in self._answers:
            self._attempt.enforce(broken_by_patch(self._attempt, patch_id), None)
            self._answers[name] = self._decide(name, patch_id)
        return self._answers[name]

    def passed_over(self) -> list[str]:
        """The markers that the handler would leave behind with new work, as older code does."""
        if self._attempt.is_trial:
            return []
        return [
            name
            for name, line in self._markers.items()
            if line["result"] == "true" and name not in self._answers and name not in self._voided
            if not self._guard.requires_any_after(line["position"])
        ]

    def void_passed_over(self) -> bool:
        """Call it before new work. Returns whether that must wait for a report."""
        names = self.passed_over()
        self._voided.update(names)
        for name in names:
            self._store(name, "false")
        return bool(names)

    def explain_replaced_steps(self) -> None:
        """The handler returns, and has run a new step."""
        if not self._tries:
            begun = (use for use in self._begun() if key_of(use[0]) is None)
            what = "had begun in an earlier attempt, but the handler no longer comes to it"
            self._explain(begun, what)

    def _decide(self, name: str, patch_id: str) -> bool:
        marker = self._markers.get(name)
        if marker is not None and marker["result"] == "true":
            if name in self._voided:
                self._store(name, "true")
            return True
        if self._has_passed(math.inf if marker is None else marker["position"]):
            return False
        self._store(name, "true")
        again = [(step, turn) for step, turn, _ in self._history.again if step not in self._tries]
        what = f'had begun before ctx.patched("{patch_id}") became true for this job'
        self._explain([*self._begun(), *again], what)
        return True

    def _has_passed(self, voided_at: float) -> bool:
        """Whether the job has stored progress beyond the handler's place."""
        attempt, history = self._attempt, self._history
        cursors = attempt.data.get("waits", {}).get("cursors", ())
        with_cursor = ((one["name"], one["turn"]) for one in cursors if one["value"] != "null")
        tries = () if self._runs.has_run_in_parts else history.tries
        later = (line for line in tries if line["position"] > attempt.replayed_position)
        inner = ((line["name"], line["turn"]) for line in later if line.get("nested"))
        return (
            self._guard.has_entry_ahead(voided_at)
            or not all(map(history.is_behind, (*with_cursor, *inner)))
            or attempt.checkpoints.lies_ahead_of(attempt.replayed_position)
        )

    def _begun(self) -> list[tuple[str, int]]:
        """The steps of earlier attempts of which no try is stored."""
        uses = ((one["name"], one["turn"]) for one in self._attempt.data.get("begun", ()))
        return [use for use in uses if use not in self._history.last_tries]

    def _explain(self, uses: Iterable[tuple[str, int]], what: str) -> None:
        names = dict.fromkeys(use[0] for use in uses if not self._history.is_behind(use))
        for name in list(names)[:_LOGGED_MAX]:
            self._attempt.explain(f'the step "{name}" {what}. {_KEY_HAS_CHANGED}')

    def _store(self, name: str, result: str) -> None:
        if self._attempt.leaving is None:
            self._tries[name] = self._tries.get(name, 0) + 1
            marker, waits = Step(name, 1, None, try_number=self._tries[name]), self._attempt.waits
            waits.require(waits.store_step(marker, marker.report(result)))

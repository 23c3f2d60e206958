"""What the handler had received when it called a step or wait. A rerun decides by it what stays."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ..step_history import Step, StepHistory


class Order:
    """Not thread-safe: the host's lock guards it."""

    def __init__(self, data: Mapping[str, Any]) -> None:
        self._after = ""
        self._rank = (-0.5, 0)
        self._errors: dict[Step, int] = {}
        """New errors may share a position, and are then stored in this order."""
        waits = data.get("waits", {})
        if data.get("checkpoint", "null") != "null" or waits.get("cursors"):
            # These may be built on any stored result, and let the handler skip it.
            ended = waits.get("ended", ())
            for line in StepHistory(data.get("steps", ()), ended).tries[-1:]:
                self.note(f"step:{line['turn']}:{line['name']}", line["position"])
            for outcome in (one for one in ended if one["id"]):
                self.note(outcome["id"], outcome["position"])

    def of_call(self, outer: Step | None = None) -> dict[str, Any]:
        """The fields for the reports of what the handler calls now."""
        if outer is None:
            return {"after": self._after}
        fields = {"after": self._after, "outer": [outer.name, outer.turn]}
        has_error = any(one.has_inner_error for one in outer.outwards())
        return {**fields, "afterError": True} if has_error else fields

    def note_error(self, step: Step) -> None:
        """A try has failed."""
        self._errors[step] = len(self._errors)
        for around in () if step.outer is None else step.outer.outwards():
            around.has_inner_error = True

    def note_step(self, step: Step) -> None:
        """The handler gets its result or error. That of an inner step is never stored."""
        if step.outer is None or step not in self._errors:
            self.note(f"step:{step.turn}:{step.name}", step.position, self._errors.get(step, 0))

    def note(self, use_id: str, position: float | None, error_number: int = 0) -> None:
        if position is not None and (position, error_number) >= self._rank:
            self._after, self._rank = use_id, (position, error_number)

"""An attempt's calls of `ctx.submit`, whose jobs are created when it completes."""

from __future__ import annotations

import json
from collections.abc import Mapping
from concurrent.futures import Future
from typing import Any, Protocol

from ..._errors import JobError
from ..._protocol.options import child_text, payload_for
from ..._protocol.outbox import Verdict
from ..._protocol.trace_context import untraced
from ..._upgrades import HELD_WORKFLOWS_PAGE
from ..._values.json_text import to_text
from ..step_history import Step, StepHistory, current_step, place_of
from .attempt_state import AttemptState
from .checkpoints import Checkpoints
from .guard import ReplayGuard
from .late_results import judge_saving
from .rules import broken_by_submission
from .stored_submissions import Call, name_of


class _Attempt(AttemptState, Protocol):
    @property
    def checkpoints(self) -> Checkpoints: ...
    @property
    def guard(self) -> ReplayGuard: ...


class SubmitCalls:
    """The host's lock guards it. Only `send` takes that itself."""

    def __init__(self, attempt: _Attempt) -> None:
        self.verdicts: list[Future[Verdict]] = []
        self._attempt = attempt
        self._stored = attempt.checkpoints.submissions
        self._calls: list[Call] = []
        self._new: list[Call] = []
        """Those of them that no earlier attempt has made."""
        self._outside_steps = 0

    def with_restored(self, history: StepHistory) -> list[Call]:
        """Its own and those that earlier attempts have stored, as they were first made."""
        ranks: dict[str, int] = {}
        for line in history.tries:
            for place in line.get("submitOrder") or map(place_of, line.get("submitted", ())):
                ranks.setdefault(json.dumps(place), len(ranks))
        calls = self._stored.calls + history.submitted + self._calls
        return sorted(calls, key=lambda call: ranks.get(json.dumps(place_of(call)), len(ranks)))

    def send(self, job: object, request: Mapping[str, Any], payload: object) -> Future[Verdict]:
        attempt, step = self._attempt, current_step.get()
        if step is not None:
            # The call is stored, and must survive a rollback. Its job inherits the trace instead.
            request = untraced(request)
        try:
            written = payload_for(job, payload, collect=request.get("collect"))
            call: Call = {
                "request": child_text(request),
                "payload": to_text(written, "the payload"),
            }
        except ValueError as error:
            self._refuse({"message": str(error)})
            raise
        with attempt.lock:
            attempt.enforce(broken_by_submission(attempt, step), step)
            if step is not None:
                judge_saving(attempt, step, "submits a job")
            call |= self._next_place(step)
            if self._stored.calls:
                self._place_beside_stored(call, step)
            verdict = attempt.ask({"kind": "submit", "call": call})
            self._calls.append(call)
            if not attempt.is_repeating:
                self._new.append(call)
            self.verdicts.append(verdict)
            if step is not None:
                step.calls.append(call)
                step.verdicts.append(verdict)
                if attempt.data.get("takesSubmitOrder"):
                    # If the step fails, the one around it stores its calls.
                    for one in step.outwards():
                        one.submit_order = [place_of(made) for made in self._calls]
        return verdict

    def take_back(self, calls: list[Call]) -> None:
        """Drops those of a step's try that another one follows."""
        self._calls = [call for call in self._calls if call not in calls]
        self._new = [call for call in self._new if call not in calls]

    def explain_delay(self) -> None:
        """The job is suspended, perhaps for something that a submitted job was meant to cause."""
        if self._new:
            name = name_of(self._new[0])
            self._attempt.explain(
                f'the job waits, but "{name}" from ctx.submit is only created when the job'
                " completes. To start it now, use ctx.call, with detached if you don't need its"
                " result"
            )

    def note_refusals(self) -> None:
        for verdict in self.verdicts:
            if verdict.done() and verdict.result()["verdict"] == "refused":
                self._refuse(verdict.result())

    def _place_beside_stored(self, call: Call, step: Step | None) -> None:
        """Only a call that repeats a stored one may keep that one's place."""
        attempt, stored = self._attempt, self._stored
        if not attempt.checkpoints.has_resumed and stored.take(call):
            return
        name = name_of(call)
        if stored.may_repeat(call) and not attempt.guard.is_accepted(change := f"submitted:{name}"):
            message = (
                f'ctx.submit("{name}") may repeat a job that was stored with the checkpoint, and'
                " that is created anyway. If it is the same job, skip the call when there is a"
                f" checkpoint. If it is another one, accept the change. See {HELD_WORKFLOWS_PAGE}"
            )
            attempt.enforce(message, step, change)
        while stored.is_in_place_of_one(call):
            call |= self._next_place(step)

    def _next_place(self, step: Step | None) -> Call:
        """What tells a call from the others, and gives its job an id."""
        if step is None:
            self._outside_steps += 1
            return {"number": self._outside_steps}
        step.own_calls += 1
        return {"step": [step.name, step.turn, step.own_calls]}

    def _refuse(self, verdict: Verdict) -> None:
        message, retryable = verdict["message"], verdict.get("retryable") is True
        self._attempt.refuse(JobError(message, name="SubmissionRefused", retryable=retryable))

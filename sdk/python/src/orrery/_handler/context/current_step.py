"""What a step's function gets from `ctx.current_step()`."""

from __future__ import annotations

import asyncio
import hashlib
from concurrent.futures import Future
from typing import Any

from ..._errors import StepRefusedError
from ..._protocol.checks import chars
from ..._protocol.outbox import Verdict
from ..._values.json_text import to_text
from ..._values.parsing import parse
from ..attempt import Attempt
from ..replay.late_results import judge_saving
from ..replay.rules import broken_by_saving
from ..step_history import Step, current_step

_CURSOR_CHARS_MAX = 4_096


class _BaseCurrentStep:
    def __init__(self, attempt: Attempt) -> None:
        if (step := current_step.get()) is None:
            raise StepRefusedError(
                "ctx.current_step was called outside of steps: call it in a step's function",
                retryable=False,
            )
        self._attempt = attempt
        self._step: Step = step

    @property
    def idempotency_key(self) -> str:
        """The same in every try of this step, and another for every other step."""
        data, name, turn = self._attempt.data, self._step.name, self._step.turn
        own = (
            one["idempotencyKey"]
            for one in data.get("stepKeys", ())
            if (one["name"], one["turn"]) == (name, turn)
        )
        parts = [next(own, data.get("otherStepsKey", data["idempotencyKey"])), str(turn), name]
        return hashlib.sha256("\n".join(parts).encode(errors="surrogatepass")).hexdigest()[:32]

    @property
    def cursor(self) -> Any:
        """What this step has saved last, in any try, as parsed JSON. At first it is `None`."""
        self._step.resumes = True
        return parse(self._step.cursor)

    @property
    def stopped(self) -> bool:
        """True once the step's `timeout` has passed, or the attempt was told to stop."""
        is_stopped = self._attempt.stop_report is not None or self._step.seconds_left <= 0
        if is_stopped:
            self._step.has_heard_stop = True
        return is_stopped

    def _send(self, value: object) -> tuple[str, Future[Verdict]]:
        self._attempt.enforce(broken_by_saving(self._step, "its cursor"), self._step)
        if (size := chars(text := to_text(value, "the cursor"))) > _CURSOR_CHARS_MAX:
            raise self._refusal(f"it has {size} characters, but {_CURSOR_CHARS_MAX} fit")
        judge_saving(self._attempt, self._step, "saves a cursor")
        return text, self._attempt.ask(self._step.cursor_report(text))

    def _note_saved(self, text: str, verdict: Verdict) -> None:
        if verdict["verdict"] == "refused":
            raise self._refusal(verdict["message"], verdict.get("retryable") is True)
        self._attempt.check(verdict)
        self._step.cursor = text

    def _refusal(self, why: str, retryable: bool = False) -> Exception:
        message = f'the cursor of the step "{self._step.name}" was not saved: {why}'
        return StepRefusedError(message, retryable=retryable)


class CurrentStep(_BaseCurrentStep):
    """The innermost running step of a `def` handler."""

    def save_cursor(self, value: object) -> None:
        """Stores how far the step has come. Its later tries find that in `cursor`."""
        text, sent = self._send(value)
        self._note_saved(text, sent.result())


class AsyncCurrentStep(_BaseCurrentStep):
    """The innermost running step of an `async def` handler."""

    async def save_cursor(self, value: object) -> None:
        """Stores how far the step has come. Its later tries find that in `cursor`."""
        text, sent = self._send(value)
        self._note_saved(text, await asyncio.wrap_future(sent))

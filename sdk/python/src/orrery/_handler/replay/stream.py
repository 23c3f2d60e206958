"""What `ctx.emit` adds to the job's stream, and which try of a step each chunk belongs to."""

from __future__ import annotations

from concurrent.futures import Future
from contextvars import ContextVar
from dataclasses import dataclass
from typing import Any

from ..._errors import StepRefusedError, UnsendableError
from ..._protocol.checks import chars
from ..._protocol.outbox import Verdict
from ..._protocol.stream_reports import Batch, StreamReports
from ..._values.json_text import to_text
from ..step_history import Step, current_step
from .attempt_state import AttemptState

_CHUNK_CHARS_MAX = 262_144


@dataclass(eq=False)
class TryOutput:
    """What one try of a step has emitted."""

    step: Step
    last: int = 0
    """The number of its last chunk."""
    batch: Batch | None = None
    """The one with that chunk, unless the try has none or was discarded."""
    has_returned: bool = False
    failure: BaseException | None = None
    refusal: Exception | None = None
    """It fails the try even if the step's function catches it."""


current_output: ContextVar[TryOutput] = ContextVar("orrery_output")
"""Set with `current_step`. Unlike that, it tells code that a failed try has left running."""


class Stream:
    """Its methods may be called from any thread."""

    def __init__(self, attempt: AttemptState) -> None:
        self._attempt = attempt
        self._reports: StreamReports | None = None
        self._refusal: Exception | None = None

    def emit(self, value: object) -> Future[Verdict] | None:
        """Returns what the caller should wait for, if the node is behind."""
        attempt = self._attempt
        attempt.raise_if_suspended()
        if (step := current_step.get()) is None:
            raise attempt.refuse(self._outside_of_steps())  # A thread's error may reach nobody.
        output = current_output.get()
        with attempt.lock:
            self._check(output)
        try:
            if (size := chars(text := to_text(value, "it"))) > _CHUNK_CHARS_MAX:
                raise UnsendableError(
                    f"it has {size} characters, but {_CHUNK_CHARS_MAX} fit. Emit it in parts"
                )
        except UnsendableError as error:
            message = f'the step "{step.name}" can\'t emit a chunk: {error}'
            output.refusal = StepRefusedError(message, retryable=False)
            raise output.refusal from None
        with attempt.lock:
            self._check(output)  # Another thread may have ended the try meanwhile.
            if self._reports is None:
                self._reports = StreamReports(attempt.lock, attempt.send, self._break)
            output.batch = self._reports.add({"name": step.name, "turn": step.turn, "value": text})
            output.last = self._reports.count
            step.has_own_chunks = True
            for one in step.outwards():
                one.has_chunks = True
            # A late result may still count, so it must have this chunk. And a step with undo may
            # finish after a stop, so that its effect can be undone.
            if step.seconds_left <= 0 or all(one.undo is None for one in step.outwards()):
                attempt.raise_if_stopped()
            return self._reports.obstacle

    def refusal_of(self, output: TryOutput) -> Exception | None:
        """The error with which the try fails, whatever its function does."""
        has_unstored = self._reports is not None and output.last > self._reports.stored
        return output.refusal or (self._refusal if has_unstored else None)

    def flush(self, output: TryOutput) -> tuple[list[Future[Verdict]], dict[str, Any]]:
        """What the try's result must wait for, and the further fields of its report."""
        with self._attempt.lock:
            output.has_returned = True
            if self._reports is None or output.batch is None:
                return [], {}
            return [self._reports.hurry(output.batch)], {"emitted": output.last}

    def note_failure(self, output: TryOutput, error: BaseException) -> None:
        """A try whose result is being stored keeps its chunks, even if its task is cancelled."""
        with self._attempt.lock:
            if not output.has_returned:
                output.failure = error
                self._discard(output)

    def note_unstored(self, output: TryOutput, verdict: Verdict) -> None:
        """The node hasn't stored the try's result. The caller holds the lock."""
        if output.last and verdict.get("retryable") is True and self._refusal is None:
            self._break(verdict)  # Its store has lost chunks, so another attempt must emit them.
            output.refusal = self._refusal
        self._discard(output)

    def _discard(self, output: TryOutput) -> None:
        if self._reports is not None and output.batch is not None:
            output.batch = None
            self._reports.add({"name": output.step.name, "turn": output.step.turn, "discard": True})

    def _check(self, output: TryOutput) -> None:
        attempt, step = self._attempt, output.step
        if (error := output.failure or output.refusal or self._refusal) is not None:
            raise error
        if output.has_returned:
            raise StepRefusedError(
                f'ctx.emit was called after the step "{step.name}" had returned: let the step wait'
                " for the threads and tasks that emit",
                retryable=False,
            )
        attempt.enforce(None, step)

    def _break(self, verdict: Verdict) -> None:
        message = f"the stream was refused: {verdict['message']}"
        error = StepRefusedError(message, retryable=verdict.get("retryable") is True)
        self._refusal = self._attempt.refuse(error)

    def _outside_of_steps(self) -> Exception:
        awaits = "await " if self._attempt.handler.is_async else ""
        message = (
            "ctx.emit must be called inside a step, so that the text of a failed try can be taken"
            f' back: {awaits}ctx.step("answer", lambda: ctx.emit(value)). If a step starts a thread'
            " that emits, run the thread's function with contextvars.copy_context().run"
        )
        return StepRefusedError(message, retryable=False)

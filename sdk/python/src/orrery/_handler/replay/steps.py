"""An attempt's steps: their tries, what is stored of them, and their errors.

Nothing here blocks, so both kinds of handlers share it. A context encloses a step in `use`, and
each try of it in `running`.
"""

from __future__ import annotations

import asyncio
import math
import time
from collections.abc import Callable, Iterator
from concurrent.futures import Future
from contextlib import contextmanager, suppress
from typing import Any, Protocol

from ..._errors import ReportRefusedError, StepRefusedError, Stopped, UnsendableError
from ..._protocol.failure import OVERRUN, failure_report
from ..._protocol.keys import PATCH_MARKER, key_of, stored_name
from ..._protocol.outbox import Verdict, after, pending_verdict
from ..._values.json_text import to_text
from ..._values.parsing import parse
from ..step_history import Step, StepHistory, Wait, current_step
from ..step_options import (
    RetryPolicy,
    StepWith,
    UndoCall,
    check_keep_late_result,
    doubtful_keyword,
    name_and_options,
    timeout_seconds,
)
from .attempt_state import AttemptState
from .error_copies import copy_of_step_error, is_cancellation, step_error_report
from .guard import Entry, ReplayGuard, entry_of
from .late_results import line_of_dropped, note_step_error
from .patches import Patches
from .rules import broken_by_use
from .running_steps import RunningSteps
from .step_errors import StepErrors
from .step_runs import StepRuns
from .stream import Stream, TryOutput, current_output
from .submit_calls import SubmitCalls
from .waits import Waits

_RERUN_MAX = 1000
_IN_PLACE_MS_MAX = 5_000


class _Attempt(AttemptState, Protocol):
    @property
    def waits(self) -> Waits: ...
    @property
    def calls(self) -> SubmitCalls: ...


class Steps:
    """Its methods may be called from any thread."""

    def __init__(self, attempt: _Attempt) -> None:
        data = attempt.data
        self.history = StepHistory(data.get("steps", ()), data.get("waits", {}).get("ended", ()))
        self.errors = StepErrors()
        self.guard = ReplayGuard(attempt, self.history.tries, lambda: attempt.waits.on_change())
        self.runs = StepRuns(attempt, self.guard.patience)
        self.patches = Patches(attempt, self.history, self.guard, self.runs)
        self.under_way: set[str] = set()
        self.rerun: list[tuple[str, int, int] | str] = [*self.history.again]
        """The stored tries that the next attempt runs again, if this one fails."""
        self.unfinished = RunningSteps(attempt)
        self.stream = Stream(attempt)
        self._attempt = attempt
        self._waits = attempt.waits
        self._has_run_again = False
        cursors = data.get("waits", {}).get("cursors", ())
        self._cursors = {(one["name"], one["turn"]): one["value"] for one in cursors}

    @contextmanager
    def use(
        self, name: str | StepWith, function: Callable[..., Any], kwargs: dict[str, Any]
    ) -> Iterator[Step]:
        """Encloses all of `ctx.step`, and takes the step's options out of `kwargs`."""
        attempt = self._attempt
        with attempt.lock:
            doubtful = doubtful_keyword(name, function, kwargs)
            step = self._begin(*name_and_options(name, function, kwargs), doubtful)
            use = self.errors.note_use("step", step.name, attempt.is_in_branch)
            if step.outer is None:
                self.errors.note_begun(step, use)
                self._waits.lost_signals.note_use()
                if use.is_in_branch and attempt.handler.is_async:
                    step.task = asyncio.current_task()
        try:
            yield step
        except BaseException as error:
            with attempt.lock:
                if isinstance(error, Exception):
                    self._note_delivery(step)
                    self.guard.note_error(step.name)
                    if step.outer is None:
                        self.errors.note_error()
                        attempt.note_status_at_error()
                    if step.error is not None:
                        self.guard.note_stored_error(step)
                if step.outer is None:
                    self.errors.note_failed(use)
                self.errors.note_raised(step, error)
                note_step_error(attempt, step.outer)
            raise
        else:
            with attempt.lock:
                self._note_delivery(step)
                if step.outer is None:
                    self.errors.note_completed(step, use)
        finally:
            with attempt.lock:
                self.under_way.discard(step.name)
                self.errors.under_way.pop(step, None)
                self._drop_backoff(step)

    def result_of(self, step: Step) -> Any:
        """Returns its stored result, or raises a copy of its stored error."""
        if step.error is not None:
            raise copy_of_step_error(step.error, step.name, step.is_retryable, self._attempt.warn)
        return parse(step.stored or "null")

    def patched(self, patch_id: str) -> bool:
        attempt = self._attempt
        attempt.raise_if_suspended()
        try:
            if (outer := current_step.get()) is not None:
                raise ValueError(f'it was called inside the step "{outer.name}": call it before')
            name = stored_name(PATCH_MARKER, "" if patch_id is None else patch_id)
        except ValueError as error:
            raise self._refuse(f"ctx.patched: {error}") from None
        with attempt.lock:
            return self.patches.answer(name, patch_id)

    def must_leave(self, step: Step) -> bool:
        """Whether the step may not go on, because the attempt ends when the running ones have."""
        return step.outer is None and self._attempt.leaving is not None

    def outlasts_error(self, step: Step, error: BaseException) -> bool:
        """Whether the handler doesn't get it: another try follows, or the attempt's end."""
        if step.is_abandoned:
            return self.must_leave(step)
        return step.backoff is not None and isinstance(error, Exception)

    def end_backoff(self, step: Step, backoff: Wait) -> None:
        """The sleep before its next try is over."""
        with self._attempt.lock:
            self._attempt.note_delivery(backoff.position)
            if step.calls or step.inner:
                # Only a replay can take back the turns and the submissions of the failed try.
                self._attempt.restart()

    @contextmanager
    def running(self, step: Step) -> Iterator[list[Future[Verdict]]]:
        """Encloses a try and its `store`. Gives what must be durable before the function runs.

        After an exception, another try follows if the step has a `backoff`.
        """
        attempt, waits = self._attempt, self._waits
        with attempt.lock:
            attempt.raise_if_stopped()
            if step.outer is None and attempt.is_over:
                why = f'the step "{step.name}" can\'t run, because its handler has ended'
                raise (asyncio.CancelledError if attempt.handler.is_async else Stopped)(why)
            self._drop_backoff(step)
            self._has_run_again |= bool(step.line and step.line.get("again"))
            step.has_ended_try, step.run = False, None
            waits.working += 1
            if step.outer is None:
                self.unfinished.add(step)
                self.patches.void_passed_over()
                waits.store_failures()
            before = waits.unsettled() if step.outer is None else []
        output = TryOutput(step)
        previous, previous_output = current_step.set(step), current_output.set(output)
        try:
            yield before
        except BaseException as error:
            refusal = self.stream.refusal_of(output) if isinstance(error, Exception) else None
            self.stream.note_failure(output, refusal or error)
            self.fail(step, refusal or error)
            if refusal is not None:
                raise refusal from None
            raise
        finally:
            with attempt.lock:
                self._end_work(step if step.stored is None else None)
            current_step.reset(previous)
            current_output.reset(previous_output)

    def fail(self, step: Step, error: BaseException) -> None:
        """Its try has ended with this error, or its task was cancelled."""
        if step.has_returned and isinstance(error, UnsendableError | ReportRefusedError):
            vars(error)["retryable"] = False  # A retry would repeat its effect, and fail again.
        if step.retry is not None and isinstance(error, Exception):
            self.runs.log(f'try {step.try_number} of the step "{step.name}" failed', error)
        with self._attempt.lock:
            self.runs.note_failure(step, error)
            self._note_failure(step, error)

    def note_stop(self, timeout: BaseException | None) -> None:
        """The attempt is told to stop, perhaps for its timeout. The caller holds the lock."""
        for step in [one for one in self.unfinished if not one.has_ended_try]:
            self.runs.warn_of_stop(step)
            if timeout is None or step.retry is None:
                continue
            if step.retry.counts_timeout:
                fields = step.report("null") | {"error": step_error_report(timeout)}
                delay_ms = step.retry.backoff_ms({"error": OVERRUN}, step.failures + 1)
                backoff = {} if delay_ms is None else {"backoffMs": delay_ms}
                self._waits.store_try(step, fields | {"retryable": True} | backoff)
                step.try_number += 1  # It may still return.

    def store(self, step: Step, result: object) -> Future[Verdict]:
        """Stores the undo and the chunks, and then the result.

        A task's cancellation can't come between them.
        """
        self._attempt.enforce(None, step)
        if step.stop is not None:
            self._drop_late(step, result)
            raise step.stop
        with self._attempt.lock:
            step.has_returned = step.has_ended_try = True
        try:
            what = f'the result of the step "{step.name}"'
            text = to_text(result, what, keeps_non_finite=True)
        except UnsendableError:
            self._store_undo_alone(self._undo_report(step, result, None))
            raise
        undo, output = self._undo_report(step, result, text), current_output.get()
        if (refusal := self.stream.refusal_of(output)) is not None:
            self._store_undo_alone(undo)
            raise refusal
        nested = {} if step.outer is None else {"nested": True}
        chunks, emitted = self.stream.flush(output)
        stored = pending_verdict()

        def end(verdict: Verdict) -> None:
            if verdict["verdict"] == "ok" and step.cursor != "null":
                self._attempt.send(step.cursor_report("null"))
            if verdict["verdict"] == "ok":
                self.unfinished.note_stored(step)
            else:
                self.stream.note_unstored(output, verdict)
            stored.set_result(verdict)
            self._end_work(step)

        def go_on(verdicts: list[Verdict]) -> None:
            if undo and verdicts[0]["verdict"] == "refused":
                self._attempt.refuse_wait(
                    f'the undo of the step "{step.name}": {verdicts[0]["message"]}',
                    verdicts[0].get("retryable") is True,
                )
            if others := [verdict for verdict in verdicts if verdict["verdict"] != "ok"]:
                return end(others[0])
            sent = self._waits.store_step(step, step.report(text) | nested | emitted)
            sent.add_done_callback(lambda _: end(sent.result()))

        with self._attempt.lock:
            step.stored = text
            self._waits.working += 1
            undos = [self._attempt.send(undo)] if undo else []
            after([*undos, *step.verdicts, *chunks], go_on)
        return stored

    def judge(self, thrown: BaseException | None, report: dict[str, Any]) -> None:
        """The attempt fails or its handler postpones it. Decides about the errors of its steps.

        May change `report`. The caller holds the lock.
        """
        attempt = self._attempt

        def is_behind(step: Step) -> bool:
            went_further = attempt.is_replaying or self.history.has_unused_results(step.name)
            return went_further and not self._has_run_again

        decision = self.errors.rule(thrown, is_behind)
        unstored = self._waits.forget_failures(decision.rerun)
        self.rerun += [step.stored_try for step in decision.rerun if step not in unstored]
        self.rerun += sorted(decision.sleeps)[: _RERUN_MAX - len(self.rerun)]
        self._waits.store_failures()
        if decision.objection is not None:
            attempt.explain(decision.objection)
        if decision.staying is not None and report.get("kind") == "failed":
            attempt.explain(
                f'a retry doesn\'t run the failed step "{decision.staying.name}" again, because the'
                " handler went on after its error. To run it again, use orrery retry with"
                " --from-step"
            )
        if not decision.is_retryable and report.get("retryable") is not False:
            report["retryable"] = False
            if decision.objection is not None or decision.staying is not None:
                report["error"]["message"] += " (not retried: see the job's log)"

    def _begin(self, name: str, options: dict[str, Any], doubtful: str | None) -> Step:
        attempt, outer = self._attempt, current_step.get()
        attempt.raise_if_suspended()
        timeout, key = options.pop("timeout", None), options.pop("key", None)
        keeps_late_result = options.pop("keep_late_result", False)
        if options and outer is not None:
            raise self._refuse(
                f'the step "{name}" is inside the step "{outer.name}", so it can\'t have retry or'
                " undo. Move it out of that step, or give that one the option"
            )
        try:
            check_keep_late_result(keeps_late_result)
            seconds, name = timeout_seconds(timeout), stored_name(name, key)
            retry = RetryPolicy(options["retry"]) if "retry" in options else None
            undo = UndoCall.of(options["undo"]) if "undo" in options else None
        except ValueError as error:
            raise self._refuse(f'the step "{name}": {error}') from None
        use = Entry("step", name, self.history.next_turn(name))
        has_gap = self.history.has_gap_at(name, use.turn)
        message, change = broken_by_use(attempt, self.guard, use, outer, has_gap) or (None, None)
        if name in self.under_way and key_of(name) is None:
            message = f'two steps named "{name}" run at once. Give each a name or key of its own'
            change = None
        if doubtful is not None and not self.history.has_stored(name, use.turn):
            message, change = _keyword_in_doubt(name, doubtful), None
        if outer is not None:
            attempt.enforce(message, outer, change)
        elif message is not None:
            attempt.mismatch(message, change)
            return Step(name, 0, None)  # It only waits for the attempt's end.
        step = self.history.use(name, outer)
        step.retry, step.undo, step.timeout_seconds = retry, undo, seconds
        step.keeps_late_result = keeps_late_result
        step.order = self._waits.order.of_call(outer)
        step.cursor = self._cursors.get((name, step.turn), "null")
        self.guard.reach(entry_of(step))
        step.given_before = len(self.guard.given)
        self.under_way.add(name)
        if step.line is not None and "backoffMs" in step.line:
            step.backoff = self._waits.begin_backoff(
                step, step.line["backoffTurn"], step.line["backoffMs"]
            )
        elif step.error is not None:
            self.errors.note_failure(step)
            if is_cancellation(step.error):
                step.position = None  # It never ended: the handler will cancel it again.
        return step

    def _note_delivery(self, step: Step) -> None:
        if step.outer is None:
            self._waits.lost_signals.note_result()
            if step.line is not None and step.run is None:
                self.guard.note_given(entry_of(step))
        self._attempt.note_delivery(step.position)
        self._waits.order.note_step(step)
        if step.line is not None and step.run is None and "emitted" in step.line:
            for one in step.outwards():
                one.has_chunks = True
        if step.line is not None and step.run is None and "status" in step.line:
            self._attempt.note_status(step.line["status"], is_repeated=True)

    def _note_failure(self, step: Step, error: BaseException) -> None:
        attempt, waits = self._attempt, self._waits
        is_cancelled = isinstance(error, asyncio.CancelledError)
        step.has_ended_try = True
        if step.is_abandoned or (is_cancelled and step.has_returned):
            return
        step.position = waits.length - 0.5
        waits.order.note_error(step)
        if step.outer is not None:
            step.outer.calls += step.calls
            step.outer.verdicts += step.verdicts
            return
        is_over = attempt.stop_report is not None or attempt.is_over or attempt.refusal()
        if is_over or not (is_cancelled or isinstance(error, Exception)):
            return
        failed = failure_report(error)
        fields = step.report("null") | {"error": step_error_report(error)}
        if failed.get("retryable") is not False:
            fields["retryable"] = True
        if step.retry is None or is_cancelled or step.has_returned:
            waits.note_failure(step, fields)
        elif (delay_ms := step.retry.backoff_ms(failed, step.failures + 1)) is None:
            waits.store_try(step, fields)
        else:
            waits.store_try(step, fields | {"backoffMs": delay_ms})
            attempt.calls.take_back(step.calls)
            step.run = None
            step.failures += 1
            step.try_number += 1
            self.history.backoffs[step.name] += 1
            step.backoff = waits.begin_backoff(step, self.history.backoffs[step.name], delay_ms)
            step.backoff.is_in_place = self._waits_in_place(step, delay_ms)
            return
        self.errors.note_failure(step)

    def _waits_in_place(self, step: Step, delay_ms: int) -> bool:
        if delay_ms > _IN_PLACE_MS_MAX or step.calls or step.inner:  # These need a replay anyway.
            return False
        if delay_ms > self._attempt.data.get("idleTimeoutMs", math.inf) / 10:
            return False  # The next try needs that time.
        return time.monotonic() + delay_ms / 1000 <= self._attempt.time_at_part(0.5)

    def _undo_report(self, step: Step, result: object, text: str | None) -> dict[str, Any] | None:
        if step.undo is None:
            return None
        try:
            payload, misfit = step.undo.payload(result, text)
        except Exception as error:
            raise self._refuse(
                f'the step "{step.name}" has run, but nothing will undo it, because making'
                f" undo.payload failed with {type(error).__name__}: {error}"
            ) from error
        if misfit is not None:
            line = f'undoing the step "{step.name}" would fail, because {misfit}. Set undo.payload'
            self._attempt.explain(line)
            self.runs.log(line)
        return {"kind": "undo", "request": step.undo.request, "payload": payload, **step.identity}

    def _drop_late(self, step: Step, result: object) -> None:
        self._attempt.explain(line_of_dropped(step))
        if step.undo is not None:
            text = None
            with suppress(UnsendableError):
                text = to_text(result, "the result", keeps_non_finite=True)
            undo = self._undo_report(step, result, text)
            self._store_undo_alone(undo and undo | {"dropped": True})

    def _store_undo_alone(self, undo: dict[str, Any] | None) -> None:
        """For a step whose result can't be stored. It has had its effect all the same."""
        if undo:
            with self._attempt.lock:
                self._waits.require(self._attempt.send(undo))

    def _refuse(self, message: str) -> Exception:
        return self._attempt.refuse(StepRefusedError(message, retryable=False))

    def _drop_backoff(self, step: Step) -> None:
        if step.backoff is not None:
            self._waits.end_backoff(step.backoff)
            step.backoff = None

    def _end_work(self, finished: Step | None) -> None:
        self._waits.working -= 1
        self.unfinished.remove(finished)
        if self._waits.in_use:
            self._waits.on_change()


def _keyword_in_doubt(name: str, keyword: str) -> str:
    return (
        f'the step "{name}" and its function could both take `{keyword}`. In place of the'
        f" step's name, write orrery.StepWith(name, {keyword}=…), or orrery.StepWith(name) if"
        " the keyword is meant for the function"
    )

"""The course of an attempt's steps: their tries, what is stored of them, and their errors.

Nothing here blocks, so both kinds of handlers share it. A context encloses a step in `use`, and
each try of it in `running`.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Iterator
from concurrent.futures import Future
from contextlib import contextmanager
from contextvars import ContextVar
from typing import TYPE_CHECKING, Any

from ._errors import StepRefusedError, Stopped
from ._failure import failure_report, is_cancellation, step_error_report
from ._json import to_text
from ._outbox import Verdict, after, pending_verdict
from ._step_errors import StepErrors
from ._step_options import RetryPolicy, UndoCall, take_options
from ._steps import Step, Steps

if TYPE_CHECKING:
    from ._attempt import Attempt
    from ._waits import Wait

current_step: ContextVar[Step | None] = ContextVar("orrery_step", default=None)

_RERUN_MAX = 1000


class StepRuns:
    """Its methods may be called from any thread."""

    def __init__(self, attempt: Attempt) -> None:
        data = attempt.data
        self.stored = Steps(data.get("steps", ()), data.get("waits", {}).get("ended", ()))
        self.errors = StepErrors()
        self.under_way: set[str] = set()
        self.rerun: list[tuple[str, int, int] | str] = [*self.stored.again]
        """The stored tries that the next attempt runs again, if this one fails."""
        self.undoable: dict[Step, Future[Verdict]] = {}
        """The running steps with `undo`. Each future ends when its step is stored or has failed."""
        self._attempt = attempt
        self._waits = attempt.waits
        self._has_run_again = False

    @contextmanager
    def use(
        self, name: str, function: Callable[..., Any], kwargs: dict[str, Any]
    ) -> Iterator[Step]:
        """Encloses all of `ctx.step`, and takes the step's options out of `kwargs`."""
        attempt = self._attempt
        with attempt.lock:
            step = self._begin(name, take_options(function, kwargs))
            used_at = self.errors.note_use()
        try:
            yield step
        except BaseException as error:
            with attempt.lock:
                if isinstance(error, Exception):
                    attempt.note_delivery(step.position)
                self.errors.note_raised(step, error)
            raise
        else:
            with attempt.lock:
                attempt.note_delivery(step.position)
                if step.outer is None:
                    self.errors.note_completed(step, used_at)
        finally:
            with attempt.lock:
                self.under_way.discard(name)
                self._drop_backoff(step)

    def must_leave(self, step: Step) -> bool:
        """Whether the step may not go on, because the attempt ends when the running ones have."""
        return step.outer is None and self._attempt.leaving is not None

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
            if step.outer is None and attempt.has_failed:
                raise asyncio.CancelledError if attempt.handler.is_async else Stopped("failed")
            self._drop_backoff(step)
            self._has_run_again |= bool(step.line and step.line.get("again"))
            waits.working += 1
            if step.undo is not None:
                self.undoable[step] = pending_verdict()
            if step.outer is None and attempt.is_revised:
                waits.store_failures()
            before = waits.unsettled() if step.outer is None else []
        previous = current_step.set(step)
        try:
            yield before
        except BaseException as error:
            with attempt.lock:
                self._fail(step, error)
            raise
        finally:
            with attempt.lock:
                self._end_work(step if step.stored is None else None)
            current_step.reset(previous)

    def store(self, step: Step, result: object) -> Future[Verdict]:
        """Stores the undo and then the result. A task's cancellation can't come between them."""
        step.has_returned = True
        text = to_text(result, f'the result of the step "{step.name}"')
        undo = self._undo_report(step, text)
        stored = pending_verdict()

        def end(verdict: Verdict) -> None:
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
            sent = self._waits.store_step(step, step.report(text))
            sent.add_done_callback(lambda _: end(sent.result()))

        with self._attempt.lock:
            step.stored = text
            self._waits.working += 1
            after([self._attempt.send(undo), *step.verdicts] if undo else step.verdicts, go_on)
        return stored

    def judge(self, thrown: BaseException | None, report: dict[str, Any]) -> None:
        """The attempt fails or its handler postpones it. Decides about the errors of its steps.

        May change `report`. The caller holds the lock.
        """
        attempt = self._attempt

        def is_behind(step: Step) -> bool:
            went_further = attempt.is_replaying or self.stored.has_unused_results(step.name)
            return went_further and not self._has_run_again

        ruling = self.errors.rule(thrown, is_behind)
        unstored = self._waits.forget_failures(ruling.rerun)
        self.rerun += [step.stored_try for step in ruling.rerun if step not in unstored]
        self.rerun += sorted(ruling.sleeps)[: _RERUN_MAX - len(self.rerun)]
        self._waits.store_failures()
        if ruling.message is not None:
            attempt.explain(ruling.message)
        if not ruling.is_retryable and report.get("retryable") is not False:
            report["retryable"] = False
            if ruling.is_explained_in_log:
                report["error"]["message"] += " (not retried: see the job's log)"

    def _begin(self, name: str, options: dict[str, Any]) -> Step:
        attempt, outer = self._attempt, current_step.get()
        attempt.raise_if_suspended()
        if name in self.under_way:
            raise self._refuse(f'two steps named "{name}" run at once. Give each a name of its own')
        if options and outer is not None:
            raise self._refuse(
                f'the step "{name}" is inside the step "{outer.name}", so it can\'t have retry or'
                " undo. Move it out of that step, or give that one the option"
            )
        try:
            retry = RetryPolicy(options["retry"]) if "retry" in options else None
            undo = UndoCall.of(options["undo"]) if "undo" in options else None
        except ValueError as error:
            raise self._refuse(f'the step "{name}": {error}') from None
        step = self.stored.use(name, outer)
        step.retry, step.undo = retry, undo
        self.under_way.add(name)
        if outer is None:
            attempt.checkpoints.note_use("step", name, step.stored is not None)
        if step.stored is None and options and not attempt.is_revised:
            attempt.postpone_until_upgrade(f'the option {min(options)} of the step "{name}"')
        elif step.line is not None and "backoffMs" in step.line:
            step.backoff = self._waits.begin_backoff(
                name, step.line["backoffTurn"], step.line["backoffMs"]
            )
        elif step.error is not None:
            if attempt.is_revised:
                self.errors.note_failure(step)
            if is_cancellation(step.error):
                step.position = None  # It never ended: the handler will cancel it again.
        return step

    def _fail(self, step: Step, error: BaseException) -> None:
        attempt, waits = self._attempt, self._waits
        is_cancelled = isinstance(error, asyncio.CancelledError)
        if is_cancelled and step.has_returned:
            return
        step.position = waits.length - 0.5
        if step.outer is not None:
            step.outer.calls += step.calls
            step.outer.verdicts += step.verdicts
            return
        is_over = attempt.stop_report is not None or attempt.has_failed or attempt.refusal()
        if is_over or not (is_cancelled or isinstance(error, Exception)):
            return
        failed = failure_report(error, with_bases=True)
        fields = step.report("null") | {"error": step_error_report(error)}
        if attempt.is_revised and failed.get("retryable") is not False:
            fields["retryable"] = True
        if step.retry is None or is_cancelled or step.has_returned:
            waits.note_failure(step, fields)
        elif (delay_ms := step.retry.backoff_ms(failed, step.failures + 1)) is None:
            waits.store_try(step, fields)
        else:
            waits.store_try(step, fields | {"backoffMs": delay_ms})
            attempt.take_back(step.calls)
            step.failures += 1
            step.try_number += 1
            self.stored.backoffs[step.name] += 1
            step.backoff = waits.begin_backoff(step.name, self.stored.backoffs[step.name], delay_ms)
            return
        if attempt.is_revised:
            self.errors.note_failure(step)

    def _undo_report(self, step: Step, result: str) -> dict[str, Any] | None:
        try:
            return None if step.undo is None else step.undo.report(result) | step.key
        except Exception as error:
            raise self._refuse(
                f'the step "{step.name}" has run, but nothing will undo it, because undo.payload'
                f" failed with {type(error).__name__}: {error}"
            ) from error

    def _refuse(self, message: str) -> Exception:
        return self._attempt.refuse(StepRefusedError(message, retryable=False))

    def _drop_backoff(self, step: Step) -> None:
        if step.backoff is not None:
            self._waits.end_backoff(step.backoff)
            step.backoff = None

    def _end_work(self, finished: Step | None) -> None:
        self._waits.working -= 1
        if finished in self.undoable:
            self.undoable.pop(finished).set_result({})
        if self._waits.in_use:
            self._waits.on_change()

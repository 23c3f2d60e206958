"""One attempt of a job: what it reports, and how it ends."""

from __future__ import annotations

import asyncio
import logging
import math
import threading
import time
from collections.abc import Callable, Iterable, Mapping
from concurrent.futures import Future
from contextvars import Context, ContextVar
from types import FrameType
from typing import Any, Literal, Protocol

from .._errors import (
    ContinueRefusedError,
    InvalidPayloadError,
    JobError,
    ReplayMismatchError,
    ReportRefusedError,
    Stopped,
    Suspended,
    WaitRefusedError,
)
from .._protocol.failure import failure_report, timeout_error
from .._protocol.options import payload_for
from .._protocol.outbox import Report, Verdict, after, pending_verdict
from .._protocol.step_starts import StepStarts
from .._values.json_text import to_text
from .._values.parsing import parse
from .._values.sets import keep_hash_order
from .atomic_blocks import AtomicBlocks
from .definition import Handler
from .hooks import NO_HOOKS, Hooks
from .lists import with_list
from .replay.checkpoints import Checkpoints
from .replay.guard import ReplayGuard, Work
from .replay.step_errors import StepErrors
from .replay.steps import Steps
from .replay.submit_calls import SubmitCalls
from .replay.waits import Waits
from .replay.warnings import REPLAY_WARNING
from .step_history import Step, current_step
from .wait_calls import payload_text

logger = logging.getLogger("orrery")

current_attempt: ContextVar[Attempt | None] = ContextVar("orrery_attempt", default=None)

SHUTDOWN_GRACE_SECONDS_MAX = 2.5
PAST_DEADLINE = "cancelled, because its cancel_after has run out"


def _ignore(_: object) -> None:
    pass


class AttemptHost(Protocol):
    """Where an attempt's reports go. It calls these with the lock held."""

    @property
    def lock(self) -> threading.RLock: ...

    def report(self, report: Report) -> None: ...

    def end(self, attempt: Attempt, fields: dict[str, Any]) -> None: ...

    def set_deadline(self, attempt: Attempt, deadline: float) -> None:
        """Has `reach_deadline` called at this time of `time.monotonic`."""


class Attempt:
    """Its methods may be called from any thread."""

    def __init__(
        self,
        session: AttemptHost,
        handler: Handler[Any, Any],
        data: Mapping[str, Any],
        hooks: Hooks = NO_HOOKS,
    ) -> None:
        self.is_trial = "isTrial" in data
        """It only replays, and stops before any new work."""
        self.began_at = time.monotonic()
        self.progressed_at = self.began_at
        """Its idle timeout counts from then."""
        self.has_idled = False
        """It has timed out for that limit."""
        self.handler = handler
        self.hooks = hooks if handler._hooks is None else hooks.plus(handler._hooks)
        self.data = with_list(handler, data)
        self._has_history = "steps" in data or "waits" in data
        self.token: str = data["token"]
        self.deadline = math.inf
        """When it times out or, after it was told to stop, when its grace period ends."""
        self.cancel_at = math.inf
        """When the worker stops it for its job's `cancel_after`."""
        self.stop_report: dict[str, Any] | None = None
        self.has_heard_stop = False
        """Its code outside of steps has learnt of that, if only by the error of a step."""
        self.has_read_stop = False
        """That code has asked for it, and may have told any step, as from a pool's thread."""
        self.is_past_deadline = False
        """It was stopped because its job's `cancel_after` has run out."""
        self._is_left_running = False
        self.on_stop: Callable[[], object] | None = None
        self.on_give_up: Callable[[], object] | None = None
        """Called when its handler still runs after the grace period."""
        self.on_timed_steps: Callable[[list[Step]], object] = _ignore
        """Called with the running steps that have a timeout, when one begins or ends."""
        self.on_watch: Callable[[], object] | None = None
        """Takes the place of `watch_steps` while a child process runs the attempt."""
        self.on_end: Callable[[], object] | None = None
        self.starts = StepStarts()
        self.end_report: dict[str, Any] = {}
        """Empty until it has ended."""
        self.ctx: object = None
        """What its handler was called with. Read it with `context_of`."""
        self.thread: int | None = None
        """The one that runs a `def` handler."""
        self.task: asyncio.Task[Any] | None = None
        """The one that runs an `async def` handler."""
        self.variables: Context | None = None
        """The handler's context variables."""
        self.frames: Callable[[], Iterable[FrameType]] = tuple
        """Where the handler is now, from the outside in."""
        self.result: object = None
        self.error: BaseException | None = None
        """What its handler raised, or its time-out."""
        self.is_suspended = False
        """Its handler is being unwound, and nothing that it still does is reported."""
        self.leaving: dict[str, Any] | None = None
        """It is suspended with this end as soon as its running steps have ended."""
        self.is_over = False
        """Its handler has returned, raised or postponed the job. No outer step begins any more."""
        self.has_handler_ended = False
        """It has returned or raised. A postponement in a step doesn't end it."""
        self.is_postponed = False
        """It is leaving for that."""
        self.is_mismatched = False
        """That is why it is leaving."""
        self.is_spent = False
        """The last error of a step with `retry` has left its handler."""
        self.recovered_attempts = 0
        """Its stored steps have raised the job's `max_attempts` by so many."""
        self.atomic_blocks: AtomicBlocks | None = None
        self.given_position = -math.inf
        """The highest position that the handler has got."""
        self.replayed_position = -math.inf
        """Likewise among the results that earlier attempts have stored."""
        self._checkpoints: Checkpoints | None = None
        self._waits: Waits | None = None
        self._session = session
        self.lock = session.lock
        self.has_begun = False
        self._called_at = 0.0
        self._ended = False
        self._ending: dict[str, Any] | None = None
        """The end that waits for running steps."""
        self._is_judged = False
        self._stop_event: threading.Event | None = None
        self._steps: Steps | None = None
        self._next_payload: str | None = None
        """The job continues as new with it."""
        self._calls: SubmitCalls | None = None
        initial_status = data.get("initialStatus") if data.get("restoresStatus") else None
        self._repeated_status: str | None = initial_status
        self._last_status: str = initial_status or ""
        self._status_fields = {"kind": "status"}
        self._explained: set[str] = set()
        self._refusal: Exception | None = None
        """It fails the attempt even if the handler catches it."""

    @property
    def waits(self) -> Waits:
        """Created with the first step or wait: most attempts have neither."""
        with self.lock:
            self._waits = self._waits or Waits(self)
            return self._waits

    @property
    def steps(self) -> Steps:
        with self.lock:
            self._steps = self._steps or Steps(self)
            return self._steps

    @property
    def guard(self) -> ReplayGuard:
        return self.steps.guard

    @property
    def step_errors(self) -> StepErrors:
        return self.steps.errors

    @property
    def checkpoints(self) -> Checkpoints:
        with self.lock:
            self._checkpoints = self._checkpoints or Checkpoints(self)
            return self._checkpoints

    @property
    def calls(self) -> SubmitCalls:
        with self.lock:
            self._calls = self._calls or SubmitCalls(self)
            return self._calls

    @property
    def seconds_left(self) -> float:
        """Until its timeout or its idle timeout."""
        return self.time_at_part(1) - time.monotonic()

    def time_at_part(self, part: float) -> float:
        """When this part of one of its two limits will have passed; `inf` if it has none."""
        whole = self.began_at + part * self.data.get("timeoutMs", math.inf) / 1000
        idle = self.progressed_at + part * self.data.get("idleTimeoutMs", math.inf) / 1000
        return float(min(whole, idle))

    @property
    def is_replaying(self) -> bool:
        """True until the handler has come as far as before the job was suspended."""
        return self.is_before("resumeAt")

    @property
    def is_repeating(self) -> bool:
        """True in code outside of steps that ran before the job was suspended."""
        return self.is_replaying and current_step.get() is None

    @property
    def is_catching_up(self) -> bool:
        """Like `is_repeating`, but also in a retry that has yet to pass what is stored."""
        if current_step.get() is not None or not self._has_history:
            return False
        with self.lock:
            return self.is_replaying or self.guard.is_catching_up

    @property
    def is_stopped(self) -> bool:
        """Whether the calling code should stop. Running steps outlast a postponement."""
        if (step := current_step.get()) is None:
            return self.stop_report is not None or self.is_postponed
        return self.stop_report is not None or step.seconds_left <= 0

    @property
    def is_in_branch(self) -> bool:
        """True in a thread or task that the handler has started."""
        if self.task is None:
            return self.is_in_other_thread
        return asyncio.current_task(self.task.get_loop()) is not self.task

    @property
    def is_in_other_thread(self) -> bool:
        """True in a thread that a `def` handler has started."""
        return self.thread not in (None, threading.get_ident())

    @property
    def must_halt(self) -> bool:
        """True outside of steps while the attempt is leaving: only running steps go on."""
        return self.leaving is not None and current_step.get() is None

    @property
    def goes_on_later(self) -> bool:
        """It has stopped itself to wait, was postponed, or its job will be held."""
        if self.is_mismatched or self.is_postponed:
            return True
        return self.stop_report is not None and self.stop_report["kind"] in ("waiting", "postponed")

    def is_before(self, mark: Literal["resumeAt", "emptyBelow"]) -> bool:
        """Whether the stored waits have this position, and the handler has not yet got there."""
        position: int | None = self.data["waits"].get(mark) if "waits" in self.data else None
        # A step's new error lies half a position before the next result.
        return position is not None and self.given_position < position - 0.5

    def note_delivery(self, position: float | None) -> None:
        if position is not None:
            self.given_position = max(self.given_position, position)
            if position <= self.waits.stored_length - 1:
                self.replayed_position = max(self.replayed_position, position)

    def begin(self) -> Any:
        """Returns the payload for the handler."""
        with self.lock:
            self.raise_if_stopped()
            self.has_begun = True
        self._called_at = time.monotonic()
        if self.is_before("emptyBelow"):
            keep_hash_order()
        try:
            return self.handler.read_payload(parse(self.data["payload"]))
        except ValueError as error:
            raise InvalidPayloadError(str(error), retryable=False) from None

    def note_end(self, thrown: BaseException | None) -> Work | None:
        """The handler returns or raises. Returns that as work, if the guard must let it pass."""
        if self._steps is None and not self._has_history:
            return None
        with self.lock:
            self.is_spent = self.step_errors.is_spent(thrown)
            if self.refusal() is not None:
                return None
            title = "return" if thrown is None else f"raise {type(thrown).__name__}"
            return Work(title, {None, *self.waits.work().keys}, thrown=thrown)

    def note_work(self) -> None:
        """The guard has let a new step or a report of waits pass. A trial ends here."""
        if self.is_trial:
            self.leave({"kind": "waiting"})

    def void_passed_patches(self) -> bool:
        return self.steps.patches.void_passed_over()

    def note_waiting(self, only_sleeps: bool) -> None:
        """The job is about to be suspended for its waits."""
        self.restore_status()
        if self._calls is not None and not only_sleeps:
            self._calls.explain_delay()

    def returned(self, result: object) -> None:
        self.result, self.has_handler_ended = result, True
        if self._is_left_running:
            message = "Job %s (%s) was cancelled, but its handler has run to its end"
            logger.warning(message, self.data["jobId"], self.handler.name)
        try:
            data = self.handler._write_result(result)
            report = {"kind": "completed", "result": to_text(data, "the result")}
        except Exception as error:
            return self.raised(JobError(str(error), name=type(error).__name__, retryable=False))
        if self._next_payload is not None:
            report = {"kind": "continued", "payload": self._next_payload}
            if result is not None:
                self._refuse_to_continue("the handler then returned a result: return only the call")
        else:
            self._add_run_time(report)
        if self._waits is None:
            self.is_over = True
            return self._end_after_calls(report)
        with self.lock:
            self.is_over = True
            if self._steps is not None and self._steps.runs.has_begun:
                self._steps.patches.explain_replaced_steps()
            self._waits.finish(lambda: self._end_after_calls(report))

    def raised(self, error: BaseException) -> None:
        self.has_handler_ended = True
        if self.stop_report is not None and isinstance(error, Exception):
            message = "Job %s (%s) raised an error after it was told to stop"
            logger.warning(message, self.data["jobId"], self.handler.name, exc_info=error)
        if self.is_suspended:
            return self._end({})
        listed = self.handler.listed_names(error)
        report = failure_report(error, listed)
        self._add_run_time(report)
        with self.lock:
            self.is_over = True
            if self._waits is not None:
                self._waits.on_change()
            if self.stop_report is None and self.leaving is None:
                self.error = error
                self._judge(error, report)
        self._end_after_calls(report)

    def continue_as_new(self, payload: object) -> None:
        try:
            if (step := current_step.get()) is not None:
                raise ValueError(
                    f'it was called inside the step "{step.name}": return it from the handler'
                )
            if self._next_payload is not None:
                raise ValueError("it was called twice: call it once, and return at once")
            self._next_payload = payload_text(payload_for(self.handler, payload), "the payload")
        except ValueError as error:
            raise self._refuse_to_continue(str(error)) from None

    def postpone(self, due: dict[str, int], pause: str | None = None) -> None:
        with self.lock:
            report = {"kind": "postponed", **due}
            if pause is not None:
                report["pause"] = pause
                self._cool_down(report)
            if self.stop_report is None and self.leaving is None:
                self._judge(None, report)
                own = () if (step := current_step.get()) is None else [*step.outwards()]
                running = () if self._steps is None else self._steps.unfinished
                others = [one for one in running if one not in own]
                if others:
                    self.is_over = self.is_postponed = True
                    self.leave(report)
                    if own:
                        # The other steps get as much time as after this one's error.
                        self.step_errors.note_error()
                    # A `TaskGroup` or a pool of threads keeps the handler from ending before them.
                    self.steps.unfinished.note_wait(others)
                    self._limit_wait(lambda: self.stop(report))
            if not self.is_postponed:
                self.stop(report)

    def _cool_down(self, postponement: dict[str, Any]) -> None:
        """The cooldown begins at once, although running steps may delay the attempt's end."""
        is_overridden = self.stop_report is not None and self.stop_report["kind"] != "postponed"
        if not (self._ended or self.is_trial or is_overridden):
            self._session.report(Report(self.token, postponement | {"kind": "cooldown"}))

    def leave(self, report: dict[str, Any]) -> None:
        """Like `suspend`, but running steps may finish. No other step or wait goes on."""
        with self.lock:
            self.leaving = self.leaving or report
            self.waits.in_use = True
            self.waits.on_change()

    def restart(self) -> None:
        """A node doesn't count the time 0 against `max_postponements`."""
        self.leave({"kind": "postponed", "untilMs": 0})

    def mismatch(
        self, message: str, change: str | None = None, cause: BaseException | None = None
    ) -> None:
        """Leaves with a `ReplayMismatchError`. An operator can accept one that has a `change`."""
        with self.lock:
            if self.leaving is not None or self.stop_report is not None:
                return
            self.is_mismatched = True
            self.error = error = ReplayMismatchError(message, retryable=False)
            error.change, error.__cause__ = change, cause
            self.leave(failure_report(error))

    def enforce(
        self, broken_rule: str | None, within: Step | None, change: str | None = None
    ) -> None:
        """Unwinds the calling code if it breaks a rule, or if its step has done so before."""
        if broken_rule is not None:
            self.mismatch(broken_rule, change)
        if broken_rule is not None or (within is not None and within.is_abandoned):
            for step in () if within is None else within.outwards():
                step.is_abandoned = True
            raise asyncio.CancelledError if self.handler.is_async else Suspended

    def suspend(self, report: dict[str, Any]) -> None:
        """Unwinds the handler without an error that it could handle, and ends with `report`."""
        with self.lock:
            if self.atomic_blocks is not None and (objection := self.atomic_blocks.objection()):
                if report["kind"] == "failed" or self.is_mismatched:
                    self.explain(objection)
                else:
                    self.error = self.refuse_wait(objection)
                    report = failure_report(self.error)
            self.is_suspended = self.is_suspended or self.stop_report is None
            self.stop(report)

    def stop(self, report: dict[str, Any]) -> None:
        """Signals the handler. The attempt ends with `report`, whatever the handler then does."""
        with self.lock:
            if self._ended or self.stop_report is not None:
                return
            if report["kind"] == "deadline":
                self.is_past_deadline, report = True, {"kind": "cancelled"}
            grace = self.handler.grace_seconds
            if self.is_mismatched and report["kind"] in ("timeout", "postponed"):
                report = self.leaving or report
            if report["kind"] == "interrupted":
                grace = min(grace, SHUTDOWN_GRACE_SECONDS_MAX)
            if self._ending is not None and report["kind"] in ("timeout", "interrupted"):
                report = self._ending
            elif report["kind"] == "interrupted":
                report = {**report, "begun": self.has_begun}
            elif report["kind"] == "timeout":
                self._note_timeout()
            self.stop_report = report
            if self._steps is not None:
                self._steps.note_stop(self.error if report["kind"] == "timeout" else None)
            self._session.set_deadline(self, time.monotonic() + grace)
            if self._stop_event is not None:
                self._stop_event.set()
            if self.on_stop is not None and (self.is_suspended or report["kind"] != "postponed"):
                self.on_stop()

    def _note_timeout(self) -> None:
        ran_ms = (time.monotonic() - self.began_at) * 1000
        is_in_time = ran_ms < self.data.get("timeoutMs", math.inf)
        self.has_idled = is_in_time and "idleTimeoutMs" in self.data and not self.is_trial
        limit_ms = self.data.get("idleTimeoutMs" if self.has_idled else "timeoutMs")
        self.error = timeout_error(limit_ms, self.frames(), self.has_idled)

    def start_timer(self, deadline: float) -> threading.Timer:
        """Sets its deadline, for a host without a thread for timers."""

        def reach() -> None:
            with self.lock:
                if self.deadline == deadline:
                    self.reach_deadline()

        self.deadline = deadline
        timer = threading.Timer(deadline - time.monotonic(), reach)
        timer.daemon = True
        timer.start()
        return timer

    def reach_deadline(self) -> None:
        self.deadline = math.inf
        has_progressed = "idleTimeoutMs" in self.data and self.seconds_left > 0
        if self.stop_report is None and has_progressed and not self.is_trial:
            self._session.set_deadline(self, self.time_at_part(1))
        elif self.stop_report is None:
            self.stop({"kind": "timeout"})
        else:
            if self.on_give_up is not None:
                self.on_give_up()
            elif self.stop_report["kind"] == "cancelled" and self.has_begun:
                self._tell_left_running()
            self._end_now(self.stop_report)

    def _tell_left_running(self) -> None:
        """Nothing can end a thread."""
        if not (self.has_handler_ended or self._ended):
            self._is_left_running = True
            what = (
                "was cancelled, but its handler still runs after its grace period, and may still"
                " take effect. Let it check ctx.stopped, or run the worker with processes"
            )
            logger.warning("Job %s (%s) %s", self.data["jobId"], self.handler.name, what)
            self.explain(f"the job {what}")

    def watch_steps(self) -> None:
        """Its host calls this about twice a second, with the lock held."""
        if self.on_watch is not None:
            self.on_watch()
        elif self._steps is not None:
            self._steps.runs.warn_of_overruns()

    def with_rerun(self, report: dict[str, Any]) -> dict[str, Any]:
        """An end, with the steps that the next attempt must run again."""
        if self.is_mismatched:
            return report
        has_steps = "steps" in self.data or self._steps is not None
        if report["kind"] in ("failed", "postponed") and has_steps and self.steps.rerun:
            return report | {"rerun": self.steps.rerun}
        return report

    def end_with(self, report: dict[str, Any]) -> None:
        """Reports exactly this end, unless it has ended. The caller holds the lock."""
        if not self._ended:
            self._ended = self.is_over = True
            self.deadline = math.inf
            self.end_report = report
            if self.on_end is not None:
                self.on_end()
            self._session.end(self, report)

    def release(self) -> None:
        """After its events: frees its memory at once, without the collector of cycles."""
        self.ctx = self.task = self.variables = self.error = self.on_stop = self.on_end = None
        self.on_timed_steps = _ignore

    def stop_event(self) -> threading.Event:
        with self.lock:
            if self._stop_event is None:
                self._stop_event = threading.Event()
                if self.stop_report is not None:
                    self._stop_event.set()
            return self._stop_event

    def raise_if_suspended(self) -> None:
        if self.is_suspended:
            raise asyncio.CancelledError if self.handler.is_async else Suspended

    def read_stop(self) -> bool:
        """`is_stopped`, for the handler's code."""
        if not self.is_stopped:
            return False
        if (step := current_step.get()) is not None:
            step.has_heard_stop = True
        elif self.stop_report is not None:
            self.has_read_stop = True
        return True

    def raise_if_stopped(self) -> None:
        self.raise_if_suspended()
        if not self.is_stopped:
            return
        step = current_step.get()
        (step or self).has_heard_stop = True
        if self.stop_report is not None:
            raise Stopped(PAST_DEADLINE if self.is_past_deadline else self.stop_report["kind"])
        raise Stopped("postponed" if step is None else "the step has timed out")

    def notify(self, fields: dict[str, Any]) -> None:
        """Sends a report whose verdict nobody waits for."""
        with self.lock:
            if not (self._ended or self.is_suspended or self._is_muted(fields["kind"])):
                self.note_report(fields)
                self._session.report(Report(self.token, fields))

    def _is_muted(self, kind: str) -> bool:
        """A long replay needs its progress to outlast the idle timeout."""
        if not self.is_repeating:
            return False
        if kind != "progress" or "idleTimeoutMs" not in self.data or self.is_trial:
            return True
        idle_seconds: float = self.data["idleTimeoutMs"] / 1000
        return time.monotonic() - self.began_at < min(1, idle_seconds / 10)

    def note_status(self, text: str, is_repeated: bool) -> None:
        """`is_repeated`: an earlier attempt has set it here, perhaps in a step that is skipped."""
        with self.lock:
            for step in () if (within := current_step.get()) is None else within.outwards():
                step.status = text
            self._last_status = text
            if not is_repeated:
                self._repeated_status = None
                self.notify(self._status_fields | {"value": text})
            elif self.data.get("restoresStatus") or self._has_just_resumed():
                self._repeated_status = text

    def note_status_at_error(self) -> None:
        """The handler gets the error of a step or child. A later status may only report that."""
        self._status_fields.setdefault("beforeError", self._last_status)

    def _has_just_resumed(self) -> bool:
        """It is beyond where its job was suspended, and no attempt has stored a step since."""
        resume_at: int = self.data.get("waits", {}).get("resumeAt", -1)
        last: int = tries[-1]["position"] if (tries := self.steps.history.tries) else -1
        return not self.is_replaying and last < resume_at

    def restore_status(self) -> None:
        """The replay has caught up. The caller holds the lock."""
        text, self._repeated_status = self._repeated_status, None
        if text is not None and not self._ended:
            self._session.report(Report(self.token, self._status_fields | {"value": text}))

    def explain(self, line: str) -> None:
        """Writes a line of the library's own to the job's log, also during a replay."""
        with self.lock:
            if not self._ended:
                self._session.report(Report(self.token, {"kind": "log", "lines": [line]}))

    def explain_once(self, line: str) -> None:
        with self.lock:
            if line not in self._explained:
                self._explained.add(line)
                self.explain(line)

    def warn(self, text: str) -> None:
        """Says in the job's log, once, that this replay may differ from the first run."""
        self.explain_once(REPLAY_WARNING + text)

    def ask(self, fields: dict[str, Any]) -> Future[Verdict]:
        """Sends a report for the handler. Pass its verdict to `check`."""
        with self.lock:
            self.raise_if_suspended()
            if self._ended:
                raise Stopped("the attempt has ended")
            return self.send(fields)

    def send(self, fields: dict[str, Any]) -> Future[Verdict]:
        """Like `ask`, but never raises. The caller holds the lock."""
        verdict = pending_verdict()
        if self._ended:
            verdict.set_result({"verdict": "stale"})
        else:
            self.note_report(fields)
            self._session.report(Report(self.token, fields, verdict))
        return verdict

    def note_report(self, fields: Mapping[str, Any]) -> None:
        """Progress begins the idle timeout anew. The caller holds the lock."""
        if fields["kind"] in ("step", "checkpoint", "cursor", "progress"):
            self.progressed_at = time.monotonic()

    def check(self, verdict: Verdict) -> Verdict:
        if verdict["verdict"] == "stale":
            raise Stopped("stale")
        if verdict["verdict"] != "ok":
            raise ReportRefusedError(verdict["message"])
        return verdict

    def refusal(self) -> Exception | None:
        """The error with which the attempt is bound to fail, as far as that is known."""
        if self._calls is not None:
            self._calls.note_refusals()
        return self._refusal

    def refuse(self, error: Exception) -> Exception:
        """Makes the attempt fail even if the handler catches the error, which it returns."""
        self._refusal = self._refusal or error
        return error

    def refuse_wait(self, message: str, retryable: bool = False) -> Exception:
        return self.refuse(WaitRefusedError(message, retryable=retryable))

    def _add_run_time(self, report: dict[str, Any]) -> None:
        if self.has_begun:
            report["runMs"] = round((time.monotonic() - self._called_at) * 1000)

    def _judge(self, thrown: BaseException | None, report: dict[str, Any]) -> None:
        if not self._is_judged and self._steps is not None:
            self._is_judged = True
            self._steps.judge(thrown, report)

    def _refuse_to_continue(self, reason: str) -> Exception:
        return self.refuse(ContinueRefusedError(f"ctx.continue_as_new: {reason}", retryable=False))

    def _end_after_calls(self, report: dict[str, Any]) -> None:
        with self.lock:
            stores = [] if self._waits is None else self._waits.unsettled()
            calls = [] if self._calls is None else self._calls.verdicts
            after(calls + stores, lambda _: self._end(self._final(report)))

    def _final(self, report: dict[str, Any]) -> dict[str, Any]:
        """Adds to the end of a handler that has returned, or replaces it with a refusal."""
        if (refusal := self.refusal()) is not None:
            if self.stop_report is None and self.leaving is None:
                self.error = refusal
            return failure_report(refusal)
        if report["kind"] == "failed" or self.stop_report or self.leaving:
            return report
        if self._calls or "steps" in self.data:
            report["submitted"] = self.calls.with_restored(self.steps.history)
        if "waits" in self.data or self._waits is not None:
            self.waits.lost_signals.note_end()
            unread = self.waits.unread_signals()
            continues = report["kind"] == "continued"
            if returned := [signal for signal in unread if continues or "byKey" in signal]:
                report["unread"] = returned
            if left := [signal for signal in unread if not continues and "byKey" not in signal]:
                names = ", ".join(dict.fromkeys(f'"{signal["name"]}"' for signal in left))
                self.explain(
                    "the job ends with unread signals, which a wait_for took that nobody awaited:"
                    f" {names}"
                )
        return report

    def _end(self, report: dict[str, Any]) -> None:
        """Running steps are stored before a retry. After a stop, only their undos matter."""
        with self.lock:
            kind = (self.stop_report or self.leaving or report)["kind"]
            if kind == "failed" and not self.is_mismatched:
                self._judge(None, report)  # It was bound to fail, whatever its handler did.
            if self._steps is None or kind in ("completed", "continued", "stale"):
                return self._end_now(report)
            running = self._steps.unfinished
            takes_all = self.is_mismatched or self.stop_report is None
            awaited = [step for step in running if step.undo or takes_all]
            running.note_wait(awaited)
            if awaited and takes_all and not self.is_mismatched:
                self._ending = self.leaving or report
                self._limit_wait(lambda: None)
            running.after(awaited, lambda: self._end_now(report))

    def _limit_wait(self, then: Callable[[], object]) -> None:
        running = self.steps.unfinished
        running.limit_wait(self.step_errors.has_cut_short(running, self.error), then)

    def _end_now(self, report: dict[str, Any]) -> None:
        with self.lock:
            if not self._ended:
                report = self.with_rerun(self.stop_report or self.leaving or report)
                if (
                    self._repeated_status
                    and not self.is_suspended
                    and (report["kind"] == "completed" or not self.guard.is_catching_up)
                ):
                    self.restore_status()
                if report["kind"] == "postponed" and self._steps is not None:
                    for step in self._steps.runs.cut_off:
                        self._steps.unfinished.explain_left_behind(step)
                if self.is_trial and not self.checkpoints.may_skip:
                    report = report | {"isBehind": self.guard.has_unreached}
                self.end_with(report)

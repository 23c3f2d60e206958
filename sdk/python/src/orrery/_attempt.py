"""One attempt of a job: what it reports, and how it ends."""

from __future__ import annotations

import json
import logging
import math
import threading
import time
from collections.abc import Callable, Iterator, Mapping
from concurrent.futures import Future
from contextlib import contextmanager
from contextvars import ContextVar
from typing import TYPE_CHECKING, Any

from ._errors import InvalidPayloadError, JobError, ReportRefusedError, StepRefusedError, Stopped
from ._failure import failure_report
from ._json import to_text
from ._outbox import Report, Verdict
from ._steps import Step, Steps

if TYPE_CHECKING:
    from ._handler import Handler
    from ._session import Session

logger = logging.getLogger("orrery")

current_attempt: ContextVar[Attempt | None] = ContextVar("orrery_attempt", default=None)
_current_step: ContextVar[Step | None] = ContextVar("orrery_step", default=None)

SHUTDOWN_GRACE_SECONDS_MAX = 2.5


class Attempt:
    """Its methods may be called from any thread."""

    def __init__(self, session: Session, handler: Handler[Any, Any], data: Mapping[str, Any]):
        self.handler = handler
        self.data = data
        self.token: str = data["token"]
        self.deadline = math.inf
        """When it times out or, after it was told to stop, when its grace period ends."""
        self.stop_report: dict[str, Any] | None = None
        self.on_stop: Callable[[], object] | None = None
        self._session = session
        self._lock = session.lock
        self._begun = False
        self._ended = False
        self._stop_event: threading.Event | None = None
        self._steps: Steps | None = None
        self._calls: list[dict[str, Any]] = []
        self._calls_outside_steps = 0
        self._call_verdicts: list[Future[Verdict]] = []
        self._refusal: JobError | None = None
        """It fails the attempt even if the handler catches it."""

    def begin(self) -> Any:
        """Returns the payload for the handler."""
        with self._lock:
            self.raise_if_stopped()
            self._begun = True
        current_attempt.set(self)
        try:
            return self.handler.read_payload(json.loads(self.data["payload"]))
        except ValueError as error:
            raise InvalidPayloadError(str(error), retryable=False) from None

    def returned(self, result: object) -> None:
        try:
            report = {"kind": "completed", "result": to_text(result, "the result")}
        except Exception as error:
            self.raised(JobError(str(error), name=type(error).__name__, retryable=False))
        else:
            self._end_after_calls(report)

    def raised(self, error: BaseException) -> None:
        report = failure_report(error)
        if self.stop_report is None:
            name, job_id = self.handler.name, self.data["jobId"]
            logger.info("The handler %s failed for job %s", name, job_id, exc_info=error)
        self._end_after_calls(report)

    def stop(self, report: dict[str, Any]) -> None:
        """Signals the handler. The attempt ends with `report`, whatever the handler then does."""
        with self._lock:
            if self._ended or self.stop_report is not None:
                return
            grace = self.handler.grace_seconds
            if report["kind"] == "interrupted":
                grace = min(grace, SHUTDOWN_GRACE_SECONDS_MAX)
                report = {**report, "begun": self._begun}
            self.stop_report = report
            self._session.set_deadline(self, time.monotonic() + grace)
            if self._stop_event is not None:
                self._stop_event.set()
            if self.on_stop is not None and report["kind"] != "postponed":
                self.on_stop()

    def reach_deadline(self) -> None:
        self.deadline = math.inf
        if self.stop_report is None:
            self.stop({"kind": "timeout"})
        else:
            self._end(self.stop_report)

    def stop_event(self) -> threading.Event:
        with self._lock:
            if self._stop_event is None:
                self._stop_event = threading.Event()
                if self.stop_report is not None:
                    self._stop_event.set()
            return self._stop_event

    def raise_if_stopped(self) -> None:
        if self.stop_report is not None:
            raise Stopped(self.stop_report["kind"])

    def notify(self, fields: dict[str, Any]) -> None:
        """Sends a report whose verdict nobody waits for."""
        with self._lock:
            if not self._ended:
                self._session.report(Report(self.token, fields))

    def ask(self, fields: dict[str, Any]) -> Future[Verdict]:
        """Sends a report. Pass its verdict to `check`."""
        verdict: Future[Verdict] = Future()
        verdict.set_running_or_notify_cancel()  # A cancelled task can't take the report back.
        with self._lock:
            if self._ended:
                raise Stopped("the attempt has ended")
            self._session.report(Report(self.token, fields, verdict))
        return verdict

    def check(self, verdict: Verdict) -> Verdict:
        if verdict["verdict"] == "stale":
            raise Stopped("stale")
        if verdict["verdict"] != "ok":
            raise ReportRefusedError(verdict["message"])
        return verdict

    def submit(self, request: Mapping[str, Any], payload: object) -> Future[Verdict]:
        try:
            call: dict[str, Any] = {
                "request": to_text(request, "an option"),
                "payload": to_text(payload, "the payload"),
            }
        except ValueError as error:
            self._refuse_call({"message": str(error)})
            raise
        step = _current_step.get()
        with self._lock:
            if step is None:
                self._calls_outside_steps += 1
                call["number"] = self._calls_outside_steps
            else:
                step.own_calls += 1
                call["step"] = [step.name, step.turn, step.own_calls]
            verdict = self.ask({"kind": "submit", "call": call})
            self._calls.append(call)
            self._call_verdicts.append(verdict)
            if step is not None:
                step.calls.append(call)
                step.verdicts.append(verdict)
        return verdict

    @contextmanager
    def step(self, name: str) -> Iterator[Step]:
        """Encloses a step's function and the storing of its result, unless it is `stored`."""
        with self._lock:
            steps = self._steps = self._steps or Steps(self.data.get("steps", ()))
            if name in steps.under_way:
                self._refusal = self._refusal or StepRefusedError(
                    f'two steps named "{name}" run at once. Give each a name of its own',
                    retryable=False,
                )
                raise self._refusal
            step = steps.use(name, _current_step.get())
            if step.stored is None:
                self.raise_if_stopped()
            steps.under_way.add(name)
        previous = _current_step.set(step)
        try:
            yield step
        except BaseException:
            if step.outer is not None:
                step.outer.calls += step.calls
                step.outer.verdicts += step.verdicts
            raise
        finally:
            steps.under_way.discard(name)
            _current_step.reset(previous)

    def store_step(self, step: Step, result: object) -> Future[Verdict]:
        text = step.stored = to_text(result, f'the result of the step "{step.name}"')
        fields = {"kind": "step", "name": step.name, "turn": step.turn, "result": text}
        lists: dict[str, list[Any]] = {"submitted": step.calls, "inner": step.inner}
        return self.ask(fields | {name: list(items) for name, items in lists.items() if items})

    def _refuse_call(self, verdict: Verdict) -> None:
        retryable = verdict.get("retryable") is True
        refusal = JobError(verdict["message"], name="SubmissionRefused", retryable=retryable)
        self._refusal = self._refusal or refusal

    def _end_after_calls(self, report: dict[str, Any]) -> None:
        for verdict in self._call_verdicts:
            if not verdict.done():
                verdict.add_done_callback(lambda _: self._end_after_calls(report))
                return
            if verdict.result()["verdict"] == "refused":
                self._refuse_call(verdict.result())
        if self._refusal is not None:
            report = failure_report(self._refusal)
        elif report["kind"] == "completed" and (self._calls or "steps" in self.data):
            steps = self.data.get("steps", ())
            restored = [call for step in steps for call in step.get("submitted", ())]
            report["submitted"] = restored + self._calls
        self._end(report)

    def _end(self, report: dict[str, Any]) -> None:
        with self._lock:
            if not self._ended:
                self._ended = True
                self.deadline = math.inf
                self._session.end(self, self.stop_report or report)

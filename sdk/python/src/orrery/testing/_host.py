"""The node's side of spec/worker-protocol.md, for one attempt."""

from __future__ import annotations

import json
import math
import threading
from collections.abc import Mapping
from concurrent.futures import Future, ThreadPoolExecutor
from typing import Any

from .._handler.attempt import Attempt
from .._handler.defaults import default_timeout_advice
from .._handler.definition import Handler
from .._handler.hooks import Hooks
from .._protocol.checks import chars
from .._protocol.failure import OVERRUN
from .._protocol.keys import BACKOFF_SUFFIX
from .._protocol.outbox import Report, Verdict, pending_verdict
from .._protocol.step_starts import begun_report
from .._protocol.value_limit import why_too_large
from .._tasks.job_rules import Refusal, moment_ms, retry_policy
from ._attempt_data import answer_to, attempt_data, read_call, retry_rules
from ._frozen import Handlers, check_called_handler, check_handlers_job
from ._history import wait_id
from ._jobs import Jobs
from ._lists import refuse_item
from ._requests import not_modelled
from ._setbacks import Setback, Use, recover, unfinished_steps
from ._stored_job import StoredJob
from ._submissions import submit
from ._timeout_advice import with_advice

_UNLISTED_TIMEOUT = (
    'the attempt timed out, and is not retried, because the retry rule "on" doesn\'t list timeouts.'
    " To retry them, add TimeoutError to that list"
)
_POSTPONE_IN_STEPS = (
    ". If the job gets further between its postponements, postpone it inside steps: a step's"
    " postponements no longer count once it has succeeded"
)
_IDLED = "the attempt has stored no step, checkpoint, cursor or progress within its idle_timeout"
_NOT_KEPT = (
    "a job with a retention of 0 is deleted before its readers get the end of its stream: give it a"
    " longer retention"
)
_HISTORY_MAX = 1_000
_SUBMITTED_MAX = 96
_CHECKPOINT_CHARS_MAX = 65_536
_ASK_IN_MS = 20
_TOO_MANY = (
    f"a job can have {_HISTORY_MAX} steps and waits at most: use ctx.call_each for many children,"
    " and let a long loop go on with ctx.continue_as_new"
)


class Host:
    """Starts an attempt of the job. The caller holds the lock, and then calls the handler."""

    def __init__(self, jobs: Jobs, job: StoredJob, handler: Handler[Any, Any], hooks: Hooks):
        self.lock = jobs.lock
        self.job = job
        self.ended: Future[Verdict] = pending_verdict()
        self._jobs = jobs
        self._handler = handler
        self._timer: threading.Timer | None = None
        self._answers = ThreadPoolExecutor(1, "orrery-testing")

        self._retry = retry_policy(retry_rules(job, handler))
        declared = handler.declaration.get("maxPostponements", math.inf)
        self._max_postponements = job.request.get("maxPostponements", declared)
        self._begun: list[dict[str, Any]] = []
        self._stored: list[dict[str, Any]] = []
        self._has_passed = False
        """A step that had postponed the job has succeeded."""
        job.history.settle(job.agenda.now_ms, takes_signals=job.is_suspended)
        job.fence += 1
        data = attempt_data(job, handler, jobs.defaults)
        self.attempt = job.attempt = Attempt(self, handler, data, hooks)
        job.state, job.started_ms, job.is_suspended = "running", job.agenda.now_ms, False
        job.agenda.running.add(job)
        if (deadline := self.attempt.time_at_part(1)) < math.inf:
            self.set_deadline(self.attempt, deadline)

    def report(self, report: Report) -> None:
        self._take_starts()
        try:
            verdict = {"verdict": "ok", **self._take(report.fields)}
        except Refusal as refusal:
            verdict = {"verdict": "refused", "message": str(refusal)}
        if report.verdict is not None:
            # An attempt expects no answer before it has let go of the lock.
            self._answers.submit(self._answer, report.verdict, verdict)

    def end(self, attempt: Attempt, fields: dict[str, Any]) -> None:
        job = self.job
        self._take_starts()
        if self._timer is not None:
            self._timer.cancel()
        self._answers.shutdown(wait=False)
        job.attempt = None
        job.stream.end_attempt()
        job.agenda.running.remove(job)
        verdict: Verdict = {"verdict": "ok"}
        try:
            self._conclude(fields)
        except Refusal as refusal:
            names = {"waiting": "WaitRefusedError"}
            name = refusal.problem.get("name") or names.get(fields["kind"], "ReportRefusedError")
            verdict["error"] = {"name": name, "message": str(refusal)}
            self._fail({"error": verdict["error"], "retryable": False})
        self.ended.set_result(verdict | {"state": job.shown_state})

    def set_deadline(self, attempt: Attempt, deadline: float) -> None:
        """Time-outs and grace periods go by the real clock, because the handler's work does."""
        if self._timer is not None:
            self._timer.cancel()
        self._timer = attempt.start_timer(deadline)

    def _answer(self, pending: Future[Verdict], verdict: Verdict) -> None:
        with self.lock:
            pending.set_result(verdict)

    def _take_starts(self) -> None:
        if (tries := self.attempt.starts.take_for_reports()) is not None:
            self._begun = self.job.history.starts = begun_report(tries)["steps"]

    def _take(self, report: dict[str, Any]) -> dict[str, Any]:
        """Applies a report that is no end, and returns the further fields of its verdict."""
        job, history = self.job, self.job.history
        match report["kind"]:
            case "progress":
                job.progress = report["percent"]
            case "status":
                if (before := report.get("beforeError")) == "":
                    before = job.history.status_before_error or job.status
                job.status, job.history.status_before_error = report["value"], before
            case "cooldown":
                until_ms = report.get("untilMs", job.agenda.now_ms + report.get("delayMs", 0))
                job.cool_down(report["pause"], until_ms)
            case "log":
                job.log += report["lines"]
                self._jobs.replay_warnings.note_lines(self.attempt.data, report["lines"])
            case "checkpoint":
                _check_size(report["value"], "a checkpoint", _CHECKPOINT_CHARS_MAX)
                history.store_checkpoint(report)
            case "step":
                _check_value(report["result"], f"the result of step {json.dumps(report['name'])}")
                if history.size >= _HISTORY_MAX:
                    raise Refusal(422, _TOO_MANY)
                history.store_step(report)
                job.stream.keep(report)
                self._stored.append(report)
                if "error" not in report:
                    return self._recover(report)
            case "emit":
                if any(
                    moment_ms(kept, 0) == 0 for kept in job.request.get("retention", {}).values()
                ):
                    raise Refusal(422, _NOT_KEPT)
                job.stream.add(report["entries"])
            case "cursor":
                history.cursors[report["name"], report["turn"]] = report
            case "undo":
                _check_child(report, self._jobs.handlers)
                history.is_plain = False
                history.store_undo(report)
            case "submit" | "outcomes":
                return answer_to(job, report)
            case "wait":
                return self._report_waits(report)
            case "items":
                key = wait_id(report | {"kind": "each"})
                if report["page"] == 0:
                    history.items[key] = []
                history.items[key] += report["payloads"]
            case kind:
                raise not_modelled(f'reports of the kind "{kind}"')
        return {}

    def _recover(self, step: dict[str, Any]) -> dict[str, Any]:
        job = self.job
        kinds = recover(job.setbacks, step)
        job.spent_before += kinds.count("failure")
        job.postponements.count -= kinds.count("postponement")
        self._has_passed |= "postponement" in kinds
        return {"recoveredAttempts": kinds.count("failure")}

    def _report_waits(self, report: dict[str, Any]) -> dict[str, Any]:
        history = self.job.history
        is_begun = self._begin_waits(report)
        if self.attempt.is_in_other_thread:
            # A step in another thread can't suspend the job, so no clock would end its backoff.
            for wait in history.awaited:
                if wait.terms["kind"] == "sleep" and wait.id.endswith(BACKOFF_SUFFIX):
                    history.end(wait)
        elif is_begun and not history.has_news:
            self._pass_backoff()
        return {
            "begun": is_begun,
            "ended": history.outcomes[report["known"] :],
            "signals": len(history.mailbox),
            "askInMs": _ASK_IN_MS,
        }

    def _pass_backoff(self) -> None:
        """A handler that waits in place keeps the test's thread, so the clock must move here."""
        waits, agenda, history = self.attempt.waits, self.job.agenda, self.job.history
        if waits.is_waiting_in_place and not waits.working and history.next_ms < math.inf:
            agenda.move_by(history.next_ms - agenda.now_ms)
            history.settle(agenda.now_ms, takes_signals=True)

    def _begin_waits(self, report: dict[str, Any]) -> bool:
        if report["begin"] and self.job.history.size + len(report["begin"]) > _HISTORY_MAX:
            raise Refusal(422, _TOO_MANY)
        for terms in report["begin"]:
            if "maxFailures" in terms:
                raise Refusal(422, str(not_modelled("max_failures of ctx.call_each")))
            if "request" in terms:
                _check_child(terms, self._jobs.handlers)
            if "undo" in terms:
                _check_child({"request": terms["undo"], "payload": "null"}, self._jobs.handlers)
        return self._jobs.begin_waits(self.job, report)

    def _conclude(self, end: dict[str, Any]) -> None:
        jobs, job = self._jobs, self.job
        kind, now_ms = end["kind"], job.agenda.now_ms
        self._note_passages(end)
        steps = unfinished_steps(end, self._begun, self._stored)
        if steps and kind in ("failed", "timeout"):
            job.setbacks.append(Setback("failure", steps))
        if "rerun" in end:
            job.history.rerun(end["rerun"])
        if kind == "completed":
            _check_value(end["result"], "the result")
            self._create_submitted(end.get("submitted", []))
            job.counted, job.result, job.error = job.counted + 1, end["result"], None
            jobs.finish(job, "completed")
        elif job.is_cancelling:
            job.counted += kind in ("cancelled", "failed", "timeout")
            jobs.finish(job, "cancelled")
        elif kind == "failed":
            self._fail(end)
        elif kind == "timeout":
            data, has_idled = self.attempt.data, self.attempt.has_idled
            advice = "" if job.request.get("timeout") else default_timeout_advice(data, has_idled)
            overrun = OVERRUN | {"message": _IDLED} if has_idled else OVERRUN
            self._fail(with_advice({"error": overrun} | end, self.attempt.error, advice))
            last = data["maxAttempts"] + self.attempt.recovered_attempts
            if not self._retry.counts_timeout and job.counted < last:
                job.log.append(_UNLISTED_TIMEOUT)
        elif kind == "continued":
            self._create_submitted(end.get("submitted", []))
            jobs.continue_as_new(job, end["payload"], end.get("unread", []))
        elif kind == "waiting":
            is_outdated = not self._begin_waits(end)
            job.history.has_news |= is_outdated
            job.history.not_begun = [wait_id(one) for one in end["begin"] if is_outdated]
            job.history.seen, job.is_suspended = end["known"], True
            job.error = job.history.backoff_error
            jobs.wake(job)
        elif kind == "postponed":
            until_ms = end.get("untilMs", now_ms + end.get("delayMs", 0))
            if until_ms != 0 or "pause" in end:  # Otherwise the library only needs a replay.
                self._count_postponement(steps)
            job.schedule(max(now_ms + 1_000, until_ms))
        else:
            job.schedule(now_ms)

    def _note_passages(self, end: dict[str, Any]) -> None:
        """A job's postponements count anew if another job of its cooldown has got through."""
        job, passages, counts = self.job, self._jobs.passages, self.job.postponements
        key = job.request.get("concurrencyKey")
        place = job.queue, (key if end.get("pause") == "key" else None)
        if self._pauses_others(end) and passages.has_new(place, counts):
            counts.count = 0
            job.setbacks[:] = [one for one in job.setbacks if one.kind != "postponement"]
        if counts.has_cooldown and (self._has_passed or end["kind"] in ("completed", "continued")):
            passages.note(job.queue, key)
        counts.passages_seen = passages.count
        has_result = any("error" not in step for step in self._stored)
        counts.has_cooldown = self._pauses_others(end) or (counts.has_cooldown and not has_result)

    def _pauses_others(self, end: dict[str, Any]) -> bool:
        return "pause" in end and (end["pause"] == "queue" or "concurrencyKey" in self.job.request)

    def _count_postponement(self, steps: set[Use]) -> None:
        counts = self.job.postponements
        counts.count += 1
        if steps:
            self.job.setbacks.append(Setback("postponement", steps))
        if counts.count > self._max_postponements:
            why = (
                "the handler postponed the job more often than maxPostponements "
                f"({self._max_postponements}) allows. Remove the cause or raise the limit, and"
                f" retry the job{'' if steps else _POSTPONE_IN_STEPS}"
            )
            raise Refusal(422, why, name="TooManyPostponements")

    def _fail(self, end: dict[str, Any]) -> None:
        job = self.job
        job.counted += 1
        job.error = {key: value for key, value in end["error"].items() if key != "bases"}
        delay_ms = self._retry.backoff_ms(end, job.counted - job.spent_before)
        if delay_ms is None:
            self._jobs.finish(job, "failed")
        else:
            job.schedule(job.agenda.now_ms + delay_ms, "retrying")

    def _create_submitted(self, calls: list[dict[str, Any]]) -> None:
        job = self.job
        read: dict[str, tuple[dict[str, Any], str]] = {}
        new: set[str] = set()
        for call in calls:
            job_id, request = read_call(job, call)
            check_called_handler(request, self._jobs.handlers)
            if job_id in new:
                why = "two submitted jobs have the same id or key"
                raise Refusal(422, why, name="SubmissionRefused")
            if not call.get("restored"):
                new.add(job_id)
            read.setdefault(job_id, (request, call["payload"]))
        if len(read) > _SUBMITTED_MAX:
            why = f"an attempt can submit {_SUBMITTED_MAX} jobs: for more, use ctx.call_each"
            raise Refusal(422, why, name="SubmissionRefused")
        for job_id, (request, payload) in read.items():
            try:
                submit(self._jobs, request, payload, None, job, job_id)
            except Refusal as refusal:
                job.log.append(f"the job {job_id} was not created: {refusal}")
        job.submitted = list(read)


def _check_child(terms: Mapping[str, Any], handlers: Handlers) -> None:
    request = json.loads(terms["request"])
    check_handlers_job(request, terms["payload"])
    check_called_handler(request, handlers)
    refuse_item(request, "a call or an undo")
    for name in request.keys() & {"id", "unique", "debounce", "throttle"}:
        raise Refusal(422, "is not available for a child job", name)


def _check_value(text: str, what: str) -> None:
    if why := why_too_large(text):
        raise Refusal(413, f"{what} {why}")


def _check_size(text: str, what: str, most: int) -> None:
    if (size := chars(text)) > most:
        raise Refusal(413, f"{what} can have {most} characters, but this one has {size}")

"""The test node's jobs, from their creation to their end, with their children and undos."""

from __future__ import annotations

import hashlib
import json
import math
import secrets
import threading
import time
from collections import deque
from collections.abc import Callable, Mapping
from typing import Any

from .._handler.defaults import Defaults
from .._handler.definition import Handler
from .._handler.replay.warnings import WorkerWarnings
from .._job import JobState
from .._protocol.options import with_defaults
from .._tasks.job_rules import OF_CALLER, Refusal, is_time, moment_ms
from ._agenda import Agenda
from ._frozen import refuse_declared_options
from ._history import History, OpenWait
from ._postponements import Passages, Postponements
from ._requests import not_modelled
from ._signals import Signal
from ._stored_job import StoredJob

FINISHED_KEPT_MAX = 10_000


class Jobs:
    """Its lock guards all state of the test node, and is never held while a handler runs."""

    def __init__(self, now_ms: int | None) -> None:
        self.lock = threading.RLock()
        self.agenda: Agenda[StoredJob] = Agenda(real_ms() if now_ms is None else now_ms)
        self.handlers: dict[str, Handler[Any, Any]] = {}
        self.prepare: Callable[[Handler[Any, Any]], None] = lambda _: None
        self.replay_warnings = WorkerWarnings()
        self.defaults = Defaults()
        self.passages = Passages()
        self.with_items: set[str] = set()
        """The handlers for which items of lists were submitted."""
        self.by_id: dict[str, StoredJob] = {}
        self.by_key: dict[tuple[str, str], StoredJob] = {}
        self.unfinished: dict[StoredJob, None] = {}
        self._finished: deque[StoredJob] = deque()
        self._began_at_real_time = now_ms is None

    def catch_up(self) -> None:
        """Applications compute points in time from the real clock, so ours must not be behind."""
        if self._began_at_real_time:
            self.agenda.move_by(real_ms() - self.agenda.now_ms)

    def learn(self, handler: Handler[Any, Any]) -> None:
        self.prepare(handler)
        is_new = handler.name not in self.handlers
        self.handlers[handler.name] = handler
        if is_new:
            self.offer_again(handler.name)

    def offer_again(self, name: str) -> None:
        """Jobs without a handler leave their agenda when they are due."""
        for job in self.unfinished:
            if job.name == name and job.started_ms is None:
                refuse_declared_options(job.request, self.handlers)
                job.schedule(job.due_ms)

    def create(
        self, job_id: str, request: dict[str, Any], payload: str, by: StoredJob | Agenda[StoredJob]
    ) -> StoredJob:
        agenda = by if isinstance(by, Agenda) else by.agenda
        queue = "default" if isinstance(by, Agenda) else by.queue
        if isinstance(by, StoredJob):
            request = {name: by.request[name] for name in OF_CALLER if name in by.request} | request
        job = StoredJob(job_id, request, payload, queue, agenda, agenda.now_ms)
        job.submitted_by = None if isinstance(by, Agenda) else by.id
        self.by_id[job_id] = job
        self._revive(job)
        self.specify(job, request, payload)
        key = by.request.get("concurrencyKey") if isinstance(by, StoredJob) else None
        if key is not None:
            job.request.setdefault("concurrencyKey", key)
        return job

    def specify(self, job: StoredJob, request: dict[str, Any], payload: str) -> None:
        """Gives a job that hasn't started its payload, options and time."""
        if "runAt" in request or is_time(request.get("expires", "")):
            self.catch_up()
        handler = self.handlers.get(request["name"])
        request = with_defaults(request, handler.declaration if handler else {})
        if "parentKey" in request:
            request.setdefault("concurrencyKey", request["parentKey"])
        job.request, job.payload = request, payload
        job.queue = request.get("queue") or (handler and handler.queue) or job.queue
        due_ms = moment_ms(request.get("runAt") or request.get("delay", "0s"), job.agenda.now_ms)
        job.expires_ms = moment_ms(request["expires"], due_ms) if "expires" in request else math.inf
        job.first_due_ms = due_ms
        job.schedule(due_ms)

    def begin_waits(self, job: StoredJob, report: Mapping[str, Any]) -> bool:
        """False if the report is outdated: its handler may go another way with the news."""
        history = job.history
        if report["known"] != len(history.outcomes):
            return False
        if any("untilMs" in terms for terms in report["begin"]):
            self.catch_up()
        new = history.begin(report, job.agenda.now_ms)
        _log_missing_key(job)
        history.settle(job.agenda.now_ms, takes_signals=True)
        for wait in new:
            if wait.terms["kind"] in ("call", "each"):
                self._call_children(job, wait)
        return True

    def wake(self, job: StoredJob, replays: bool = False) -> None:
        """Makes a suspended job due if it has news, or in any case if it `replays`."""
        if job.is_suspended:
            job.history.settle(job.agenda.now_ms, takes_signals=True)
            job.is_suspended = not (replays or job.history.has_news)
            job.schedule(job.history.next_ms if job.is_suspended else job.agenda.now_ms)

    def signal(
        self, job: StoredJob, name: str, body: str, key: str | None, wait_key: str | None
    ) -> str | None:
        """Returns a warning for the sender, if there is one."""
        if key is not None and (earlier := job.signal_keys.get((name, key))) is not None:
            if earlier != (body, wait_key):
                raise Refusal(422, "the key was used for another signal")
            return None
        if job.is_finished:
            raise Refusal(409, f"the job is already {job.state}, so it takes no more signals")
        if job.is_cancelling:
            raise Refusal(409, "the job is being cancelled, so it takes no more signals")
        if len(job.history.mailbox) >= 1_000:
            raise Refusal(409, "the job's mailbox is full: it holds at most 1000 signals")
        if key is not None:
            job.signal_keys[name, key] = body, wait_key
        signal = Signal(name, body, job.agenda.now_ms, wait_key)
        warning = job.history.warning_of(signal)
        job.history.mailbox.append(signal)
        _log_missing_key(job)
        self.wake(job, replays=job.history.may_want(signal))
        return warning

    def cancel(self, job: StoredJob) -> None:
        if job.is_finished:
            raise Refusal(409, f"the job is already {job.state}")
        if job.attempt is None:
            self.finish(job, "cancelled")
        else:
            job.is_cancelling = True
            job.attempt.stop({"kind": "cancelled"})

    def run_now(self, job: StoredJob) -> None:
        if job.is_finished or job.attempt is not None:
            raise Refusal(409, f"only a job that waits can be run now; this one is {job.state}")
        if not job.is_suspended:
            return job.schedule(min(job.due_ms, job.agenda.now_ms))
        sleeps = [wait for wait in job.awaited if wait.terms["kind"] == "sleep"]
        if not sleeps and any(map(job.history.may_want, job.history.mailbox)):
            return self.wake(job, replays=True)
        if not sleeps:
            raise Refusal(409, "the job waits for a signal or a child job, so it can't be run now")
        job.history.end(min(sleeps, key=lambda wait: wait.until_ms))
        self.wake(job)

    def retry(
        self, job: StoredJob, payload: str | None, from_start: bool, accept_change: bool
    ) -> None:
        if not job.is_finished or (job.state == "completed" and not from_start):
            why = f"only a failed or cancelled job can be retried; this one is {job.state}"
            raise Refusal(409, why)
        is_plain = job.history.is_plain and not any(w.children for w in job.history.open.values())
        if job.parent or job.is_undoing or not (from_start or is_plain):
            raise not_modelled("retry by hand of children, or after undos or unsuccessful children")
        if accept_change:
            if (change := (job.error or {}).get("details", {}).get("change")) is None:
                raise Refusal(409, "the job's error names no change that could be accepted")
            job.history.accepted.append(change)
        if from_start:
            job.run, job.history, job.result, job.status = job.run + 1, History(), "null", "null"
            job.stream.begin_again()
        job.payload, job.spent_before = payload or job.payload, job.counted
        job.postponements, job.setbacks = Postponements(), []
        job.finished_ms = job.error = job.progress = None
        is_early = job.started_ms is None and job.first_due_ms > job.agenda.now_ms
        job.is_cancelling, job.expires_ms = False, job.expires_ms if is_early else math.inf
        self._finished.remove(job)
        self._revive(job)
        job.schedule(job.first_due_ms if is_early else job.agenda.now_ms)

    def continue_as_new(self, job: StoredJob, payload: str, unread: list[dict[str, str]]) -> None:
        earlier = job.history
        signals = [Signal(one["name"], one["body"], 0, one["signalKey"] or None) for one in unread]
        job.history = History(signals + earlier.mailbox)
        job.stream.begin_again()
        job.run, job.payload = job.run + 1, payload
        job.request.pop("traceContext", None)
        job.counted = job.spent_before = 0
        job.postponements, job.setbacks = Postponements(), []
        job.error = job.progress = None
        job.signal_keys = dict(list(job.signal_keys.items())[-1_000:])
        self._cancel_children(earlier)
        job.schedule(job.agenda.now_ms)

    def finish(self, job: StoredJob, state: JobState) -> None:
        job.state, job.finished_ms, job.is_suspended = state, job.agenda.now_ms, False
        job.agenda.put(job, math.inf)
        job.agenda.unfinished.remove(job)
        del self.unfinished[job]
        if mailbox := job.history.mailbox:
            names = ", ".join(dict.fromkeys(f'"{signal.name}"' for signal in mailbox))
            job.log.append(f"the job has ended with unread signals: {names}")
        if state == "completed":
            job.history.undos.clear()
        self._cancel_children(job.history)
        self._wind_up(job)
        _release(job)
        on_finish, job.on_finish = job.on_finish, None
        if on_finish is not None:
            on_finish()
        self._finished.append(job)
        if len(self._finished) > FINISHED_KEPT_MAX:
            self._forget(self._finished.popleft())

    def free_id(self, job_id: str) -> None:
        """Deletes the job that has it, if that has finished and is past its own `retention`."""
        if (job := self.by_id.get(job_id)) is None or job.finished_ms is None:
            return
        ending = "completed" if job.state == "completed" else "failed"
        kept = job.request.get("retention", {}).get(ending)
        if kept is not None and moment_ms(kept, job.finished_ms) <= job.agenda.now_ms:
            self._finished.remove(job)
            self._forget(job)

    def _revive(self, job: StoredJob) -> None:
        self.unfinished[job] = None
        job.agenda.unfinished.add(job)

    def _forget(self, job: StoredJob) -> None:
        del self.by_id[job.id]
        for key in job.keys:
            if self.by_key.get(key) is job:
                del self.by_key[key]

    def _call_children(self, job: StoredJob, wait: OpenWait[StoredJob]) -> None:
        """Creates the children for which the wait has room, and ends it after the last one."""
        terms, history = wait.terms, job.history
        payloads = [terms["payload"]] if terms["kind"] == "call" else history.items.get(wait.id, [])
        while len(wait.children) < len(payloads) and wait.unfinished < terms.get("concurrency", 1):
            at = len(wait.children)
            child_id = derived_id(job, "call-", wait.id, at)
            child = self.create(child_id, json.loads(terms["request"]), payloads[at], job)
            child.parent = job, wait
            if not terms.get("detached"):
                job.attached.add(child)
            wait.children.append(child)
            wait.unfinished += 1
        if wait.unfinished:
            return
        history.settle(job.agenda.now_ms, takes_signals=job.is_suspended)
        if terms["kind"] == "each":
            history.fan_outs[wait.id] = wait.children
            failed = sum(child.state != "completed" for child in wait.children)
            result = {"batch": wait.id, "total": len(payloads), "failed": failed}
            history.end(wait, result=json.dumps(result))
        elif "error" in (outcome := outcome_of(wait.children[0])):
            history.is_plain = False
            details = outcome["error"].get("details", {}) | {"childId": outcome["jobId"]}
            history.end(wait, error=outcome["error"] | {"details": details})
        else:
            history.end(wait, result=outcome["result"])

    def _cancel_children(self, history: History[StoredJob]) -> None:
        for wait in list(history.open.values()):
            for child in () if wait.terms.get("detached") else wait.children:
                if not child.is_finished:
                    self.cancel(child)

    def _wind_up(self, job: StoredJob) -> None:
        """After a job's children, runs its undos one by one, and then tells its parent."""
        history = job.history
        attached = (wait for wait in history.open.values() if not wait.terms.get("detached"))
        if (
            job.is_wound_up
            or job.is_undoing
            or (history.undos and any(w.unfinished for w in attached))
        ):
            return
        if history.undos:
            undo, job.is_undoing = history.undos.pop(), True
            undo_id = derived_id(job, "call-", "undo", len(history.undos))
            child = self.create(undo_id, json.loads(undo["request"]), undo["payload"], job)
            child.parent = job, None
            job.attached.add(child)
        elif job.parent is not None:
            job.is_wound_up = True
            parent, wait = job.parent
            if wait is None:
                parent.is_undoing = False
            else:
                wait.unfinished -= 1
                if job.state == "completed" and parent.state != "completed":
                    parent.history.note_completed_child(wait, job.result)
            if parent.is_finished:
                self._wind_up(parent)
            elif wait is not None and parent.history.open.get(wait.id) is wait:
                self._call_children(parent, wait)
                self.wake(parent)


def _release(job: StoredJob) -> None:
    """If the job is no longer at work, lets its key's next job start, and its parent's."""
    if job.is_at_work:
        return
    follower, job.follower = job.follower, None
    if follower is not None and not follower.is_finished:
        follower.leader = None
        follower.schedule(max(follower.first_due_ms, follower.agenda.now_ms))
    if job.parent is not None:
        job.parent[0].attached.discard(job)
        _release(job.parent[0])


def _log_missing_key(job: StoredJob) -> None:
    history = job.history
    for signal in history.mailbox:
        if signal.key is None and not history.has_warned and (line := history.warning_of(signal)):
            history.has_warned = True
            job.log.append(line)


def new_incarnation() -> str:
    """For a job or flow whose id may have been used before."""
    return secrets.token_hex(6)


def real_ms() -> int:
    return math.ceil(time.time() * 1000)


def derived_id(job: StoredJob, mark: str, *parts: object) -> str:
    """The id of a job that `job` creates. It is the same in every attempt of a run."""
    name = hashlib.sha256(json.dumps([job.id, job.run, *parts]).encode()).hexdigest()[:26]
    return f"{job.id.partition('/')[0]}/~{mark}{name}"


def outcome_of(child: StoredJob) -> dict[str, Any]:
    outcome = {"jobId": child.id, "state": child.state}
    if child.state == "completed":
        return outcome | {"result": child.result}
    cancelled = {"name": "JobCancelled", "message": f"the child job {child.id} was cancelled"}
    has_reason = child.state == "failed" or child.started_ms is None
    return outcome | {"error": (has_reason and child.error) or cancelled}

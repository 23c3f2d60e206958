"""An attempt's waits: finds their stored outcomes, reports new ones, and suspends the job.

The rules are in spec/worker-protocol-workflows.md. Nothing here blocks, so both kinds of
handlers share it.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Mapping
from concurrent.futures import Future
from dataclasses import dataclass, field
from typing import Any, Protocol

from ..._protocol.checks import chars
from ..._protocol.failure import failure_report
from ..._protocol.keys import BACKOFF_SUFFIX, key_of, keyless_mark_of, title_of
from ..._protocol.outbox import Verdict, pending_verdict
from ..._protocol.revision import REVISION
from ..._protocol.step_starts import StepTry
from ..step_history import Step, Wait
from ..wait_calls import PAYLOAD_CHARS_MAX, WaitCall
from .attempt_state import AttemptState
from .call_turns import CallTurns
from .guard import Entry, ReplayGuard, Work
from .lost_signals import LostSignals
from .order import Order
from .rules import broken_by_use
from .step_errors import StepErrors

_NEW_WAITS_MAX = 40


@dataclass(eq=False)
class _StepReport:
    step: Step
    fields: dict[str, Any]
    run: StepTry | None
    failed_at: int | None = None
    """The position of an error that is stored later than it came."""
    verdict: Future[Verdict] = field(default_factory=pending_verdict)


class _Attempt(AttemptState, Protocol):
    recovered_attempts: int

    @property
    def guard(self) -> ReplayGuard: ...
    @property
    def step_errors(self) -> StepErrors: ...
    def void_passed_patches(self) -> bool: ...
    def note_waiting(self, only_sleeps: bool) -> None: ...


class Waits:
    """Not thread-safe: the host's lock guards it.

    A `wait` report and a `step` report are never under way together, so that the node and the
    handler agree on which result came first.
    """

    def __init__(self, attempt: _Attempt) -> None:
        stored = attempt.data.get("waits", {})
        ended = stored.get("ended", ())
        self.in_use = bool(stored)
        self.stored_length = len(attempt.data.get("steps", ())) + len(ended)
        self.length = self.stored_length
        """The position of the next new result."""
        self.working = 0
        """How many steps are running."""
        self.ask_at = 0.0
        """When to ask the node for outcomes again, if the handler has other work."""
        self.on_change: Callable[[], object] = lambda: None
        """Called, in any thread, when `advance` may have more to do."""
        self.lost_signals = LostSignals(attempt)
        self.order = Order(attempt.data)
        self._attempt = attempt
        self._ended: dict[str, Mapping[str, Any]] = {one["id"]: one for one in ended}
        self._open = {one["id"]: one for one in stored.get("open", ())}
        self._not_begun = frozenset(stored.get("notBegun", ()))
        """Those of an outdated suspension."""
        self._known = len(ended)
        self._signals: int = stored.get("signals", 0)
        self._pending: dict[str, Wait] = {}
        self._turns: dict[tuple[str, str], int] = {}
        self._call_turns: dict[str, CallTurns] = {}
        self._called: set[str] = set()
        self._delivered: set[str] = set()
        self._backoffs: set[Wait] = set()
        self._failed: list[_StepReport] = []
        self._held_steps: list[_StepReport] = []
        self._unsettled: list[Future[Verdict]] = []
        self._storing = 0
        self._tries = 0
        """Those that were sent as they ended, unlike errors that the handler had got before."""
        self._reporting = False
        self._answered: object = None

    @property
    def has_unsent(self) -> bool:
        """Whether there are new waits that the node can still be told of."""
        return (
            any(wait.unsent for wait in self._pending.values())
            and self._attempt.stop_report is None
            and self._attempt.leaving is None
            and self._attempt.refusal() is None
            and not self._attempt.guard.blocks(self.work())
        )

    @property
    def is_waiting_in_place(self) -> bool:
        return any(wait.is_in_place and wait.outcome is None for wait in self._backoffs)

    def work(self) -> Work:
        """A report of the waits, as the guard sees it."""
        new = [wait for wait in self._pending.values() if wait.unsent]
        keys = {wait.key for wait in new}
        if self._attempt.is_trial and not keys:  # It looks ahead to what follows these waits.
            keys = {wait.key for wait in self._pending.values()} - {None} or {None}
        given = max((wait.given_before for wait in new or self._pending.values()), default=0)
        return Work("wait", keys, [wait.change for wait in new], given)

    def use(self, call: WaitCall) -> Wait:
        """The next use of a name. Ends the attempt if it was stored for something else."""
        attempt, kind, name, check = self._attempt, call.kind, call.name, call.check
        turn = self._next_turn(call)
        wait = self._find(kind, name, turn)
        wait.takes_keyless = call.takes_keyless
        self._called.add(wait.id)
        guard, entry = attempt.guard, Entry(kind, name, turn)
        if (broken := broken_by_use(attempt, guard, entry)) is not None:
            attempt.mismatch(*broken)
        guard.reach(entry)
        wait.given_before = len(guard.given)
        attempt.step_errors.note_wait(kind, name, wait.id, attempt.is_in_branch)
        if attempt.handler.is_async:  # `ctx.first` gives up its losers.
            self.lost_signals.note_use(wait, call.terms.get("signal"))
        stored = wait.outcome or self._open.get(wait.id)
        if check is not None and stored is None:
            wait.identity["check"] = check.for_new_wait()
        elif check is not None and stored is not None:
            fits = guard.is_accepted(entry.change) or check.accepts(stored.get("check"))
            if not fits:
                attempt.mismatch(_stored_for_another(kind, name, turn), entry.change)
        return wait

    def was_called_before(self, wait: Wait) -> bool:
        """It is new, but stored steps may follow it: a rerun begins there."""
        return wait.id in self._not_begun

    def begin_backoff(self, step: Step, turn: int, delay_ms: int) -> Wait:
        """The sleep before a step's next try. The handler's own waits don't count it."""
        wait = self._find("sleep", f"{step.name}{BACKOFF_SUFFIX}", turn)
        wait.given_before = step.given_before
        if wait.is_new:
            self.prepare(wait, {"delayMs": delay_ms})
        wait.is_awaited = True
        self._backoffs.add(wait)
        return wait

    def end_backoff(self, wait: Wait) -> None:
        wait.is_awaited = False
        self._backoffs.discard(wait)

    def note_delivery(self, wait: Wait) -> None:
        """The handler gets its outcome."""
        self._delivered.add(wait.id)
        self.order.note(wait.id, wait.position)
        self.lost_signals.note_result(wait)
        self._attempt.note_delivery(wait.position)
        self._attempt.guard.note_given(Entry(*(wait.identity[key] for key in Entry._fields)))
        if "error" in (wait.outcome or {}):
            self._attempt.step_errors.note_failed_wait(wait.id)
            self._attempt.guard.note_error(wait.identity["name"])
            if wait.identity["kind"] == "call":
                self._attempt.note_status_at_error()

    def unread_signals(self) -> list[dict[str, Any]]:
        """Those that a wait has taken but the handler never got, oldest first."""
        return [
            {"name": outcome["check"], "body": outcome["result"]}
            | {field: outcome[field] for field in ("signalKey", "byKey") if field in outcome}
            for wait_id, outcome in self._ended.items()
            if wait_id.startswith("signal:")
            and "result" in outcome
            and wait_id not in self._delivered
            and (wait_id in self._called or not self._attempt.checkpoints.may_skip)
        ]

    def prepare(self, wait: Wait, terms: dict[str, Any] | None) -> None:
        """Says what a new wait waits for. With `None`, it ends at once."""
        if terms is None:
            self._pending.pop(wait.id, None)
            wait.is_new, wait.outcome = False, {"position": -1}
        else:
            wait.unsent = wait.identity | terms

    def store_step(self, step: Step, fields: dict[str, Any]) -> Future[Verdict]:
        """Sends a step's report, and gives the step the next position."""
        of_marker = {} if step.order else self.order.of_call()
        return self._hold(_StepReport(step, fields | of_marker, step.run))

    def store_try(self, step: Step, fields: dict[str, Any]) -> None:
        """Likewise for the error of a step with `retry`."""
        step.position = None
        self.require(self.store_step(step, fields))

    def note_failure(self, step: Step, fields: dict[str, Any]) -> None:
        """The error is stored if the handler goes on, so that replays take the same way."""
        self._failed.append(_StepReport(step, fields, step.run, self.length))
        if self._reporting:
            # That report may take a signal, whose wait must get it before the error cancels it.
            step.position = None

    def forget_failures(self, steps: list[Step]) -> set[Step]:
        """Returns those of the steps whose errors were only noted, and now won't be stored."""
        forgotten = {report.step for report in self._failed}.intersection(steps)
        self._failed = [report for report in self._failed if report.step not in forgotten]
        return forgotten

    def store_failures(self) -> None:
        while self._failed:
            self.require(self._hold(self._failed.pop(0)))

    def require(self, sent: Future[Verdict]) -> None:
        """No step runs before this report is durable, and the attempt fails if it is refused."""
        settled = pending_verdict()

        def settle(_: object) -> None:
            self._unsettled.remove(settled)
            if (verdict := sent.result())["verdict"] == "refused" and not self._attempt.refusal():
                self._attempt.refuse_wait(verdict["message"])
            settled.set_result(verdict)
            if self.in_use:
                self.on_change()

        self._unsettled.append(settled)
        sent.add_done_callback(settle)

    def unsettled(self) -> list[Future[Verdict]]:
        """The verdicts of required reports that have yet to come."""
        return list(self._unsettled)

    def advance(self, is_blocked: bool) -> None:
        """Reports to the node or suspends the job, if either is due.

        `is_blocked`: the handler awaits a wait, and has received every result that it asked for.
        """
        attempt = self._attempt
        if self._reporting or self._storing or self._unsettled or attempt.stop_report is not None:
            return
        if attempt.leaving is not None:
            return self._leave(attempt.leaving)
        has_due_try = any(wait.outcome is not None for wait in self._backoffs)
        is_idle = is_blocked and self.working == 0 and not has_due_try
        if (refusal := attempt.refusal()) is not None:
            if is_idle:
                attempt.suspend(failure_report(refusal))
            return
        if attempt.guard.blocks(work := self.work()):
            if is_blocked or not attempt.handler.is_async:
                self.ask_at = time.monotonic() + attempt.guard.insist(work)
            return
        is_idle = is_idle and not self.is_waiting_in_place
        unsent = [wait for wait in self._pending.values() if wait.unsent]
        if is_idle or unsent:
            attempt.note_work()
        if attempt.is_trial:
            return None if attempt.leaving is None else self._leave(attempt.leaving)
        if unsent and attempt.void_passed_patches():
            return
        if self._failed and (is_idle or unsent):
            return self.store_failures()
        begin = _first_report_of(unsent)
        awaited = [
            wait.id
            for wait in self._pending.values()
            if wait.is_awaited and (not wait.is_new or wait in begin)
        ]
        awaited += [keyless_mark_of(one) for one in awaited if self._pending[one].takes_keyless]
        terms = [self._terms_of(wait) for wait in begin]
        report = {"known": self._known, "begin": terms, "awaited": awaited}
        report["revision"] = REVISION
        # A signal in the mailbox is worth a request, because that saves a replay.
        may_have_signal = (
            self._signals > 0
            and self._answered != (self._known, awaited)
            and any(wait_id.startswith("signal:") for wait_id in awaited)
        )
        if is_idle and len(begin) == len(unsent) and not may_have_signal:
            self.lost_signals.note_rest()
            attempt.note_waiting(all(wait_id.startswith("sleep:") for wait_id in awaited))
            attempt.suspend({"kind": "waiting", **report})
        elif is_idle or unsent or (awaited and time.monotonic() >= self.ask_at):
            self._reporting = True
            self._answered = (self._known, awaited)
            sent = attempt.send({"kind": "wait", **report})
            sent.add_done_callback(lambda _: self._receive(sent.result(), begin))

    def finish(self, then: Callable[[], object]) -> None:
        """The handler has returned. Calls `then` when its detached children are created.

        A report that is under way may still take a signal, so it waits for that too.
        """
        self._pending = {
            wait.id: wait for wait in self._pending.values() if (wait.unsent or {}).get("detached")
        }

        def go_on() -> None:
            if self.has_unsent or self._reporting:
                self.advance(is_blocked=False)
            else:
                self.on_change = lambda: None
                then()

        self.on_change = go_on
        go_on()

    def _next_turn(self, call: WaitCall) -> int:
        kind, name = call.kind, call.name
        if call.payload is None or call.check is None or key_of(name) is not None:
            self._turns[kind, name] = self._turns.get((kind, name), 0) + 1
            return self._turns[kind, name]
        if name not in self._call_turns:
            stored = (*self._open.values(), *self._ended.values())
            self._call_turns[name] = CallTurns(name, stored, self._attempt.warn)
        return self._call_turns[name].take(call.check, call.payload)

    def _find(self, kind: str, name: str, turn: int) -> Wait:
        self.in_use = True
        wait_id = f"{kind}:{turn}:{name}"
        outcome = self._ended.get(wait_id)
        is_new = outcome is None and wait_id not in self._open
        wait = Wait(wait_id, {"kind": kind, "name": name, "turn": turn}, is_new, outcome)
        wait.identity |= self.order.of_call()
        wait.tries_before = self._tries
        if outcome is None:
            self._pending[wait_id] = wait
        return wait

    def _terms_of(self, wait: Wait) -> dict[str, Any] | None:
        """A rerun from a step that was stored since the handler's call keeps the wait."""
        since = self._tries - wait.tries_before
        return {**wait.unsent, "stepsSince": since} if wait.unsent and since else wait.unsent

    def _leave(self, report: dict[str, Any]) -> None:
        if self.working > 0:
            return
        goes_on = report["kind"] == "postponed" and not self._attempt.is_mismatched
        if self._failed and goes_on:
            return self.store_failures()
        self._attempt.suspend(report)

    def _receive(self, verdict: Verdict, begin: list[Wait]) -> None:
        self._reporting = False
        if verdict["verdict"] == "refused":
            self._attempt.refuse_wait(verdict["message"], verdict.get("retryable") is True)
        for wait in begin if verdict.get("begun") else ():
            wait.unsent, wait.is_new = None, False
        ended = verdict.get("ended", ())
        for outcome in ended:
            placed = self._ended[outcome["id"]] = {**outcome, "position": self.length}
            self.length += 1
            if (pending := self._pending.pop(outcome["id"], None)) is not None:
                pending.outcome = placed
        for report in (*self._held_steps, *self._failed):
            if report.failed_at is not None and report.step.position is None:
                report.failed_at, report.step.position = self.length, self.length - 0.5
        self._known += len(ended)
        self._signals = verdict.get("signals", 0)
        self.ask_at = 0 if ended else time.monotonic() + verdict.get("askInMs", 0) / 1000
        self._send_steps()
        self.on_change()

    def _hold(self, report: _StepReport) -> Future[Verdict]:
        self._held_steps.append(report)
        if not self._reporting:
            self._send_steps()
        return report.verdict

    def _send_steps(self) -> None:
        while self._held_steps:
            report = self._held_steps.pop(0)
            if (position := report.failed_at) is None:
                position = report.step.position = self.length
                self._tries += 1
            else:
                for later in (*self._held_steps, *self._failed):
                    if later.failed_at is not None:
                        later.failed_at += 1
            has_position = self.in_use or "error" in report.fields
            self._store(report, {"position": position} if has_position else {})

    def _store(self, report: _StepReport, position: dict[str, int]) -> None:
        def stored(sent: Future[Verdict]) -> None:
            self._storing -= 1
            if sent.result()["verdict"] == "refused":
                self.length -= 1
            self._attempt.recovered_attempts += sent.result().get("recoveredAttempts", 0)
            report.verdict.set_result(sent.result())
            if self.in_use:
                self.on_change()

        self.length += 1
        self._storing += 1
        fields = report.fields | position
        if report.run is not None:
            self._attempt.starts.forget(report.run)
            times = report.run.times()
            fields |= times if "error" in fields else {"runMs": times["runMs"]}
        self._attempt.send(fields).add_done_callback(stored)


def _first_report_of(unsent: list[Wait]) -> list[Wait]:
    """As many as fit into one report."""
    size = 0
    for count, wait in enumerate(unsent):
        if count == _NEW_WAITS_MAX or size >= PAYLOAD_CHARS_MAX:
            return unsent[:count]
        size += chars((wait.unsent or {}).get("payload", ""))
    return unsent


def _stored_for_another(kind: str, name: str, turn: int) -> str:
    other = "another signal" if kind == "signal" else "another handler or payload"
    return (
        f"the replay doesn't fit this job's history: use {turn} of {title_of(kind, name)} was"
        f" stored for {other}. Either the code has changed, or a payload differs from run to run."
        " Restore the earlier code, or retry the job and accept the change. For new jobs, give each"
        " wait its own name= or key=, or compute the payload in a step"
    )

"""A worker from its start to its stop: polls, reports and timers, each in a thread.

One lock guards all state. It is never held during a request.

Two threads take turns with the reports. When the verdicts of a request come ahead of its attempts,
its thread stays with the poll that waits, and the other one sends the next reports. A third
repeats those that got `retry`: a node may take long over them, so they share no request.
"""

import logging
import math
import threading
import time
from collections.abc import Callable, Mapping
from typing import Any, NamedTuple

from .._errors import JobError, OrreryError, RefusedError, UnreachableError
from .._handler.attempt import PAST_DEADLINE, SHUTDOWN_GRACE_SECONDS_MAX, Attempt
from .._handler.defaults import Defaults
from .._handler.definition import Handler
from .._handler.events import log_interruption, log_uncalled_listeners
from .._handler.hooks import Hooks
from .._handler.replay.warnings import WorkerWarnings
from .._handler.runners import Runners
from .._protocol.failure import failure_report
from .._protocol.http import is_foreign
from .._protocol.outbox import REPORTS_MAX, RETRY_SECONDS, Outbox, Report, Verdict
from .._protocol.revision import node_too_old
from .._protocol.step_starts import begun_report
from .._protocol.task_results import unsent_result
from .._values.json_text import to_bytes, to_text
from .connection import Connection, Endpoint, OnVerdicts, RateLimitedError
from .heartbeat import Heartbeat
from .queue_warnings import QueueWarnings
from .time_limits import RESPONSE_SECONDS

logger = logging.getLogger("orrery")

HELD_MAX = 10_000
_POLL_SIZE_MAX = 256
_POLL_WAIT_MS = 10_000
"""Less than the 15 s after which some proxies give up."""
_SHARED_WAIT_MS = 5_000
"""The wait of a poll that goes with reports. It fits into their time limit."""
_LAST_REPORTS_SECONDS = 5
_WARNING_INTERVAL_SECONDS = 30
_TOO_OLD_PAUSE_SECONDS = 10
_TICK_SECONDS = 0.5
"""How often the running steps are looked at."""
_ABOUT_THE_WORKER = (400, 401, 403, 422)
"""They refuse its key or declaration. A 404 may come from a proxy that has no node yet."""
_STALE: Verdict = {"verdict": "stale"}


class _Poll(NamedTuple):
    number: int
    free: int
    wait_ms: int


class Session:
    def __init__(
        self,
        endpoint: Endpoint,
        worker: Mapping[str, Any],
        handlers: Mapping[str, Handler[Any, Any]],
        defaults: Defaults,
        hooks: Hooks,
        start_runners: Callable[[Session], Runners],
        on_refusal: Callable[[OrreryError], None],
        is_paused: bool = False,
    ) -> None:
        """`on_refusal` hears of a node that refuses the worker after its start, or is too old."""
        self._on_refusal = on_refusal
        self._has_told_refusal = False
        self._is_accepted = False
        self._urls = endpoint.urls
        self.lock = threading.RLock()
        self._can_poll = threading.Condition(self.lock)
        self._can_report = threading.Condition(self.lock)
        self._can_repeat = threading.Condition(self.lock)
        self._timer_changed = threading.Condition(self.lock)
        self._forgotten = threading.Condition(self.lock)
        self._handlers = handlers
        self._defaults = defaults
        self._hooks = hooks
        self._concurrency: int = worker["concurrency"]
        self._is_paused = is_paused
        self._knows_deadlines = False
        self._queue_warnings = QueueWarnings(worker.get("queues"))
        self._lease_seconds: float = worker["leaseMs"] / 1000
        self._connection = Connection(endpoint, worker)
        self._outbox = Outbox(self._begun_of)
        self._replay_warnings = WorkerWarnings()
        self._held: dict[str, Attempt] = {}
        """The attempts whose leases are renewed: until their ends have a verdict."""
        self._running: dict[str, Attempt] = {}
        """The attempts that use a slot: until their ends are sent."""
        self._closed_slots = 0
        self._dropped: list[str] = []
        self._open_polls: dict[int, int] = {}
        self._transfers: set[int] = set()
        """The open polls whose answers are large."""
        self._waiting_poll: _Poll | None = None
        """Only one poll may wait, so that a thread is left for the reports."""
        self._give_up_poll: Callable[[], None] | None = None
        """Ends that poll, if it went with reports and these have their verdicts."""
        self._report_turn = threading.Lock()
        self._report_failures = 0
        self._reports_max = REPORTS_MAX
        self._last_poll = 0
        self._lost_poll = 0
        self._polls_resume_at = -math.inf
        self._withdrawn_poll: _Poll | None = None
        self._next_timer = math.inf
        self._state: str | None = None
        self._warned_at: float | None = None

        # First, so that child processes inherit none of the connections and threads.
        self._runners = start_runners(self)
        try:
            self._announce(len(endpoint.urls))
            settings = {
                "endpoint": list(endpoint),
                "worker": worker,
                "turn": self._connection.turn,
                "digest": self._connection.digest,
                "silenceSeconds": self._lease_seconds / 2,
            }
            self._heartbeat = Heartbeat(
                settings, self._obey, self._connection.leave, self._tell_all
            )
        except BaseException:
            self._connection.close()
            self._runners.close()
            raise
        self._tell_all()
        self._threads = [
            threading.Thread(target=loop, name=f"orrery-{name}", daemon=True)
            for name, loop in [
                ("polls", self._poll_forever),
                ("reports", self._report_forever),
                ("reports", self._report_forever),
                ("repeats", self._repeat_forever),
                ("timers", self._time_forever),
            ]
        ]
        for thread in self._threads:
            thread.start()

    def stop(self, timeout: float) -> None:
        with self.lock:
            self._state = "stopping"
            self._connection.abort("poll")
            if self._give_up_poll is not None:
                self._give_up_poll()
            self._can_poll.notify()
            self._tell(now=True)
            if not self._wait_until_idle(timeout):
                self.interrupt()
                self._wait_until_idle(SHUTDOWN_GRACE_SECONDS_MAX + _LAST_REPORTS_SECONDS)
            unreported = len(self._held)
            for token in list(self._held):
                self._forget(token)
            self._state = "stopped"
            self._connection.abort("report")
            self._can_report.notify()
            self._can_repeat.notify()
            self._timer_changed.notify()
            self._heartbeat.expect_exit()
            if unreported:
                # They have begun, so no heartbeat may leave them out: their leases must run out.
                logger.warning("The ends of %d jobs couldn't be reported", unreported)
            else:
                self._tell(now=True)
        self._heartbeat.close(0 if unreported else _LAST_REPORTS_SECONDS)
        for thread in self._threads:
            thread.join(1)
        self._runners.close()
        self._connection.close()

    def interrupt(self) -> None:
        with self.lock:
            cut = [one for one in self._running.values() if not (one.stop_report or one.end_report)]
            for attempt in cut:
                attempt.stop({"kind": "interrupted"})
        for attempt in cut:
            log_interruption(attempt)

    def set_capacity(self, concurrency: int, is_paused: bool) -> None:
        with self.lock:
            if self._state or (concurrency, is_paused) == (self._concurrency, self._is_paused):
                return
            self._runners.resize(concurrency)
            self._concurrency, self._is_paused = concurrency, is_paused
            self._connection.declare_concurrency(concurrency)
            self._tell(concurrency=concurrency, paused=is_paused, now=True)
            if self._waiting_poll is not None and self._waiting_poll.free > self._room():
                self._withdrawn_poll = self._waiting_poll
                self._connection.withdraw_poll(self._give_up_poll)
            self._can_poll.notify()

    def close_slots(self, count: int) -> None:
        """Takes no jobs for so many slots. A negative count opens them again."""
        with self.lock:
            self._closed_slots += count
            self._can_poll.notify()

    # Attempts call these three with the lock held.

    def report(self, report: Report) -> None:
        if report.token in self._held:
            if lines := report.fields.get("lines"):
                self._replay_warnings.note_lines(self._held[report.token].data, lines)
            self._outbox.add(report)
            self._can_report.notify()
        elif report.verdict is not None:
            report.verdict.set_result(_STALE)

    def end(self, attempt: Attempt, fields: dict[str, Any]) -> None:
        if attempt.token in self._held:
            self.report(Report(attempt.token, fields, is_end=True))
        else:
            self._free_slot(attempt.token)
            self._runners.conclude(attempt, _STALE)

    def set_deadline(self, attempt: Attempt, deadline: float) -> None:
        attempt.deadline = deadline
        self._time_by(deadline)

    def _time_by(self, deadline: float) -> None:
        if deadline < self._next_timer:
            self._next_timer = deadline
            self._timer_changed.notify()

    def _begun_of(self, token: str) -> Report | None:
        tries = self._held[token].starts.take_for_reports() if token in self._held else None
        return None if tries is None else Report(token, begun_report(tries))

    def _free_slot(self, token: str) -> None:
        self._running.pop(token, None)
        self._can_poll.notify()
        self._forgotten.notify_all()

    def _wait_until_idle(self, timeout: float) -> bool:
        return self._forgotten.wait_for(
            lambda: not (self._held or self._running or self._open_polls),
            min(timeout, threading.TIMEOUT_MAX),
        )

    def _announce(self, addresses: int) -> None:
        """Fails the start for a wrong key or declaration, but not while nodes are away."""
        may_be_nodes = addresses
        for left in reversed(range(addresses)):
            try:
                self._request(None, [])
                return
            except (RefusedError, UnreachableError) as error:
                if isinstance(error, RefusedError) and _is_final(error):
                    # A proxy's refusal says nothing about the other addresses.
                    may_be_nodes -= 1
                    if not may_be_nodes or not is_foreign(error.status, error.problem):
                        raise
                if not left:
                    self._warn(error)

    def _request(
        self, poll: _Poll | None, reports: list[Report], on_verdicts: OnVerdicts = lambda *_: None
    ) -> Any:
        parts = []
        if poll is not None:
            parts.append(b',"poll":{"number":%d,"free":%d,"waitMs":%d}' % poll)
        if reports:
            parts += [b',"reports":[', b",".join([report.encoded for report in reports]), b"]"]
        fields = b"".join(parts)
        wait_ms = poll.wait_ms if poll else 0
        answer = self._connection.send(
            "report" if reports else "poll",
            fields,
            self._connection.limits.seconds(wait_ms, len(fields) if reports else 0),
            on_verdicts if wait_ms else None,
            (lambda: self._begin_transfer(poll)) if poll else None,
        )
        if len(answer["verdicts"]) != len(reports):
            raise UnreachableError(f"the response from {self._connection.url} isn't one of Orrery")
        if not self._is_accepted:
            self._is_accepted, self._warned_at = True, None
            names, urls = ", ".join(self._handlers), ", ".join(self._urls)
            logger.info("The worker runs %s for %s", names, urls)
        elif self._warned_at is not None:
            self._warned_at = None
            logger.info("The worker reaches %s again", self._connection.url)
        return answer

    def _begin_transfer(self, poll: _Poll) -> None:
        """Heartbeats are sent until the poll is finished, so that the leases in its answer last."""
        with self.lock:
            self._transfers.add(poll.number)
            self._tell(transfer=poll.number)

    def _still_holds(self, tokens: list[str]) -> bool:
        """Asks whether the leases have outlasted a long transfer, which renews them."""
        checks = to_bytes([{"token": token, "kind": "check"} for token in tokens])
        try:
            answer = self._connection.send("poll", b',"reports":' + checks, RESPONSE_SECONDS)
        except RefusedError, UnreachableError:
            return False
        return all(one["verdict"] == "ok" for one in answer["verdicts"])

    def _warn(self, error: Exception) -> None:
        now = time.monotonic()
        if self._warned_at is None or now - self._warned_at > _WARNING_INTERVAL_SECONDS:
            self._warned_at = now
            logger.warning("A request of the worker failed, and will be repeated: %s", error)

    def _poll_forever(self) -> None:
        failures = 0
        while poll := self._next_poll():
            sent_at = time.monotonic()
            try:
                answer = self._request(poll, [])
            except (RefusedError, UnreachableError) as error:
                self._poll_failed(poll, error)
                if self._state is None and poll is not self._withdrawn_poll:
                    self._warn(error)
                    self._note_late_refusal(error)
                    failures += 1
                    with self.lock:
                        self._can_poll.wait_for(lambda: self._state, _backoff(failures))
            else:
                failures = 0
                self._close_poll(poll, answer, sent_at)

    def _note_late_refusal(self, error: Exception) -> None:
        if self._is_accepted:
            return
        if isinstance(error, RefusedError) and error.status in _ABOUT_THE_WORKER:
            self._tell_refusal(error)

    def _tell_refusal(self, error: OrreryError) -> None:
        if not self._has_told_refusal:
            self._has_told_refusal = True
            self._on_refusal(error)

    def _next_poll(self) -> _Poll | None:
        """Waits until a poll may be sent on its own. None: the worker stops."""
        with self.lock:
            while self._state is None:
                pause = self._polls_resume_at - time.monotonic()
                if not self._waiting_poll and (poll := self._open_poll(_POLL_WAIT_MS)):
                    return poll
                self._can_poll.wait(pause if pause > 0 else None)
            return None

    def _poll_failed(self, poll: _Poll, error: Exception) -> None:
        """Only polls wait for a `Retry-After`: running jobs depend on the other requests."""
        now, answer = time.monotonic(), None
        if isinstance(error, RateLimitedError):
            answer = {"attempts": [], "waitedMs": 0}
            with self.lock:
                self._polls_resume_at = max(self._polls_resume_at, now + error.pause_seconds)
                self._can_poll.notify()
        self._close_poll(poll, answer, now)

    def _room(self) -> int:
        """How many more attempts may run."""
        return 0 if self._is_paused else max(0, self._concurrency - len(self._running))

    def _free_slots(self) -> int:
        """Those that neither an attempt nor a poll has."""
        slots = self._room() - self._closed_slots
        return min(slots, HELD_MAX - len(self._held)) - sum(self._open_polls.values())

    def _open_poll(self, wait_ms: int) -> _Poll | None:
        """Reserves the free slots, if there are any."""
        free = min(_POLL_SIZE_MAX, self._free_slots())
        if free <= 0 or self._state is not None or time.monotonic() < self._polls_resume_at:
            return None
        self._last_poll += 1
        self._open_polls[self._last_poll] = free
        poll = _Poll(self._last_poll, free, self._connection.limits.wait_ms(wait_ms))
        self._tell(waitMs=poll.wait_ms)
        if wait_ms:
            self._waiting_poll = poll
        return poll

    def _close_poll(self, poll: _Poll, answer: Any, sent_at: float) -> None:
        """Starts the answer's attempts, unless they may have gone to another worker.

        Those that there is no longer room for go back, like those of a lost answer. No heartbeat
        may list these: the node would take them for begun, and then for lost.
        """
        received = answer["attempts"] if answer else []
        too_old = node_too_old(received)
        tokens = [data["token"] for data in received]
        attempts = []
        leased_at = sent_at + (answer["waitedMs"] / 1000 if answer else 0)
        now = time.monotonic()
        is_late = now - leased_at > self._lease_seconds / 2
        if is_late and tokens and poll.number in self._transfers and self._still_holds(tokens):
            leased_at = now
        with self.lock:
            self._transfers.discard(poll.number)
            del self._open_polls[poll.number]
            if poll is self._waiting_poll:
                self._waiting_poll = self._give_up_poll = None
            if too_old is not None:
                self._polls_resume_at = now + _TOO_OLD_PAUSE_SECONDS
                self._can_poll.notify()
            is_lost = answer is None or too_old is not None or not self._may_start(poll, leased_at)
            room = 0 if is_lost else self._room()
            if is_lost or len(tokens) > room:
                self._lost_poll = max(self._lost_poll, poll.number)
                self._forgotten.notify_all()
            self._tell(add=tokens[:room])
            # A handler may have blocked this thread since. Only a report can give them back now.
            may_start = self._may_start(poll, leased_at)
            now = time.monotonic()
            for data in received[:room]:
                handler = self._handlers[data["name"]]
                self._queue_warnings.note(handler, data)
                data |= self._defaults.limits_of(handler.declaration, data)
                attempt = Attempt(self, handler, data, self._hooks)
                self._held[attempt.token] = self._running[attempt.token] = attempt
                if "cancelInMs" in data and attempt.hooks.on_failed and not self._knows_deadlines:
                    self._knows_deadlines = True
                    log_uncalled_listeners(attempt)
                if not may_start:
                    attempt.end_with({"kind": "interrupted", "begun": False})
                    continue
                self.set_deadline(attempt, attempt.time_at_part(1))
                if "cancelInMs" in data:
                    attempt.cancel_at = now + data["cancelInMs"] / 1000
                    self._time_by(attempt.cancel_at)
                attempts.append(attempt)
            if self._free_slots() > 0:
                self._can_poll.notify()
        if too_old is not None:
            self._tell_refusal(too_old)
        if attempts:
            try:
                self._runners.start(attempts)
            except RuntimeError:
                logger.exception("Jobs couldn't be started, and are given back")
                for attempt in attempts:
                    attempt.stop({"kind": "interrupted"})

    def _may_start(self, poll: _Poll, leased_at: float) -> bool:
        return (
            self._state is None
            and poll.number > self._heartbeat.given_up_poll
            and time.monotonic() - leased_at <= self._lease_seconds / 2
        )

    def _report_forever(self) -> None:
        self._report_turn.acquire()
        while batch := self._next_batch():
            self._send_batch(*batch)
        self._report_turn.release()

    def _next_batch(self) -> tuple[list[Report], _Poll | None] | None:
        """Waits for reports, and polls for the slots that their ends free. None: it has stopped."""
        with self.lock:
            if failures := self._report_failures:
                self._can_report.wait_for(lambda: self._state == "stopped", _backoff(failures))
            while not (reports := self._outbox.take(time.monotonic(), self._reports_max)):
                if self._state == "stopped":
                    return None
                self._can_report.wait()
            for report in reports:
                if report.is_end:
                    self._running.pop(report.token, None)
            may_wait = self._waiting_poll is None and self._connection.streams
            return reports, self._open_poll(_SHARED_WAIT_MS if may_wait else 0)

    def _send_batch(self, reports: list[Report], poll: _Poll | None) -> None:
        """The thread has the turn before and after, but not while the poll waits."""
        has_turn = True

        def settle_early(verdicts: list[Verdict], give_up: Callable[[], None]) -> None:
            nonlocal has_turn
            if len(verdicts) != len(reports):
                return
            with self.lock:
                self._batch_answered(reports, verdicts)
                self._tell()
                self._give_up_poll = give_up
                if self._state is not None:
                    give_up()
                elif poll is self._withdrawn_poll:
                    self._connection.withdraw_poll(give_up)
            has_turn = False
            self._report_turn.release()

        sent_at = time.monotonic()
        try:
            answer = self._request(poll, reports, settle_early)
        except (RefusedError, UnreachableError) as error:
            if has_turn:
                self._batch_failed(reports, error)
            elif self._state is None and poll is not self._withdrawn_poll:
                self._warn(error)
            if poll is not None:
                self._poll_failed(poll, error)
        else:
            if has_turn:
                self._batch_answered(reports, answer["verdicts"])
            if poll is not None:
                self._close_poll(poll, answer, sent_at)
        if not has_turn:
            self._report_turn.acquire()

    def _repeat_forever(self) -> None:
        failures = 0
        while reports := self._next_repeats():
            try:
                verdicts, failures = self._request(None, reports)["verdicts"], 0
            except (RefusedError, UnreachableError) as error:
                verdicts, failures = self._verdicts_after(error, reports), failures + 1
            with self.lock:
                self._outbox.end_repeats(reports)
                self._apply(reports, verdicts, _backoff(failures) if failures else RETRY_SECONDS)
                self._can_report.notify()

    def _next_repeats(self) -> list[Report]:
        """Waits until some are due. Empty: it has stopped."""
        with self.lock:
            while self._state != "stopped":
                now = time.monotonic()
                if reports := self._outbox.take(now, self._reports_max, repeats=True):
                    for report in reports:
                        if report.is_end:
                            self._free_slot(report.token)
                    return reports
                self._can_repeat.wait(self._outbox.seconds_until_retry(now))
            return []

    def _batch_answered(self, reports: list[Report], verdicts: list[Verdict]) -> None:
        self._report_failures = 0
        self._reports_max = min(REPORTS_MAX, self._reports_max + 1)
        self._apply(reports, verdicts, RETRY_SECONDS)

    def _batch_failed(self, reports: list[Report], error: Exception) -> None:
        if not _is_too_large(error):
            self._report_failures += 1
        self._apply(reports, self._verdicts_after(error, reports), 0)

    def _verdicts_after(self, error: Exception, reports: list[Report]) -> list[Verdict]:
        verdicts: list[Verdict] = [{"verdict": "retry"}] * len(reports)
        if _is_too_large(error):
            self._reports_max = max(1, len(reports) // 2)
            if len(reports) == 1 and (smaller := self._without_result(reports[0], error)):
                verdicts = [{"verdict": "refused", "message": str(error), "instead": smaller}]
            elif len(reports) == 1:
                verdicts = [{"verdict": "refused", "message": f"too large: {error}"}]
        elif self._state != "stopped":
            self._warn(error)
        return verdicts

    def _apply(self, reports: list[Report], verdicts: list[Verdict], retry_seconds: float) -> None:
        again = []
        with self.lock:
            for report, verdict in zip(reports, verdicts, strict=True):
                kind = verdict["verdict"]
                if kind == "retry":
                    again.append(report)
                    continue
                if kind == "stale" or (report.is_end and kind == "ok"):
                    self._forget(report.token, verdict)
                elif "instead" in verdict and report.token in self._held:
                    self.report(Report(report.token, verdict["instead"], is_end=True))
                elif report.is_end:
                    self._replace_refused_end(report, verdict["message"])
                elif kind == "refused" and report.fields.get("kind") == "status":
                    logger.warning("The node refuses the status of a job: %s", verdict["message"])
                if report.verdict is not None:
                    report.verdict.set_result(verdict)
            for report in again:
                if report.token not in self._held and report.verdict is not None:
                    report.verdict.set_result(_STALE)
            again = [report for report in again if report.token in self._held]
            self._outbox.put_back(again, retry_seconds and time.monotonic() + retry_seconds)
            if again:
                self._can_repeat.notify()
            if len(self._held) + self._concurrency >= HELD_MAX:
                self._can_poll.notify()

    def _without_result(self, report: Report, refusal: Exception) -> dict[str, Any] | None:
        """The end of a task whose result a proxy has refused: no result fails a task's job."""
        attempt, fields = self._held.get(report.token), report.fields
        if attempt is None or not attempt.handler._is_task or fields["kind"] != "completed":
            return None
        reason = f"its result is too large for the way to the node: {refusal}"
        result = to_text(unsent_result(attempt.handler.name, reason), "the result")
        return {**fields, "result": result} if len(result) < len(fields["result"]) else None

    def _replace_refused_end(self, report: Report, message: str) -> None:
        error = JobError(message, name="ReportRefusedError", retryable=False)
        fields = failure_report(error)
        if fields == report.fields:
            logger.error("The node refuses the end of a job: %s", message)
            self._forget(report.token)
        elif (attempt := self._held.get(report.token)) is not None:
            attempt.end_report, attempt.error = fields, error
            self.report(Report(report.token, fields, is_end=True))

    def _forget(self, token: str, verdict: Verdict = _STALE) -> None:
        attempt = self._held.pop(token, None)
        if attempt is None:
            return
        self._dropped.append(token)
        if attempt.end_report:
            self._runners.conclude(attempt, verdict)
        else:
            attempt.stop({"kind": "stale"})
        for report in self._outbox.discard(token):
            if report.is_end:
                self._free_slot(token)
            elif report.verdict is not None:
                report.verdict.set_result(_STALE)
        if self._state is not None:
            self._forgotten.notify_all()

    def _obey(self, token: str, reason: str) -> None:
        with self.lock:
            # An attempt is also stale once its end is stored, and that verdict may be on its way.
            if (attempt := self._held.get(token)) is None or attempt.end_report:
                return
            if reason == "stale":
                self._forget(token)
            elif attempt.stop_report is None:
                attempt.stop({"kind": reason})
                if attempt.is_past_deadline:
                    job_id, name = attempt.data["jobId"], attempt.handler.name
                    logger.warning("Job %s (%s) is %s", job_id, name, PAST_DEADLINE)

    def _time_forever(self) -> None:
        with self.lock:
            while self._state != "stopped":
                now, begun = time.monotonic(), {}
                for attempt in list(self._running.values()):
                    if attempt.deadline <= now:
                        attempt.reach_deadline()
                    if attempt.cancel_at <= now:
                        attempt.cancel_at = math.inf
                        self._obey(attempt.token, "deadline")
                    attempt.watch_steps()
                    if (tries := attempt.starts.take_for_heartbeat()) is not None:
                        begun[attempt.token] = [self._outbox.next_seq(), tries]
                self._tell(begun=begun)
                deadlines = [min(one.deadline, one.cancel_at) for one in self._running.values()]
                pause = min(_TICK_SECONDS if self._running else 2, self._lease_seconds / 8)
                self._next_timer = min([now + pause, *deadlines])
                self._timer_changed.wait(self._next_timer - now)

    def _tell_all(self) -> None:
        with self.lock:
            capacity = {"concurrency": self._concurrency, "paused": self._is_paused}
            self._tell(held=list(self._held), now=self._last_poll > 0, **capacity)

    def _tell(self, **message: object) -> None:
        """Brings the heartbeat process up to date."""
        finished = min(self._open_polls, default=self._last_poll + 1) - 1
        message.update(
            startedPoll=self._last_poll, finishedPoll=finished, turn=self._connection.turn
        )
        if self._dropped:
            message["drop"], self._dropped = self._dropped, []
        if self._state is not None:
            message["state"] = self._state
        if self._lost_poll:
            message["now"] = True
            if self._lost_poll <= finished:
                self._lost_poll = 0
        self._heartbeat.tell(message)


def _is_too_large(error: Exception) -> bool:
    return isinstance(error, RefusedError) and error.status == 413


def _is_final(error: RefusedError) -> bool:
    return error.status < 500 and error.status not in (408, 409, 429)


def _backoff(failures: int) -> float:
    return min(1, 0.1 * 2.0 ** min(failures - 1, 4))

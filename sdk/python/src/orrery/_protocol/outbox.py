"""The reports that wait to be sent, in order for each attempt."""

import itertools
from collections.abc import Callable
from concurrent.futures import Future
from typing import Any

from .._values.json_text import to_bytes

RETRY_SECONDS = 0.25
REPORTS_MAX = 1_000
_BYTES_MAX = 900_000
_LOG_LINES_MAX = 50
_LOG_REPORTS_MAX = 40

Verdict = dict[str, Any]


def pending_verdict() -> Future[Verdict]:
    verdict: Future[Verdict] = Future()
    verdict.set_running_or_notify_cancel()  # A cancelled task can't take the report back.
    return verdict


def after(verdicts: list[Future[Verdict]], then: Callable[[list[Verdict]], object]) -> None:
    """Calls `then` with the verdicts when all have come."""
    for verdict in reversed(verdicts):
        if not verdict.done():
            return verdict.add_done_callback(lambda _: after(verdicts, then))
    then([verdict.result() for verdict in verdicts])


class Report:
    __slots__ = ("encoded", "fields", "is_end", "token", "verdict")

    def __init__(
        self,
        token: str,
        fields: dict[str, Any],
        verdict: Future[Verdict] | None = None,
        is_end: bool = False,
    ) -> None:
        self.token = token
        self.fields = fields
        self.verdict = verdict
        self.is_end = is_end
        self.encoded = b""
        """Set when it is first sent. From then on it doesn't change."""


class Outbox:
    """Not thread-safe: the session's lock guards it."""

    def __init__(self, begun_of: Callable[[str], Report | None] = lambda _: None) -> None:
        """`begun_of`: the report `begun` that goes with an attempt's others, if it has news."""
        self._begun_of = begun_of
        self._waiting: dict[str, list[Report]] = {}
        self._not_before: dict[str, float] = {}
        """The attempts that got `retry`, until `end_repeats`."""
        self._sequence = itertools.count(1)

    def add(self, report: Report) -> None:
        """Keeps the latest progress, status and log lines, so that an outage fills no memory."""
        waiting = self._waiting.setdefault(report.token, [])
        kind = report.fields["kind"]
        if kind in ("progress", "status", "log"):
            alike = [one for one in waiting if one.fields["kind"] == kind]
            if kind == "log" and alike:
                lines = alike[-1].fields["lines"]
                if not alike[-1].encoded and len(lines) < _LOG_LINES_MAX:
                    lines += report.fields["lines"]
                    return
            if len(alike) >= (_LOG_REPORTS_MAX if kind == "log" else 1):
                waiting.remove(alike[0])
        waiting.append(report)

    def take(self, now: float, count_max: int = REPORTS_MAX, repeats: bool = False) -> list[Report]:
        """Removes the reports for one request: of the attempts that got `retry`, or the others."""
        batch: list[Report] = []
        size = 0
        for token in list(self._waiting):
            if (token in self._not_before) != repeats or self._not_before.get(token, 0) > now:
                continue
            waiting = self._waiting.pop(token)
            if (begun := self._begun_of(token)) is not None:
                waiting = [one for one in waiting if one.fields["kind"] != "begun"]
                waiting.insert(len(waiting) - any(one.is_end for one in waiting), begun)
            for at, report in enumerate(waiting):
                if not report.encoded:
                    head = {"token": token, "seq": self.next_seq()}
                    report.encoded = to_bytes(head | report.fields)
                size += len(report.encoded)
                if batch and (size > _BYTES_MAX or len(batch) >= count_max):
                    self._waiting[token] = waiting[at:]
                    return batch
                batch.append(report)
        return batch

    def next_seq(self) -> int:
        return next(self._sequence)

    def put_back(self, reports: list[Report], not_before: float = 0) -> None:
        """They are sent again before the newer reports of their attempts."""
        for report in reversed(reports):
            self._waiting.setdefault(report.token, []).insert(0, report)
            if not_before:
                self._not_before[report.token] = not_before

    def end_repeats(self, reports: list[Report]) -> None:
        """Their attempts' reports go with the others again, unless they are put back for later."""
        for report in reports:
            self._not_before.pop(report.token, None)

    def discard(self, token: str) -> list[Report]:
        self._not_before.pop(token, None)
        return self._waiting.pop(token, [])

    def seconds_until_retry(self, now: float) -> float | None:
        return min(self._not_before.values()) - now if self._not_before else None

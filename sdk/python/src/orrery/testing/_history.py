"""What a node keeps of one run of a job: its steps, its waits and its signals."""

from __future__ import annotations

import math
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from typing import Any

from .._protocol.checks import hash_of
from .._protocol.keys import BACKOFF_SUFFIX, keyless_mark_of
from ._signals import Signal

"""A child job."""


@dataclass(eq=False)
class OpenWait[J]:
    id: str
    terms: Mapping[str, Any]
    """As the attempt has reported it."""
    round: int
    """How many waits had begun before its report."""
    until_ms: float
    is_awaited: bool = True
    takes_keyless: bool = False
    children: list[J] = field(default_factory=list)
    unfinished: int = 0
    """How many of its children have yet to end."""

    @property
    def known_by(self) -> dict[str, Any]:
        """The fields that attempts get."""
        is_call = self.terms["kind"] == "call"
        payload = {"payloadCheck": hash_of(self.terms["payload"])} if is_call else {}
        return {"id": self.id, "check": self.terms.get("check"), **payload}


def wait_id(terms: Mapping[str, Any]) -> str:
    return f"{terms['kind']}:{terms['turn']}:{terms['name']}"


def _try_of(step: Mapping[str, Any]) -> tuple[str, int, int]:
    return step["name"], step["turn"], step.get("try", 1)


class History[J]:
    def __init__(self, mailbox: Iterable[Signal] = ()) -> None:
        self.mailbox = list(mailbox)
        self.has_warned = False
        """The job's log has a line about a signal without a key."""
        self.open: dict[str, OpenWait[J]] = {}
        self.outcomes: list[dict[str, Any]] = []
        self.begun = 0
        self.seen: int | None = None
        """How many outcomes its handler had when it was last suspended."""
        self.status_before_error: str | None = None
        self.not_begun: list[str] = []
        """The ids of the new waits of that suspension, if it was outdated."""
        self.has_news = False
        """An awaited wait has ended since the handler's last report."""
        self.checkpoint: dict[str, Any] = {}
        """The fields that attempts get."""
        self.cursors: dict[tuple[str, int], Mapping[str, Any]] = {}
        self.accepted: list[str] = []
        self.starts: list[dict[str, Any]] = []
        """The latest list of the tries that had begun and were not stored."""
        self.undos: list[Mapping[str, Any]] = []
        self.is_plain = True
        """It has had no undo and no failed child, which a retry by hand would have to deal with."""
        self.items: dict[str, list[str]] = {}
        """The payloads of each fan-out, by the id of its wait."""
        self.fan_outs: dict[str, list[J]] = {}
        self._lines: list[dict[str, Any]] = []
        """Steps and outcomes in the order of their positions."""
        self._rerun: list[tuple[str, int, int]] = []

    @property
    def awaited(self) -> list[OpenWait[J]]:
        return [wait for wait in self.open.values() if wait.is_awaited]

    @property
    def next_ms(self) -> float:
        """When the first awaited wait ends by itself."""
        return min((wait.until_ms for wait in self.awaited), default=math.inf)

    @property
    def backoff_error(self) -> dict[str, Any] | None:
        """That of the first step which waits for its next try."""
        failed = (line for line in self._lines if "backoffMs" in line)
        errors = {line["name"] + BACKOFF_SUFFIX: line["error"] for line in failed}
        names = (wait.terms["name"] for wait in self.awaited)
        return next((errors[name] for name in names if name in errors), None)

    @property
    def size(self) -> int:
        """The number of its steps and waits."""
        return len(self._lines) - len(self.outcomes) + self.begun

    def for_attempt(self) -> dict[str, Any]:
        """The fields `checkpoint`, `steps` and `waits` of the next attempt."""
        steps = [
            line | {"again": _try_of(line) in self._rerun}
            for line in self._lines
            if "id" not in line
        ]
        ended = [line | {"position": at} for at, line in enumerate(self._lines) if "id" in line]
        waits: dict[str, Any] = {
            "ended": ended,
            "open": [wait.known_by for wait in self.open.values()],
            "signals": len(self.mailbox),
            "cursors": list(self.cursors.values()),
            "accepted": list(self.accepted),
        }
        if self.seen is not None:
            waits["notBegun"] = self.not_begun
            is_ahead = self.seen < len(ended)
            waits["resumeAt"] = ended[self.seen]["position"] if is_ahead else len(self._lines)
        fields = self.checkpoint | ({"steps": steps} if steps else {})
        fields |= {"begun": self.starts} if self.starts else {}
        has_waits = self.begun or self.mailbox or self.cursors or self.accepted
        return fields | ({"waits": waits} if has_waits else {})

    def timeline(self) -> list[dict[str, Any]]:
        """Its stored steps and ended waits, the steps that have only begun, and the open waits."""
        keys = [line.get("terms", line) for line in self._lines]
        stored = {_try_of(line) for line in self._lines if "id" not in line}
        keys += [one | {"kind": "step"} for one in self.starts if _try_of(one) not in stored]
        keys += [wait.terms for wait in self.open.values()]
        return [{key: one[key] for key in ("kind", "name", "turn")} for one in keys]

    def store_checkpoint(self, report: Mapping[str, Any]) -> None:
        note = {"checkpointNote": report["note"]} if "note" in report else {}
        self.checkpoint = {"checkpoint": report["value"], **note}

    def store_step(self, report: Mapping[str, Any]) -> None:
        restored = [call | {"restored": True} for call in report.get("submitted", ())]
        line = {**report, "submitted": restored}
        self._lines.insert(report.get("position", len(self._lines)), line)

    def store_undo(self, report: Mapping[str, Any]) -> None:
        """It takes the place of the undo of the step's dropped result."""
        replaced = {"name": report["name"], "turn": report["turn"], "dropped": True}
        self.undos = [one for one in self.undos if not replaced.items() <= one.items()]
        undo = {key: report[key] for key in ("name", "turn", "request", "payload")}
        if undo not in self.undos:
            self.undos.append(undo | replaced if report.get("dropped") else undo)

    def note_completed_child(self, wait: OpenWait[J], result: str) -> None:
        if "undo" in wait.terms and self.open.get(wait.id) is wait:
            self.is_plain = False
            self.undos.append({"request": wait.terms["undo"], "payload": result})

    def rerun(self, listed: list[Any]) -> None:
        """Marks the tries of steps that run again, and forgets the sleeps that count as new."""
        self._rerun = [tuple(one) for one in listed if not isinstance(one, str)]
        for sleep in (one for one in listed if isinstance(one, str)):
            self.open.pop(sleep, None)
            for outcome in self.outcomes:
                if outcome["id"] == sleep:
                    outcome["id"] = ""

    def begin(self, report: Mapping[str, Any], now_ms: int) -> list[OpenWait[J]]:
        """Takes a report of waits, and returns the new ones."""
        new = []
        for terms in report["begin"]:
            until = now_ms + terms["delayMs"] if "delayMs" in terms else terms.get("untilMs")
            until_ms = math.inf if until is None else until
            wait: OpenWait[J] = OpenWait(wait_id(terms), terms, self.begun, until_ms)
            new.append(self.open.setdefault(wait.id, wait))
        self.begun += len(new)
        for wait in self.open.values():
            wait.is_awaited = wait.id in report["awaited"]
            wait.takes_keyless = keyless_mark_of(wait.id) in report["awaited"]
        self.has_news = False
        return new

    def end(self, wait: OpenWait[J], **outcome: Any) -> None:
        del self.open[wait.id]
        line = {**wait.known_by, "terms": wait.terms, **outcome}
        self._lines.append(line)
        self.outcomes.append(line)
        self.has_news = self.has_news or wait.is_awaited

    def drop_signals(self, name: str, key: str | None, until_ms: int) -> int:
        """Drops the unread signals that had come by then, and returns their number."""
        before = len(self.mailbox)
        self.mailbox = [
            signal
            for signal in self.mailbox
            if signal.name != name or key not in (None, signal.key) or signal.at_ms > until_ms
        ]
        return before - len(self.mailbox)

    def warning_of(self, signal: Signal) -> str | None:
        waits = self.waits_for(signal)
        if any(signal.fits(wait.terms["name"], wait.takes_keyless) for wait in waits):
            return None
        return signal.warning([wait.terms["name"] for wait in waits])

    def waits_for(self, signal: Signal) -> list[OpenWait[J]]:
        """The awaited waits for the signal's name, whatever their keys."""
        return [wait for wait in self.awaited if wait.terms.get("signal") == signal.name]

    def may_want(self, signal: Signal) -> bool:
        """Whether a replay would take it if the handler's code now has `keyless_signals`."""
        return signal.key is None and bool(self.waits_for(signal))

    def settle(self, now_ms: int, takes_signals: bool) -> None:
        """Ends the waits whose time or signal has come, in the order in which they came.

        A signal goes only to a handler that has had all earlier outcomes, and still awaits it.
        """
        while awaited := self.awaited:
            first = min(awaited, key=lambda wait: wait.until_ms)
            latest_first = sorted(awaited, key=lambda wait: -wait.round)
            matches = (
                (signal, wait)
                for signal in self.mailbox
                for wait in latest_first
                if wait.terms.get("signal") == signal.name
                if signal.fits(wait.terms["name"], wait.takes_keyless)
            )
            is_due = first.until_ms <= now_ms
            if (match := next(matches, None)) and not (is_due and first.until_ms < match[0].at_ms):
                if self.has_news or not takes_signals:
                    return
                signal, wait = match
                self.mailbox.remove(signal)
                self.end(wait, result=signal.body, signalKey=signal.key or "")
            elif is_due:
                self.end(first)
            else:
                return

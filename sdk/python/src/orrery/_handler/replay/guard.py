"""Keeps a replay from new work while it hasn't reached a stored step or wait that it must.

A parallel branch may still reach it, so the work first waits. The rules are in
spec/worker-protocol-workflows.md.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property
from itertools import takewhile
from typing import Any, NamedTuple

from ..._protocol.keys import BACKOFF_SUFFIX, change_of, is_marker, key_of, title_of
from ..._upgrades import HELD_WORKFLOWS_PAGE
from ..step_history import Step
from .attempt_state import AttemptState
from .patience import Patience

PATIENCE_SECONDS = 2.0
"""How long it must be quiet before a missing entry is a mismatch."""

_OF_RULES = ("repeated:", "submitted:")
"""Such accepted changes waive a rule, and stand for no entry."""
_BY_THE_COPY = (
    "Either the code has changed, or except decides by something that the stored copy of the error"
    " lacks. Decide by its class, text or plain attributes, or catch it inside the step; restore"
    " the earlier code; or retry the job and accept the change"
)


class Entry(NamedTuple):
    """A use of a wait, or of a step outside of other steps."""

    kind: str
    name: str
    turn: int

    @property
    def change(self) -> str:
        return change_of(self.kind, self.name)


@dataclass(frozen=True)
class Work:
    """Something new that the handler is about to do."""

    title: str
    keys: Collection[str | None]
    """Those of its new steps or waits. `None` stands for anything without a key."""
    changes: Collection[str] = ()
    """Their kinds and names."""
    given_before: int | None = None
    """How many stored results the handler had got when it asked for it. `None` for its end."""
    thrown: BaseException | None = None

    @staticmethod
    def of(kind: str, name: str, given_before: int) -> Work:
        title = f"run {title_of(kind, name)}"
        return Work(title, [key_of(name)], [change_of(kind, name)], given_before)


class ReplayGuard:
    """Not thread-safe: the host's lock guards it."""

    def __init__(
        self, attempt: AttemptState, tries: Sequence[Mapping[str, Any]], wake: Callable[[], object]
    ) -> None:
        """`wake` makes blocked work ask again."""
        self._attempt = attempt
        self._accepted: Sequence[str] = attempt.data.get("waits", {}).get("accepted", ())
        self._tries = tries
        self._wake = wake
        self._reached: set[Entry] = set()
        self._after_errors: dict[Step, Entry] = {}
        """For each stored error that was raised again: what followed it, until that is reached."""
        self.patience = Patience(attempt)
        self.given: list[Entry] = []
        """The entries whose stored results the handler has got, in that order."""
        self._gone_ahead: set[str] = set()
        """The changes that have passed a required entry in place of an accepted one."""
        self._has_item_failed = False
        """That may have ended its loop, before items that came earlier in another attempt."""

    @property
    def is_loose(self) -> bool:
        """The job's history shows that a handler which wasn't strict may have begun it."""
        waits = self._attempt.data.get("waits", {})
        return "isLoose" in waits or any(one["turn"] > 1 for one in self._tries)

    @property
    def has_unreached(self) -> bool:
        return bool(self._unreached)

    @property
    def is_catching_up(self) -> bool:
        """The handler has yet to get a stored result, so an earlier attempt has run this code."""
        may_skip = self._attempt.checkpoints.may_skip
        for entry, is_required in reversed(self._entries.items()):
            position = self._positions[entry]
            if is_required and position < math.inf and not (may_skip and key_of(entry.name)):
                return self._attempt.given_position < position
        return False

    def is_accepted(self, change: str) -> bool:
        return change in self._accepted

    def requires_any_after(self, position: float) -> bool:
        """An open wait doesn't count: it may have lost a race long before."""
        required = (self._positions[one] for one, counts in self._entries.items() if counts)
        return any(position < one < math.inf for one in required)

    def has_entry_ahead(self, voided_at: float) -> bool:
        """Whether one is still to come. After `voided_at`, any entry counts."""
        at, given_position = self._positions, self._attempt.given_position
        unreached = [
            (one, key_of(one.name))
            for one, is_required in self._entries.items()
            if one not in self._reached and not self.is_accepted(one.change)
            if is_required or at[one] > voided_at
        ]
        passed_over = {key for one, key in unreached if at[one] < given_position} - {None}
        loops = {one.change for one in self._reached if key_of(one.name) is not None}
        return not all(key in passed_over and one.change in loops for one, key in unreached)

    def reach(self, entry: Entry) -> None:
        """The handler calls a step or wait, stored or not."""
        self._unreached.pop(entry, None)
        self._reached.add(entry)
        for failed, next_one in list(self._after_errors.items()):
            # The items of a loop may come in another order.
            takes_any_key = key_of(failed.name) is None and all(
                key_of(one.name) for one in (next_one, entry)
            )
            if next_one == entry or (takes_any_key and next_one.change == entry.change):
                del self._after_errors[failed]
        if self.patience.renew():
            self._wake()

    def note_given(self, entry: Entry) -> None:
        if entry in self._positions:
            self.given.append(entry)

    def note_error(self, name: str) -> None:
        """The handler gets an error, new or stored, from this step or call."""
        self._has_item_failed |= key_of(name) is not None

    def note_stored_error(self, step: Step) -> None:
        """The handler gets it again, and must go on as it did before."""
        own, key, entries = entry_of(step), key_of(step.name), list(self._entries)
        if own not in self._entries:
            return
        later = entries[entries.index(own) + 1 :]
        next_one = next((one for one in later if key is None or key_of(one.name) == key), None)
        next_one = next_one or next((one for one in later if key_of(one.name) is None), None)
        if next_one is not None and next_one in self._unreached:
            self._after_errors[step] = next_one

    def blocks(self, work: Work) -> bool:
        return self._blocker(work) is not None

    def insist(self, work: Work) -> float:
        """The replay has come to rest. Returns the seconds that the work must still wait.

        With 0, it isn't blocked, or the attempt is now leaving with a mismatch.
        """
        if (blocker := self._blocker(work)) is None:
            return 0
        attempt, (entry, failed) = self._attempt, blocker
        if seconds := self.patience.seconds_left(entry.change, PATIENCE_SECONDS):
            return seconds
        if failed is None and self._has_key_now(entry):
            message = _keyed_message(entry)
        elif self._first_missing(work) is None:
            message = _new_key_message(work, entry)
        else:
            message = _mismatch_message(work, entry, failed)
        attempt.mismatch(message, entry.change, work.thrown)
        return 0

    def _has_key_now(self, entry: Entry) -> bool:
        """Whether the replay uses the name of an entry without a key with one instead."""
        used = {one.change for one in self._reached if key_of(one.name) is not None}
        return key_of(entry.name) is None and entry.change in used

    def _blocker(self, work: Work) -> tuple[Entry, Step | None] | None:
        """An unreached entry, and the step whose error requires it."""
        attempt = self._attempt
        if attempt.stop_report is not None or attempt.leaving is not None or attempt.is_over:
            return None
        if (missing := self._first_missing(work)) is not None:
            return None if self._replaces_accepted(work, missing[0]) else missing
        # Only a trial objects: a loop over a set may rightly begin with another item.
        entry = self._first_of_missed_loop(work) if attempt.is_trial else None
        return None if entry is None else (entry, None)

    def _first_of_missed_loop(self, work: Work) -> Entry | None:
        """A stored entry of a loop that begins with a new key, before it has reached any."""
        keyed = [one for one in self._entries if key_of(one.name) is not None]
        new_keys = set(work.keys) - {key_of(one.name) for one in keyed} - {None}
        loop = [one for one in keyed if one.change in work.changes] or keyed
        if not new_keys or self._attempt.checkpoints.may_skip or self._reached.intersection(loop):
            return None
        return next((one for one in loop if one in self._unreached), None)

    def _replaces_accepted(self, work: Work, missing: Entry) -> bool:
        """Each accepted change lets one name go ahead of the entries that follow it."""
        if work.given_before is None or not self._accepted:
            return False
        at = self._positions
        earlier = takewhile(lambda one: one != missing, self._entries)
        left = [
            at[one] for one in earlier if self.is_accepted(one.change) and one not in self._reached
        ]
        given = self.given[: work.given_before]
        if not left or any(left[-1] < at[one] < at[missing] for one in given):
            return False
        ahead = {one.change for one in self.given if at[one] > at[missing]}
        allowed = sum(not one.startswith(_OF_RULES) for one in self._accepted)
        if len(ahead.union(self._gone_ahead, work.changes)) > allowed:
            return False
        self._gone_ahead.update(work.changes)
        return True

    def _first_missing(self, work: Work) -> tuple[Entry, Step | None] | None:
        may_skip = self._attempt.checkpoints.may_skip
        for failed, entry in self._after_errors.items():
            is_last_of_item = key_of(failed.name) is not None and key_of(entry.name) is None
            is_only_for_item = may_skip or is_last_of_item
            key = key_of(failed.name if is_only_for_item else entry.name)
            if key is not None and key in work.keys:
                return entry, failed
            if (key is None or None in work.keys) and not is_only_for_item:
                return entry, failed
        follows_items = None in work.keys and not self._has_item_failed
        for entry, key in self._unreached.items():
            if key is None or (not may_skip and (follows_items or key in work.keys)):
                return entry, None
        return None

    @cached_property
    def _unreached(self) -> dict[Entry, str | None]:
        """The entries that can be required and were not called yet, with their keys."""
        return {one: key_of(one.name) for one, counts in self._entries.items() if counts}

    @cached_property
    def _positions(self) -> dict[Entry, float]:
        return _positions(self._tries, self._attempt.data.get("waits", {}))

    @cached_property
    def _entries(self) -> dict[Entry, bool]:
        """In their order, each with whether it can be required."""
        waits = self._attempt.data.get("waits", {})
        positions = self._positions
        detours = _detours([*self._tries, *waits.get("ended", ())])
        return {
            entry: not self.is_accepted(entry.change)
            and not any(first <= positions[entry] <= last for first, last in detours)
            for entry in sorted(positions, key=positions.__getitem__)
        }


def entry_of(step: Step) -> Entry:
    return Entry("step", *step.stored_try[:2])


def _positions(tries: Sequence[Mapping[str, Any]], waits: Mapping[str, Any]) -> dict[Entry, float]:
    inner = {(name, turn) for line in tries for name, turn in line.get("inner", ())}
    positions = {
        Entry("step", line["name"], line["turn"]): line["position"]
        for line in tries
        if not line.get("nested") and (line["name"], line["turn"]) not in inner
        if not is_marker(line["name"])
    }
    for wait in (*waits.get("ended", ()), *waits.get("open", ())):
        if wait["id"]:
            kind, turn, name = wait["id"].split(":", 2)
            if not (kind == "sleep" and name.endswith(BACKOFF_SUFFIX)):
                positions[Entry(kind, name, int(turn))] = wait.get("position", math.inf)
    return positions


def _detours(lines: Sequence[Mapping[str, Any]]) -> list[tuple[float, float]]:
    """The first and last positions of what followed steps and waits that a retry begins again."""
    detours = []
    later: dict[object, float] = {}
    for line in reversed(lines):
        if is_marker(line.get("name", "")):
            continue
        use = line["id"] if "id" in line else (line["name"], line["turn"])
        if use == "" or line.get("again") or (use in later and "backoffMs" not in line):
            detours.append((line["position"], later.get(use, math.inf) - 1))
        later[use] = line["position"]
    return detours


def _keyed_message(entry: Entry) -> str:
    return (
        f"the replay doesn't fit this job's history: {title_of(*entry[:2])} is stored without a"
        " key, but now has one, so its work would be done again. Put the key behind ctx.patched."
        f" Accept the change only if that work may be repeated. See {HELD_WORKFLOWS_PAGE}"
    )


def _new_key_message(work: Work, entry: Entry) -> str:
    return (
        f"the replay is about to {work.title} with a new key, but has not reached"
        f" {title_of(*entry[:2])} or any other stored key, so their work may be done again. Restore"
        " the job's keys and put the change behind ctx.patched. If the keys are the same, sort the"
        " loop's items"
    )


def _mismatch_message(work: Work, entry: Entry, failed: Step | None) -> str:
    start = f"the replay is about to {work.title}, but has not reached {title_of(*entry[:2])}"
    if failed is not None:
        return f'{start}, which followed the error of the step "{failed.name}". {_BY_THE_COPY}'
    return (
        f"{start}, which this job has stored. Either the code has changed, or it decides by"
        " something outside of steps. Restore the earlier code, put the change behind ctx.patched,"
        " or retry the job and accept the change"
    )

"""Follows what a handler does after its steps' errors, to decide which a retry runs again.

An error that the handler has dealt with stays, so that a retry takes the same way. The rules are in
spec/worker-protocol-workflows.md. Only steps outside of other steps count.
"""

from __future__ import annotations

import asyncio
import contextlib
import itertools
import math
import threading
import traceback
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field
from typing import Any, NamedTuple

from ..._protocol.failure import grouped_errors
from ..._protocol.keys import change_of, key_of
from ..step_history import Step

_POOL = "concurrent.futures.thread"


class Use(NamedTuple):
    """The handler has called a step or wait."""

    moment: int
    key: str | None
    is_in_branch: bool
    """It did so in a thread or task that it has started."""
    back_since: int = -1
    """If the handler itself comes back to an earlier key: when this name was first used."""
    branch: object = None
    """Its task, or else the id of its thread."""


@dataclass(eq=False)
class _Failure:
    step: Step
    use: Use
    failed_at: int
    error: BaseException | None = None
    """What `ctx.step` has raised, once it has."""
    task: asyncio.Task[Any] | None = None
    thread: int | None = None
    received_at: int | None = None
    is_built_on: bool = False
    """The handler has completed a step or called a wait since."""
    has_other_items: bool = False
    """They have gone on since, which builds on nothing."""
    has_failed_fallback: bool = False
    """A step or child has failed that its own branch, or the handler itself, has begun since."""
    failed_sequel_at: float = math.inf
    """When the first step began that has followed it in another branch, and has failed."""
    superseded: bool = False
    sleeps: list[str] = field(default_factory=list)
    """The ids of the unnamed sleeps since. If the step succeeds, other sleeps get their turns."""

    @property
    def is_cancellation(self) -> bool:
        return isinstance(self.error, asyncio.CancelledError)

    def is_received(self) -> bool:
        """False while the error lies in a task or a thread's future that nobody has asked."""
        if self.error is None:
            return False
        if self.task is not None and self.task.done():
            # asyncio keeps this flag for its warning that an exception was never retrieved.
            return not getattr(self.task, "_log_traceback", False)
        caught_in = self.error.__traceback__
        module = "" if caught_in is None else caught_in.tb_frame.f_globals.get("__name__", "")
        if self.thread != threading.get_ident() and module.startswith(("orrery.", "contextlib")):
            return False  # It is still on its way out of `ctx.step`.
        return module != _POOL

    def is_caught_by(self, later: Use) -> bool:
        """Whether that runs where the error has gone. A pool uses its threads again."""
        if not later.is_in_branch:
            return True
        frames = traceback.walk_tb(None if self.error is None else self.error.__traceback__)
        is_from_pool = any(frame.f_globals.get("__name__") == _POOL for frame, _ in frames)
        return later.branch == self.use.branch and not is_from_pool


@dataclass
class RerunDecision:
    """What follows from the steps' errors when the attempt fails or is postponed."""

    rerun: list[Step] = field(default_factory=list)
    sleeps: set[str] = field(default_factory=set)
    is_retryable: bool = True
    objection: str | None = None
    """The job would be retried, but for this."""
    staying: Step | None = None
    """A failed step that no retry runs again, although the job may have failed for it."""

    def forbid_retry(self, objection: str) -> None:
        self.is_retryable, self.objection = False, self.objection or objection


class StepErrors:
    """Not thread-safe: the host's lock guards it."""

    def __init__(self) -> None:
        self.under_way: dict[Step, Use] = {}
        """The steps that have not ended."""
        self._failures: dict[Step, _Failure] = {}
        self._clock = itertools.count()
        self._half_done: list[Use] = []
        """The steps that have failed, and of which a retry may skip a part."""
        self._calls: dict[str, Use] = {}
        """Those of children that have followed an error, by their ids."""
        self._last_error_at = -1
        self._items: dict[str | None, dict[str, int]] = {}
        """For each key: the kinds and names that were used with it, and when first."""
        self._changes: dict[str, int] = {}
        """When each of those was first used, with any key."""
        self._last_key: str | None = None
        """None if its use was in a branch."""

    def note_begun(self, step: Step, use: Use) -> None:
        self.under_way[step] = use
        if (replayed := self._failures.get(step)) is not None:
            replayed.use = use

    def note_failure(self, step: Step) -> None:
        """The step has failed, now or in an earlier attempt. The handler has yet to hear of it."""
        use = self.under_way.get(step, Use(-1, None, False))
        self._failures[step] = _Failure(step, use, next(self._clock))
        if step.resumes or step.inner:
            self._half_done.append(use)

    def note_error(self) -> None:
        """The handler gets one from an outer step or a child."""
        self._last_error_at = next(self._clock)

    def note_raised(self, step: Step, error: BaseException) -> None:
        if (failure := self._failures.pop(step, None)) is not None:
            self._failures[step] = failure  # They are in the order in which they were raised.
            failure.error = error
            failure.thread = threading.get_ident()
            with contextlib.suppress(RuntimeError):  # A `def` handler has no event loop.
                failure.task = asyncio.current_task()

    def note_use(self, kind: str, name: str, is_in_branch: bool) -> Use:
        """The handler uses a step or wait."""
        now, key = next(self._clock), key_of(name)
        back_since = -1
        if key is not None:
            change = change_of(kind, name)
            since = self._changes.setdefault(change, now)
            if key in self._items and key != self._last_key and not is_in_branch:
                back_since = since
            self._items.setdefault(key, {}).setdefault(change, now)
            self._last_key = None if is_in_branch else key
        for failure in self._failures.values():
            if failure.received_at is None and failure.is_received():
                failure.received_at = now
        return Use(now, key, is_in_branch, back_since, _branch() if is_in_branch else None)

    def note_failed(self, use: Use) -> None:
        """A step or child has failed, but may have had its effect."""
        for failure in self._followed_by(use):
            if failure.is_caught_by(use):
                failure.has_failed_fallback = True
            else:
                failure.failed_sequel_at = min(failure.failed_sequel_at, use.moment)

    def note_failed_wait(self, wait_id: str) -> None:
        self.note_error()
        if (use := self._calls.pop(wait_id, None)) is not None:
            self.note_failed(use)

    def note_completed(self, step: Step, use: Use) -> None:
        for failure in self._followed_by(use):
            failure.is_built_on = True
        for failure in self._failures.values():
            failure.superseded |= failure.step.name == step.name

    def note_wait(self, kind: str, name: str, wait_id: str, is_in_branch: bool) -> None:
        use = self.note_use(kind, name, is_in_branch)
        for failure in self._followed_by(use):
            failure.is_built_on = True
            if kind == "call":
                self._calls[wait_id] = use
            if kind == name == "sleep":
                failure.sleeps.append(wait_id)

    def is_spent(self, thrown: BaseException | None) -> bool:
        """Whether this is the last error of a step with `retry`."""
        return any(failure.step.retry is not None for failure in self._escaped(thrown))

    def has_cut_short(self, running: Iterable[Step], thrown: BaseException | None) -> bool:
        """Whether a failure took the handler from these steps. Else it may have given them up."""
        uses = (self.under_way[step] for step in running if step in self.under_way)
        return bool(self._escaped(thrown)) or any(use.moment < self._last_error_at for use in uses)

    def rule(
        self, thrown: BaseException | None, is_behind: Callable[[Step], bool]
    ) -> RerunDecision:
        """`is_behind`: after this step, an earlier attempt came further than the replay has."""
        decision = RerunDecision()
        escaped = self._escaped(thrown)
        unfinished = (*self._half_done, *self.under_way.values())
        followed = {failure for use in unfinished for failure in self._followed_by(use)}
        if all(failure.step.error is None for failure in escaped):
            # What built on a stored error may come later, or be skipped by a checkpoint.
            followed |= {one for one in self._failures.values() if one.step.error is not None}
        first_at = min((one.use.moment for one in escaped), default=math.inf)
        kept = []
        for failure in self._failures.values():
            step = failure.step
            # A step in another branch is no fallback if the handler fails for earlier work.
            is_replaced = failure.has_failed_fallback or (
                failure.failed_sequel_at < math.inf and failure.failed_sequel_at <= first_at
            )
            is_handled = failure.is_built_on or failure in followed or is_replaced
            is_handled |= failure.has_other_items and not _is_like(failure, escaped)
            # Keys may come in another order.
            may_be_early = failure in escaped and key_of(step.name) is not None
            is_behind_now = step.error is not None and is_behind(step) and not may_be_early
            if is_behind_now:
                stays = True
            elif failure.is_cancellation:
                # A replay never ends it, and the error that had it cancelled may not come again.
                stays = is_handled and not decision.rerun
            else:
                stays = is_replaced or (is_handled and failure not in escaped)
            if not stays:
                decision.rerun.append(step)
                decision.sleeps.update(() if failure.is_cancellation else failure.sleeps)
            elif not (failure.is_cancellation or (is_behind_now and failure in escaped)):
                kept.append(failure)
            if failure in escaped and is_behind_now:
                decision.forbid_retry(_no_longer_caught(step))
            elif failure in escaped:
                self._rule_escaped(failure, stays, decision)
        if escaped:
            named = [one for one in kept if one in escaped or not one.is_built_on]
            decision.is_retryable &= bool(decision.rerun)
        else:
            named = [one for one in reversed(kept) if not one.superseded]
        decision.staying = named[0].step if named else None
        return decision

    def _escaped(self, thrown: BaseException | None) -> list[_Failure]:
        ids, failures = _ids_in(thrown), self._failures.values()
        return [one for one in failures if id(one.error) in ids and not one.is_cancellation]

    def _rule_escaped(self, failure: _Failure, stays: bool, decision: RerunDecision) -> None:
        step = failure.step
        if step.retry is not None or (step.error is not None and not step.is_retryable):
            decision.is_retryable = False
        elif failure.is_built_on and not stays:
            decision.forbid_retry(_built_on(step))

    def _followed_by(self, use: Use) -> list[_Failure]:
        """The errors on which it may build. Those of other items only take note of it."""
        followed = []
        for failure in self._failures.values():
            if failure.received_at is None or failure.received_at > use.moment:
                continue
            if self._is_other_item(failure, use):
                failure.has_other_items = True
            else:
                followed.append(failure)
        return followed

    def _is_other_item(self, failure: _Failure, later: Use) -> bool:
        """One beside the failed item, or in the next round of its loop."""
        key = failure.use.key
        cleans_up = later.back_since > failure.failed_at
        if key is None or later.key in (None, key) or cleans_up:
            return False
        change, first_at = next(iter(self._items[later.key].items()))
        is_next_round = first_at > failure.failed_at and change in self._items[key]
        return is_next_round or (failure.use.is_in_branch and later.is_in_branch)


def _branch() -> object:
    try:
        return asyncio.current_task()
    except RuntimeError:  # A `def` handler has no event loop.
        return threading.get_ident()


def _is_like(failure: _Failure, escaped: list[_Failure]) -> bool:
    """Whether the handler may have raised another item's error in place of this one."""
    is_for_items = failure.use.is_in_branch and all(one.use.key is not None for one in escaped)
    return is_for_items or any(one.failed_at < failure.failed_at for one in escaped)


def _ids_in(thrown: BaseException | None) -> set[int]:
    """Those of the error, of its causes, and of the members of their groups."""
    ids: set[int] = set()
    errors = [thrown]
    while errors:
        if (error := errors.pop()) is not None and id(error) not in ids:
            ids.add(id(error))
            errors += [error.__cause__, *grouped_errors(error)]
    return ids


def _built_on(step: Step) -> str:
    return (
        f'the step "{step.name}" failed, and the handler used other steps or waits before'
        " it raised that error. So the job is not retried, unless you retry it by hand. Give the"
        " step the option retry, which tries it again before except and finally run"
    )


def _no_longer_caught(step: Step) -> str:
    return (
        f'the handler went on after the error of the step "{step.name}", but its replay doesn\'t.'
        " A replay raises a copy of the error: let except decide by its class, its text or its"
        " plain attributes; then retry the job"
    )

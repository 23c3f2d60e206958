"""Follows what a handler does after its steps' errors, to decide which a retry runs again.

An error that the handler has dealt with stays, so that a retry takes the same way. The rules are in
docs/reference/worker-protocol-workflows.md. Only steps outside of other steps count.
"""

from __future__ import annotations

import asyncio
import contextlib
import itertools
import threading
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field
from typing import Any, NamedTuple

from ..._protocol.failure import grouped_errors
from ..._protocol.keys import change_of, key_of
from ..step_history import Step


class Use(NamedTuple):
    """The handler has called a step or wait."""

    moment: int
    key: str | None
    is_in_branch: bool
    """It did so in a thread or task that it has started."""
    back_since: int = -1
    """If the handler itself comes back to an earlier key: when this name was first used."""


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
        return module != "concurrent.futures.thread"


@dataclass
class RerunDecision:
    """What follows from the steps' errors when the attempt fails or is postponed."""

    rerun: list[Step] = field(default_factory=list)
    sleeps: set[str] = field(default_factory=set)
    is_retryable: bool = True
    objection: str | None = None
    """The job would be retried, but for this."""
    staying: Step | None = None
    """The last failed step that no retry runs again, if the handler has raised its own error."""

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
        self._last_error_at = -1
        self._items: dict[str | None, dict[str, int]] = {}
        """For each key: the kinds and names that were used with it, and when first."""
        self._changes: dict[str, int] = {}
        """When each of those was first used, with any key."""
        self._last_key: str | None = None
        """None if its use was in a branch."""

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
        return Use(now, key, is_in_branch, back_since)

    def note_completed(self, step: Step, use: Use) -> None:
        for failure in self._followed_by(use):
            failure.is_built_on = True
        for failure in self._failures.values():
            failure.superseded |= failure.step.name == step.name

    def note_wait(self, kind: str, name: str, wait_id: str, is_in_branch: bool) -> None:
        for failure in self._followed_by(self.note_use(kind, name, is_in_branch)):
            failure.is_built_on = True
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
        for failure in self._failures.values():
            step = failure.step
            is_handled = failure.is_built_on or failure in followed
            is_handled |= failure.has_other_items and not _is_like(failure, escaped)
            # Keys may come in another order.
            may_be_early = failure in escaped and key_of(step.name) is not None
            if step.error is not None and is_behind(step) and not may_be_early:
                stays = True
            elif failure.is_cancellation:
                # A replay never ends it, and the error that had it cancelled may not come again.
                stays = is_handled and not decision.rerun
            else:
                stays = is_handled and failure not in escaped
            if not stays:
                decision.rerun.append(step)
                decision.sleeps.update(() if failure.is_cancellation else failure.sleeps)
            elif not (escaped or failure.superseded or failure.is_cancellation):
                decision.staying = step
            if failure in escaped:
                self._rule_escaped(failure, stays, decision)
        return decision

    def _escaped(self, thrown: BaseException | None) -> list[_Failure]:
        ids, failures = _ids_in(thrown), self._failures.values()
        return [one for one in failures if id(one.error) in ids and not one.is_cancellation]

    def _rule_escaped(self, failure: _Failure, stays: bool, decision: RerunDecision) -> None:
        step = failure.step
        if stays:
            decision.forbid_retry(_no_longer_caught(step))
        elif step.retry is not None or (step.error is not None and not step.is_retryable):
            decision.is_retryable = False
        elif failure.is_built_on:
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

"""Follows what a handler does after its steps' errors, to decide which a retry runs again.

An error that the handler has dealt with stays, so that a retry takes the same way. The rules are in
docs/reference/worker-protocol-workflows.md. Only steps outside of other steps count.
"""

from __future__ import annotations

import asyncio
import contextlib
import itertools
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from typing import Any

from ..._protocol.failure import grouped_errors
from ..._protocol.keys import key_of
from ..guesses.warnings import retry_after_reaction
from ..step_history import Step


@dataclass(eq=False)
class _Failure:
    step: Step
    error: BaseException | None = None
    """What `ctx.step` has raised, once it has."""
    task: asyncio.Task[Any] | None = None
    had_work: bool = False
    received_at: int | None = None
    reaction: str | None = None
    """The first step or child that the handler has run since."""
    waited: bool = False
    superseded: bool = False
    sleeps: list[str] = field(default_factory=list)
    """The ids of the unnamed sleeps since. If the step succeeds, other sleeps get their turns."""

    @property
    def is_cancellation(self) -> bool:
        return isinstance(self.error, asyncio.CancelledError)

    @property
    def is_untouched(self) -> bool:
        return self.reaction is None and not self.waited

    def is_received(self) -> bool:
        """False while the error lies in a task or a thread's future that nobody has asked."""
        if self.error is None:
            return False
        if self.task is not None and self.task.done():
            # asyncio keeps this flag for its warning that an exception was never retrieved.
            return not getattr(self.task, "_log_traceback", False)
        caught_in = self.error.__traceback__
        module = None if caught_in is None else caught_in.tb_frame.f_globals.get("__name__")
        return module != "concurrent.futures.thread"


@dataclass
class RerunDecision:
    """What follows from the steps' errors when the attempt fails or is postponed."""

    rerun: list[Step] = field(default_factory=list)
    sleeps: set[str] = field(default_factory=set)
    is_retryable: bool = True
    objection: str | None = None
    """The job would be retried, but for this."""
    warning: str | None = None

    def forbid_retry(self, objection: str) -> None:
        self.is_retryable, self.objection = False, self.objection or objection


class StepErrors:
    """Not thread-safe: the host's lock guards it."""

    def __init__(self, is_strict: bool) -> None:
        self.under_way: dict[Step, int] = {}
        """The steps that have not ended, with the moments of their use."""
        self._is_strict = is_strict
        self._failures: dict[Step, _Failure] = {}
        self._clock = itertools.count()
        self._has_work = False
        self._half_done_at = -1
        """When the latest step was used that has failed, and of which a retry may skip a part."""

    def note_failure(self, step: Step) -> None:
        """The step has failed, now or in an earlier attempt. The handler has yet to hear of it."""
        self._failures[step] = _Failure(step)
        if step.resumes or step.inner:
            self._half_done_at = max(self._half_done_at, self.under_way.get(step, -1))

    def note_raised(self, step: Step, error: BaseException) -> None:
        if (failure := self._failures.pop(step, None)) is not None:
            self._failures[step] = failure  # They are in the order in which they were raised.
            failure.error, failure.had_work = error, self._has_work
            with contextlib.suppress(RuntimeError):  # A `def` handler has no event loop.
                failure.task = asyncio.current_task()

    def note_use(self) -> int:
        """The handler uses a step or wait. Returns the moment, for `note_completed`."""
        now = next(self._clock)
        for failure in self._failures.values():
            if failure.received_at is None and failure.is_received():
                failure.received_at = now
        return now

    def note_completed(self, step: Step, used_at: int) -> None:
        self._has_work = True
        for failure in self._received_by(used_at):
            failure.reaction = failure.reaction or step.name
        for failure in self._failures.values():
            failure.superseded |= failure.step.name == step.name

    def note_wait(self, kind: str, name: str, wait_id: str) -> None:
        for failure in self._received_by(self.note_use()):
            failure.waited = True
            if kind in ("call", "each"):
                failure.reaction = failure.reaction or name
            elif kind == name == "sleep":
                failure.sleeps.append(wait_id)

    def note_completed_child(self) -> None:
        self._has_work = True

    def is_spent(self, thrown: BaseException | None) -> bool:
        """Whether this is the last error of a step with `retry`."""
        return any(failure.step.retry is not None for failure in self._escaped(thrown))

    def rule(
        self, thrown: BaseException | None, is_behind: Callable[[Step], bool]
    ) -> RerunDecision:
        """`is_behind`: after this step, an earlier attempt came further than the replay has."""
        decision = RerunDecision()
        cause = None if thrown is None else thrown.__cause__
        escaped = self._escaped(thrown)
        followed = set(self._received_by(max([self._half_done_at, *self.under_way.values()])))
        if all(failure.step.error is None for failure in escaped):
            # What built on a stored error may come later, or be skipped by a checkpoint.
            followed |= {one for one in self._failures.values() if one.step.error is not None}
        is_direct = any(failure.is_untouched for failure in escaped)
        for failure in self._failures.values():
            step = failure.step
            is_handled = not failure.is_untouched and (
                self._is_strict
                or failure.waited
                or failure.superseded
                or step.retry is not None
                or is_direct
            )
            is_handled |= self._is_strict and failure in followed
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
            if failure in escaped:
                self._rule_escaped(failure, stays, decision)
            # `asyncio.timeout` raises its error from a cancellation. Other ones are lost races.
            has_failed = not failure.is_cancellation or failure.error is cause
            is_guess = failure.had_work or failure not in escaped
            reaction = failure.reaction or (None if failure in escaped else self._follower(failure))
            if reaction and is_guess and has_failed and not (stays or self._is_strict):
                decision.warning = decision.warning or retry_after_reaction(step.name, reaction)
        return decision

    def _follower(self, failure: _Failure) -> str | None:
        """A step that has begun since the handler got this error, and is still running."""
        since = failure.received_at
        later = (step for step, at in self.under_way.items() if since is not None and at >= since)
        return next((step.name for step in later), None)

    def _escaped(self, thrown: BaseException | None) -> list[_Failure]:
        ids, failures = _ids_in(thrown), self._failures.values()
        return [one for one in failures if id(one.error) in ids and not one.is_cancellation]

    def _rule_escaped(self, failure: _Failure, stays: bool, decision: RerunDecision) -> None:
        step = failure.step
        if stays:
            decision.forbid_retry(_no_longer_caught(step))
        elif step.retry is not None or (step.error is not None and not step.is_retryable):
            decision.is_retryable = False
        elif self._is_strict and not failure.is_untouched:
            decision.forbid_retry(_built_on(step))
        elif failure.reaction and failure.had_work and failure.waited:
            decision.forbid_retry(_not_retried(failure))

    def _received_by(self, moment: int) -> Iterator[_Failure]:
        for failure in self._failures.values():
            if failure.received_at is not None and failure.received_at <= moment:
                yield failure


def _ids_in(thrown: BaseException | None) -> set[int]:
    """Those of the error, of its causes, and of the members of their groups."""
    ids: set[int] = set()
    errors = [thrown]
    while errors:
        if (error := errors.pop()) is not None and id(error) not in ids:
            ids.add(id(error))
            errors += [error.__cause__, *grouped_errors(error)]
    return ids


def _not_retried(failure: _Failure) -> str:
    return (
        f'the step "{failure.step.name}" failed, and the handler then ran "{failure.reaction}",'
        " which may have undone earlier steps. So the job is not retried, unless you retry it by"
        " hand. Give the step the option retry, which tries it again before except and finally run"
    )


def _built_on(step: Step) -> str:
    return (
        f'the step "{step.name}" failed, and this strict handler used other steps or waits before'
        " it raised that error. So the job is not retried, unless you retry it by hand. Give the"
        " step the option retry, which tries it again before except and finally run"
    )


def _no_longer_caught(step: Step) -> str:
    return (
        f'the handler went on after the error of the step "{step.name}", but its replay doesn\'t.'
        " A replay raises a copy of the error: let except decide by its class, its text or its"
        " plain attributes; then retry the job"
    )

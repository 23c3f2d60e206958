"""The rules by which each step, wait and submission is the same one in every replay.

Each function returns the message for the rule that is broken, if one is.
"""

from __future__ import annotations

from typing import NamedTuple

from ..._protocol.keys import key_of, title_of
from ..._upgrades import HELD_WORKFLOWS_PAGE
from ..step_history import Step
from .attempt_state import AttemptState
from .guard import Entry, ReplayGuard

_WITHOUT_THE_CHECKPOINT = (
    "To finish a job that has stored it without a key, let the handler start from the beginning"
    " without reading its checkpoint, which repeats the work outside of steps, or use a worker of"
    f" version 0.10.0. See {HELD_WORKFLOWS_PAGE}"
)
_WITH_THE_SAME_NAME = (
    "To finish a job that has stored it without a key, keep that job's code, and accept the change."
    " Each use then gets the stored result with its number, which is right only if the order is the"
    f" same. See {HELD_WORKFLOWS_PAGE}"
)


class BrokenRule(NamedTuple):
    message: str
    change: str | None = None
    """What an operator may accept, if the job can finish rightly without the rule."""


def broken_by_use(
    attempt: AttemptState,
    guard: ReplayGuard,
    use: Entry,
    outer: Step | None = None,
    has_gap: bool = False,
) -> BrokenRule | None:
    kind, name, turn = use
    title = title_of(kind, name)
    if key_of(name) is not None:
        message = f"{title} is used a second time. Give each use a key of its own"
        return BrokenRule(message) if turn > 1 or has_gap else None
    remedy = "Give it key=, such as the item's id"
    if kind == "signal":
        remedy += ", and keyless_signals=True if its senders use no keys"
    around = [] if outer is None else list(outer.outwards())
    # These come first, because accepting the name would give this use the result of another round.
    if why := _why_skippable(attempt, around):
        message = f"{title} has no key, but {why}. {remedy}"
        has_read = not around or any(one.has_read_checkpoint for one in around)
        return BrokenRule(f"{message}. {_WITHOUT_THE_CHECKPOINT}" if has_read else message)
    if has_gap:
        return BrokenRule(
            f"{title} was used again without a key after it had failed, so its stored results may"
            " be those of other items. Rerun the job from the step around it, or finish it on a"
            f" worker of 0.10.0. See {HELD_WORKFLOWS_PAGE}"
        )
    if kind == "step" and turn > 1 and not guard.is_accepted(change := f"repeated:{name}"):
        message = f"{title} is used a second time without a key. {remedy}"
        if not guard.is_loose:
            return BrokenRule(message)
        return BrokenRule(f"{message}. {_WITH_THE_SAME_NAME}", change)
    return None


def _why_skippable(attempt: AttemptState, around: list[Step]) -> str | None:
    """Why a replay may leave out earlier uses of a name. `around` begins at the innermost step."""
    for step in around:
        if key_of(step.name) is not None:
            return (
                f'the step "{step.name}" around it has one, so it could get the result of another'
                " item"
            )
        if step.resumes:
            return (
                f'the step "{step.name}" around it has read its cursor or the checkpoint, and so'
                " may skip it in a retry"
            )
    has_read = not around and attempt.checkpoints.is_read
    return "the handler has read its checkpoint" if has_read else None


def broken_by_submission(attempt: AttemptState, step: Step | None) -> str | None:
    if step is None and attempt.checkpoints.is_read:
        return (
            "ctx.submit is called outside of steps, but the handler has read its"
            " checkpoint, so a replay may drop that job. Submit it in a step with a key"
        )
    return None


def broken_by_patch(attempt: AttemptState, patch_id: str) -> str | None:
    if attempt.checkpoints.is_read:
        return (
            f"ctx.patched({patch_id!r}) can't tell whether the job has passed this place, because a"
            " checkpoint may skip steps. Call it before you read the checkpoint"
        )
    return None


def broken_by_checkpoint(step: Step | None) -> str | None:
    for one in () if step is None else step.outwards():
        if (one.calls or one.has_own_chunks) and (one is step or one.has_read_checkpoint):
            return broken_by_saving(one, "a checkpoint")
    return None


def broken_by_saving(step: Step, what: str) -> str | None:
    if step.calls:
        return (
            f'the step "{step.name}" saves {what} after ctx.submit, so a retry would drop that job.'
            " Submit it in an inner step with a key"
        )
    if step.has_own_chunks:
        return (
            f'the step "{step.name}" saves {what} after ctx.emit, so a retry would lose those'
            " chunks. Emit them in inner steps with keys"
        )
    return None

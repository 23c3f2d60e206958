"""The rules by which each step, wait and submission is the same one in every replay.

Each function returns the message for the rule that is broken, if one is.
"""

from __future__ import annotations

from ..._protocol.keys import key_of, title_of
from ..step_history import Step
from .attempt_state import AttemptState


def broken_by_use(
    attempt: AttemptState, kind: str, name: str, turn: int, outer: Step | None = None
) -> str | None:
    title = title_of(kind, name)
    if key_of(name) is not None:
        return (
            f"{title} is used a second time. Give each use a key of its own" if turn > 1 else None
        )
    remedy = "Give it key=, such as the item's id"
    if kind == "step":
        remedy += (
            ". If its function takes key or **kwargs itself, wrap that in a lambda, or write"
            " orrery.StepWith(name, key=…) in place of the step's name"
        )
    for around in () if outer is None else outer.outwards():
        if key_of(around.name) is not None:
            return (
                f'{title} has no key, but the step "{around.name}" around it has one, so it could'
                f" get the result of another item. {remedy}"
            )
        if around.resumes:
            return (
                f'{title} has no key, but the step "{around.name}" around it has read its cursor'
                f" or the checkpoint, and so may skip it in a retry. {remedy}"
            )
    if attempt.is_strict and kind == "step" and turn > 1:
        return f"{title} is used a second time without a key, in a strict handler. {remedy}"
    if attempt.is_strict and outer is None and attempt.checkpoints.is_read:
        return f"{title} has no key, but this strict handler has read its checkpoint. {remedy}"
    return None


def broken_by_submission(attempt: AttemptState, step: Step | None) -> str | None:
    if attempt.is_strict and step is None and attempt.checkpoints.is_read:
        return (
            "ctx.submit is called outside of steps, but this strict handler has read its"
            " checkpoint, so a replay may drop that job. Submit it in a step with a key"
        )
    return None


def broken_by_patch(attempt: AttemptState, patch_id: str) -> str | None:
    if attempt.is_strict and attempt.checkpoints.is_read:
        return (
            f"ctx.patched({patch_id!r}) can't tell whether the job has passed this place, because a"
            " checkpoint may skip steps. Call it before you read the checkpoint"
        )
    return None


def broken_by_checkpoint(attempt: AttemptState, step: Step | None) -> str | None:
    for one in step.outwards() if attempt.is_strict and step is not None else ():
        if one.calls and (one is step or one.has_read_checkpoint):
            return broken_by_saving(one, "a checkpoint")
    return None


def broken_by_saving(step: Step, what: str) -> str | None:
    if step.calls:
        return (
            f'the step "{step.name}" saves {what} after ctx.submit, so a retry would drop that job.'
            " Submit it in an inner step with a key"
        )
    return None

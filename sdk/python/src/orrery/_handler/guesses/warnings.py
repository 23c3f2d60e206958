"""What a job's log says when its result rests on a guess."""

import contextvars
import logging
from collections.abc import Callable, Iterable, Mapping
from typing import Any

from ..._compat import compat_hint
from ..._protocol.keys import title_of, without_key

logger = logging.getLogger("orrery")

REPLAY_WARNING = "ReplayWarning: "
Warn = Callable[[str], None]
"""Logs one of these texts, once in an attempt, and also during a replay."""

SUBMISSION_NOT_KEPT = (
    "with ORRERY_COMPAT, a submitted job is lost if a later attempt skips its ctx.submit because of"
    " a checkpoint. Submit it in a step of its own"
)
SUBMISSION_AFTER_CHECKPOINT = (
    "the attempt ends with a ctx.submit after its last checkpoint, and a submitted job is lost if"
    " that checkpoint skips the call. If it does, submit first, and then store the checkpoint"
)

_PER_HANDLER_MAX = 20
"""Steps that are named after their items make ever new texts."""
_USE_KEYS = "Give each step and wait a `key`, such as its item's id"
_CATCH_INSIDE = (
    "Let except decide by the error's class, text or plain attributes, or catch it inside the step"
)


class WorkerWarnings:
    """Writes each warning of a handler to the application's log once. Not thread-safe."""

    def __init__(self) -> None:
        self._by_handler: dict[str, set[str]] = {}

    def note_lines(self, data: Mapping[str, Any], lines: Iterable[str]) -> None:
        """The attempt with this data has added the lines to its job's log."""
        for line in (one for one in lines if one.startswith(REPLAY_WARNING)):
            job_id, name = data["jobId"], data["name"]
            known = self._by_handler.setdefault(name, set())
            if line not in known and len(known) < _PER_HANDLER_MAX:
                known.add(line)
                job = {"orrery_job_id": job_id, "orrery_job_name": name}
                # Outside of the job, or a `JobLogHandler` would write it there a second time.
                outside = contextvars.Context()
                outside.run(logger.warning, "Job %s (%s): %s", job_id, name, line, extra=job)


def result_before_checkpoint(kind: str, name: str) -> str:
    return (
        f"{_the(kind, name)} got a result that was stored before the checkpoint at which the job"
        f" resumed. If it is in a loop, that is the result of another round. {_USE_KEYS}"
    ) + compat_hint("0.4")


def checkpoint_given_up(kind: str, name: str) -> str:
    return (
        f"{_the(kind, name)} seems to be in a loop with checkpoints, so the job replays that loop"
        f" from its start, and repeats the work outside of steps. {_USE_KEYS}"
    ) + compat_hint("0.3")


def never_reached(kind: str, name: str, has_resumed: bool) -> str:
    fix = (
        f"A checkpoint may have skipped it. {_USE_KEYS}" + compat_hint("0.4")
        if has_resumed
        else "Put changes of the code behind ctx.patched, and make decisions in steps"
    )
    return f"{_the(kind, name)} is stored, but the replay never came to it. {fix}"


def not_in_history(kind: str, name: str) -> str:
    return (
        f"{_the(kind, name)} is new, although the job had passed this place. Put changes of the"
        " code behind ctx.patched, and give the steps of a loop a `key`"
    )


def out_of_order(kind: str, name: str) -> str:
    return (
        f"{_the(kind, name)} comes later than when it was stored, so steps or sleeps have changed"
        " places. Put changes of the code behind ctx.patched, give each sleep a `name`, and the"
        " steps of a loop a `key`"
    )


def result_of_later_use(step: str) -> str:
    return (
        f"{_the('step', step)} failed in an earlier attempt, and got the result of the next use of"
        f" its name. {_USE_KEYS}"
    )


def retry_after_reaction(step: str, reaction: str) -> str:
    name, then = without_key(step), without_key(reaction)
    return (
        f'the step "{name}" failed, and the handler then ran "{then}". A retry runs "{name}" again,'
        f' but not the steps before it. If "{then}" undoes one of them, that gives a wrong result:'
        " use the step options undo and retry instead"
    )


def class_by_name(step: str, path: str) -> str:
    return (
        f"the stored error of {_the('step', step)} was taken for an instance of {path}, but several"
        " classes have that name. Define the class once, at the top of a module, or catch the error"
        " inside the step"
    )


def class_not_found(step: str, path: str) -> str:
    return (
        f"the stored error of {_the('step', step)} was raised as a JobError, because its class"
        f" {path} isn't imported or can't be copied. Import the class at the top of a module, or"
        " catch the error inside the step"
    )


def field_not_stored(step: str, field: str) -> str:
    return (
        f"the handler read `{field}` of the error of {_the('step', step)}, but a replay raises a"
        f" copy without that attribute's original value. {_CATCH_INSIDE}"
    )


def submission_after_resuming(job: str) -> str:
    return (
        f'ctx.submit("{job}") was also called before the checkpoint at which the job resumed, and'
        " only its arguments tell whether that is the same job. Give it a `key`"
    ) + compat_hint("0.4")


def _the(kind: str, name: str) -> str:
    return title_of(kind, without_key(name))


def patch_behind_checkpoint(patch_id: str) -> str:
    return (
        f'ctx.patched("{patch_id}") is false only because the job resumed at a checkpoint, which'
        " has skipped stored steps. It may never have passed this place. Call ctx.patched before"
        " you read the checkpoint"
    )

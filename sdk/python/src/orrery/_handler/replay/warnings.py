"""What a job's log says when a replay may differ from the run that it repeats."""

import contextvars
import logging
from collections.abc import Callable, Iterable, Mapping
from typing import Any

from ..._protocol.keys import title_of, without_key

logger = logging.getLogger("orrery")

REPLAY_WARNING = "ReplayWarning: "
Warn = Callable[[str], None]
"""Logs one of these texts, once in an attempt, and also during a replay."""

_PER_HANDLER_MAX = 20
"""Steps that are named after their items make ever new texts."""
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


def class_by_name(step: str, path: str) -> str:
    return (
        f"the stored error of {_title(step)} was taken for an instance of {path}, but several"
        " classes have that name. Define the class once, at the top of a module, or catch the error"
        " inside the step"
    )


def class_not_found(step: str, path: str) -> str:
    return (
        f"the stored error of {_title(step)} was raised as a JobError, because its class"
        f" {path} isn't imported or can't be copied. Import the class at the top of a module, or"
        " catch the error inside the step"
    )


def field_not_stored(step: str, field: str) -> str:
    return (
        f"the handler read `{field}` of the error of {_title(step)}, but a replay raises a"
        f" copy without that attribute's original value. {_CATCH_INSIDE}"
    )


def _title(step: str) -> str:
    return title_of("step", without_key(step))

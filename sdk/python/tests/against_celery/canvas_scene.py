"""The tasks and the names that a drawn program has on both sides."""

import json
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from typing import Any

HANGS_AFTER_SECONDS = 600


class PlannedError(Exception):
    pass


@dataclass
class Outcome:
    calls: list[str] = field(default_factory=list)
    error: Exception | None = None


def seed_of(tag: str) -> int:
    return int(tag.partition(":")[0])


def functions(
    record: Callable[[int, str], object], placement: Callable[[], tuple[str, float]]
) -> list[Any]:
    """`placement` gives the queue and the delay of the task that is running."""

    def note(tag: str, *facts: object) -> None:
        record(seed_of(tag), f"{tag} {json.dumps(facts, sort_keys=True)}")

    def work(*args: Any, tag: str, **kwargs: Any) -> str:
        note(tag, args, kwargs, *placement())
        return tag

    def crash(*args: Any, tag: str, **kwargs: Any) -> None:
        raise PlannedError(work(*args, tag=tag, **kwargs))

    def alert(*args: Any, tag: str) -> None:
        """Celery calls it in the worker of the task that failed, so it has no queue."""
        note(tag, "alert", len(args))

    def alert_id(task_id: Any = None, *, tag: str) -> None:
        note(tag, "alert_id", type(task_id).__name__, *placement())

    return [work, crash, alert, alert_id]


def submit(program: str, library: Any, tasks: Mapping[str, Any]) -> Outcome:
    names = {name: getattr(library, name) for name in ("chain", "chord", "group")}
    try:
        exec(program, {**names, **tasks, "revoke": _revoke})
    except Exception as error:
        return Outcome(error=error)
    return Outcome()


def _revoke(result: Any, member: int | None, parents: bool, terminate: bool) -> None:
    if member is not None and getattr(result, "results", None):
        result = result.results[member]
    while result is not None:
        result.revoke(terminate=terminate)
        result = result.parent if parents else None

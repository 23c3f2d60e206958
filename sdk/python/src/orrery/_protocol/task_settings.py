"""The settings for all tasks of this process."""

import inspect
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import Any, Literal, get_args

from .._upgrades import refusing_unknown_keywords

Ids = Literal["ulid", "uuid"]
ArgumentChecks = Literal["raise", "warn"]
Delivery = Literal["at-least-once", "at-most-once"]
Calls = Literal["orrery", "celery"]
CanvasRules = Literal["orrery", "celery"]

CHOICES: dict[str, tuple[str, ...]] = {
    "ids": get_args(Ids),
    "argument_checks": get_args(ArgumentChecks),
    "delivery": get_args(Delivery),
    "calls": get_args(Calls),
    "canvas": get_args(CanvasRules),
}


@dataclass(frozen=True)
class Submission:
    """A job of a task that is about to be sent, for the hooks `on_submit`."""

    id: str | None
    """`None` if the node names it: with `unique`, `debounce`, `throttle` or an idempotency key."""
    name: str
    args: tuple[Any, ...]
    kwargs: dict[str, Any]
    metadata: dict[str, str]
    """A hook may change it."""


SubmitHook = Callable[[Submission], object]


@dataclass
class _Settings:
    ids: Ids = "ulid"
    argument_checks: ArgumentChecks = "raise"
    delivery: Delivery = "at-least-once"
    calls: Calls = "orrery"
    canvas: CanvasRules = "orrery"
    on_submit: Sequence[SubmitHook] = ()


task_settings = _Settings()


@refusing_unknown_keywords
def configure_tasks(
    *,
    ids: Ids | None = None,
    argument_checks: ArgumentChecks | None = None,
    delivery: Delivery | None = None,
    calls: Calls | None = None,
    canvas: CanvasRules | None = None,
    on_submit: Sequence[SubmitHook] | None = None,
) -> None:
    """Changes the settings that are given. Call it in the application and in its workers.

    Args:
        ids: the form of the ids that this process gives to jobs.
        argument_checks: with `warn`, an argument that doesn't fit its annotation is logged and
            passed on.
        delivery: for tasks that declare neither a `delivery` nor retries.
        calls: with `celery`, `.delay` returns an `AsyncResult`, and `expires` also drops a retry.
        canvas: with `celery`, groups, chains and chords keep Celery's oddities too, or raise.
        on_submit: functions that are called before each job of a task is sent.
    """
    if on_submit is not None:
        task_settings.on_submit = _checked_hooks(on_submit)
    given = {
        "ids": ids,
        "argument_checks": argument_checks,
        "delivery": delivery,
        "calls": calls,
        "canvas": canvas,
    }
    vars(task_settings).update(
        {name: checked_choice(name, value) for name, value in given.items() if value is not None}
    )


def checked_choice(name: str, value: str) -> str:
    if value not in CHOICES[name]:
        raise ValueError(f"{name} must be {' or '.join(CHOICES[name])}, not {value!r}")
    return value


def _checked_hooks(hooks: Sequence[SubmitHook]) -> tuple[SubmitHook, ...]:
    if not isinstance(hooks, list | tuple) or not all(map(callable, hooks)):
        raise TypeError("on_submit must be a list of functions")
    if any(map(inspect.iscoroutinefunction, hooks)):
        raise TypeError("a hook of on_submit must be written with def, not async def")
    return tuple(hooks)

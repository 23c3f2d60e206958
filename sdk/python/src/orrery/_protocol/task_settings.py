"""The settings for all tasks of this process."""

from dataclasses import dataclass
from typing import Literal, get_args

Ids = Literal["ulid", "uuid"]
ArgumentChecks = Literal["raise", "warn"]
Delivery = Literal["at-least-once", "at-most-once"]

CHOICES: dict[str, tuple[str, ...]] = {
    "ids": get_args(Ids),
    "argument_checks": get_args(ArgumentChecks),
    "delivery": get_args(Delivery),
}


@dataclass
class _Settings:
    ids: Ids = "ulid"
    argument_checks: ArgumentChecks = "raise"
    delivery: Delivery = "at-least-once"


task_settings = _Settings()


def configure_tasks(
    *,
    ids: Ids | None = None,
    argument_checks: ArgumentChecks | None = None,
    delivery: Delivery | None = None,
) -> None:
    """Changes the settings that are given. Call it in the application and in its workers.

    Args:
        ids: the form of the ids that this process gives to jobs.
        argument_checks: with `warn`, an argument that doesn't fit its annotation is logged and
            passed on.
        delivery: for tasks that declare neither a `delivery` nor retries.
    """
    given = {"ids": ids, "argument_checks": argument_checks, "delivery": delivery}
    vars(task_settings).update(
        {name: checked_choice(name, value) for name, value in given.items() if value is not None}
    )


def checked_choice(name: str, value: str) -> str:
    if value not in CHOICES[name]:
        raise ValueError(f"{name} must be {' or '.join(CHOICES[name])}, not {value!r}")
    return value

"""The failures and postponements of a job that stop counting when their steps have succeeded."""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from typing import Any, Literal

Use = tuple[str, int]
"""The name and the turn of a step."""


@dataclass
class Setback:
    kind: Literal["failure", "postponement"]
    steps: set[Use]
    """Those that have yet to succeed."""


def recover(setbacks: list[Setback], step: Mapping[str, Any]) -> list[str]:
    """Removes the setbacks that the result of this step ends, and returns their kinds."""
    uses = {_use(step), *((name, turn) for name, turn in step.get("inner", ()))}
    for one in setbacks:
        has_passed = one.kind == "postponement" and not one.steps.isdisjoint(uses)
        one.steps = set() if has_passed else one.steps - uses
    ended: list[str] = [one.kind for one in setbacks if not one.steps]
    setbacks[:] = [one for one in setbacks if one.steps]
    return ended


def unfinished_steps(
    end: Mapping[str, Any], begun: Iterable[Mapping[str, Any]], stored: Iterable[Mapping[str, Any]]
) -> set[Use]:
    """The innermost steps that have thrown in an attempt or, if there are none, were under way."""
    last = {_use(step): step for step in stored}
    in_backoff = {use for use, step in last.items() if "backoffMs" in step}
    succeeded = {
        (name, turn)
        for step in last.values()
        if "error" not in step
        for name, turn in (_use(step), *step.get("inner", ()))
    }
    tries = [one for one in begun if _use(one) not in (last.keys() - in_backoff) | succeeded]
    outer = {tuple(one["outer"]) for one in tries if "outer" in one}
    innermost = [one for one in tries if _use(one) not in outer]
    under_way = {_use(one) for one in innermost if "error" not in one}
    if end["kind"] == "postponed":
        return under_way
    thrown = {_use(one) for one in innermost if "error" in one}
    thrown |= {(one[0], one[1]) for one in end.get("rerun", ()) if not isinstance(one, str)}
    return (thrown or under_way | (in_backoff if end["kind"] == "timeout" else set())) - succeeded


def _use(step: Mapping[str, Any]) -> Use:
    return step["name"], step["turn"]

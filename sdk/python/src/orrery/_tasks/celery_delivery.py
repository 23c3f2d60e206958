"""Hands a canvas's options and callbacks down to its tasks as Celery does, for `canvas="celery"`.

Where Celery would hang, repeat a task or lose its arguments, this raises.
Source: `apply_async`, `run` and `prepare_steps` of `celery.canvas` 5.6, with results in Redis.
"""

from collections.abc import Iterator, Mapping
from copy import copy
from dataclasses import dataclass, field, replace
from typing import Any

from .celery_nesting import members_of, unrolled
from .celery_options import LINKS, without_links, without_none


@dataclass(frozen=True)
class Start:
    """What a part is started with, and what waits for it."""

    options: Mapping[str, Any] = field(default_factory=dict)
    has_args: bool = True
    has_kwargs: bool = False
    is_followed: bool = False
    is_in_header: bool = False
    """Its result is one of those that a chord's body gets."""


def handed_down(whole: Any, start: Start) -> Any:
    """A copy in which only the tasks have options."""
    return _part(_deep_copy(whole), start)


def _deep_copy(part: Any) -> Any:
    same = copy(part)
    if part._kind != "link":
        same.tasks[:] = [_deep_copy(part._as_part(one)) for one in part.tasks]
    return same


def _part(part: Any, start: Start) -> Any:
    hand_down = {"link": _task, "group": _group, "chain": _chain, "chord": _chord}[part._kind]
    return hand_down(part, start)


def _task(task: Any, start: Start) -> Any:
    if start.options:
        task.set(**without_none(start.options))
    for name in task.options.keys() & LINKS:
        task.options[name] = [handed_down(one, Start()) for one in task._callbacks(name)]
    return task


def _group(group: Any, start: Start) -> Any:
    if start.is_followed:
        raise TypeError(
            "in Celery, the part after a chord that ends in a group runs once for each member of"
            " that group: put a task after the group, inside the chord's body"
        )
    if start.is_in_header:
        raise TypeError(
            "in Celery, the results of a group inside a chord's header arrive in a changed order:"
            " make its members part of the header, or put a task after it"
        )
    given = without_links(start.options) | without_none(start.options)
    each = replace(start, options={**group.options, **given})
    return type(group)([_part(one, each) for one in _flattened(group.tasks)])


def _flattened(members: list[Any]) -> Iterator[Any]:
    for one in members:
        yield from _flattened(members_of(one)) if one._kind == "group" else [one]


def _chain(chain: Any, start: Start) -> Any:
    chain.set(**start.options)
    if not (steps := _steps(chain)):
        return chain._chain([])
    first = unrolled(chain.tasks[0])._kind
    if (start.has_args and first in ("group", "chain")) or (start.has_kwargs and first != "link"):
        raise TypeError(
            f"in Celery, the {first} at the start of this chain doesn't get the chain's arguments:"
            " give them to its tasks, or begin the chain with a task"
        )
    if links := chain._callbacks("link"):
        steps[-1].set(link=[*steps[-1]._callbacks("link"), *links])
    # Celery overlooks an empty group at the end.
    last = len(steps) - (2 if _is_empty_group(steps[-1]) else 1)
    own = replace(start, options=without_links(chain.options))
    for at, step in enumerate(steps):
        steps[at] = _part(step, replace(own, is_followed=start.is_followed or at < last))
        own = Start(is_in_header=start.is_in_header)
    return steps[0] if len(steps) == 1 and steps[0]._kind == "chord" else chain._chain(steps)


def _steps(chain: Any) -> list[Any]:
    """Inner chains dissolve, and each group forms a chord with the step after it."""
    left = list(chain.tasks)
    steps: list[Any] = []
    while left:
        step = unrolled(left.pop())
        if step._kind == "chain":
            left += members_of(step)
            continue
        if step._kind == "group" and steps and not _is_empty_group(steps[-1]):
            step = step._with_body(steps.pop())
        for callback in chain._callbacks("link_error"):
            step.link_error(callback)
        steps.append(step)
    return steps[::-1]


def _is_empty_group(part: Any) -> bool:
    return part._kind == "group" and not part.tasks


def _chord(chord: Any, start: Start) -> Any:
    # A countdown of the call delays only the body. The chord's own delays the header too.
    shared = {name: one for name, one in start.options.items() if name != "countdown"}
    shared = {**chord.options, **shared}
    if any(map(shared.get, LINKS)):
        raise TypeError(
            "in Celery, a chord fails with the option link or link_error, or at the end of a chain"
            " that has a link: give the callback to its body"
        )
    body = chord._required_body().set(**{**start.options, **shared})
    _limit_reports(chord.header, body)
    each = replace(start, options=shared, is_followed=False, is_in_header=True)
    header = type(chord.header)([_part(one, each) for one in members_of(chord.header)])
    return header._with_body(
        _part(body, Start(is_followed=start.is_followed, is_in_header=start.is_in_header))
    )


def _limit_reports(header: Any, body: Any) -> None:
    """A header's failure is told to the body's own error callbacks, not to those of its parts."""
    if not (callbacks := body._callbacks("link_error")):
        for task in _first_tasks(body):
            task._reports_header = False
        return
    first = body.tasks[0] if body._kind == "chain" and body.tasks else body
    if (
        first._kind != "link"
        or not all(one._is_among(callbacks) for one in first._callbacks("link_error"))
        or not all(map(_is_straight, header.tasks))
    ):
        raise TypeError(
            "in Celery, the error callbacks of this nested chord miss or repeat failures of its"
            " header: give them to single tasks, or use only tasks and plain chains in the chord"
        )


def _first_tasks(part: Any) -> Iterator[Any]:
    if part._kind == "link":
        yield part
        return
    for one in part.tasks:
        yield from (tasks := list(_first_tasks(one)))
        if tasks and part._kind != "group":
            return


def _is_straight(part: Any) -> bool:
    return part._kind == "link" or (part._kind == "chain" and all(map(_is_straight, part.tasks)))

"""How Celery nests the parts that `|` joins, for `canvas="celery"`.

The nesting decides where options and callbacks go, and a part that is copied misses later changes.
Source: the methods `__or__` of `celery.canvas` 5.6. Parts are told apart by their `_kind`.
"""

import functools
import logging
from collections.abc import Iterable
from copy import copy
from typing import Any

from .._protocol.task_settings import task_settings
from .celery_options import LINKS

logger = logging.getLogger("orrery")


def follows_celery() -> bool:
    return task_settings.canvas == "celery"


def joined(left: Any, right: Any) -> Any:
    if left._kind == "group":
        return left._with_body(right)
    if left._kind == "chain":
        return _appended(left, unrolled(right))
    if right._kind == "chain":
        return left._chain([left, *_unchained(right)])
    if left._kind == "chord" and (right._kind != "group" or len(right.tasks) == 1):
        return _with_longer_body(left, unrolled(right))
    return left._chain([left, unrolled(right)])


def unrolled(part: Any) -> Any:
    """In a chain, a group of one is its member."""
    if part._kind != "group" or len(part.tasks) != 1:
        return part
    return members_of(part)[0]


def members_of(part: Any, kept: Iterable[str] = ()) -> list[Any]:
    """For a group or a chain that dissolves in another part, and so loses its options."""
    for name in part.options.keys() - kept:
        if part.options[name]:
            _warn_of_loss(name, part._kind)
    return list(part.tasks)


def _appended(chain: Any, part: Any) -> Any:
    if part._kind == "chain":
        return functools.reduce(joined, _unchained(part), chain)
    last = chain.tasks[-1]._kind if chain.tasks else None
    if part._kind == "group" or last not in ("group", "chord"):
        tasks = _unchained(chain)
        if last == "chord":
            return chain._chain([*tasks[:-1], _with_longer_body(tasks[-1], part)])
        return part if part._kind == "group" and not tasks else chain._chain([*tasks, part])
    longer = copy(chain)
    if last == "group":
        part = longer.tasks.pop()._with_body(part)
    if longer.tasks and longer.tasks[-1]._kind == "chord":
        part = _with_longer_body(longer.tasks.pop(), part)
    longer.tasks.append(part)
    return longer


def _with_longer_body(chord: Any, part: Any) -> Any:
    longer = copy(chord)
    longer.tasks[1] = joined(longer._required_body(), part)
    return longer


def _unchained(chain: Any) -> list[Any]:
    """Copies of its parts, which take over its callbacks."""
    tasks = [copy(one) for one in members_of(chain, kept=LINKS)]
    for callback in chain._callbacks("link") if tasks else ():
        tasks[-1].link(callback)
    for callback in chain._callbacks("link_error"):
        for task in tasks:
            task.link_error(callback)
    return tasks


@functools.cache
def _warn_of_loss(option: str, kind: str) -> None:
    logger.warning(
        "The option %s of a nested %s is ignored, as in Celery: set it on its tasks", option, kind
    )

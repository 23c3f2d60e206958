"""The result of a task, which never fails the job: the work is done, and few callers read it.

It is plain JSON where that brings it back. Otherwise it is an object with the JSON in `$result`,
and either a note in `$types`, or in `$unsent` the reason why nothing can bring it back.
"""

import contextlib
import logging

from .._values.crossing import read, why_refused, write_exactly
from .._values.problems import Misfit, Problem, Unwritable, name_of
from .._values.shapes import ANY, Shape
from .._values.writing import encode, to_data
from .value_limit import BYTES_MAX, why_too_large

logger = logging.getLogger("orrery")

_DEPTH_MAX = 64
"""The node's limit for a result."""
_REASON_CHARS_MAX = 2_000
_WRAPPERS = ({"$result", "$types"}, {"$result", "$unsent"})


def write_task_result(
    result: object, shape: Shape, task: str, bytes_max: int = BYTES_MAX
) -> object:
    """`bytes_max` is the attempt's `valueBytesMax`."""
    if result is None and shape is ANY:
        return None
    try:
        data, note = _written(result, shape)
        is_plain = note is None and not _is_wrapped(data)
        return _within_limits(data if is_plain else {"$result": data, "$types": note}, bytes_max)
    except Problem as problem:
        reason = why_refused(problem, "the result", "result")
    except Exception as error:
        reason = f"the result's class raised {name_of(error)} when it was built from its JSON"
    unsent = unsent_result(task, reason)
    with contextlib.suppress(Exception):
        return _within_limits(unsent | {"$result": to_data(result, True)}, bytes_max)
    return unsent


def unsent_result(task: str, reason: str) -> dict[str, object]:
    """Logs why the result is missing, and returns what is stored in its place."""
    logger.warning("The task %s has completed, but %s", task, reason)
    return {"$result": None, "$unsent": reason[:_REASON_CHARS_MAX]}


def read_any_result(data: object, shape: Shape = ANY) -> object:
    """The result of a task or a handler. Raises a `ValueError` if it doesn't fit."""
    note = None
    if isinstance(data, dict) and _is_wrapped(data):
        if "$unsent" in data:
            raise ValueError(f"the job has completed, but {data['$unsent']}")
        data, note = data["$result"], data["$types"]
    return data if shape is ANY and note is None else read(data, shape, "result", note)


def _written(result: object, shape: Shape) -> tuple[object, object]:
    try:
        return write_exactly(result, shape, needs_private=False)
    except Misfit:
        data, note = write_exactly(result, ANY)
        return data, note or "json"


def _within_limits(data: object, bytes_max: int) -> object:
    text = encode(data)
    if why := why_too_large(text, bytes_max):
        raise Unwritable(f"{why}. Store it elsewhere, and return where it is")
    if text.count("[") + text.count("{") > _DEPTH_MAX and _depth(data) > _DEPTH_MAX:
        raise Unwritable(f"is nested more than {_DEPTH_MAX} levels deep")
    return data


def _depth(data: object) -> int:
    depth, level = 0, [data]
    while containers := [one for one in level if isinstance(one, list | dict)]:
        depth += 1
        level = [
            item for one in containers for item in (one.values() if isinstance(one, dict) else one)
        ]
    return depth


def _is_wrapped(data: object) -> bool:
    return isinstance(data, dict) and len(data) == 2 and set(data) in _WRAPPERS

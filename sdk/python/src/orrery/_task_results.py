"""The result of a task, which never fails the job: the work is done, and few callers read it.

It is plain JSON where that brings it back. Otherwise it is an object with the JSON in `$result`,
and either a note in `$types`, or in `$unsent` the reason why nothing can bring it back.
"""

import contextlib
import logging

from ._values.crossing import read, why_refused, write_exactly
from ._values.problems import Misfit, Problem, name_of
from ._values.shapes import ANY, Shape
from ._values.writing import to_data

logger = logging.getLogger("orrery")

_WRAPPERS = ({"$result", "$types"}, {"$result", "$unsent"})


def write_task_result(result: object, shape: Shape, task: str) -> object:
    if result is None and shape is ANY:
        return None
    try:
        data, note = _written(result, shape)
    except Problem as problem:
        reason = why_refused(problem, "the result", "result")
    except Exception as error:
        reason = f"the result's class raised {name_of(error)} when it was built from its JSON"
    else:
        is_plain = note is None and not _is_wrapped(data)
        return data if is_plain else {"$result": data, "$types": note}
    logger.warning("The task %s has completed, but %s", task, reason)
    data = None
    with contextlib.suppress(Exception):
        data = to_data(result, True)
    return {"$result": data, "$unsent": reason}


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
        return write_exactly(result, shape)
    except Misfit:
        data, note = write_exactly(result, ANY)
        return data, note or "json"


def _is_wrapped(data: object) -> bool:
    return isinstance(data, dict) and len(data) == 2 and set(data) in _WRAPPERS

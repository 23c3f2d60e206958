"""Keeps the paths of classes that are stored outside of this process, wherever their code is.

An exception's module and name are stored with a step's error, in the retry rules `on` and `not_on`,
and in the results of Django's tasks. Applications pickle values into their caches. Older and newer
versions must find the same class by such a path, so `_errors` and `_job` can't move either.
"""

import sys

from ._client.calls import Outcome
from ._handler.context.base import Parent
from ._tasks.arguments import ArgumentError, _Payload
from ._tasks.group import Group, GroupError
from ._tasks.task import Submitter
from ._values.sets import _FrozenSet, _Set

_CLASSES: dict[str, list[type]] = {
    "orrery._arguments": [ArgumentError, _Payload],
    "orrery._calls": [Outcome],
    "orrery._context": [Parent],
    "orrery._group": [Group, GroupError],
    "orrery._sets": [_FrozenSet, _Set],
    "orrery._task": [Submitter],
}
"""By the module that their stored paths name. The classes of one entry must share a file."""


def keep_stored_paths() -> None:
    """Gives each class its stored module, and makes that name importable."""
    for module, classes in _CLASSES.items():
        for kind in classes:
            sys.modules[module] = sys.modules[kind.__module__]
            line = vars(kind).get("__firstlineno__")
            kind.__module__ = module
            if line is not None:  # A new module drops it, and `inspect.getsource` needs it.
                kind.__firstlineno__ = line  # type: ignore[attr-defined]

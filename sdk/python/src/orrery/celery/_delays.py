"""On Redis, a worker holds a delayed task, which so doesn't wait for tasks that were sent later.

Here its job keeps its place in the queue, if the nodes are new enough for that.
"""

import time
from collections.abc import Callable

from kombu.exceptions import OperationalError

from .._errors import RefusedError, is_unknown_field
from ._nodes import NodeAwayError, Nodes, logger

_RETRY_SECONDS = 300
_refused_at: dict[tuple[str, ...], float] = {}
"""When the nodes of these URLs last refused the option."""


def submit_delayed(nodes: Nodes, send: Callable[..., None]) -> None:
    refused_at = _refused_at.get(nodes.urls)
    if refused_at is None or time.monotonic() - refused_at > _RETRY_SECONDS:
        try:
            return send(keep_place=True)
        except (OperationalError, NodeAwayError) as error:
            if not _is_of_older_node(error):
                raise
            if isinstance(error, NodeAwayError):  # The node doesn't know the others' versions yet.
                return send()
        _refused_at[nodes.urls] = time.monotonic()
        if refused_at is None:
            logger.warning(
                "A task with a countdown or an ETA goes to the end of its queue when it is due,"
                " because a node is older than Orrery 0.9.0. Upgrade all nodes."
            )
    return send()


def _is_of_older_node(error: BaseException) -> bool:
    """Whether the node doesn't know `keepPlace`, or doesn't take it beside an older one."""
    while not isinstance(error, RefusedError):
        if error.__cause__ is None:
            return False
        error = error.__cause__
    if "needsVersion" in error.problem:
        return bool(error.problem["needsVersion"] == "0.9.0")
    if error.field_errors:
        return any(one.path == "keepPlace" and is_unknown_field(one) for one in error.field_errors)
    return "keepPlace" in str(error)  # Nodes before 0.10.0 say it only in words.

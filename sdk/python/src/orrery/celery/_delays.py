"""On Redis, a worker holds a delayed task, which so doesn't wait for tasks that were sent later.

Here its job keeps its place in the queue, if the nodes are new enough for that.
"""

import time
from collections.abc import Callable

from kombu.exceptions import OperationalError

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
            if "keepPlace" not in str(error):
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

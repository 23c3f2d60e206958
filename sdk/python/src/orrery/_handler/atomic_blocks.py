"""Finds the steps whose work a suspension would roll back, if the application uses Django."""

import sys
from typing import Any


class AtomicBlocks:
    """Create it in the handler's thread, just before the handler is called.

    Blocks that are open by then belong to middleware or to a test, and aren't rolled back.
    """

    def __init__(self) -> None:
        self._depths = {one: len(one.atomic_blocks) for one in _connections()}
        self._steps: dict[Any, tuple[object, str]] = {}
        """For each connection: the handler's outermost block, and the last step that ran in it."""

    def note_step(self, name: str) -> None:
        """The step has completed in the handler's thread."""
        self._steps = {
            one: (own[0], name)
            for one in _connections()
            if (own := one.atomic_blocks[self._depths.get(one, 0) :])
        }

    def objection(self) -> str | None:
        """Why the handler must not be unwound now."""
        for connection, (block, name) in self._steps.items():
            if block in connection.atomic_blocks:
                return (
                    f'the job has to wait inside transaction.atomic(), which rolls back "{name}",'
                    " but a replay would skip that step. Open the transaction inside a step, with"
                    " waits and steps with retry outside of it; then retry the job from its start"
                )
        return None


def _connections() -> list[Any]:
    """Those of this thread."""
    connections = getattr(sys.modules.get("django.db"), "connections", None)
    if connections is None or not sys.modules["django.conf"].settings.configured:
        return []
    return connections.all(initialized_only=True) if sys.modules["django"].VERSION >= (4, 1) else []

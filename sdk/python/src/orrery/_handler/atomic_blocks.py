"""Finds the steps whose work a suspension would roll back, if the application uses Django."""

import re
import sys
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from typing import Any

_WRITES_NOTHING = re.compile(
    r"[\s(]*(select\b([^(]*$|.*\bfrom\b)|(release |rollback to )?savepoint\b)", re.I | re.S
)
"""A `select` that only calls a function may write, as `orrery.submit` does."""


class AtomicBlocks:
    """Create it in the handler's thread, just before the handler is called.

    Blocks that are open by then belong to middleware or to a test, and aren't rolled back.
    """

    def __init__(self) -> None:
        self._depths = {one: len(one.atomic_blocks) for one in _connections()}
        self._steps: dict[Any, tuple[object, str]] = {}
        """For each connection: the handler's outermost block, and a step that wrote in it."""
        self._writers: set[tuple[Any, object, str]] = set()
        """The connection, block and name of each step of which any try has written."""

    @contextmanager
    def watching(self, name: str) -> Iterator[None]:
        """Encloses a try of this step in the handler's thread."""
        blocks = {
            one: own[0]
            for one in _connections()
            if (own := one.atomic_blocks[self._depths.get(one, 0) :])
        }
        self._steps = {one: its for one, its in self._steps.items() if its[0] is blocks.get(one)}
        watches = {one: _Writes(one) for one in blocks if one not in self._steps}
        try:
            with ExitStack() as stack:
                for connection, writes in watches.items():
                    stack.enter_context(connection.execute_wrapper(writes))
                yield
        finally:
            self._writers |= {(one, blocks[one], name) for one in watches if watches[one].has_any()}
        for connection in watches:
            if (connection, blocks[connection], name) in self._writers:
                self._steps[connection] = (blocks[connection], name)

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


class _Writes:
    """Notices what a rollback would take back, from now on. It wraps Django's queries."""

    def __init__(self, connection: Any) -> None:
        self._connection = connection
        self._has_statement = False
        self._before = self._marks()

    def __call__(self, execute: Callable[..., Any], sql: object, *rest: Any) -> Any:
        self._has_statement |= not (isinstance(sql, str) and _WRITES_NOTHING.match(sql))
        return execute(sql, *rest)

    def has_any(self) -> bool:
        return self._has_statement or self._marks() != self._before

    def _marks(self) -> object:
        """They change with callbacks for the commit, and with writes that no statement shows."""
        connection = self._connection
        driver, callbacks = connection.connection, len(connection.run_on_commit)
        if connection.vendor != "postgresql":
            return callbacks, getattr(driver, "total_changes", None)
        try:
            with driver.cursor() as cursor:
                cursor.execute("select txid_current_if_assigned()")
                (transaction,) = cursor.fetchone()
        except connection.Database.Error:  # The transaction has failed, so nothing is known.
            return object()
        # The id shows only the first write. In a test, that is usually one of a fixture.
        is_test = any(getattr(one, "_from_testcase", False) for one in connection.atomic_blocks)
        return (callbacks, transaction) if transaction is None or is_test else object()


def _connections() -> list[Any]:
    """Those of this thread."""
    connections = getattr(sys.modules.get("django.db"), "connections", None)
    if connections is None or not sys.modules["django.conf"].settings.configured:
        return []
    return connections.all(initialized_only=True) if sys.modules["django"].VERSION >= (4, 1) else []

"""Where the library finds the `orrery.testing.TestNode` that stands in for all nodes."""

from __future__ import annotations

from datetime import datetime
from typing import Any, Protocol


class StandInNode(Protocol):
    client: Any
    async_client: Any
    """A `Client` and an `AsyncClient`, whose classes are in a higher layer."""

    @property
    def now(self) -> datetime: ...

    def _note(self, job: object) -> None:
        """Learns a handler that is submitted as an object."""


active: StandInNode | None = None

"""Where the library finds the `orrery.testing.TestNode` that stands in for all nodes."""

from __future__ import annotations

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from .testing import TestNode

active: TestNode | None = None

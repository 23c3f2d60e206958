"""The fixtures that pytest finds by itself. They do nothing until a test asks for one."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from .testing import TestNode


@pytest.fixture
def orrery_node() -> Iterator[TestNode]:
    """A `TestNode` that records the test's jobs, and runs them when the test says so."""
    with TestNode() as node:
        yield node


@pytest.fixture
def orrery_eager() -> Iterator[TestNode]:
    """A `TestNode` that runs the test's jobs when they are submitted."""
    with TestNode(eager=True) as node:
        yield node

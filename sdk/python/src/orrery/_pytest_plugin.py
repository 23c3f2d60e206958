"""The fixtures that pytest finds by itself. They do nothing until a test asks for one."""

from __future__ import annotations

import importlib
import sys
from collections.abc import Iterator
from typing import TYPE_CHECKING

import pytest

if TYPE_CHECKING:
    from .testing import TestNode


@pytest.fixture
def orrery_node() -> Iterator[TestNode]:
    """A `TestNode` that records the test's jobs, and runs them when the test says so."""
    with _new_node(eager=False) as node:
        yield node


@pytest.fixture
def orrery_eager() -> Iterator[TestNode]:
    """A `TestNode` that runs the test's jobs when they are submitted."""
    with _new_node(eager=True) as node:
        yield node


def _new_node(eager: bool) -> TestNode:
    """With the tasks and middleware of the Django project, if our app is installed in one."""
    package = "orrery.django" if "orrery.django.apps" in sys.modules else "orrery"
    node: TestNode = importlib.import_module(f"{package}.testing").TestNode(eager)
    return node

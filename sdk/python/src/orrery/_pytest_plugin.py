"""The fixtures that pytest finds by itself. They do nothing until a test asks for one."""

from __future__ import annotations

import importlib
import sys
from collections.abc import Iterator
from typing import TYPE_CHECKING

import pytest

from ._client.default_client import redirected
from ._protocol import stand_in

if TYPE_CHECKING:
    from orrery_server import Server

    from .testing import TestNode


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addini("orrery_defaults", "0.10 gives Orrery's test nodes an idle timeout of 10m")


@pytest.fixture
def orrery_node(pytestconfig: pytest.Config) -> Iterator[TestNode]:
    """A `TestNode` that records the test's jobs, and runs them when the test says so."""
    with _new_node(pytestconfig, eager=False) as node:
        yield node


@pytest.fixture
def orrery_eager(pytestconfig: pytest.Config) -> Iterator[TestNode]:
    """A `TestNode` that runs the test's jobs when they are submitted."""
    with _new_node(pytestconfig, eager=True) as node:
        yield node


@pytest.fixture
def orrery_server(monkeypatch: pytest.MonkeyPatch, pytestconfig: pytest.Config) -> Iterator[Server]:
    """A real node with an empty store. `.delay`, and new clients and workers, use it."""
    try:
        from orrery_server import Server
    except ModuleNotFoundError:
        pytest.fail("orrery_server needs a node: run `pip install ./sdk/python-server` in a clone")
    if stand_in.active is not None:
        pytest.fail("orrery_server would get no jobs: turn off the TestNode, or Django's EAGER")
    defaults = pytestconfig.getini("orrery_defaults")
    with Server({"defaults": defaults} if defaults else None) as server, redirected(server.url):
        monkeypatch.setenv("ORRERY_URL", server.url)
        monkeypatch.delenv("ORRERY_KEY", raising=False)
        yield server
        print(server.log())  # pytest shows it if the test has failed.


def _new_node(config: pytest.Config, eager: bool) -> TestNode:
    """With the tasks and middleware of the Django project, if our app is installed in one."""
    package = "orrery.django" if "orrery.django.apps" in sys.modules else "orrery"
    defaults = config.getini("orrery_defaults") or None
    node: TestNode = importlib.import_module(f"{package}.testing").TestNode(
        eager, defaults=defaults
    )
    return node

"""The `orrery` command, and a node for tests."""

from ._server import Server

__all__ = ["Server"]

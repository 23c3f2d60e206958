"""Tests tasks, handlers and workflows without a node."""

from ._node import TestNode
from ._records import SubmittedJob, Waiting

__all__ = ["SubmittedJob", "TestNode", "Waiting"]

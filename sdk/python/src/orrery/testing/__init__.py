"""Tests tasks, handlers and workflows without a node.

To read the code, begin with `_node`. `_api` answers its clients from `_jobs`, `_driver` runs the
jobs that are due, and `_host` takes the reports of their attempts.
"""

from ._node import TestNode
from ._records import SubmittedJob, Waiting

__all__ = ["SubmittedJob", "TestNode", "Waiting"]

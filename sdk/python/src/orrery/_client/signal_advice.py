"""Explains why a node takes the option `signal` for an unknown field."""

import re

_UNKNOWN = re.compile(r"(^|; )signal: unknown field")


def with_signal_advice(reason: str) -> str:
    """The reason for a refusal, with the version that is needed if the node is too old."""
    if _UNKNOWN.search(reason):
        return f"{reason}. A submission with a signal needs version 0.10.0 on all nodes"
    return reason

"""The first version of the nodes that know each option in a handler's declaration."""

from collections.abc import Iterable
from typing import Any, Final

FIELD_VERSIONS: Final = {
    "priority": (0, 6, 0),
    "retry": (0, 6, 0),
    "timeout": (0, 6, 0),
    "expires": (0, 6, 0),
    "sla": (0, 6, 0),
    "delivery": (0, 6, 0),
    "tags": (0, 6, 0),
    "retention": (0, 6, 0),
    "concurrencyKey": (0, 6, 0),
    "metadata": (0, 6, 0),
    "maxPostponements": (0, 8, 0),
    "collect": (0, 9, 0),
    "collect.requireKey": (0, 10, 0),
    "sla.cancelAfter": (0, 10, 0),
}


def version_for(fields: Iterable[str]) -> str:
    """The first version that knows all of these fields."""
    return ".".join(map(str, max(FIELD_VERSIONS[name] for name in fields)))


def add_version_advice(verdict: dict[str, Any]) -> None:
    """Names the version that is needed, if the node doesn't know a job's `cancel_after`."""
    told = verdict.get("error") or verdict
    if "sla.cancelAfter: unknown field" in told.get("message", ""):
        told["message"] += f". It needs version {version_for(['sla.cancelAfter'])} on all nodes"

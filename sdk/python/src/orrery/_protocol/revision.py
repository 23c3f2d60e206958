"""The revision of the worker protocol that this library needs."""

from collections.abc import Iterable, Mapping
from typing import Any

from .._errors import OrreryError
from .._upgrades import UPGRADE_PAGE

REVISION = 7


def node_too_old(attempts: Iterable[Mapping[str, Any]]) -> OrreryError | None:
    """Each attempt has the latest revision that all nodes know."""
    if all(data.get("revision", 1) >= REVISION for data in attempts):
        return None
    return OrreryError(
        "a node is older than Orrery 0.10.0, so this library can't run its jobs. Upgrade all nodes"
        f" first: see {UPGRADE_PAGE}"
    )

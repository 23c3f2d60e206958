"""Reads `ORRERY_COMPAT`, which brings back the results of 0.3.0 to 0.5.0.

Its cases are listed in docs/reference/compatibility.md. That list is closed: new behaviour gets an
option instead.
"""

import os
import re
from typing import Literal

Version = Literal["0.3", "0.4", "0.5"]

_VERSION = re.compile(r"v?(0\.[3-7])(\.\d+)?")
"""Those after 0.5 change nothing."""


def read_compat() -> str | None:
    """Such as `0.4`. Raises `ValueError` for a value that is no such version."""
    if not (value := os.environ.get("ORRERY_COMPAT", "").strip()):
        return None
    if found := _VERSION.fullmatch(value):
        return found[1]
    raise ValueError(f'ORRERY_COMPAT is "{value}": set it to 0.3 or 0.4 or 0.5, or remove it')


def behaves_as(version: Version) -> bool:
    """Whether the setting is this version or an earlier one."""
    return (asked := read_compat()) is not None and asked <= version


def compat_hint(version: Version) -> str:
    """The last sentence of a warning, unless the setting is in force already."""
    hint = f". For code written for {version}.0, set ORRERY_COMPAT={version}"
    return "" if behaves_as(version) else hint

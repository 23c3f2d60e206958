"""Reads `ORRERY_COMPAT`, which brings back the results of 0.3.0 to 0.8.0.

Its cases are listed in docs/reference/compatibility.md. They only mend breaks that were released:
new behaviour gets an option instead.
"""

import os
import re
from typing import Literal

Version = Literal["0.3", "0.4", "0.5"]

_VERSION = re.compile(r"v?(0\.(?:[3-9]|10))(\.\d+)?")
"""Those after 0.8 change nothing."""


def read_compat() -> str | None:
    """The earliest version that it names, such as `0.4`. Raises `ValueError` for a wrong value."""
    if not (value := os.environ.get("ORRERY_COMPAT", "").strip()):
        return None
    if all(versions := _versions_in(value)):
        return min(versions, key=_minor)
    raise ValueError(
        f'ORRERY_COMPAT is "{value}": set it to 0.3 or 0.4 or 0.5 or 0.6, or to a list such as'
        f" 0.5,0.6, or remove it{number_hint(value)}"
    )


def number_hint(version: object) -> str:
    """Ends the refusal of 0.1, which is what YAML, TOML and Python make of 0.10 without quotes."""
    hint = '. If you wrote 0.10, put it in quotes ("0.10"): as a number, it is 0.1'
    return hint if version in (0.1, "0.1") else ""


def _minor(version: str) -> int:
    """Orders versions. As text, 0.10 would come before 0.9."""
    return int(version.removeprefix("0."))


def asks_for(version: Literal["0.6", "0.7", "0.8"]) -> bool:
    """Earlier values don't include these, because programs have run on later releases with them."""
    return version in _versions_in(os.environ.get("ORRERY_COMPAT", ""))


def _versions_in(value: str) -> list[str]:
    """A part that is no version becomes empty."""
    matches = (_VERSION.fullmatch(part.strip()) for part in value.split(","))
    return [found[1] if found else "" for found in matches]


def behaves_as(version: Version) -> bool:
    """Whether the setting is this version or an earlier one."""
    return (asked := read_compat()) is not None and _minor(asked) <= _minor(version)


def compat_hint(version: Version) -> str:
    """The last sentence of a warning, unless the setting is in force already."""
    hint = f". For code written for {version}.0, set ORRERY_COMPAT={version}"
    return "" if behaves_as(version) else hint

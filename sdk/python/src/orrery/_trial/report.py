"""What a trial replay has found."""

import re
from collections.abc import Iterator
from dataclasses import dataclass, field

_IDS_SHOWN = 5
_KEY = re.compile(r' \[key .*?\](?=")', re.DOTALL)
_CONTROL = re.compile(r"[\x00-\x1f\x7f-\x9f\ud800-\udfff]")


@dataclass(frozen=True)
class ReplayedJob:
    """A job in a `ReplayReport`."""

    id: str
    handler: str
    message: str
    """Its error, its warning, or why it was skipped."""


@dataclass
class ReplayReport:
    """The result of a trial replay. `print` groups its jobs by handler and message."""

    replayed: int = 0
    """How many jobs were checked."""
    strayed: list[ReplayedJob] = field(default_factory=list)
    """Those that would be held, would raise, or whose payload doesn't fit."""
    warned: list[ReplayedJob] = field(default_factory=list)
    """Each `ReplayWarning` of the others."""
    skipped: list[ReplayedJob] = field(default_factory=list)
    """The jobs that weren't checked."""

    def __str__(self) -> str:
        lines = [
            *_grouped("Would stray", self.strayed),
            *_grouped("Warning", self.warned),
            *_grouped("Skipped", self.skipped),
            f"Replayed: {self.replayed}. Would stray: {len(self.strayed)}."
            f" Warnings: {len(self.warned)}. Skipped: {len(self.skipped)}.",
        ]
        return "\n".join(_CONTROL.sub(" ", line) for line in lines)


def _grouped(title: str, jobs: list[ReplayedJob]) -> Iterator[str]:
    groups: dict[tuple[str, str], list[ReplayedJob]] = {}
    for job in jobs:
        groups.setdefault((job.handler, _KEY.sub("", job.message)), []).append(job)
    for group in groups.values():
        count = "1 job" if len(group) == 1 else f"{len(group)} jobs"
        more = f" and {len(group) - _IDS_SHOWN} more" if len(group) > _IDS_SHOWN else ""
        yield f"{title}: {count} of {group[0].handler}"
        yield f"  {group[0].message}"
        yield f"  {', '.join(job.id for job in group[:_IDS_SHOWN])}{more}"
        yield ""

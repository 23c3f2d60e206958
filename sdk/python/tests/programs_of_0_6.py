"""For tests/upgrades/programs_of_0_6_test.ts: canvases whose results the manual of 0.6.0 stated."""

import contextlib
import json
import sys
from pathlib import Path
from typing import Any

import orrery
from orrery import chord, group


@orrery.task(name="work")
def work() -> None:
    pass


def queues_of(canvas: Any) -> list[str]:
    result = canvas.apply_async(queue="gpu")
    result.get()
    return [one.job.get().queue for one in (result.parent.results[0], result)]


if __name__ == "__main__":
    first, other = group(work.si() | work.si() for _ in range(2)).delay().results
    first.revoke(terminate=True)
    with orrery.Worker([work]):
        with contextlib.suppress(orrery.OrreryError):
            other.get()
        results = {
            "chain": queues_of(group(work.si(), work.si()) | work.si().set(queue="reports")),
            "chord": queues_of(chord([work.si(), work.si()], work.si().set(queue="reports"))),
            "otherChainCompletes": other.successful(),
        }
    Path(sys.argv[1]).write_text(json.dumps(results))

"""Runs programs on the node of `ORRERY_URL`, which has no other jobs."""

import logging
import os
import time
from collections.abc import Mapping

from canvas_scene import HANGS_AFTER_SECONDS, Outcome, functions, submit

import orrery
from orrery._values.durations import parse_time


def run(programs: Mapping[int, str]) -> dict[int, Outcome]:
    """The worker starts after all revocations."""
    assert os.environ.get("ORRERY_URL"), "set ORRERY_URL"
    logging.getLogger("orrery").setLevel(logging.CRITICAL)
    outcomes: dict[int, Outcome] = {}
    tasks = {
        one.__name__: orrery.task(one.__name__)(one)
        for one in functions(lambda seed, call: outcomes[seed].calls.append(call), _placement)
    }
    outcomes.update({seed: submit(one, orrery, tasks) for seed, one in programs.items()})
    client = orrery.default_client()
    deadline = time.monotonic() + HANGS_AFTER_SECONDS
    with orrery.Worker(list(tasks.values())):
        while (page := client.request("GET", "/flows?state=running"))["flows"] or page["cursor"]:
            assert time.monotonic() < deadline, f"these flows hang: {page}"
            time.sleep(0.2)
        for job in client.jobs():
            if not job.finished:
                client.job(job.id).wait(HANGS_AFTER_SECONDS)
    return outcomes


def _placement() -> tuple[str, float]:
    ctx = orrery.current_context()
    assert ctx is not None
    job = orrery.default_client().job(ctx.job_id).get().raw
    delay = parse_time(job["runAt"]) - parse_time(job["createdAt"])
    return job["queue"], round(max(0.0, delay.total_seconds()), 1)

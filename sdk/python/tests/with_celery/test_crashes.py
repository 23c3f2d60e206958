"""Tasks with `acks_late`, retries and chords, while processes are killed and the store freezes."""

import contextlib
import os
import random
import signal
import time
from collections import defaultdict
from pathlib import Path

from broker_site import ORRERY, Site, client, kill, until
from celery import chord

IS_LONG = os.environ.get("ORRERY_TESTS") == "long"
TASKS = 10_000 if IS_LONG else 600
FAULTS = ["child", "worker", "node", "child", "worker", "store", "deploy", "child"]
OUTAGE_SECONDS = 25 if IS_LONG else 4
WIDTH = 9


def test_only_the_tasks_of_killed_processes_repeat(tmp_path: Path) -> None:
    draw = random.Random(1)
    urls = [os.environ["DOOMED_URL"], ORRERY]
    with Site(tmp_path, {"lease": "10s"}, broker_url=urls) as site:
        piece = site.app.tasks["piece"]
        results = [
            chord(
                [piece.s(number, draw.choice([0, 0, 0, 1])) for number in range(WIDTH)],
                piece.s(),
                app=site.app,
            ).delay()
            for _ in range(TASKS // (WIDTH + 1))
        ]
        workers = [site.worker("-c 2 --max-tasks-per-child 200") for _ in range(3)]
        killed: set[int] = set()
        for at, fault in enumerate(FAULTS, 1):
            _await_runs(site, TASKS * at // (len(FAULTS) + 1))
            if fault == "node":
                os.kill(int(os.environ["DOOMED_PID"]), signal.SIGKILL)
            elif fault == "store":
                os.kill(int(os.environ["STORE_PID"]), signal.SIGSTOP)
                time.sleep(OUTAGE_SECONDS)
                os.kill(int(os.environ["STORE_PID"]), signal.SIGCONT)
            elif fault == "deploy":
                workers.append(site.worker("-c 2 --max-tasks-per-child 200"))
                workers.pop(0).terminate()
            elif fault == "worker":
                killed.add(workers[0].pid)
                kill(workers.pop(0))
            elif not IS_LONG:  # The child dies inside its task, and not at a random moment.
                site.open("doom")
            else:
                *_, child, group = site.noted("piece")[-1]
                with contextlib.suppress(ProcessLookupError):
                    if os.getpgid(child) == group:
                        killed.add(child)
                        os.kill(child, signal.SIGKILL)

        def is_done() -> bool:
            counts = client.request("GET", f"/jobs/counts?queue={site.prefix}celery")
            assert counts["states"]["failed"] == 0, site.log()
            return bool(counts["states"]["completed"] == counts["total"])

        until(is_done, 600)
        assert [one.get(90) for one in results] == [list(range(WIDTH))] * len(results)
        runs = defaultdict(list)
        for task_id, retries, *processes in site.noted("piece"):
            runs[task_id].append((retries, processes))
        assert len(runs) == TASKS
        repeated = {one for one in runs if len(runs[one]) > len(dict(runs[one]))}
        print(f"{len(repeated)} of {TASKS} tasks ran again")
        killed.update(child for (child,) in site.noted("doomed"))
        hit = {one for one in runs if any(killed.intersection(by) for _, by in runs[one])}
        # The last member of a chord sends the callback, and does so again if it is repeated.
        hit |= {one.id for one in results if any(part.id in hit for part in one.parent.results)}
        assert repeated <= hit


def _await_runs(site: Site, count: int) -> None:
    until(lambda: (site.folder / "ledger").read_bytes().count(b'["piece"') >= count, 600)

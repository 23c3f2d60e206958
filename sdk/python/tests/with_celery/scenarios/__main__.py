"""Runs seeds side by side, each on both brokers. tests/sdk/celery_scenarios.ts starts the servers.

It prints a line of JSON for each seed. The folder of a seed that differs stays, with its steps,
ledgers and logs.
"""

import argparse
import importlib
import json
import os
import shutil
import tempfile
from multiprocessing.connection import wait
from pathlib import Path

from .installation import FORK, perform
from .judge import differences
from .ledger import Ledger
from .plan import Plan

# Loading these once saves each worker most of its processor time.
PRELOADED = [
    *("celery.bin.celery", "celery.apps.worker", "celery.app.amqp", "celery.app.control"),
    *("celery.concurrency.prefork", "celery.concurrency.thread", "kombu.transport.redis"),
]


def judge_seed(seed: int, patience: float) -> None:
    plan, folder = Plan(seed), Path(tempfile.mkdtemp(prefix=f"celery-seed-{seed}-"))
    pool = f"{plan.pool} of {plan.concurrency}, prefetch {plan.prefetch}, {plan.first_queues}"
    (folder / "steps").write_text("".join(f"{line}\n" for line in [pool, *plan.steps]))
    sides = {folder / f"{name.lower()}-{seed}": f"{name}_URL" for name in ("REDIS", "ORRERY")}
    processes = []
    for side, variable in sides.items():
        side.mkdir()
        arguments = (plan, os.environ[variable], side, patience)
        processes.append(FORK.Process(target=perform, args=arguments))
        processes[-1].start()
    for process in processes:
        process.join()
    found = list(differences(plan, *(Ledger(side / "ledger") for side in sides)))
    if not found:
        shutil.rmtree(folder)
    verdict = {"seed": seed, "folder": str(folder), "differences": [one._asdict() for one in found]}
    print(json.dumps(verdict), flush=True)


def main() -> None:
    parser = argparse.ArgumentParser()
    parser.add_argument("--at-once", type=int, required=True)
    parser.add_argument("--patience", type=float, required=True)
    parser.add_argument("seeds", type=int, nargs="+")
    options = parser.parse_args()
    for module in PRELOADED:
        importlib.import_module(module)
    running = []
    for seed in options.seeds:
        running.append(FORK.Process(target=judge_seed, args=(seed, options.patience)))
        running[-1].start()
        while len(running := [one for one in running if one.is_alive()]) >= options.at_once:
            wait([one.sentinel for one in running])


main()

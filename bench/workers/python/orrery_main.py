"""Orrery's worker with a plain `def` task; drains.ts describes the arguments."""

import itertools
import os
import sys

import orrery

url = sys.argv[2]
concurrency, warm_up, total = map(int, sys.argv[3:])
calls = itertools.count(1)


@orrery.task("bench-remote")
def noop(filler: str) -> None:
    if next(calls) in (warm_up, total):
        os.write(1, b'{"ok": null}\n')


with orrery.Worker([noop], url=url, concurrency=concurrency):
    sys.stdin.read()

"""Calls tasks, and runs them in eight child processes. applications.ts has the arguments.

Every side stores results, and acknowledges a task after it has run. The worker imports this module
too, and its tasks note their times in a file.

After Celery's sides, `+events` makes the worker send events, and `+receiver` also starts a process
that receives them, as Flower does.
"""

import json
import multiprocessing
import os
import signal
import statistics
import struct
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any, NamedTuple

WARM_UP, CALLS, SLOW_TASKS, SINGLE_TASKS = 2_000, 8_000, 2_000, 100
TIMES = struct.Struct("dd")
PATIENCE_SECONDS = 120

if __name__ == "__main__":
    folder = tempfile.TemporaryDirectory()
    os.environ.update(zip(("SIDE", "REDIS_URL", "ORRERY_URL"), sys.argv[1:], strict=True))
    os.environ["LEDGER"] = f"{folder.name}/ledger"
SIDE, _, EVENTS = os.environ["SIDE"].partition("+")
REDIS_URL, LEDGER = os.environ["REDIS_URL"], Path(os.environ["LEDGER"])
ledger = LEDGER.open("ab", buffering=0)


class Times(NamedTuple):
    sent: float
    began: float


def timed(ms: int, sent: float, filler: str) -> int:
    began = time.time()
    if ms:
        time.sleep(ms / 1000)
    ledger.write(TIMES.pack(sent, began))
    return 1


send: Callable[[int, float, str], Any]
if SIDE == "orrery":
    import orrery

    task = orrery.task(name="timed")(timed)
    send, command = task.delay, "orrery-worker application --processes 8"
elif SIDE == "dramatiq":
    import dramatiq
    from dramatiq.brokers.redis import RedisBroker
    from dramatiq.results import Results
    from dramatiq.results.backends import RedisBackend

    dramatiq.set_broker(RedisBroker(url=REDIS_URL))
    dramatiq.get_broker().add_middleware(Results(backend=RedisBackend(url=REDIS_URL)))
    send, command = dramatiq.actor(timed, store_results=True).send, "dramatiq application -p 8 -t 1"
else:
    import celery

    app = celery.Celery(broker=REDIS_URL, backend=REDIS_URL)
    if SIDE == "orrery-celery":
        app.conf.broker_transport = "orrery.celery:Transport"
        app.conf.broker_url = os.environ["ORRERY_URL"]
    send = app.task(name="timed", acks_late=True)(timed).delay
    command = "celery -A application worker -c 8" + (" --task-events" if EVENTS else "")


def submit(count: int, ms: int = 0) -> float:
    """Returns the calls a second."""
    began = time.monotonic()
    for _ in range(count):
        send(ms, time.time(), "x" * 500)
    return count / (time.monotonic() - began)


def await_runs(count: int) -> list[Times]:
    deadline = time.monotonic() + PATIENCE_SECONDS
    while (done := LEDGER.stat().st_size // TIMES.size) < count:
        if time.monotonic() > deadline:
            raise TimeoutError(f"Only {done} of {count} tasks have run. Try: {command}")
        time.sleep(0.05)
    return [Times(*one) for one in TIMES.iter_unpack(LEDGER.read_bytes())]


def rate_of(runs: list[Times]) -> float:
    return len(runs) / (runs[-1].began - runs[0].began)


def start_receiver() -> Callable[[int], None]:
    """Returns a check that it has heard of that many tasks' success."""
    fork = multiprocessing.get_context("fork")
    heard = fork.Value("i", 0)

    def count(event: object) -> None:
        heard.value += 1

    def receive() -> None:
        app.events.Receiver(app.connection(), {"task-succeeded": count}).capture()

    def check(tasks: int) -> None:
        deadline = time.monotonic() + PATIENCE_SECONDS
        while heard.value < tasks:
            if time.monotonic() > deadline:
                raise TimeoutError(f"The receiver heard of only {heard.value} of {tasks} tasks.")
            time.sleep(0.05)

    fork.Process(target=receive, daemon=True).start()
    return check


def measure() -> dict[str, float]:
    check_receiver = start_receiver() if EVENTS == "receiver" else None
    submit(WARM_UP)
    calls, empty = submit(CALLS), WARM_UP + CALLS
    submit(SLOW_TASKS, ms=20)
    program, *arguments = command.split()
    worker = subprocess.Popen(
        [Path(sys.executable).with_name(program), *arguments],
        cwd=Path(__file__).parent,
        stdout=subprocess.DEVNULL,
        stderr=subprocess.DEVNULL,
        preexec_fn=os.setpgrp,
    )
    try:
        backlog = await_runs(empty + SLOW_TASKS)
        for _ in range(SINGLE_TASKS):
            submit(1)
            time.sleep(0.02)
        singles = await_runs(len(backlog) + SINGLE_TASKS)[len(backlog) :]
        if check_receiver:
            check_receiver(len(backlog))
    finally:
        os.killpg(worker.pid, signal.SIGKILL)
    # The worker warms up first, and the two kinds of tasks mix where they meet.
    return {
        "calls a second": calls,
        "empty tasks a second": rate_of(backlog[1_500 : empty - 200]),
        "tasks of 20 ms a second": rate_of(backlog[empty + 100 :]),
        "ms until a task starts": 1000 * statistics.median(one.began - one.sent for one in singles),
    }


if __name__ == "__main__":
    print(json.dumps({"ok": measure()}), flush=True)

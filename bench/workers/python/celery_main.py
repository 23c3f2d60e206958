"""Celery with its defaults: a pool of processes, and no results. drains.ts has the arguments."""

import json
import multiprocessing
import os
import signal
import sys
import threading

from celery import Celery, signals
from redis import Redis

mode, url = sys.argv[1], f"redis://{sys.argv[2]}"
app = Celery("bench", broker=url)
calls = multiprocessing.Value("i", 0)  # shared with the pool's processes
marks: list[int] = []


def say(ok: object) -> None:
    os.write(1, json.dumps({"ok": ok}).encode() + b"\n")


@app.task(name="noop")
def noop(payload: object) -> None:
    with calls.get_lock():
        calls.value += 1
        if calls.value in marks:
            say(calls.value)


@signals.worker_ready.connect
def stop_at_end_of_input(**_: object) -> None:
    def wait() -> None:
        os.read(0, 1)
        os.kill(os.getpid(), signal.SIGTERM)

    threading.Thread(target=wait, daemon=True).start()


def fill(total: int) -> None:
    for _ in range(total):
        noop.delay({"filler": "x" * 87})
    say("filled")
    redis = Redis.from_url(url)
    for _line in sys.stdin:
        say(total - redis.llen("celery") - redis.hlen("unacked"))


def work(concurrency: int, warm_up: int, total: int) -> None:
    marks.extend([warm_up, total])
    app.worker_main(["--quiet", "worker", f"--concurrency={concurrency}"])


(fill if mode == "fill" else work)(*map(int, sys.argv[3:]))

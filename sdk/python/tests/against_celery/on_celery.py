"""Runs programs on Celery, with a worker process and the Redis of `REDIS_URL`."""

import functools
import importlib
import os
import subprocess
import sys
import time
import warnings
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any

from canvas_scene import HANGS_AFTER_SECONDS, Outcome, PlannedError, functions, seed_of, submit

celery: Any = importlib.import_module("celery")
signals: Any = importlib.import_module("celery.signals")


class _App(celery.Celery):  # type: ignore[misc]
    def send_task(self, name: str, *args: Any, **options: Any) -> Any:
        """A message has only the time that its countdown leads to."""
        if name not in tasks:  # Celery can take the field names of a signature for tasks.
            strays.append(name)
            return None
        options["headers"] = {"delay": options.get("countdown") or 0}
        return super().send_task(name, *args, **options)


def _placement() -> tuple[str, float]:
    request = celery.current_task.request
    return request.delivery_info["routing_key"], round(float(request.delay), 1)


app = _App(broker=os.environ["REDIS_URL"], backend=os.environ["REDIS_URL"])
app.conf.update(task_default_queue="default", worker_prefetch_multiplier=0)
# For some nested chords, the only worker would wait for ever for a result.
results: Any = importlib.import_module("celery.result")
results.AsyncResult.get = functools.partialmethod(results.AsyncResult.get, timeout=3)
redis = app.backend.client
strays: list[str] = []
"""Unknown tasks that Celery has tried to send for the present one."""
tasks = {
    one.__name__: app.task(one, name=one.__name__)
    for one in functions(lambda seed, call: redis.rpush(f"calls:{seed}", call), _placement)
}


def _note_fault(exception: Exception, kwargs: Any, **_: Any) -> None:
    if not isinstance(exception, PlannedError):
        redis.set(f"fault:{seed_of(kwargs['tag'])}", repr(exception))


def _note_end(kwargs: Any, **_: Any) -> None:
    while strays:
        _note_fault(LookupError(strays.pop()), kwargs)
    redis.decr("open")


signals.task_failure.connect(_note_fault)
signals.task_internal_error.connect(_note_fault)
signals.after_task_publish.connect(lambda **_: redis.incr("open"), weak=False)
signals.task_postrun.connect(_note_end)
signals.task_revoked.connect(lambda request, **_: _note_end(request.kwargs), weak=False)


def run(programs: Mapping[int, str]) -> dict[int, Outcome]:
    """The worker hears of all revocations before it takes a task."""
    warnings.filterwarnings("ignore", "task_allow_error_cb_on_chord_header")
    command = "-W ignore -m celery -q -A on_celery worker -P solo -Q idle -l fatal"
    with subprocess.Popen([sys.executable, *command.split()], cwd=Path(__file__).parent) as worker:

        def until(is_met: Callable[[], object]) -> None:
            deadline = time.monotonic() + HANGS_AFTER_SECONDS
            while not is_met():
                assert worker.poll() is None, "Celery's worker has ended"
                assert time.monotonic() < deadline, "Celery's worker hangs"
                time.sleep(0.1)

        try:
            until(lambda: app.control.ping(limit=1))
            outcomes = {seed: submit(one, celery, tasks) for seed, one in programs.items()}
            for queue in ("default", "x", "y", "z"):
                app.control.add_consumer(queue)
            until(lambda: int(redis.get("open") or 0) == 0)
        finally:
            worker.kill()
    for seed, outcome in outcomes.items():
        outcome.calls = [one.decode() for one in redis.lrange(f"calls:{seed}", 0, -1)]
        if fault := redis.get(f"fault:{seed}"):
            outcome.error = RuntimeError(fault.decode())
    return outcomes

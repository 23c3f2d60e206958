"""A worker's script that has used `multiprocessing` and has a thread before the worker forks."""

import multiprocessing
import os
import threading
import warnings

import orrery


@orrery.task(retry={"attempts": 1})
def use_pool() -> list[int]:
    with multiprocessing.get_context("forkserver").Pool(1) as pool:
        return pool.map(abs, [-1])


def start_thread() -> None:
    threading.Thread(target=threading.Event().wait, daemon=True).start()


if __name__ == "__main__":
    use_pool()
    start_thread()
    os.register_at_fork(after_in_child=start_thread)  # As OpenTelemetry does.
    warnings.simplefilter("error", DeprecationWarning)
    orrery.Worker([use_pool], processes=1).run()

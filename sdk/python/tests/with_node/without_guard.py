"""A worker's script that lacks `if __name__ == "__main__"`."""

import multiprocessing
import os

import orrery


@orrery.task(retry={"attempts": 1})
def use_pool() -> list[int]:
    with multiprocessing.get_context(os.environ["START_METHOD"]).Pool(1) as pool:
        return pool.map(abs, [-1])


orrery.Worker([use_pool]).run()

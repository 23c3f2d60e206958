"""Waits for what workers do by themselves."""

import time
from collections.abc import Callable

from django.db import connection

HANGS_AFTER = 120
QUEUES = ["threads", "processes"]


def eventually[T](probe: Callable[[], T]) -> T:
    deadline = time.monotonic() + HANGS_AFTER
    while not (found := probe()):
        assert time.monotonic() < deadline, "it never happened"
        time.sleep(0.02)
    return found


def events(job_id: str, count: int) -> list[str]:
    """What was noted for the job, once there are so many notes."""

    def read() -> list[str]:
        with connection.cursor() as cursor:
            cursor.execute("select event from event where job = %s order by n", [job_id])
            found = [event for (event,) in cursor.fetchall()]
        return found if len(found) >= count else []

    return eventually(read)

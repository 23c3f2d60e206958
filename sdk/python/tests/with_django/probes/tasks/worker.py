"""Tasks that report what they find in their thread or process."""

import asyncio
import os
import time
from pathlib import Path
from typing import Any

from asgiref.sync import sync_to_async
from django.core.cache import caches
from django.db import connection, connections, transaction
from django.utils import timezone, translation

import orrery


def sessions() -> dict[str, int]:
    """The server's process behind each connection."""
    found = {}
    for one in connections.all():
        with one.cursor() as cursor:
            cursor.execute("select pg_backend_pid()")
            found[one.alias] = cursor.fetchone()[0]
    return found


# As a module may do that queries when it is imported.
AT_IMPORT = sessions() if "PROBES_SENTRY" in os.environ else {}


def meet(folder: str, count: int) -> None:
    """Returns when so many jobs run at once."""
    ctx = orrery.current_context()
    assert ctx is not None
    assert ctx.max_attempts == 1  # From the setting.
    Path(folder, ctx.job_id).touch()
    while len(os.listdir(folder)) < count:
        time.sleep(0.005)


@orrery.task
def look(folder: str, count: int) -> dict[str, Any]:
    """Leaves behind all that it looks for."""
    found = {
        "logged": len(connection.queries),
        "language": translation.get_language(),
        "zone": timezone.get_current_timezone_name(),
        "open": [one.alias for one in connections.all() if one.connection is not None],
        "has_cache": hasattr(caches["default"], "was_used"),
        "sessions": sessions(),
        "at_import": AT_IMPORT,
    }
    translation.activate("fr")
    timezone.activate("Asia/Tokyo")
    vars(caches["default"])["was_used"] = True
    meet(folder, count)
    return found


@orrery.task
async def look_async(folder: str, count: int) -> list[int]:
    found = [await sync_to_async(sessions)(), await asyncio.to_thread(sessions)]
    await sync_to_async(meet)(folder, count)
    return [one["default"] for one in found]


@orrery.task
def leave_transaction_open(folder: str, count: int) -> None:
    transaction.atomic().__enter__()
    meet(folder, count)


@orrery.task(retry={"attempts": 2, "base": "1ms"})
def fail(message: str) -> None:
    raise LookupError(message)

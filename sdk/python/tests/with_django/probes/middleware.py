"""Notes events in the database."""

from typing import Any

from asgiref.sync import sync_to_async
from django.db import connection

import orrery


def note(job_id: str, event: str) -> None:
    with connection.cursor() as cursor:
        cursor.execute("insert into event (job, event) values (%s, %s)", [job_id, event])


class Events(orrery.Middleware):
    def on_completed(self, ctx: orrery.BaseContext, result: Any) -> None:
        note(ctx.job_id, "completed")

    async def on_failed(self, ctx: orrery.BaseContext, error: BaseException) -> None:
        await sync_to_async(note)(ctx.job_id, "failed")

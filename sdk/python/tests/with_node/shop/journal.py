import os
from typing import Any

import orrery


class Journal(orrery.Middleware):
    """Prints what it is told."""

    has_started = False

    def on_completed(self, ctx: orrery.BaseContext, result: Any) -> None:
        print("completed", ctx.job_id)

    async def on_retry(self, ctx: orrery.BaseContext, error: BaseException) -> None:
        print("retry", ctx.job_id, type(error).__name__, flush=True)

    def on_failed(self, ctx: orrery.BaseContext, error: BaseException) -> None:
        if not self.has_started:
            print("in the worker's own process")
        print("failed", ctx.job_id, type(error).__name__, flush=True)

    def on_process_start(self) -> None:
        if os.environ.get("SHOP_FAILS_TO_START"):
            raise ConnectionError("no database")
        self.has_started = True
        print("started", os.getpid(), flush=True)

    def on_process_stop(self) -> None:
        print("stopped", os.getpid())

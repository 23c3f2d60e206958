"""The idle timeout, in threads and in child processes."""

import threading
import time

import pytest

import orrery


@pytest.mark.parametrize("processes", [None, 1])
def test_a_handler_that_hangs_ends_at_its_idle_timeout(processes: int | None) -> None:
    @orrery.handler(f"hangs-{processes}", idle_timeout="1s", retry={"attempts": 1})
    def hangs(ctx: orrery.Context, _: None) -> None:
        ctx.checkpoint(1)
        while not ctx.stopped:
            time.sleep(0.01)

    with orrery.Worker([hangs], processes=processes), orrery.Client() as client:
        job = client.submit(hangs, None)
        with pytest.raises(orrery.JobNotCompletedError, match="idleTimeout of 1000 ms"):
            job.result()


def test_a_jobs_idle_timeout_does_not_prolong_its_trial_replay() -> None:
    release = threading.Event()

    @orrery.handler("idle-trial")
    def waits(ctx: orrery.Context, _: None) -> None:
        ctx.step("one", int)
        ctx.wait_for("never")

    @orrery.handler("idle-trial", grace="0s")
    def hangs(ctx: orrery.Context, _: None) -> None:
        release.wait()

    with orrery.Client() as client:
        with orrery.Worker([waits]):
            job = client.submit(waits, None, idle_timeout="1h")
            while job.get().state != "scheduled":
                time.sleep(0.01)
        try:
            assert "took longer than" in str(orrery.Worker([hangs]).replay(timeout="100ms"))
        finally:
            release.set()
            job.cancel()

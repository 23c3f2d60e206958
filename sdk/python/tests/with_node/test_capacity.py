"""A worker that pauses and changes its concurrency, with threads and with processes."""

import contextlib
import logging
import os
import uuid
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from rig import failure_of, result_of, until

import orrery

# The session's other workers have threads, which these children don't need.
pytestmark = pytest.mark.filterwarnings("ignore:.*multi-threaded.*:DeprecationWarning")


class Scene:
    """Its jobs run until their files exist."""

    def __init__(self, folder: Path, slots: str) -> None:
        self.folder = folder
        self.name = name = uuid.uuid4().hex

        @orrery.task(name=name, queue=name, delivery="at-most-once")
        def gated(gate: str) -> int:
            if gate == "pause":
                self.worker.pause()
            (folder / f"{gate}.pid").write_text(f"{os.getpid()}")
            until((folder / gate).exists)
            return os.getpid()

        self.task = gated
        count: dict[str, Any] = {slots: 2}
        self.worker = orrery.Worker([gated], name=name, **count)

    def start(self, *gates: str) -> list[orrery.JobHandle[int]]:
        jobs = [self.task.delay(gate) for gate in gates]
        until(lambda: set(gates) <= self.started())
        return jobs

    def started(self) -> set[str]:
        return {one.stem for one in self.folder.glob("*.pid")}

    def open(self, *gates: str) -> None:
        for gate in gates:
            (self.folder / gate).touch()

    def shown(self) -> Any:
        workers = orrery.default_client().request("GET", "/workers")["workers"]
        return next((one for one in workers if one["name"] == self.name), {})

    def assert_left_to_others(self) -> None:
        """A further job is due, but it takes another worker to run it."""
        job = self.task.delay("other")
        other = orrery.task(name=self.name)(lambda gate: -1)
        with orrery.Worker([other]):
            assert result_of(job) == -1


@pytest.fixture(params=["concurrency", "processes"])
def scene(request: pytest.FixtureRequest, tmp_path: Path) -> Iterator[Scene]:
    scene = Scene(tmp_path, request.param)
    yield scene
    scene.open(*scene.started())
    scene.worker.stop()


def test_a_paused_worker_finishes_its_jobs_and_takes_none(
    scene: Scene, caplog: pytest.LogCaptureFixture
) -> None:
    scene.worker.start()
    [running] = scene.start("a")
    scene.worker.pause()
    scene.open("other")
    scene.assert_left_to_others()
    scene.open("a")
    result_of(running)
    scene.assert_left_to_others()
    assert scene.worker.is_paused
    scene.worker.resume()
    scene.start("b", "c")
    assert not [one for one in caplog.messages if "failed" in one]


def test_a_worker_can_start_paused(scene: Scene) -> None:
    scene.worker.pause()
    scene.worker.set_concurrency(3)
    scene.worker.start()
    scene.open("other")
    scene.assert_left_to_others()
    assert scene.shown()["concurrency"] == 3
    scene.worker.resume()
    scene.start("a", "b", "c")


def test_the_concurrency_rises_and_falls(scene: Scene) -> None:
    scene.worker.start()
    jobs = scene.start("a", "b")
    scene.worker.set_concurrency(4)
    jobs += scene.start("c", "d")
    scene.worker.set_concurrency(1)
    until(lambda: scene.shown()["concurrency"] == 1)
    scene.open("a", "b", "c", "other")
    pids = {result_of(job) for job in jobs[:3]} - {os.getpid()}
    scene.assert_left_to_others()
    until(lambda: not any(map(is_alive, pids)))
    scene.open("d")
    scene.start("e")
    assert scene.worker.concurrency == 1
    with pytest.raises(ValueError, match="concurrency must be from 1"):
        scene.worker.set_concurrency(0)


def is_alive(pid: int) -> bool:
    with contextlib.suppress(ProcessLookupError):
        os.kill(pid, 0)
        return True
    return False


def test_a_child_process_is_told_that_it_cannot_pause(tmp_path: Path) -> None:
    scene = Scene(tmp_path, "processes")
    with scene.worker:
        assert "in the main process" in failure_of(scene.task.delay("pause"))[1]


def test_a_job_from_another_queue_is_warned_of_once(
    tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    scene = Scene(tmp_path, "concurrency")
    scene.open("a")
    with caplog.at_level(logging.WARNING), scene.worker:
        for queue in (scene.name, "search", "search"):
            result_of(scene.task.options(queue=queue).delay("a"))
    assert len([one for one in caplog.messages if "from the queue" in one]) == 1
    assert "from the queue search" in caplog.text

"""`orrery-worker` as its own process, with threads and with `--processes`."""

import argparse
import gzip
import json
import os
import signal
import subprocess
import sys
import threading
import uuid
from collections.abc import Callable, Iterator
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from typing import Any, ParamSpec, TypeVar

import pytest
from rig import HANGS_AFTER_SECONDS, failure_of, log_of, result_of, until, until_waiting
from shop import tasks

import orrery
from orrery._command import add_worker_arguments, worker_options

A = ParamSpec("A")
R = TypeVar("R")

HERE = Path(__file__).parent
JOURNAL = ("--middleware", "shop.journal.Journal")


class Command:
    """A worker with a queue of its own."""

    def __init__(self, folder: Path, *arguments: str, main: str = "orrery", **env: str) -> None:
        self.queue = uuid.uuid4().hex
        self._output = folder / self.queue
        source = str(Path(orrery.__file__).parent.parent)
        with self._output.open("w") as output:
            self.process = subprocess.Popen(
                [sys.executable, "-m", main, *arguments, "--queues", f"{self.queue},default"],
                cwd=HERE,
                env={**os.environ, "PYTHONPATH": source, **env},
                stdout=output,
                stderr=output,
            )

    @property
    def output(self) -> str:
        return self._output.read_text()

    def of(self, task: orrery.Task[A, R]) -> orrery.Submitter[A, R]:
        return task.options(queue=self.queue)

    def prints(self, text: str) -> None:
        until(lambda: text in self.output)

    def exit_code(self) -> int:
        return self.process.wait(HANGS_AFTER_SECONDS)


Start = Callable[..., Command]


@pytest.fixture
def start(tmp_path: Path) -> Iterator[Start]:
    started: list[Command] = []

    def start(*arguments: str, **env: str) -> Command:
        started.append(Command(tmp_path, *arguments, **env))
        return started[-1]

    yield start
    for command in started:
        command.process.terminate()
        try:
            command.exit_code()
        finally:
            command.process.kill()
            print(command.output)
    orrery.default_client().close()


def is_running(pid: int) -> bool:
    state = subprocess.run(["ps", "-o", "stat=", "-p", str(pid)], capture_output=True, text=True)
    return state.stdout.strip()[:1] not in ("", "Z")


def parent_of(pid: int) -> int:
    return int(subprocess.check_output(["ps", "-o", "ppid=", "-p", str(pid)]))


def waiting_at(gate: Path, count: int) -> list[int]:
    """The processes whose jobs have come to the gate."""
    until(lambda: len(list(gate.parent.glob(f"{gate.name}.*"))) >= count)
    return [int(path.suffix[1:]) for path in gate.parent.glob(f"{gate.name}.*")]


both_modes = pytest.mark.parametrize(
    "mode", [(), ("--processes", "1")], ids=["threads", "processes"]
)


@pytest.mark.parametrize(
    "mode",
    [(), ("--processes", "1"), ("--processes", "1", "--start-method", "spawn")],
    ids=["threads", "processes", "spawned"],
)
def test_it_finds_and_runs_a_package(start: Start, mode: tuple[str, ...]) -> None:
    urls = ",".join([os.environ["ORRERY_URL"]] * 2)
    worker = start("shop", *JOURNAL, *mode, "--url", urls, ORRERY_URL="none")
    assert result_of(orrery.default_client().job(result_of(worker.of(tasks.delegate).delay())))
    declined = worker.of(tasks.decline).delay("visa")
    order = orrery.default_client().submit(tasks.order, 4200, queue=worker.queue)
    pools = [worker.of(tasks.use_pools).delay(method) for method in ("fork", "forkserver")]
    loops = [worker.of(tasks.loop_id).delay() for _ in range(2)]

    assert failure_of(declined) == (1, "ValueError: visa was declined")
    worker.prints(f"failed {declined.id} ValueError")
    assert f"ERROR orrery: Job {declined.id} (shop.tasks.decline) failed" in worker.output
    assert 'raise ValueError(f"{card} was declined")' in worker.output

    until_waiting(order, "approval")
    order.signal("approval", "ann")
    assert result_of(order) == [4200, "ann", True]
    assert log_of(order).count("charged 4200") == 1
    assert [result_of(job) for job in pools] == [[-signal.SIGTERM] * 3] * 2
    assert result_of(loops[0]) == result_of(loops[1])
    assert result_of(worker.of(tasks.Sms.process_id).delay()) == "sms"
    if mode:
        assert [result_of(worker.of(tasks.use_the_loop).delay()) for _ in range(2)] == [7, 7]
    assert (result_of(loops[0])[0] == worker.process.pid) == (not mode)

    worker.process.terminate()
    assert worker.exit_code() == 0
    assert worker.output.count(f"completed {order.id}\n") == 1


@both_modes
@pytest.mark.parametrize("logs", ["", "yes"])
def test_sentry_gets_each_final_failure(start: Start, mode: tuple[str, ...], logs: str) -> None:
    items: list[Any] = []

    class Sentry(BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            envelope = gzip.decompress(self.rfile.read(int(self.headers["content-length"])))
            items.extend(map(json.loads, envelope.splitlines()))
            self.send_response(200)
            self.end_headers()

    with HTTPServer(("127.0.0.1", 0), Sentry) as server:
        threading.Thread(target=server.serve_forever, args=[0.01], daemon=True).start()
        dsn = f"http://a@127.0.0.1:{server.server_port}/1"
        worker = start("with_sentry", *mode, SENTRY_DSN=dsn, LOGS_TO_SENTRY=logs)
        names = {"visa": "charge", "amex": "charge", "jcb": "charge_async", "cb": "charge_async"}
        jobs = {
            card: orrery.default_client().submit(f"with_sentry.{name}", {"card": card})
            for card, name in names.items()
        }
        for job in jobs.values():
            failure_of(job)
        child = result_of(orrery.default_client().submit("with_sentry.delegate"))
        names["mir"], jobs["mir"] = "charge", orrery.default_client().job(child)
        failure_of(jobs["mir"])
        if mode:
            failure_of(crash := orrery.default_client().submit("with_sentry.crash"))
        worker.process.terminate()
        assert worker.exit_code() == 0
        server.shutdown()
    events = [one for one in items if "exception" in one]
    # Version 2 sends transactions, and version 3 lists of spans.
    spans = [(one["transaction"], one["contexts"]["trace"]) for one in items if "spans" in one]
    spans += [
        (span["name"], span) for one in items for span in one.get("items", ()) if "name" in span
    ]
    assert len(spans) == 2 * len(jobs) + 1, [name for name, _ in spans]
    ((_, parent),) = (one for one in spans if one[1]["status"] == "ok")
    assert [span["trace_id"] for _, span in spans].count(parent["trace_id"]) == 3
    assert len(events) == len(jobs) + bool(mode)
    assert not any(one["exception"]["values"][-1]["mechanism"]["handled"] for one in events)
    if mode:
        (event,) = (one for one in events if one["transaction"] == "with_sentry.crash")
        assert event["tags"] == {"shop": "north", "job_id": crash.id}
    for card, job in jobs.items():
        (event,) = (one for one in events if one["tags"]["job_id"] == job.id)
        assert event["tags"] == {"shop": "north", "job_id": job.id, card: "yes"}
        assert event["transaction"] == f"with_sentry.{names[card]}"
        trace_id = event["contexts"]["trace"]["trace_id"]
        assert event["transaction"] in [name for name, one in spans if one["trace_id"] == trace_id]
        (error,) = event["exception"]["values"]
        assert error["value"] == f"{card} was declined"
        assert error["stacktrace"]["frames"][-1]["function"] == "_decline"


def test_endless_loops_and_crashes_end_alone(start: Start, tmp_path: Path) -> None:
    worker = start("shop.tasks", *JOURNAL, "--processes", "4")
    gate = tmp_path / "gate"
    neighbours = [worker.of(tasks.wait_at).delay(str(gate)) for _ in range(2)]
    waiting_at(gate, 2)
    notes = {is_locked: tmp_path / f"spin-{is_locked}" for is_locked in (False, True)}
    loops = [worker.of(tasks.spin).delay(str(note), how) for how, note in notes.items()]
    crashes = {
        how: worker.of(tasks.crash).delay(how) for how in ("exit", "segfault", "beside a fork")
    }
    others = [worker.of(tasks.process_id).delay() for _ in range(50)]

    for loop in loops:
        assert "timeout" in failure_of(loop)[1].lower()
        worker.prints(f"failed {loop.id} AttemptTimeoutError")
    for note in filter(Path.exists, notes.values()):  # A very slow machine may not get so far.
        until(lambda: not any(is_running(int(pid)) for pid in note.read_text().split()))  # noqa: B023
    exited = (2, "ProcessDiedError: the job's process exited with code 3")
    assert failure_of(crashes["exit"]) == failure_of(crashes["beside a fork"]) == exited
    assert "ended by signal 11" in failure_of(crashes["segfault"])[1]
    worker.prints(f"retry {crashes['exit'].id} ProcessDiedError")
    worker.prints(f"failed {crashes['exit'].id} ProcessDiedError")
    assert "in the worker's own process" not in worker.output
    gate.touch()
    jobs: list[orrery.JobHandle[Any]] = [*neighbours, *others]
    for job in jobs:
        ended = job.wait(HANGS_AFTER_SECONDS)
        assert (ended.state, ended.attempt) == ("completed", 1)
    assert len(waiting_at(gate, 2)) == 2


@both_modes
def test_steps_show_while_they_run_and_outlast_a_failure(
    start: Start, mode: tuple[str, ...], tmp_path: Path
) -> None:
    start("with_steps", *mode)
    client, gate, note = orrery.default_client(), tmp_path / "gate", tmp_path / "note"
    job = client.submit("block", str(gate))
    until(lambda: 'the step "block" has gone on after its timeout of 0.001 s' in log_of(job))
    until(lambda: [one["state"] for one in job.timeline()["entries"]] == ["running"])
    gate.touch()
    result_of(job)
    (step,) = job.timeline()["entries"]
    assert (step["state"], len(job.logs())) == ("completed", 1)
    assert step["startedAt"] < step["endedAt"]

    result_of(client.submit("mail", str(note)))
    assert note.read_text() == "120"


def test_a_child_process_enforces_the_timeout_of_a_step(start: Start) -> None:
    start("with_steps", "--processes", "1")
    jobs = [orrery.default_client().submit(name) for name in ("overrun", "overrun_in_loop")]
    assert result_of(jobs[0]) == result_of(jobs[1])
    tries = [one for one in jobs[0].timeline()["entries"] if one["kind"] == "step"]
    assert [one["error"]["name"] for one in tries] == ["StepTimeoutError"] * 2

    error = failure_of(orrery.default_client().submit("resist"))[1]
    assert error.startswith('StepTimeoutError: the step "sleep" ran longer than its timeout')
    assert error.endswith("so its process was killed")
    assert result_of(orrery.default_client().submit("overrun")) != result_of(jobs[0])


def test_the_chunks_of_a_child_process_that_dies(start: Start, tmp_path: Path) -> None:
    start("with_steps", "--processes", "1")
    told = []
    for event in orrery.default_client().submit("answer", str(tmp_path / "gate")).stream():
        if event.type != "job":
            told.append(event.value if event.type == "chunk" else event.type)
        if len(told) == 2:
            (tmp_path / "gate").touch()
    assert told == ["first", 1, "discard", "first", 2, "end"]


def test_a_process_is_replaced_after_its_jobs_or_its_death(start: Start) -> None:
    worker = start("shop.tasks", *JOURNAL, "--processes", "1", "--max-jobs-per-process", "2")
    jobs = [worker.of(tasks.process_id).delay() for _ in range(5)]
    pids = [result_of(job) for job in jobs]
    assert sorted(pids.count(pid) for pid in set(pids)) == [1, 2, 2]
    (idle,) = (pid for pid in pids if pids.count(pid) == 1)
    for pid in set(pids) - {idle}:
        assert worker.output.index(f"started {pid}") < worker.output.index(f"stopped {pid}")

    worker.prints(f"completed {jobs[pids.index(idle)].id}")
    os.kill(idle, signal.SIGKILL)
    until(lambda: not is_running(idle))
    job = worker.of(tasks.process_id).delay()
    assert result_of(job) not in pids
    assert job.get().attempt == 1


def test_a_job_finishes_when_all_processes_get_sigterm(start: Start, tmp_path: Path) -> None:
    worker = start("shop.tasks", "--processes", "1")
    gate = tmp_path / "gate"
    job = worker.of(tasks.wait_at).delay(str(gate))
    (child,) = waiting_at(gate, 1)
    for pid in (child, parent_of(child), worker.process.pid):
        os.kill(pid, signal.SIGTERM)
    worker.prints("takes no more jobs")
    gate.touch()
    assert result_of(job) == "passed"
    assert worker.exit_code() == 0
    assert not is_running(child)


def test_cancelling_ends_a_process_and_no_child_outlives_the_worker(
    start: Start, tmp_path: Path
) -> None:
    worker = start("shop.tasks", "--processes", "2", "--lease", "4s")
    gates = [tmp_path / "first", tmp_path / "second"]
    jobs = [worker.of(tasks.wait_at).delay(str(gate)) for gate in gates]
    (cancelled,), (orphan,) = (waiting_at(gate, 1) for gate in gates)
    forker = parent_of(orphan)
    jobs[0].cancel()
    until(lambda: not is_running(cancelled))
    assert is_running(orphan)
    worker.process.kill()
    until(lambda: not is_running(orphan) and not is_running(forker))
    jobs[1].cancel()


def test_the_worker_exits_if_it_can_start_no_more_processes(start: Start) -> None:
    worker = start("shop.tasks", "--processes", "1", "--max-jobs-per-process", "2")
    os.kill(parent_of(result_of(worker.of(tasks.process_id).delay())), signal.SIGKILL)
    assert result_of(worker.of(tasks.process_id).delay())
    assert worker.exit_code() == 1
    assert "the process that starts its child processes was killed" in worker.output


@pytest.mark.parametrize("method", ["fork", "spawn"])
def test_a_child_has_a_log_and_its_own_seed_but_no_terminal(start: Start, method: str) -> None:
    flags = ("--processes", "1", "--max-jobs-per-process", "1", "--start-method", method)
    worker = start("with_state", *flags)
    first, second = (result_of(orrery.default_client().submit("with_state.draw")) for _ in range(2))
    assert first[0] != second[0]
    assert first[1] == second[1] == (method == "spawn")
    worker.prints("drawing")
    assert ("threads of the application: log-shipper. " in worker.output) == (method == "fork")


@pytest.mark.parametrize("method", ["spawn", "forkserver"])
def test_multiprocessing_starts_no_second_worker(start: Start, method: str) -> None:
    worker = start(main="without_guard", START_METHOD=method)
    assert result_of(orrery.default_client().submit("without_guard.use_pool")) == [1]
    assert 'under if __name__ == "__main__"' in worker.output


def test_a_child_can_use_multiprocessing_after_the_application_did(start: Start) -> None:
    worker = start(main="with_early_pool")
    assert result_of(orrery.default_client().submit("with_early_pool.use_pool")) == [1]
    assert "Traceback" not in worker.output


def test_the_command_spawns_on_macos(monkeypatch: pytest.MonkeyPatch) -> None:
    add_worker_arguments(parser := argparse.ArgumentParser())
    monkeypatch.setattr(sys, "platform", "darwin")
    assert worker_options(parser.parse_args([])) == {"start_method": "spawn"}
    assert worker_options(parser.parse_args(["--start-method=fork"])) == {"start_method": "fork"}


def test_a_mistake_ends_the_command_with_its_cause(start: Start) -> None:
    cases: list[tuple[Command, int, str]] = [
        (start("shop.task"), 2, "there is no module shop.task in"),
        (start("shop/tasks.py"), 2, "name the module as your application imports it"),
        (start("shop.journal"), 2, "nothing in shop.journal has @orrery.task"),
        (start("shop", "--processes", "2", "--concurrency", "8"), 2, "not both"),
        (start("shop", "--middleware", "shop.journal.Diary"), 2, "shop.journal.Diary"),
        (start("shop", *JOURNAL, "--processes", "2", SHOP_FAILS_TO_START="1"), 1, "no database"),
    ]
    for command, code, text in cases:
        assert command.exit_code() == code
        assert text in command.output

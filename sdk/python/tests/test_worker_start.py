"""What a worker says when it is set up wrongly."""

import argparse
import contextlib
import sys
import threading
from collections.abc import Callable
from pathlib import Path
from typing import Any
from unittest import mock

import pytest
from test_worker import LEASE, Node, eventually, serve

import orrery
from orrery._client.default_client import redirected
from orrery._command import add_worker_arguments, main, replay_main, worker_options


class LateNode(Node):
    """Refuses requests with these statuses, and all later ones with the last. 200 accepts one."""

    def __init__(self, *statuses: int) -> None:
        super().__init__()
        self.statuses = list(statuses)

    def answer(self, request: dict[str, Any]) -> dict[str, Any]:
        with self.lock:
            status = self.statuses.pop(0) if len(self.statuses) > 1 else self.statuses[0]
        return super().answer(request) if status == 200 else {"status": status, "title": "No"}


serving = contextlib.contextmanager(serve)


@orrery.handler
def idle(ctx: orrery.Context, payload: None) -> None: ...


def run_until(node: Node, is_done: Callable[[], object]) -> None:
    """`run` needs the main thread."""
    worker = orrery.Worker([idle], url=node.url, lease=LEASE)
    has_ended = threading.Event()

    def stop() -> None:
        eventually(lambda: is_done() or has_ended.is_set())
        worker.stop()

    (stopping := threading.Thread(target=stop)).start()
    try:
        worker.run()
    finally:
        has_ended.set()
        stopping.join()


@pytest.mark.parametrize("status", [400, 401, 403])
def test_a_refusal_by_a_late_node_ends_run(status: int) -> None:
    refused = pytest.raises(orrery.RefusedError, match=str(status))
    with serving(LateNode(503, status)) as node, refused:
        run_until(node, lambda: False)


@pytest.mark.parametrize("statuses", [(409,), (409, 409, 200), (200,)])
def test_a_worker_says_that_it_runs_only_once_a_node_has_accepted_it(
    statuses: tuple[int, ...], caplog: pytest.LogCaptureFixture
) -> None:
    caplog.set_level("INFO", "orrery")
    is_accepted = 200 in statuses
    with serving(LateNode(*statuses)) as node:
        node.add("idle", 1)
        run_until(node, lambda: node.reports if is_accepted else caplog.records)
    assert caplog.text.count("The worker runs idle") == is_accepted


@pytest.mark.parametrize("statuses", [(503, 404, 404, 200), (200, 401, 401, 200)])
def test_run_outlasts_a_proxy_without_nodes_and_a_refusal_after_its_start(
    statuses: tuple[int, ...],
) -> None:
    with serving(LateNode(*statuses)) as node:
        node.add("idle", 1)
        run_until(node, lambda: node.reports)
        assert node.reports


def test_that_refusal_ends_a_worker_in_the_background_whose_stop_raises_it(
    caplog: pytest.LogCaptureFixture,
) -> None:
    with serving(LateNode(503, 401)) as node:
        worker = orrery.Worker([idle], url=node.url, lease=LEASE)
        with pytest.raises(orrery.RefusedError, match="401"), worker:
            assert eventually(lambda: "The worker stops" in caplog.text and not worker._session)
        worker.stop()
        node.statuses = [200]  # type: ignore[attr-defined]
        node.add("idle", 1)
        with worker:
            assert eventually(lambda: node.reports)


def test_a_worker_in_the_background_outlasts_a_restart_and_a_rotation_of_keys() -> None:
    with serving(LateNode(200, 503, 401, 400, 200)) as node:
        node.add("idle", 1)
        with orrery.Worker([idle], url=node.url, lease=LEASE):
            assert eventually(lambda: node.reports)


@pytest.mark.parametrize("revision", [{"revision": 6}, {}])
def test_a_node_that_is_too_old_ends_run_and_gets_its_job_back(revision: dict[str, int]) -> None:
    with serving(Node()) as node:
        node.add("idle", 1)
        del node.due[0]["revision"]
        node.due[0] |= revision
        with pytest.raises(orrery.OrreryError, match=r"Upgrade all nodes first: see docs/upgrades"):
            run_until(node, lambda: node.reports)
    last = [one["heartbeat"] for one in node.requests if "heartbeat" in one][-1]
    assert (node.reports, last["held"]) == ([], [])


@pytest.fixture
def project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> str:
    """The name of a module with the task `own`, which imports a module with the task `other`."""
    name, task = tmp_path.name, "import orrery\n@orrery.task('{}')\ndef run(): ...\n"
    (tmp_path / f"{name}.py").write_text(f"import {name}_other\n" + task.format("own"))
    (tmp_path / f"{name}_other.py").write_text(task.format("other"))
    monkeypatch.setattr(sys, "path", [str(tmp_path), *sys.path])
    monkeypatch.setattr("orrery._handler.definition.tasks", {})
    return name


@pytest.mark.parametrize("text", ["http://a,http://b,", ",http://a, ,http://b"])
def test_a_stray_comma_adds_no_address(text: str) -> None:
    parser = argparse.ArgumentParser()
    add_worker_arguments(parser)
    assert worker_options(parser.parse_args(["--url", text]))["url"] == ["http://a", "http://b"]


def test_a_refusal_by_a_late_node_ends_the_command(
    project: str, capsys: pytest.CaptureFixture[str]
) -> None:
    with serving(LateNode(503, 403)) as node, redirected(node.url):
        assert main([project, "--url", node.url]) == 1
    assert "403" in capsys.readouterr().err


@pytest.mark.parametrize(("timeout", "declared"), [("90s", "90000ms"), ("none", None)])
def test_the_flag_timeout_is_the_default_of_handlers(timeout: str, declared: str | None) -> None:
    add_worker_arguments(parser := argparse.ArgumentParser())
    flags = parser.parse_args(["--timeout", timeout])
    description: Any = orrery.Worker([idle], **worker_options(flags))._description
    assert description["handlers"][0].get("timeout") == declared


def test_the_flag_timeout_of_a_trial_limits_only_its_replays(project: str) -> None:
    with mock.patch("orrery.Worker.replay", autospec=True, side_effect=ValueError) as replay:
        replay_main([project, "--timeout", "3s"])
    assert replay.call_args.kwargs == {"timeout": "3s"}
    assert not any("timeout" in one for one in replay.call_args.args[0]._description["handlers"])


def test_the_flag_key_is_explained(project: str, caplog: pytest.LogCaptureFixture) -> None:
    with serving(LateNode(401)) as node, redirected(node.url):
        assert main([project, "--url", node.url, "--key", "hunter2"]) == 1
    assert "ORRERY_KEY" in caplog.text
    assert "hunter2" not in caplog.text


@pytest.mark.parametrize(
    ("imported", "names"), [(None, {"own"}), (False, {"own"}), (True, {"own", "other"})]
)
def test_a_worker_names_the_tasks_that_discover_has_left_out(
    project: str, caplog: pytest.LogCaptureFixture, imported: bool | None, names: set[str]
) -> None:
    found = orrery.discover(project, imported=imported)
    assert {one.name for one in found} == names
    orrery.Worker(found)
    assert ("doesn't run other" in caplog.text) == (imported is None)
    caplog.clear()
    orrery.Worker([*found, *orrery.discover(f"{project}_other")])
    assert not caplog.text


@pytest.mark.parametrize(
    ("url", "variable", "configured", "warnings"),
    [
        ("http://jobs.example", "", None, 1),
        ("http://jobs.example", "http://other.example", None, 0),
        ("http://jobs.example", "", "http://other.example", 0),
        ("http://localhost:8080/", "", None, 0),
    ],
)
def test_a_default_client_beside_a_worker_with_another_url_is_announced(
    monkeypatch: pytest.MonkeyPatch,
    caplog: pytest.LogCaptureFixture,
    url: str,
    variable: str,
    configured: str | None,
    warnings: int,
) -> None:
    """Neither the worker nor the client sends a request."""
    monkeypatch.setenv("ORRERY_URL", variable)
    orrery.configure(configured)
    try:
        orrery.Worker([idle], url=url)
        assert not caplog.text
        assert orrery.default_client() is orrery.default_client()
    finally:
        orrery.configure()
    assert caplog.text.count("orrery.configure") == warnings


@pytest.mark.parametrize("is_declined", [False, True])
def test_a_flag_can_decline_an_option_of_the_defaults(is_declined: bool) -> None:
    add_worker_arguments(parser := argparse.ArgumentParser())
    flags = ["--defaults", "0.10", *["--idle-timeout", "none"] * is_declined]
    worker = orrery.Worker([idle], **worker_options(parser.parse_args(flags)))
    assert (" idle/600000" in str(worker._description["sdk"])) is not is_declined

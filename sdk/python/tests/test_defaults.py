"""The default timeout, and what jobs inherit without any setting."""

import asyncio
import os
import re
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest

import orrery
from orrery.testing import TestNode


def timeouts_of(**options: Any) -> list[str | None]:
    handlers: list[orrery.Handler[Any, Any]] = [
        orrery.handler(name=f"with-{timeout}", timeout=timeout)(lambda ctx, payload: None)
        for timeout in (None, "1h", "none")
    ]
    declared: Any = orrery.Worker(handlers, **options)._description["handlers"]
    return [one.get("timeout") for one in declared]


def test_a_worker_declares_the_default_timeout(monkeypatch: pytest.MonkeyPatch) -> None:
    assert timeouts_of(timeout="1s") == ["1000ms", "1h", None]
    assert timeouts_of(timeout="none") == timeouts_of(defaults="0.10") == [None, "1h", None]
    with pytest.raises(ValueError, match=r"write idle_timeout='1s' instead.* keep timeout='1s'"):
        timeouts_of(defaults="0.10", timeout="1s")
    # The worker of `orrery.celery` passes no `defaults`, and its tasks must get no timeout.
    monkeypatch.setenv("ORRERY_DEFAULTS", "0.10")
    assert "idle" not in str(orrery.Worker([hangs])._description["sdk"])


@pytest.mark.parametrize("name", ["latest", "", "0.8", "0.9", ["0.10"]])
def test_unknown_defaults_are_refused(name: object) -> None:
    with pytest.raises(ValueError, match=r"must be .0\.10. or be left out: see docs/upgrades"):
        timeouts_of(defaults=name)


def test_defaults_that_are_a_number_are_explained() -> None:
    with pytest.raises(ValueError, match=r"in quotes: as a number, it is 0\.1"):
        timeouts_of(defaults=0.10)


@pytest.mark.parametrize(("written", "said"), [('"0.10"', "1 passed"), ("0.10", "in quotes")])
def test_the_defaults_in_pyproject(tmp_path: Path, written: str, said: str) -> None:
    source = Path(orrery.__file__).parents[1]
    options = f"[tool.pytest.ini_options]\norrery_defaults = {written}\n"
    (tmp_path / "pyproject.toml").write_text(options)
    (tmp_path / "test_it.py").write_text("def test_it(orrery_node): pass")
    command = [sys.executable, "-m", "pytest", "--tb=line", "-p", "orrery._pytest_plugin"]
    env = os.environ | {"PYTHONPATH": str(source), "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}
    ran = subprocess.run(command, cwd=tmp_path, env=env, capture_output=True, check=False)
    assert said in ran.stdout.decode()


@orrery.handler(retry={"attempts": 7}, timeout="none")
def child(ctx: orrery.Context, payload: None) -> Any:
    return [ctx.concurrency_key, ctx.max_attempts]


@orrery.handler
def parent(ctx: orrery.Context, payload: None) -> Any:
    return ctx.call(child, None, retry={"base": "1s"})


def test_a_child_inherits_its_parents_key_and_its_handlers_retry_rules() -> None:
    with TestNode() as node:
        assert node.client.submit(parent, None, concurrency_key="a").result() == ["a", 7]


@orrery.handler(retry={"attempts": 1})
async def hangs(ctx: orrery.AsyncContext, payload: None) -> None:
    await asyncio.Event().wait()


@pytest.mark.parametrize("of_job", [{}, {"timeout": "10ms"}])
def test_an_error_names_the_default_timeout_behind_it(of_job: Any) -> None:
    with TestNode(timeout="10ms") as node:
        job = node.client.submit(hangs, None, **of_job)
        with pytest.raises(TimeoutError) as raised:
            node.run()
        for text in (str(raised.value), job.get().raw["error"]["message"]):
            assert ("default `timeout`" in text) == (not of_job)


@pytest.mark.parametrize(
    ("retry", "is_explained"),
    [
        ({"on": [OSError]}, True),
        ({"on": [Exception]}, True),
        ({"on": [OSError], "attempts": 1}, False),
        ({"on": [OSError, TimeoutError]}, False),
        ({"not_on": [TimeoutError]}, False),
    ],
)
def test_a_timeout_that_the_rules_leave_out_is_explained(retry: Any, is_explained: bool) -> None:
    with TestNode(raise_failures=False) as node:
        job = node.client.submit(hangs, None, timeout="10ms", retry={"attempts": 3} | retry)
        assert job.wait().state == "failed"
        assert ["add TimeoutError" in line for line in job.logs()] == [True] * is_explained


def test_the_rules_of_the_manual_and_the_examples_decide_about_their_timeouts() -> None:
    root = Path(__file__).parents[3]
    rules = [
        found[1]
        for file in (*root.glob("docs/**/*.md"), *root.glob("examples/**/tasks.py"))
        for line in file.read_text().splitlines()
        if "timeout=" in line and (found := re.search(r'retry=(\{[^}]*"on"[^}]*\})', line))
    ]
    assert rules
    for rule in rules:
        retry = eval(rule, {"orrery": orrery, **vars(orrery)})
        with TestNode(raise_failures=False) as node:
            job = node.client.submit(hangs, None, timeout="10ms", retry={"attempts": 3} | retry)
            assert job.wait().state == "failed"
            assert job.logs() == [], rule

"""What a process loads of the library."""

import subprocess
import sys
from pathlib import Path

import orrery

TASK = "@orrery.task\ndef work(n: int) -> int:\n    return n + 1\n"


def run(code: str) -> list[str]:
    """Runs it in a new process that has imported `orrery`, and returns the words that it prints."""
    folder = str(Path(orrery.__file__).parents[1])
    program = f"import sys\nsys.path.insert(0, {folder!r})\nimport orrery\n{code}"
    return subprocess.check_output([sys.executable, "-c", program], text=True).split()


def test_a_process_that_only_submits_loads_no_worker() -> None:
    loaded = set(run(f"{TASK}print(*sys.modules)"))
    assert "orrery._tasks.task" in loaded
    assert not loaded & {"multiprocessing", "orrery._worker"}


def test_a_test_node_loads_neither_a_worker_nor_unittest() -> None:
    test = "with TestNode(eager=True):\n    assert work.delay(1).result() == 2\n"
    loaded = set(run(f"from orrery.testing import TestNode\n{TASK}{test}print(*sys.modules)"))
    assert "orrery.testing._node" in loaded
    assert not loaded & {"multiprocessing", "orrery._worker.worker", "unittest"}


def test_a_name_can_be_mocked_before_its_first_use() -> None:
    code = """
from unittest import mock
with mock.patch("orrery.Worker", autospec=True) as fake:
    assert orrery.Worker is fake
from orrery import *
print(Worker.__name__, orrery.Worker is Worker)
"""
    assert run(code) == ["Worker", "True"]


def test_a_first_use_with_a_frozen_clock_leaves_nothing_of_it_behind() -> None:
    code = """
import datetime
from unittest import mock
with mock.patch("datetime.datetime", type("Frozen", (datetime.datetime,), {})):
    for name in orrery.__all__:
        getattr(orrery, name)
for name, module in list(sys.modules.items()):
    if name.startswith("orrery") and "Frozen'>" in repr(list(vars(module).values())):
        print(name)
"""
    assert run(code) == []

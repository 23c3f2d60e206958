"""What tasks and middleware do, and refuse, without a node."""

import asyncio
import copy
import inspect
import pickle
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any
from unittest import mock

import pytest

import orrery


@orrery.task
def resize(path: str, width: int = 100) -> str:
    """Makes a thumbnail."""
    return f"{path}@{width}"


def test_delay_returns_what_a_mock_of_the_client_returns() -> None:
    with mock.patch.object(orrery.Client, "submit", return_value=mock.sentinel.job):
        assert resize.delay("a.png") is mock.sentinel.job


def test_a_task_is_still_a_function() -> None:
    assert resize("a.png", width=7) == "a.png@7"
    assert (vars(resize)["__name__"], resize.__doc__) == ("resize", "Makes a thumbnail.")
    assert list(inspect.signature(resize).parameters) == ["path", "width"]
    assert pickle.loads(pickle.dumps(resize)) is copy.deepcopy(resize) is resize
    with mock.patch(f"{__name__}.resize.delay") as delay:
        resize.delay("a.png")
    delay.assert_called_once_with("a.png")


@orrery.task
async def fetch(url: str) -> str:
    return url


def test_an_async_task_is_still_a_coroutine_function() -> None:
    assert inspect.iscoroutinefunction(fetch)
    assert list(inspect.signature(fetch).parameters) == ["url"]
    assert asyncio.run(fetch("a")) == "a"
    with mock.patch(f"{__name__}.fetch") as patched:
        assert isinstance(patched, mock.AsyncMock)


def test_a_script_s_task_has_the_name_that_its_importers_use(tmp_path: Path) -> None:
    (tmp_path / "jobs.py").write_text("import orrery\ndef a(): ...\nprint(orrery.task(a).name)")
    env = {"PYTHONPATH": str(Path(orrery.__file__).parent.parent)}
    for way in (["jobs.py"], ["-m", "jobs"], ["-c", "import jobs"]):
        printed = subprocess.check_output([sys.executable, *way], cwd=tmp_path, env=env, text=True)
        assert printed == "jobs.a\n"


def test_mistakes_are_refused_at_the_call() -> None:
    def lines() -> Iterator[str]:
        yield "never"

    untyped: Any = resize
    with pytest.raises(TypeError, match="path"):
        untyped.delay(width=1)
    with pytest.raises(TypeError, match=r"has no option countdown, only .*delay"):
        untyped.options(countdown=5)
    with pytest.raises(AttributeError, match="call the task"):
        untyped.apply(("a.png",))
    with pytest.raises(TypeError, match=r"Mailer\.send is a method"):

        class Mailer:
            @orrery.task
            def send(self, to: str) -> None: ...

    with pytest.raises(TypeError, match="has a yield"):
        orrery.task(lines)


def test_wrong_middleware_is_refused() -> None:
    class Undecorated(orrery.Middleware):
        def around(self, ctx: orrery.BaseContext) -> Any:
            yield

    class Misspelled(orrery.Middleware):
        def on_failure(self, *_: object) -> None: ...

    cases: list[tuple[Any, str]] = [
        (Undecorated(), "needs @contextlib.contextmanager"),
        (Misspelled(), "on_failure would never be called"),
        (Misspelled, r"write Misspelled\(\)"),
        (print, "is not middleware"),
    ]
    for middleware, message in cases:
        with pytest.raises(TypeError, match=message):
            orrery.Worker([resize], middleware=[middleware])


def test_a_task_without_a_file_has_a_name_that_nodes_take() -> None:
    code = "import orrery\n@orrery.task\ndef add(): ...\nprint(add.name)"
    source = Path(orrery.__file__).parent.parent
    assert subprocess.check_output([sys.executable, "-c", code], cwd=source).strip() == b"main.add"

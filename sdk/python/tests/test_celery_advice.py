"""The advice for code and settings that were written for Celery."""

import os
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest

import orrery
from orrery.testing import TestNode

untyped_task: Any = orrery.task


def report() -> int:
    return 7


def test_each_option_of_celery_gets_its_advice() -> None:
    with pytest.raises(TypeError) as raised:
        untyped_task(max_retries=3, bind=True, queue="mail")
    first, bind, retries, last = str(raised.value).splitlines()
    assert first.startswith("task() got an unexpected keyword argument 'bind'")
    assert "current_context()" in bind
    assert '"attempts"' in retries
    assert "orrery.celery" in last


def test_a_misspelled_option_is_not_blamed_on_celery() -> None:
    with pytest.raises(TypeError, match=r"unexpected keyword argument 'qeue'$"):
        untyped_task(qeue="mail")


def test_options_beside_the_function_apply() -> None:
    assert untyped_task(report, queue="mail").queue == "mail"
    with pytest.raises(TypeError, match="unexpected keyword argument 'bind'"):
        untyped_task(report, bind=True)


def test_a_handlers_options_beside_the_function_apply() -> None:
    runs: list[int] = []

    def send(ctx: orrery.Context, payload: None) -> None:
        runs.append(ctx.attempt)
        raise ConnectionError

    untyped_handler: Any = orrery.handler
    with pytest.raises(TypeError, match="retries"):
        untyped_handler(send, retries=3)
    once = untyped_handler(send, delivery="at-most-once")
    with TestNode() as node, pytest.raises(orrery.OrreryError):
        node.client.submit(once, None).result()
    assert runs == [1]


def test_update_state_names_its_replacement() -> None:
    with pytest.raises(AttributeError, match=r"current_context\(\)\.status"):
        untyped_task(report).update_state(state="PROGRESS")


@pytest.mark.parametrize("name", ["Nightly report", "_report", "größe", "orrery.x", "x" * 101, 7])
def test_a_wrong_name_is_refused(name: object) -> None:
    with pytest.raises(ValueError, match="Rename the task") as raised:
        untyped_task(name=name)(report)
    message = str(raised.value)
    assert f"{__name__}.report" in message
    assert repr(name) in message


def test_a_correct_task_gets_no_warning(caplog: pytest.LogCaptureFixture) -> None:
    class Plain(orrery.TaskBase):
        def on_success(self, *_: Any) -> None: ...
        async def helper(self) -> None: ...

    orrery.task(report)
    orrery.task(name="shop:Nightly-report_2.0", base=Plain)(report)
    assert caplog.messages == []


@pytest.mark.parametrize(
    "hook", ["before_start", "on_success", "on_retry", "on_failure", "after_return"]
)
def test_an_async_hook_is_refused(hook: str) -> None:
    async def never(*_: object) -> None: ...

    base = type("Tracked", (type("Parent", (orrery.TaskBase,), {hook: never}),), {})
    with pytest.raises(TypeError, match=f"Tracked.{hook} would never run"):
        orrery.task(base=base)(report)


SETTINGS = """
INSTALLED_APPS = ["orrery.django", "orders", "django_celery_results"]
CELERY_BEAT_SCHEDULE = {"bill": {"task": "bill", "schedule": 60}}
CELERY_TASK_ROUTES = {"bill": "money"}
CELERY_RESULT_BACKEND = "django-db"
CELERY_BROKER_URL = "redis://:s3cret@cache"
CELERYD_PREFETCH_MULTIPLIER = 1
"""
APPLICATION = "from celery import Celery\napp = Celery('shop')"


def check(folder: Path, files: dict[str, str]) -> str:
    """Runs Django's checks on a project, at the strictest level, and expects exit code 0."""
    packages = {f"{name}/__init__.py": "" for name in ("shop", "orders", "django_celery_results")}
    for name, text in {**packages, "shop/settings.py": SETTINGS, **files}.items():
        (folder / name).parent.mkdir(exist_ok=True)
        (folder / name).write_text(text)
    ran = subprocess.run(
        [sys.executable, "-m", "django", "check", "--settings=shop.settings", "--fail-level=DEBUG"],
        cwd=folder,
        env=os.environ | {"PYTHONPATH": str(Path(orrery.__file__).parent.parent)},
        capture_output=True,
        text=True,
    )
    assert ran.returncode == 0, ran.stderr
    return ran.stdout + ran.stderr


@pytest.mark.parametrize(
    "files",
    [
        # django-celery-beat makes Celery create its fallback application like this.
        {"shop/__init__.py": "import celery\ncelery.current_app.main"},
        {
            "shop/__init__.py": "import sys\nsys.modules['celery'] = None",
            "celery_app.py": APPLICATION,
        },
    ],
    ids=["no application", "not installed"],
)
def test_django_reports_what_is_left_of_celery(files: dict[str, str], tmp_path: Path) -> None:
    printed = check(tmp_path, files)
    assert "CELERY_BEAT_SCHEDULE: these tasks no longer run" in printed
    assert "CELERY_TASK_ROUTES: give each task its queue" in printed
    assert "CELERY_RESULT_BACKEND: read results" in printed
    assert "CELERYD_PREFETCH_MULTIPLIER" in printed
    assert "(orrery.I002) django_celery_results" in printed
    assert "s3cret" not in printed


@pytest.mark.parametrize(
    "files",
    [
        {"shop/__init__.py": APPLICATION},
        {"shop/celery.py": APPLICATION},
        {"orders/tasks.py": APPLICATION},
        {"shop/settings.py": SETTINGS + "CELERY_BROKER_TRANSPORT = 'orrery.celery:Transport'"},
        {"shop/settings.py": SETTINGS + "import orrery.celery"},
    ],
    ids=["loaded", "beside the settings", "in an app", "on Orrery", "imports Orrery's broker"],
)
def test_django_is_silent_while_celery_is_in_use(files: dict[str, str], tmp_path: Path) -> None:
    assert "no issues" in check(tmp_path, files)


def test_a_retry_for_an_at_most_once_task_is_refused() -> None:
    once = orrery.task(delivery="at-most-once")(report)
    with TestNode():
        with pytest.raises(orrery.RefusedError, match="never retried"):
            once.options(retry={"attempts": 3}).delay()
        assert once.options(retry={"attempts": 3}, delivery="at-least-once").delay().result() == 7


def test_two_tasks_share_a_key_only_if_they_say_so() -> None:
    enable, disable = (orrery.task(name=name)(report) for name in ("enable", "disable"))
    with TestNode():
        enable.options(debounce={"key": "7", "wait": "1m"}).delay()
        with pytest.raises(orrery.RefusedError, match="a job of enable has this key"):
            disable.options(debounce={"key": "7", "wait": "1m"}).delay()
        last = disable.options(debounce={"key": "7", "wait": "1m", "shared": True}).delay()
        assert last.get().name == "disable"

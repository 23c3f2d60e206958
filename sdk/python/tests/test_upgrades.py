"""The settings that are refused, because they ask for a behaviour that the library doesn't have."""

from collections.abc import Callable
from typing import Any

import pytest

import orrery
from orrery._command import main
from orrery.testing import TestNode


@orrery.handler
def idle(ctx: orrery.Context, payload: None) -> None: ...


def worker(**options: Any) -> orrery.Worker:
    return orrery.Worker([idle], **options)


@pytest.mark.parametrize("make", [orrery.Client, orrery.AsyncClient, worker, TestNode])
def test_the_variable_compat_is_refused_unless_it_is_empty(
    monkeypatch: pytest.MonkeyPatch, make: Callable[[], object]
) -> None:
    monkeypatch.setenv("ORRERY_COMPAT", "")
    make()
    monkeypatch.setenv("ORRERY_COMPAT", "0.10")
    with pytest.raises(ValueError, match=r"ORRERY_COMPAT is set.*docs/upgrades\.md"):
        make()


@pytest.mark.parametrize("make", [orrery.handler, orrery.task, worker, TestNode])
def test_strict_can_only_be_true(make: Callable[..., object]) -> None:
    make(strict=True)
    with pytest.raises(ValueError, match=r"every handler is strict.*docs/upgrades\.md"):
        make(strict=False)


def test_an_unknown_flag_is_refused_with_the_upgrade_page(
    capsys: pytest.CaptureFixture[str],
) -> None:
    with pytest.raises(SystemExit, match="2"):
        main(["tasks", "--exit-when-refused"])
    assert "--exit-when-refused. After an upgrade, see docs/upgrades.md" in capsys.readouterr().err


@pytest.mark.parametrize(
    ("call", "name"),
    [
        (worker, "exit_when_refused"),
        (TestNode, "inherit_retry"),
        (orrery.configure_tasks, "on_commit"),
    ],
)
def test_an_unknown_keyword_is_refused_with_the_upgrade_page(
    call: Callable[..., object], name: str
) -> None:
    with pytest.raises(TypeError, match=rf"no argument '{name}'\. After an upgrade, see docs/upg"):
        call(**{name: True})


def test_a_misspelled_keyword_gets_the_right_one() -> None:
    with pytest.raises(TypeError, match=r"^Worker has no argument 'queue'\. Did you mean 'queues'"):
        worker(queue="mail")

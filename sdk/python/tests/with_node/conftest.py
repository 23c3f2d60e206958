from collections.abc import Iterator

import pytest
from rig import Effects, Rig, TestNodeRig


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line("markers", "test_node(runs): whether it also runs on orrery.testing")


def pytest_generate_tests(metafunc: pytest.Metafunc) -> None:
    """The same cases on both show that `orrery.testing` agrees with a real node."""
    mark = metafunc.definition.get_closest_marker("test_node")
    if mark is not None and mark.kwargs["runs"]:
        metafunc.parametrize("shared_rig", ["real node", "test node"], indirect=True)


@pytest.fixture(scope="session")
def real_rig() -> Iterator[Rig]:
    rig = Rig()
    with rig.client, rig.worker:
        yield rig


@pytest.fixture
def shared_rig(request: pytest.FixtureRequest) -> Iterator[Rig]:
    if getattr(request, "param", None) == "test node":
        with (rig := TestNodeRig()).running():
            yield rig
    else:
        yield request.getfixturevalue("real_rig")


@pytest.fixture
def effects(shared_rig: Rig) -> Effects:
    shared_rig.effects = Effects()
    return shared_rig.effects


@pytest.fixture(params=["def", "async"])
def rig(shared_rig: Rig, request: pytest.FixtureRequest) -> Rig:
    """Runs the test with both kinds of handlers."""
    shared_rig.kind = request.param
    return shared_rig


@pytest.fixture
def no_patience(monkeypatch: pytest.MonkeyPatch) -> None:
    """For handlers without parallel branches: a mismatch comes at once."""
    monkeypatch.setattr("orrery._handler.replay.guard.PATIENCE_SECONDS", 0)

from collections.abc import Iterator

import pytest
from rig import Effects, Rig


@pytest.fixture(scope="session")
def shared_rig() -> Iterator[Rig]:
    rig = Rig()
    with rig.client, rig.worker:
        yield rig


@pytest.fixture
def effects(shared_rig: Rig) -> Effects:
    shared_rig.effects = Effects()
    return shared_rig.effects


@pytest.fixture(params=["def", "async"])
def rig(shared_rig: Rig, request: pytest.FixtureRequest) -> Rig:
    """Runs the test with both kinds of handlers."""
    shared_rig.kind = request.param
    return shared_rig

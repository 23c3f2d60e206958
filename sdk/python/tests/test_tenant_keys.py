"""A task that a tenant's job submits with `.delay` doesn't inherit its key."""

import pytest

import orrery
from orrery.testing import TestNode


def test_the_workers_log_says_so_once_for_each_task(caplog: pytest.LogCaptureFixture) -> None:
    @orrery.task
    def forgetful() -> None:
        pass

    @orrery.task(concurrency_key="smtp")
    def with_own_key() -> None:
        pass

    @orrery.task
    def told() -> None:
        pass

    @orrery.task
    def notify() -> None:
        forgetful.delay()
        forgetful.s().delay()
        with_own_key.delay()
        with_own_key.s().delay()
        told.options(concurrency_key="acme").delay()
        told.options(concurrency_key=orrery.NO_KEY).delay()

    with TestNode():
        for tenant in ("acme", "zeta"):
            job = notify.options(concurrency_key=tenant).delay()
            job.result()
            assert list(job.logs()) == []
    [line] = caplog.messages
    assert "forgetful was submitted without" in line
    assert "perKey.inherit" in line

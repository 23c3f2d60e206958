"""A task that a tenant's job submits with `.delay` doesn't inherit its key."""

import pytest

import orrery
from orrery.testing import TestNode


@orrery.task
def mail() -> None:
    pass


@orrery.task
def notify(names_key: bool) -> None:
    for _ in range(2):
        (mail.options(concurrency_key="acme") if names_key else mail).delay()


@pytest.mark.parametrize(("names_key", "lines"), [(False, 1), (True, 0)])
def test_the_log_says_so_once(names_key: bool, lines: int) -> None:
    with TestNode():
        job = notify.options(concurrency_key="acme").delay(names_key)
        job.result()
        assert str(list(job.logs())).count("perKey.inherit") == lines

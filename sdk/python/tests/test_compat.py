"""What only Python has of `ORRERY_COMPAT`. The conformance suite has the rest."""

import pytest

import orrery
from orrery._compat import behaves_as
from orrery._version import __version__
from orrery.testing import TestNode


@pytest.mark.parametrize(
    ("compat", "skipped"),
    [("", {3, 4, 5}), ("0.6", {3, 4, 5}), ("0.4", set()), ("0.3.0", set()), ("0.6, 0.4", set())],
)
def test_last_checkpoint_stays_that_of_the_start(
    monkeypatch: pytest.MonkeyPatch, compat: str, skipped: set[int]
) -> None:
    monkeypatch.setenv("ORRERY_COMPAT", compat)
    rows, done = range(10), set()

    @orrery.handler
    def walk(ctx: orrery.Context, _: object) -> None:
        for n, row in enumerate(rows[ctx.last_checkpoint or 0 :]):
            if row == 3 and ctx.attempt == 1:
                raise ConnectionError
            done.add(row)
            ctx.checkpoint((ctx.last_checkpoint or 0) + n + 1)

    with TestNode() as node:
        node.client.submit(walk, None).result()
    assert set(rows) - done == skipped


def test_a_test_node_refuses_a_wrong_value(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("ORRERY_COMPAT", "0.40")
    with pytest.raises(ValueError, match=r'ORRERY_COMPAT is "0\.40"'):
        TestNode()


@pytest.mark.parametrize(
    ("compat", "is_as_0_5"),
    [(__version__, False), ("0.10", False), ("v0.10.0,0.9", False), ("0.10,0.5", True)],
)
def test_versions_are_ordered_by_their_numbers(
    monkeypatch: pytest.MonkeyPatch, compat: str, is_as_0_5: bool
) -> None:
    monkeypatch.setenv("ORRERY_COMPAT", compat)
    assert (behaves_as("0.4"), behaves_as("0.5")) == (False, is_as_0_5)


def test_a_version_that_was_read_as_a_number_is_explained(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("ORRERY_COMPAT", "0.1")
    with pytest.raises(ValueError, match=r"If you wrote 0\.10, put it in quotes"):
        TestNode()

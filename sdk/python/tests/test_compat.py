"""What only Python has of `ORRERY_COMPAT`. The conformance suite has the rest."""

import pytest

import orrery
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

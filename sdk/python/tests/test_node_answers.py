"""The JSON of another server isn't taken for a node's answer."""

import pytest

from orrery._protocol.node_answers import is_node_answer


@pytest.mark.parametrize(
    "path", ["/calendar/a", "/webhook", "/replays?name=a", "/sign-out", "/openapi.json"]
)
def test_foreign_json_is_no_answer_whatever_follows_the_first_word(path: str) -> None:
    assert not is_node_answer(path, {"status": "ok"})

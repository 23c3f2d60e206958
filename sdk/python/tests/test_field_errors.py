"""The codes of field errors."""

import uuid

import orrery
from orrery._client.item_ids import needs_item_id


def test_a_refusal_lists_its_fields_with_their_codes() -> None:
    errors = [{"path": "id", "message": "a", "code": "taken"}, {"path": "tags", "message": "b"}]
    assert orrery.RefusedError(409, {"errors": errors}).field_errors == [
        orrery.FieldError("id", "a", "taken"),
        orrery.FieldError("tags", "b", None),
    ]


def test_only_the_code_counts() -> None:
    def is_item(**error: str) -> bool:
        return needs_item_id(str(uuid.uuid4()), {"errors": [{"path": "id", **error}]})

    assert is_item(code="not-for-items", message="other words")
    assert not is_item(message="can't be used with collect")
    assert not is_item(code="invalid", message="can't be used with collect")

import json
from typing import Any

import pytest

from orrery._handler.context.fan_out import FanOut


@pytest.mark.parametrize(
    ("size", "expected"),
    [
        (10, "read 2, read 1, read 0, read 3, got 0, got 1, got 2, got 3"),
        (2 << 20, "read 2, read 1, read 0, got 0, read 1, got 1, got 2, read 3, got 3"),
    ],
)
def test_only_small_outcomes_are_read_all_at_once(size: int, expected: str) -> None:
    events: list[str] = []

    def ask(report: dict[str, Any]) -> Any:
        index = [2, 1, 0, 3][report["after"]]
        events.append(f"read {index}")
        outcome = {"index": index, "jobId": "j", "state": "completed"}
        return {"outcomes": [outcome | {"result": str(index).ljust(size)}]}

    children: FanOut[int] = FanOut("child", {"result": json.dumps({"total": 4})}, ask)
    events.extend(f"got {child.result()}" for child in children)
    assert ", ".join(events) == expected

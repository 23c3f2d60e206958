import json
from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta
from decimal import Decimal
from enum import Enum
from typing import Any, Literal
from uuid import UUID

import pytest

import orrery
from orrery._protocol.failure import failure_report
from orrery._protocol.options import job_request
from orrery._values.durations import milliseconds
from orrery._values.json_text import to_bytes


class Unit(Enum):
    KG = "kg"


@dataclass
class Line:
    price: Decimal
    unit: Unit


@dataclass
class Order:
    id: UUID
    at: datetime
    lines: list[Line]
    stock: dict[int, tuple[str, float]]
    kind: Literal["new", "return"] = "new"
    note: str | None = None
    tags: set[str] = field(default_factory=set)


@orrery.handler(queue="shop")
def ship(ctx: orrery.Context, order: "Order") -> list[Line]:
    return order.lines


ORDER = Order(
    UUID(int=7),
    datetime(2027, 1, 1, tzinfo=UTC),
    [Line(Decimal("12.50"), Unit.KG)],
    {2**70: ("é\ud800", 1.5)},
    tags={"gift"},
)


def test_payloads_and_results_arrive_as_their_annotations() -> None:
    assert ship.read_payload(json.loads(to_bytes(ORDER).decode())) == ORDER
    assert ship.read_result([{"price": "12.50", "unit": "kg"}]) == ORDER.lines


@pytest.mark.parametrize(
    ("change", "message"),
    [
        ({"lines": [{"price": "1"}]}, r"payload.lines\[0\].unit is missing"),
        ({"lines": [{"price": "x", "unit": "kg"}]}, "price is not a valid Decimal"),
        ({"note": 5}, "payload.note must be str, not int"),
        ({"kind": "old"}, "payload.kind must be one of 'new', 'return'"),
        ({"stock": {"1": ["a", True]}}, r"payload.stock.1\[1\] must be float, not bool"),
        ({"tags": "gift"}, "payload.tags must be list"),
    ],
)
def test_an_invalid_payload_names_the_field(change: dict[str, Any], message: str) -> None:
    with pytest.raises(ValueError, match=message):
        ship.read_payload(json.loads(to_bytes(ORDER)) | change)


@pytest.mark.parametrize("value", [b"bytes", float("nan"), object(), {(1, 2): 3}])
def test_values_that_are_not_json_are_refused(value: object) -> None:
    with pytest.raises(orrery.UnsendableError, match="can't be written as JSON"):
        to_bytes([value])


def test_options_get_the_names_and_units_of_the_api_but_payloads_do_not() -> None:
    options = {
        "run_at": ORDER.at,
        "retry": {"not_on": ["KeyError"], "base": timedelta(seconds=1.5)},
        "payload": {"snake_case": 1, "delay": 2},
    }
    assert job_request(orrery.handler("ship", queue="shop")(lambda _, payload: None), options) == {
        "name": "ship",
        "queue": "shop",
        "runAt": "2027-01-01T00:00:00+00:00",
        "retry": {"notOn": ["KeyError"], "base": "1500ms"},
        "payload": {"snake_case": 1, "delay": 2},
    }


@pytest.mark.parametrize("options", [{"delay": 30}, {"run_at": datetime(2027, 1, 1)}])
def test_ambiguous_times_are_refused(options: dict[str, Any]) -> None:
    with pytest.raises(orrery.UnsendableError):
        job_request("ship", options)


def test_a_schedule_has_durations_and_counts() -> None:
    schedule = {"every": timedelta(minutes=1), "misfire": {"max": 3}, "payload": {"a_b": 1}}
    declared = orrery.handler(schedule=schedule)(ship.function).declaration["schedule"]
    assert declared == {**schedule, "every": "60000ms"}
    with pytest.raises(orrery.UnsendableError, match="jitter must be a timedelta"):
        orrery.handler(schedule={"every": "1h", "jitter": 30})(ship.function)


def test_durations() -> None:
    for text in ["1h30m", "90 min", "1.5h", " 1 hour, 30 minutes", "5400000 msecs"]:
        assert milliseconds(text, "delay") == 5_400_000
    iso = {"PT30S": 30_000, "PT0.25S": 250, "PT2H30M": 9_000_000, "P1W1DT12H": 734_400_000}
    assert {text: milliseconds(text, "delay") for text in iso} == iso
    for text in ["", "30", "1 month", "5s later", "P", "PT", "P1DT", "P1M", "P1Y", "PT-5S"]:
        with pytest.raises(orrery.UnsendableError):
            milliseconds(text, "delay")


def test_a_failure_has_its_traceback_and_cause() -> None:
    with pytest.raises(orrery.JobError) as caught:
        raise orrery.JobError("later", retry_after="2m") from OSError(28, "full")
    report = failure_report(caught.value)
    assert report["retryAfterMs"] == 120_000
    assert "test_values.py" in report["error"]["stack"]
    assert report["error"]["cause"]["details"] == {"errno": 28}


def test_mistakes_in_a_worker_are_explained() -> None:
    plain: Any = ship.function
    with pytest.raises(TypeError, match="decorate it"):
        orrery.Worker([plain])
    with pytest.raises(ValueError, match="two handlers are named ship"):
        orrery.Worker([ship, orrery.handler(plain)])
    with pytest.raises(orrery.UnsendableError) as caught:
        orrery.Worker([ship], key="secret\n")
    assert "secret" not in str(caught.value)

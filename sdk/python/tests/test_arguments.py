"""A task's arguments and its result, which mostly have no annotations."""

import logging
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import date, datetime, time, timedelta
from decimal import Decimal
from enum import Enum
from pathlib import Path
from typing import Any
from uuid import UUID
from zoneinfo import ZoneInfo

import pytest

import orrery
from orrery._json import to_text
from orrery._options import payload_for
from orrery._values.parsing import parse

ID = UUID(int=7)
DAY = date(2027, 1, 1)
TWICE = datetime(2027, 10, 31, 2, 30, tzinfo=ZoneInfo("Europe/Berlin"), fold=1)


@dataclass
class Line:
    price: Decimal
    more: Any = None


class Colour(Enum):
    RED = "red"


def task_of(annotation: object) -> orrery.Task[..., Any]:
    def function(value: Any) -> Any:
        return value

    function.__annotations__ = {"value": annotation, "return": annotation}
    task: orrery.Task[..., Any] = orrery.task("echo")(function)
    return task


def run(task: orrery.Task[..., Any], payload: object) -> Any:
    text = to_text(payload_for(task, payload), "the payload")
    result = task.run(None, task.read_payload(parse(text)))
    return task.read_result(parse(to_text(task._write_result(result), "the result")))


@orrery.task("everything")
def everything(
    first: Any,
    second: Any = 2,
    /,
    *rest: date,
    size: int = None,  # type: ignore[assignment]  # noqa: RUF013
    **more: Any,
) -> Any:
    return first, second, rest, size, more


@pytest.mark.parametrize(
    ("annotation", "value"),
    [
        (Any, [DAY, TWICE, time(1), timedelta(-1), Decimal("1.50"), ID, b"\xff", Path("a")]),
        (Any, {1: (1, {DAY}), "2": frozenset([(ID,)]), None: {DAY: 1.5}, 2.5: ()}),
        (Any, {"$result": 1, "$types": "UUID"}),
        (dict, {1: DAY}),
        (set, {(1, 2)}),
        (dict[str, Any], {"at": DAY}),
        (datetime, TWICE),
        (Sequence[int], (1, 2)),
        (str | UUID, ID),
        (date | str, "2027-01-01"),
        (Decimal | int, 5),
        (list[Line], [Line(Decimal(1))]),
        (Colour, Colour.RED),
    ],
)
def test_arguments_and_results_arrive_as_they_were_sent(annotation: object, value: object) -> None:
    task = task_of(annotation)
    assert repr(run(task, task.payload(value))) == repr(value)
    assert repr(run(task, {"value": value})) == repr(value)


def test_the_payload_has_the_arguments_by_name_and_notes_only_where_needed() -> None:
    payload = everything.payload({"b", "a"}, 3, DAY, size=None, first=ID)
    assert payload == {
        "first": ["a", "b"],
        "second": 3,
        "rest": ["2027-01-01"],
        "size": None,
        "more": {"first": str(ID)},
        "$types": {"first": "set", "more": {"type": "dict", "items": {"first": "UUID"}}},
    }
    assert run(everything, dict(payload)) == ({"a", "b"}, 3, (DAY,), None, {"first": ID})


def test_a_payload_from_elsewhere_needs_no_notes() -> None:
    arguments = everything.read_payload({"first": 1, "rest": ["2027-01-01"], "other": 2})
    assert everything.run(None, arguments) == (1, 2, (DAY,), None, {"other": 2})


def test_later_changes_do_not_reach_the_payload() -> None:
    items = [1]
    payloads = [task_of(one).payload(items) for one in (Any, list[int])]
    items.append(2)
    assert payloads == [{"value": [1]}] * 2


@pytest.mark.parametrize(
    ("payload", "message"),
    [
        (None, "payload.value is missing"),
        ([1], "must be an object of the task's arguments"),
        ({"value": 1, "other": 2}, "payload.other is not a parameter"),
        ({"value": "1"}, "payload.value must be int, not str"),
        ({"value": "ls", "$types": {"value": "os.system"}}, "doesn't fit its note"),
        ({"value": [[]], "$types": {"value": "set"}}, "doesn't fit its note"),
        ({"value": 1, "$types": {"value": 1}}, "doesn't fit its note"),
    ],
)
def test_a_payload_that_does_not_fit_says_why(payload: object, message: str) -> None:
    with pytest.raises(ValueError, match=message):
        task_of(int).read_payload(payload)


@pytest.mark.parametrize(
    ("annotation", "args", "message"),
    [
        (Any, (), r"echo\(\): missing a required argument: 'value'"),
        (Any, (1, 2), "too many positional arguments"),
        (int, ("7",), "value must be int, not str"),
        (Any, ([Line(Decimal(1))],), r"value\[0\] is of type Line, which only an annotation"),
        (Any, (Colour.RED,), "value is of type Colour"),
        (Any, ({"a": object()},), "value.a is of type object"),
        (Any, (iter([]),), "Send a list of its items"),
        (Any, (float("nan"),), "is NaN or infinite"),
        (Line, (Line(Decimal(1), DAY),), "value.more is of type date, but would arrive as str"),
    ],
)
def test_wrong_arguments_are_refused_at_the_call(
    annotation: object, args: tuple[object, ...], message: str
) -> None:
    with pytest.raises(TypeError, match=message) as caught:
        task_of(annotation).delay(*args)
    assert isinstance(caught.value, orrery.UnsendableError)


def test_a_result_never_fails_its_job(caplog: pytest.LogCaptureFixture) -> None:
    task = task_of(int)
    assert task.read_result(task._write_result("no int")) == "no int"
    stored = task._write_result(object())
    assert [record.levelno for record in caplog.records] == [logging.WARNING]
    with pytest.raises(ValueError, match=r"has completed, but .* result is of type object"):
        task.read_result(stored)

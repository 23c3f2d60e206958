"""A task's arguments and its result, which mostly have no annotations."""

import functools
import logging
from collections import Counter, OrderedDict, defaultdict, deque
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from datetime import date, datetime, time, timedelta
from decimal import Decimal
from enum import Enum, IntEnum
from pathlib import Path
from typing import Any, TypedDict
from uuid import UUID, uuid4
from zoneinfo import ZoneInfo

import pytest
from pydantic import BaseModel, Field, PrivateAttr

import orrery
from orrery._protocol.options import payload_for
from orrery._protocol.task_settings import task_settings
from orrery._values.json_text import to_text
from orrery._values.parsing import parse
from orrery.testing import TestNode

ID = UUID(int=7)
DAY = date(2027, 1, 1)
TWICE = datetime(2027, 10, 31, 2, 30, tzinfo=ZoneInfo("Europe/Berlin"), fold=1)


@dataclass
class Line:
    price: Decimal
    more: Any = None


@dataclass
class Overrides:
    custom: dict[Any, Any] | None = None
    lines: list[Line] = field(default_factory=list)
    count: int = 0


@dataclass
class Refund(Line):
    pass


class Colour(Enum):
    RED = "red"


class Level(IntEnum):
    LOW = 1


class Due(TypedDict):
    at: date


@dataclass
class Traced:
    trace: UUID = field(init=False)

    def __post_init__(self) -> None:
        self.trace = uuid4()


class Patch(BaseModel, frozen=True):
    name: str | None = None
    active: bool = True
    id: UUID = Field(default_factory=uuid4)


class Batch(BaseModel):
    patches: dict[UUID, list[Patch]] = {}
    unique: frozenset[Patch] = frozenset()
    note: str = ""
    _token: str = PrivateAttr("")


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
        (Overrides, Overrides({1: "a", 2: DAY})),
        (Overrides | None, Overrides(lines=[Line(Decimal(1)), Line(Decimal(2), (ID, {1.5: b""}))])),
        (Line, Line(Decimal(1), Counter("a"))),
        (dict[int, Line], {7: Line(Decimal(1), {DAY})}),
        (Colour, Colour.RED),
        (Due, {"at": DAY}),
        (Traced, Traced()),
        (Any, [Counter("aab"), OrderedDict(b=DAY, a=1), Counter(), deque([1], maxlen=2)]),
        (Any, [defaultdict(kind) for kind in (list, dict, set, int, float, str, None)]),
        (dict[str, Any], {"a": defaultdict(list, {1: [DAY]})}),
        (defaultdict[str, float], defaultdict(int, a=1.5)),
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
        (Any, ([defaultdict(lambda: 1)],), r"value\[0\] is a defaultdict whose factory"),
        (defaultdict[str, int], (defaultdict(lambda: 1),), "is a defaultdict whose factory"),
        (Any, (iter([]),), "Send a list of its items"),
        (Any, (float("nan"),), "is NaN or infinite"),
        (
            Line,
            (Line(Decimal(1), Colour.RED),),
            "value.more is of type Colour, but would arrive as",
        ),
    ],
)
def test_wrong_arguments_are_refused_at_the_call(
    annotation: object, args: tuple[object, ...], message: str
) -> None:
    with pytest.raises(TypeError, match=message) as caught:
        task_of(annotation).delay(*args)
    assert isinstance(caught.value, orrery.UnsendableError)


def test_a_check_that_only_warns_never_drops_the_annotated_class(
    monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    monkeypatch.setattr(task_settings, "argument_checks", "warn")
    task, wrong = task_of(Overrides), Overrides({1: "a"}, count=DAY)  # type: ignore[arg-type]
    assert task.read_payload(task.payload(wrong)) == ((wrong,), {})
    assert "count must be int" in caplog.text
    with pytest.raises(TypeError, match="would arrive as its base class"):
        task_of(list[Line]).payload([Refund(Decimal(1))])
    assert task_of(dict).payload(Line(Decimal(1)))["value"] == {"price": "1", "more": None}


def test_a_damaged_note_of_a_field_is_refused() -> None:
    for fields in (7, [[[], "json"]], [[["other"], "json"]], [[["count"], "date"]]):
        note = {"value": {"type": "fields", "fields": fields}}
        with pytest.raises(ValueError, match="doesn't fit its note"):
            task_of(Overrides).read_payload({"value": {"count": 1}, "$types": note})


def test_a_result_never_fails_its_job(caplog: pytest.LogCaptureFixture) -> None:
    task = task_of(int)
    assert task.read_result(task._write_result("no int")) == "no int"
    stored = task._write_result(object())
    assert [record.levelno for record in caplog.records] == [logging.WARNING]
    with pytest.raises(ValueError, match=r"has completed, but .* result is of type object"):
        task.read_result(stored)


def test_a_result_beyond_the_limits_is_not_sent() -> None:
    task = task_of(Any)
    longest, deepest = "x" * (2 * 1024 * 1024 - 2), parse("[" * 64 + "]" * 64)
    assert [task._write_result(one) for one in (longest, deepest)] == [longest, deepest]
    for result in (longest + "x", "😀" * 530_000, [deepest]):
        stored = task._write_result(result)
        assert len(to_text(stored, "the result")) < 300
        with pytest.raises(ValueError, match=r"has completed, but .* (bytes of JSON|levels deep)"):
            task.read_result(stored)


def test_models_keep_which_fields_were_set() -> None:
    patches = [Patch(name="Anne"), Patch(active=True), Patch()]
    batch = Batch(patches={ID: patches}, unique=frozenset(patches))
    task = task_of(list[Batch])
    (got,) = run(task, task.payload([batch]))
    assert (got, got.model_fields_set) == (batch, {"patches", "unique"})
    changes = [one.model_dump(exclude_unset=True) for one in got.patches[ID]]
    assert changes == [{"name": "Anne"}, {"active": True}, {}]
    assert {one.id: one.model_fields_set for one in got.unique} == {
        one.id: one.model_fields_set for one in patches
    }


def test_a_private_attribute_is_refused_in_an_argument_but_not_in_a_result() -> None:
    task, batch = task_of(list[Batch]), Batch()
    batch._token = "s3cret"
    with pytest.raises(TypeError, match=r"value\[0\]._token is a private attribute"):
        task.payload([batch])
    assert task.read_result(task._write_result([batch])) == [Batch()]


def spied(function: Callable[..., Any]) -> orrery.Task[..., Any]:
    """A task that returns what its decorator gets."""

    @functools.wraps(function)
    def wrapper(*args: Any, **kwargs: Any) -> Any:
        return repr((args, kwargs))

    task: orrery.Task[..., Any] = orrery.task("spied")(wrapper)
    return task


@spied
def ship(
    level: Level, id: UUID = ID, line: Line | None = None, *more: Patch, to: int = 0
) -> Any: ...


@pytest.mark.parametrize(
    ("args", "kwargs"),
    [
        ((), {}),
        ((Level.LOW, ID, Line(Decimal(1))), {"to": 1}),
        ((), {"line": Line(Decimal(1)), "level": Level.LOW, "id": ID}),
        ((Level.LOW,), {"force": DAY}),
        ((1, str(ID), {"price": "1"}), {}),
        ((ID, Line(Decimal(1)), Level.LOW), {}),
        ((ID,), {"level": None}),
        ((Level.LOW, ID, None, Patch(), Patch()), {}),
    ],
)
def test_a_decorator_gets_the_call_as_it_was(args: Any, kwargs: Any) -> None:
    assert run(ship, dict(ship.payload(*args, **kwargs))) == repr((args, kwargs))


def test_a_decorator_gets_a_payload_by_name_as_keywords_if_it_takes_them() -> None:
    @orrery.task
    @functools.wraps(ship.function)
    def renamed(first: Any, second: Any) -> Any:
        return [first, second]

    assert run(ship, {"id": str(ID), "force": 1}) == repr(((), {"id": ID, "force": 1}))
    assert renamed.read_payload({"level": 1, "id": str(ID)}) == ((Level.LOW, ID), {})
    with pytest.raises(TypeError, match="missing a required argument: 'second'"):
        renamed.payload(1)
    with pytest.raises(TypeError, match="is of type Traced"):
        ship.payload(Traced())
    with pytest.raises(ValueError, match="must be a list of the payload's fields"):
        ship.read_payload({"$args": ["level"]})


def test_a_decorator_may_add_an_argument() -> None:
    def add(session: str, line: Line) -> Any:
        return [session, line.price]

    @orrery.task
    @functools.wraps(add)
    def task(*args: Any, **kwargs: Any) -> Any:
        return add("session", *args, **kwargs)

    untyped: Any = task
    with TestNode(True) as node:
        assert untyped.delay(Line(Decimal(1))).result() == ["session", Decimal(1)]
        node.assert_submitted(untyped, Line(Decimal(1)))
    assert run(task, {"line": {"price": "2"}}) == ["session", Decimal(2)]

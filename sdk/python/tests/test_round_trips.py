"""A payload arrives as it was sent, or is refused at the call. with_node/ tries random ones."""

import json
from collections import Counter, OrderedDict, defaultdict, deque
from collections.abc import Hashable, Iterable, Sequence
from dataclasses import dataclass, field
from datetime import UTC, date, datetime, time, timedelta
from decimal import Decimal
from enum import Enum, Flag, IntEnum
from pathlib import Path
from typing import (
    TYPE_CHECKING,
    Annotated,
    Any,
    Generic,
    Literal,
    NamedTuple,
    NewType,
    Optional,
    TypedDict,
    TypeVar,
    get_type_hints,
)
from uuid import UUID, uuid4
from zoneinfo import ZoneInfo

import attrs
import pydantic
import pytest
from pydantic import AliasChoices, AliasPath, BaseModel, Field, SecretStr
from pydantic.alias_generators import to_camel

import orrery
from orrery._protocol.checks import PayloadCheck, hash_of
from orrery._protocol.options import payload_for
from orrery._values.json_text import to_text
from orrery._values.parsing import parse

if TYPE_CHECKING:
    from decimal import Decimal as Hidden

T = TypeVar("T")
ID = UUID(int=7)
DAY = date(2027, 1, 1)
NOON = datetime(2027, 1, 1, 12, tzinfo=UTC)
DIGITS = "1.123456789012345678"
OrderId = NewType("OrderId", UUID)


@dataclass(frozen=True)
class Cancel:
    order: int


@dataclass(frozen=True)
class Hold:
    order: int


@dataclass(frozen=True)
class Refund:
    order: int
    cents: int = 0


@dataclass(frozen=True)
class LateCancel(Cancel):
    days: int


@dataclass
class Box(Generic[T]):
    item: T


@dataclass
class Crate(Box[list[T]]):
    label: T


@dataclass
class Tree:
    at: date
    children: list["Tree"]
    twin: Optional["Tree"] = None


@dataclass
class Stamped:
    id: UUID = field(init=False, default_factory=uuid4)
    note: str = None  # type: ignore[assignment]


@dataclass
class Doubling:
    cents: int

    def __post_init__(self) -> None:
        self.cents *= 2


@dataclass
class Unimported:
    amount: "Hidden"


@attrs.frozen
class Card:
    _expires: date
    pin: str = attrs.field(default="0", validator=attrs.validators.matches_re(r"\d+"))


class Point(NamedTuple):
    at: "date"
    wait: timedelta = timedelta()


class Paid(TypedDict):
    kind: Literal["paid"]
    value: Decimal


class Due(TypedDict):
    kind: Literal["due"]
    value: date


class Level(IntEnum):
    LOW = 1


class Size(Enum):
    A4 = (210, 297)


class Right(Flag):
    READ = 1
    WRITE = 2


class CancelModel(BaseModel):
    order: int


class RefundModel(BaseModel):
    order: int
    cents: int


class Aliases(BaseModel):
    written: int = Field(0, serialization_alias="Written")
    read: int = Field(0, validation_alias="Read")
    both: int = Field(0, alias="Both")
    either: int = Field(0, validation_alias=AliasChoices("a", "b"))
    deep: int = Field(0, validation_alias=AliasPath("path", 1, "to"))


class Account(BaseModel, extra="forbid", alias_generator=to_camel):
    api_keys: list[SecretStr] = []
    balance: Decimal | None = None
    more: dict[str, Aliases | None] = {}
    pin: int = Field(default=0, exclude=True)

    @pydantic.computed_field  # type: ignore[prop-decorator]
    @property
    def key_count(self) -> int:
        return len(self.api_keys)


class Tidy(BaseModel):
    """It changes its own fields on purpose."""

    score: int | float = 0
    email: str = ""
    raw: object = Field(default=None, exclude=True)
    more: dict[str, Any] = {}
    do: Cancel | None = None
    either: list[Cancel | Hold] = []

    @pydantic.field_serializer("score")
    def _round(self, score: float) -> float:
        return round(score, 2)

    @pydantic.field_validator("email")
    @classmethod
    def _lower(cls, email: str) -> str:
        return email.lower()


@dataclass
class Traced:
    order: int
    trace: UUID = field(init=False)

    def __post_init__(self) -> None:
        self.trace = uuid4()


ALIASES = Aliases.model_validate(
    {"written": 1, "Read": 2, "Both": 3, "b": 4, "path": [0, {"to": 5}]}
)
ACCOUNT = Account.model_validate({"apiKeys": ["s3cret"], "balance": DIGITS, "more": {"a": ALIASES}})


def handler_of(annotation: object, result: object = Any) -> orrery.Handler[Any, Any]:
    def function(ctx: orrery.Context, payload: Any) -> Any: ...

    function.__annotations__ = {"payload": annotation, "return": result}
    return orrery.handler(function)


def sent(annotation: object, value: object) -> Any:
    handler = handler_of(annotation)
    return handler.read_payload(parse(to_text(payload_for(handler, value), "the payload")))


def received(annotation: object, text: str) -> Any:
    return handler_of(annotation).read_payload(parse(text))


@pytest.mark.parametrize(
    ("annotation", "value"),
    [
        (Cancel | Refund, Refund(7, 500)),
        (Refund | Cancel, Cancel(7)),
        (list[Cancel] | list[Refund], [Refund(7, 500)]),
        (Box[Cancel] | Box[Refund], Box(Refund(7, 500))),
        (Cancel | LateCancel | None, LateCancel(7, 2)),
        (CancelModel | RefundModel, RefundModel(order=7, cents=500)),
        (Paid | Due, {"kind": "due", "value": "2027-01-01"}),
        (Paid | str, "text"),
        (datetime | date, DAY),
        (Path | str, "text"),
        (Literal[0, False], False),
        (Literal[Size.A4], Size.A4),
        (OrderId, ID),
        (Annotated[list[OrderId], {"unhashable": 1}], [ID]),
        (Point, Point(DAY, timedelta(days=-1, microseconds=1))),
        (Crate[date], Crate([DAY], DAY)),
        (Tree, Tree(DAY, [Tree(DAY, [])], Tree(DAY, []))),
        (list["Cancel"], [Cancel(7)]),
        (Stamped, Stamped()),
        (Card, Card(DAY)),
        (dict[UUID, date], {ID: DAY}),
        (dict[date, int], {DAY: 1}),
        (dict[Level, int], {Level.LOW: 1}),
        (dict[bool | None, float], {True: 1.5, None: 2.5}),
        (tuple[Size, Right], (Size.A4, Right.READ | Right.WRITE)),
        (tuple[bytes, time, Path], (b"\0\xff", time(1, 2, 3, 4), Path("a/b"))),
        (tuple[deque[date], Counter[date]], (deque([DAY]), Counter([DAY]))),
        (OrderedDict[str, date], OrderedDict(a=DAY)),
        (defaultdict[str, list[date]], defaultdict(list, a=[DAY])),
        (Aliases, ALIASES),
        (Box[Account], Box(ACCOUNT)),
    ],
)
def test_a_payload_arrives_as_it_was_sent(annotation: object, value: object) -> None:
    got = sent(annotation, value)
    assert (got, repr(got)) == (value, repr(value))


@pytest.mark.parametrize(
    ("annotation", "value", "message"),
    [
        (Cancel | Hold, Hold(7), "payload is of type Hold, but would arrive as another choice"),
        (Box[Cancel], Box(LateCancel(7, 2)), "payload.item .* as its base class Cancel"),
        (Cancel, Refund(7, 500), "would arrive as Cancel, without cents"),
        (list[str | UUID], [ID], r"payload\[0\] is of type UUID, but would arrive as .*\(str\)"),
        (Decimal | str, "012", "is of type str, but would arrive as another choice"),
        (Cancel, {"order": "s3cret"}, "payload.order must be int, not str"),
        (Cancel, None, "payload must be dict, not None"),
        (dict[int | str, int], {1: 1, "1": 2}, "two keys with the same text"),
        (Any, [{1: 1, "1": 2}], r"\[0\] has two keys with the same text"),
        (dict[int | str, int], {1: 1}, "payload's key is of type int"),
        (dict[str, Any], {"a": b"s3cret"}, "payload.a is of type bytes"),
        (Any, {"a": timedelta()}, "a is of type timedelta"),
        (str, b"s3cret", "would arrive as str"),
        (Box[bytes], {"item": "text"}, "payload.item is of type str, but would arrive as bytes"),
        (Box[list[Cancel]], {"item": [Refund(7)]}, r"payload.item\[0\] is of type Refund"),
        (Hashable, Cancel(7), "would arrive as dict"),
        (Doubling, Doubling(1), "payload.cents would arrive with another value"),
        (Unimported, Unimported(Decimal(1)), "payload.amount has an annotation that can't be"),
        (Tidy, Tidy(do=LateCancel(7, 2)), "payload.do .* as its base class"),
        (Tidy, Tidy(either=[Hold(7)]), r"payload.either\[0\] is of type Hold"),
        (Box[time], Box(time(1, tzinfo=ZoneInfo("Europe/Berlin"))), "payload.item would arrive"),
        (Box[Paid], Box({"value": b"s3cret"}), "payload.item.value is of type bytes"),
        (dict[str, int] | Cancel, Cancel(7), "would arrive as another choice"),
        (Account, {"apiKeys": "s3cret"}, "payload.apiKeys is not valid"),
        (Card, {"_expires": DAY, "pin": "s3cret"}, "payload is not a valid Card"),
        (time, time(1, tzinfo=ZoneInfo("Europe/Berlin")), "would arrive with another value"),
    ],
)
def test_what_would_change_is_refused(annotation: object, value: object, message: str) -> None:
    with pytest.raises(orrery.UnsendableError, match=message) as caught:
        sent(annotation, value)
    assert "s3cret" not in str(caught.value)
    assert caught.value.__cause__ is None


@pytest.mark.parametrize(
    ("annotation", "value", "expected"),
    [
        (Cancel, {"order": 7, "unknown": 1}, Cancel(7)),
        (Cancel, CancelModel(order=7), Cancel(7)),
        (Doubling, {"cents": 1}, Doubling(1)),
        (Box[UUID], Box(str(ID)), Box(ID)),
        (str, ID, str(ID)),
        (tuple[date, timedelta], Point(DAY), (DAY, timedelta())),
        (int | Level, Level.LOW, 1),
        (Sequence[int], (1, 2), [1, 2]),
        (Iterable[str], "text", "text"),
        (dict[str, int], {1: 1}, {"1": 1}),
        (
            dict[str, Any],
            {"at": NOON, "do": Cancel(7)},
            {"at": NOON.isoformat(), "do": {"order": 7}},
        ),
        (Any, {ID: DAY}, {str(ID): "2027-01-01"}),
        ("Hidden", Cancel(7), {"order": 7}),
        (Paid, {"value": [1], "unknown": 1}, {"value": [1], "unknown": 1}),
        (Box[None] | None, None, None),
        (Due, {"kind": "due", "value": DAY}, {"kind": "due", "value": "2027-01-01"}),
        (Box[list[Due]], Box([{"value": DAY}]), Box([{"value": "2027-01-01"}])),
        (UUID | str, str(ID), ID),
        (Decimal | float, 1.5, Decimal("1.5")),
        (Account, Account.model_validate({"pin": 1}), Account()),
        (list[Tidy], [Tidy(score=1.234, raw=object())], [Tidy(score=1.23)]),
        (Tidy | None, Tidy().model_copy(update={"email": "A@b"}), Tidy(email="a@b")),
        (Tidy, Tidy(more={"file": Path("a")}), Tidy(more={"file": "a"})),
    ],
)
def test_an_annotation_may_ask_for_another_type(
    annotation: object, value: object, expected: object
) -> None:
    assert sent(annotation, value) == expected


def test_a_time_keeps_its_offset_in_a_repeated_hour() -> None:
    twice = datetime(2027, 10, 31, 2, 30, tzinfo=ZoneInfo("Europe/Berlin"), fold=1)
    assert sent(datetime, twice).isoformat() == "2027-10-31T02:30:00+01:00"


@pytest.mark.parametrize(
    ("annotation", "text", "expected"),
    [
        (Box[Decimal], f'{{"item":{DIGITS}}}', Box(Decimal(DIGITS))),
        (Decimal | None, "12.50", Decimal("12.50")),
        (
            Account,
            '{"balance":12345678901234567.89}',
            Account(balance=Decimal("12345678901234567.89")),
        ),
        (datetime, '"2027-01-01T12:00:00.12345+00:00"', NOON.replace(microsecond=123450)),
        (datetime, '"2027-01-01T12:00:00.123456789Z"', NOON.replace(microsecond=123456)),
        (datetime | str, '"2027-01-01 12:00:00.5+00"', NOON.replace(microsecond=500000)),
        (time, '"12:00:00.5"', time(12, 0, 0, 500000)),
        (timedelta, '"-1 days +02:00:00.5"', timedelta(days=-1, hours=2, seconds=0.5)),
        (timedelta, '"PT1H30M"', timedelta(minutes=90)),
        (bytes, r'"\\x6869"', b"hi"),
        (Cancel | dict[str, Any], '{"order":7,"unknown":1}', Cancel(7)),
        (Aliases, '{"written":1,"Read":2,"Both":3,"b":4,"path":[0,{"to":5}]}', ALIASES),
    ],
)
def test_what_others_wrote_is_read(annotation: object, text: str, expected: object) -> None:
    assert repr(received(annotation, text)) == repr(expected)


def test_a_payload_without_a_type_has_floats_that_from_json_reads_in_full() -> None:
    short, long = received(Any, f"[12.50,{DIGITS}]")
    assert (type(short), short, long) == (float, 12.5, float(DIGITS))
    assert str(orrery.from_json(Decimal, long)) == DIGITS


def test_an_omitted_payload_has_the_defaults() -> None:
    @dataclass
    class Options:
        force: bool = False

    @orrery.handler
    def with_default(ctx: orrery.Context, days: int = 30) -> None: ...

    assert sent(Options, None) == Options()
    assert sent(Aliases, None) == Aliases.model_validate({})
    assert with_default.read_payload(payload_for(with_default, None)) == 30


def test_a_class_may_give_itself_a_new_id() -> None:
    assert sent(Box[Traced], Box(Traced(7))).item.order == 7


@pytest.mark.parametrize(
    ("annotation", "result", "warnings"),
    [
        (Cancel | Hold, Hold(7), 1),
        (Cancel, LateCancel(7, 2), 1),
        (Doubling, Doubling(1), 1),
        (Tidy, Tidy(score=1.234, raw="text"), 0),
        (Traced, Traced(7), 0),
        (UUID | str, str(ID), 0),
    ],
)
def test_an_annotation_never_fails_a_result(
    annotation: object, result: object, warnings: int, caplog: pytest.LogCaptureFixture
) -> None:
    handler = handler_of(Any, annotation)
    for _ in range(2):
        assert to_text(handler._write_result(result), "") == to_text(result, "")
    assert len(caplog.records) == warnings


def test_a_result_is_read_by_its_annotation() -> None:
    data = {"kind": "due", "value": "2027-01-01"}
    assert handler_of(Any, Due).read_result(data) == data
    assert orrery.from_json(Due, data)["value"] == DAY
    handler = handler_of(Any, Cancel | Hold)
    assert handler._write_result("done") == "done"
    with pytest.raises(ValueError, match="result must be dict, not str"):
        handler.read_result("done")


def test_a_replay_knows_the_payloads_of_version_0_3() -> None:
    payload = {"account": ACCOUNT, "do": Refund(7), "at": NOON, Level.LOW: (ID, Size.A4)}
    old = {
        "account": ACCOUNT.model_dump(mode="json", by_alias=True),
        "do": {"order": 7, "cents": 0},
        "at": "2027-01-01T12:00:00+00:00",
        "1": [str(ID), [210, 297]],
    }
    old_text = json.dumps(old, separators=(",", ":"))
    text = to_text(payload, "the payload")
    assert text == old_text.replace("**********", "s3cret")
    assert PayloadCheck(payload, text).accepts(hash_of(old_text))
    assert not PayloadCheck(payload, text).accepts(hash_of(old_text.replace("7", "8")))


type Nest[X] = X | list[Nest[X]]


def test_type_statements_and_parameters() -> None:
    @dataclass
    class Pair[X]:
        both: "tuple[X, X]"
        first: X

    value = [[Pair((DAY, DAY), DAY)]]
    assert sent(Nest[Pair[date]], value) == value


def test_a_task_has_the_annotations_of_its_function() -> None:
    @orrery.task
    def plain(day: date) -> str:
        return day.isoformat()

    @orrery.task
    async def quoted(day: "date") -> None: ...

    assert plain.__annotations__ == get_type_hints(plain) == {"day": date, "return": str}
    assert get_type_hints(quoted) == {"day": date, "return": type(None)}


def test_a_static_method_with_a_name_that_only_type_checkers_import_can_be_a_task() -> None:
    class Billing:
        @staticmethod
        @orrery.task
        def charge(day: date, amount: Hidden) -> None: ...

    task = Billing.charge
    assert task.read_payload(task.payload(DAY, Decimal(1))) == ((DAY, Decimal(1)), {})


def test_unquoted_names_that_only_type_checkers_import() -> None:
    @dataclass
    class Line:
        day: date
        amount: Hidden | None

    @orrery.handler
    def unknown(ctx: orrery.Context, amount: Hidden) -> Hidden: ...  # type: ignore[empty-body]

    @orrery.task
    def known(line: Line, amount: Hidden, later: Later) -> None: ...

    @dataclass
    class Later:
        day: date

    arguments = (Line(DAY, None), Decimal(1), Later(DAY))
    assert unknown.read_payload({"a": 1}) == {"a": 1}
    assert known.read_payload(known.payload(*arguments)) == (arguments, {})

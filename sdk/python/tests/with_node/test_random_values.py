"""Random values cross a real node, and arrive as they were sent or are refused at the call.

The judge is `picture`, which shares no code with the library.
"""

import collections
import contextlib
import dataclasses
import enum
import functools
import itertools
import json
import operator
import random
import uuid
from collections.abc import Callable, Iterator
from datetime import UTC, date, datetime, time, timedelta, timezone
from decimal import Decimal
from pathlib import Path
from typing import Any, Generic, NamedTuple, TypedDict, TypeVar

import pydantic
import pytest
from rig import HANGS_AFTER_SECONDS, result_of

import orrery
from orrery._values.json_text import to_text

T = TypeVar("T")
SEED = 1
CASES = 150


class Kind(NamedTuple):
    """An annotation, and how to make its values."""

    annotation: Any
    make: Callable[[], Any]
    may_refuse: bool = False
    """It has a union, two of whose choices may have the same JSON, or a `TypedDict`."""


class Colour(enum.Enum):
    RED = "red"
    ONE = 1


@dataclasses.dataclass
class Box(Generic[T]):
    item: T


def picture(value: Any) -> object:
    """Equal only for values that no program could tell apart, except by the order of a set."""
    if dataclasses.is_dataclass(value) or isinstance(value, pydantic.BaseModel):
        fields = [(name, picture(item)) for name, item in vars(value).items()]
        return type(value), fields, sorted(getattr(value, "model_fields_set", ()))
    if isinstance(value, set | frozenset):
        return isinstance(value, set), sorted(repr(picture(item)) for item in value)
    if isinstance(value, dict):
        entries = [(picture(key), picture(item)) for key, item in value.items()]
        return type(value), entries, getattr(value, "default_factory", None)
    if isinstance(value, list | tuple):
        return type(value), [picture(item) for item in value]
    if isinstance(value, pydantic.SecretStr):
        return type(value), value.get_secret_value()
    return type(value), value.isoformat() if isinstance(value, datetime) else repr(value)


def is_for_handler(sent: Any, got: Any, is_loose: bool) -> bool:
    """A model arrives with all fields set. If `is_loose`, parts may be exchanged for their JSON."""
    if picture(sent) == picture(got):
        return True
    if type(sent) is type(got) and (
        dataclasses.is_dataclass(sent) or isinstance(sent, pydantic.BaseModel)
    ):
        sent, got = vars(sent), vars(got)
    if is_loose and any(picture(parsed(a)) == picture(b) for a, b in [(sent, got), (got, sent)]):
        return True
    if type(sent) is not type(got) or not isinstance(sent, dict | list | tuple):
        return is_loose and type(sent) in (int, float) and Decimal(repr(sent)) == got
    pairs = zip(
        *(one.items() if isinstance(one, dict) else one for one in (sent, got)), strict=False
    )
    return len(sent) == len(got) and all(is_for_handler(a, b, is_loose) for a, b in pairs)


def parsed(value: object) -> object:
    """As a receiver without a type gets it."""
    with contextlib.suppress(orrery.UnsendableError):
        return json.loads(to_text(value, "the value"))
    return value


class Kinds:
    def __init__(self, seed: int) -> None:
        self._random = pick = random.Random(seed)
        zones = [None, UTC, timezone(timedelta(hours=-3, minutes=-30))]
        texts = ["", "1", "null", "red", 'é😀"\\\n', "2027-01-01", str(uuid.UUID(int=1)), "$types"]

        def moment() -> datetime:
            since = timedelta(microseconds=pick.getrandbits(52))
            return (datetime(1950, 1, 1) + since).replace(tzinfo=pick.choice(zones))

        self._scalars = [
            Kind(str, lambda: pick.choice(texts)),
            Kind(int, lambda: pick.choice([0, 1, -pick.getrandbits(80)])),
            Kind(bool, lambda: pick.random() < 0.5),
            Kind(float, lambda: pick.choice([1.0, 1e300, pick.random() * 1e-7])),
            Kind(Decimal, lambda: Decimal(f"{pick.getrandbits(90)}0e-{pick.randrange(30)}")),
            Kind(uuid.UUID, lambda: uuid.UUID(int=pick.getrandbits(128))),
            Kind(datetime, moment),
            Kind(date, lambda: moment().date()),
            Kind(time, lambda: moment().time()),
            Kind(timedelta, lambda: timedelta(microseconds=pick.getrandbits(50) - 2**49)),
            Kind(bytes, lambda: pick.randbytes(pick.randrange(5))),
            Kind(Path, lambda: Path("/tmp/é")),
        ]

    def any(self, depth: int, has_classes: bool = True) -> Kind:
        pick = self._random
        if depth == 0:
            colour = Kind(Colour, lambda: pick.choice(list(Colour)))
            return pick.choice(self._scalars + [colour] * has_classes)
        one, other = self.any(depth - 1, has_classes), self.any(pick.randrange(depth), has_classes)
        key = pick.choice(self._scalars)
        a, b, k = one.annotation, other.annotation, key.annotation

        def some(kind: Kind) -> list[Any]:
            return [kind.make() for _ in range(pick.randrange(3))]

        kinds = [
            Kind(list[a], lambda: some(one)),  # type: ignore[valid-type]
            Kind(tuple[a, b], lambda: (one.make(), other.make())),  # type: ignore[valid-type]
            Kind(set[k], lambda: set(some(key))),  # type: ignore[valid-type]
            Kind(dict[k, a], lambda: {name: one.make() for name in some(key)}),  # type: ignore[valid-type]
            Kind(a | None, lambda: pick.choice([None, one.make()])),
            Kind(
                collections.OrderedDict[k, a],  # type: ignore[valid-type]
                lambda: collections.OrderedDict((name, one.make()) for name in some(key)),
            ),
            Kind(collections.Counter[k], lambda: collections.Counter(some(key))),  # type: ignore[valid-type]
            Kind(
                collections.defaultdict[k, list[a]],  # type: ignore[valid-type]
                lambda: collections.defaultdict(list, {name: some(one) for name in some(key)}),
            ),
            self._union(one, other),
        ]
        if has_classes:
            kinds += [
                Kind(Box[a], lambda: Box(one.make())),  # type: ignore[valid-type]
                self._record({"a": one, "b": other}),
                self._union(self._record({"a": one}), self._record({"a": one, "b": other})),
                self._union(self._record({"a": one}), self._record({"a": other})),
                self._model(),
            ]
        kind = pick.choice(kinds)
        return kind._replace(may_refuse=kind.may_refuse or one.may_refuse or other.may_refuse)

    def _union(self, *choices: Kind) -> Kind:
        annotation = functools.reduce(operator.or_, [choice.annotation for choice in choices])
        return Kind(annotation, lambda: self._random.choice(choices).make(), may_refuse=True)

    def _record(self, fields: dict[str, Kind]) -> Kind:
        types = {name: kind.annotation for name, kind in fields.items()}
        makers: list[Any] = [dataclasses.make_dataclass, NamedTuple, TypedDict]
        maker = self._random.choice(makers)
        record = maker("Record", types if maker is TypedDict else list(types.items()))
        return Kind(
            record,
            lambda: record(**{name: kind.make() for name, kind in fields.items()}),
            may_refuse=maker is TypedDict,
        )

    def _model(self) -> Kind:
        kind = self._random.choice([one for one in self._scalars if one.annotation is not bytes])
        numbers = itertools.count()
        model = pydantic.create_model(
            "Model",
            a=(kind.annotation, pydantic.Field(serialization_alias="A")),
            secret=(pydantic.SecretStr, ...),
            unset=(uuid.UUID, pydantic.Field(default_factory=lambda: uuid.UUID(int=next(numbers)))),
        )
        return Kind(model, lambda: model(a=kind.make(), secret="s3cret"))


def shifted(echo: Callable[[Any], Any]) -> Callable[[Any], Any]:
    """With a decorator that adds a first argument, whose annotation would read any text."""

    def function(first: Any = None, payload: Any = None) -> Any:
        return echo(payload)

    function.__annotations__ = {"first": Path, **echo.__annotations__}
    return functools.wraps(function)(lambda *args: function(None, *args))


class Case:
    """One value, with a handler and a task that return what they get."""

    def __init__(self, number: int, kind: Kind, annotation: object) -> None:
        self.kind, self.value = kind, kind.make()
        self.arrived: list[object] = []

        def echo(payload: Any) -> Any:
            self.arrived.append(payload)
            return payload

        def handle(ctx: orrery.Context, payload: Any) -> Any:
            return echo(payload)

        echo.__annotations__ = {"payload": annotation, "return": annotation}
        handle.__annotations__ = {"payload": kind.annotation, "return": kind.annotation}
        self.handler = orrery.handler(f"random-handler-{number}")(handle)
        self.task = orrery.task(f"random-task-{number}")(shifted(echo) if number % 5 == 0 else echo)

    def assert_same(self, *values: object, as_task: bool = False) -> None:
        for value in values:
            is_same = picture(value) == picture(self.value)
            is_near = not as_task and is_for_handler(self.value, value, self.kind.may_refuse)
            assert is_same or is_near, f"{value} as {self.kind.annotation}"


@pytest.fixture(scope="module")
def cases() -> list[Case]:
    """Every third has only built-in types, and a task without annotations."""
    kinds = Kinds(SEED)
    made = [kinds.any(at % 4, has_classes=at % 3 > 0) for at in range(CASES)]
    return [Case(at, kind, kind.annotation if at % 3 else Any) for at, kind in enumerate(made)]


@pytest.fixture(scope="module")
def client(cases: list[Case]) -> Iterator[orrery.Client]:
    @orrery.handler("random-workflow")
    def workflow(ctx: orrery.Context, number: int) -> None:
        """Its wait makes it read the step and the child again from the store."""
        case = cases[number]
        typed: Any = Box[case.kind.annotation]  # type: ignore[name-defined]
        step = ctx.step("make", lambda: Box(case.value))
        child = ctx.call(case.handler, case.value)
        signal = ctx.wait_for("value")
        case.assert_same(child, *(orrery.from_json(typed, one).item for one in (step, signal)))

    handlers = [workflow, *(one for case in cases for one in (case.handler, case.task))]
    with orrery.Client() as client, orrery.Worker(handlers):
        yield client


@pytest.mark.parametrize("as_task", [False, True], ids=["payloads", "arguments"])
def test_values_and_results(client: orrery.Client, cases: list[Case], as_task: bool) -> None:
    jobs = {}
    for case in cases:
        case.arrived.clear()
        may_refuse = case.kind.may_refuse and not (as_task and cases.index(case) % 3 == 0)
        with contextlib.suppress(*[orrery.UnsendableError] * may_refuse):
            if as_task:
                jobs[case] = client.submit(case.task, case.task.payload(case.value))
            else:
                jobs[case] = client.submit(case.handler, case.value)
    assert len(jobs) > CASES * 0.8
    for case, job in jobs.items():
        result = result_of(job)
        (arrived,) = case.arrived
        case.assert_same(arrived, result, as_task=as_task)


def test_steps_children_and_signals(client: orrery.Client, cases: list[Case]) -> None:
    numbers = [at for at, case in enumerate(cases[: CASES // 2]) if not case.kind.may_refuse]
    jobs = [client.submit("random-workflow", at, retry={"attempts": 1}) for at in numbers]
    for at, job in zip(numbers, jobs, strict=True):
        job.signal("value", Box(cases[at].value))
    assert [job.wait(HANGS_AFTER_SECONDS).error for job in jobs] == [None] * len(jobs)

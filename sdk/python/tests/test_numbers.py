"""Long integers, NaN and the infinities come back from steps and JavaScript with their values."""

import math
from dataclasses import dataclass
from typing import Any

import pytest

import orrery
from orrery._handler.replay.error_copies import step_error_report
from orrery._values.json_text import to_text
from orrery._values.parsing import parse
from orrery.testing import TestNode

ID = 1970670598291982290
NOT_FINITE = {"mean": math.nan, "limits": [math.inf, -math.inf], "alike": [{"NaN": 0.0}, 'a" NaN']}
AS_JSON = '{"mean":{"NaN":0e0},"limits":[1e999,-1e999],"alike":[{"NaN":0.0},"a\\" NaN"]}'


def run(function: Any) -> tuple[orrery.Job, list[Any]]:
    """The ended job, and the payloads of its jobs `undo`."""
    undone: list[Any] = []
    with TestNode(eager=True, raise_failures=False) as node:
        node.stand_in("undo", undone.append)
        return node.client.submit(orrery.handler("test")(function), None).get(), undone


def test_nan_and_the_infinities_have_the_same_json_as_in_javascript() -> None:
    assert to_text(NOT_FINITE, "it", keeps_non_finite=True) == AS_JSON
    assert repr(parse(AS_JSON)) == repr(NOT_FINITE)
    assert type(parse("1e999")) is float
    assert parse(to_text(AS_JSON, "it")) == AS_JSON


def test_a_step_gives_them_back_on_its_first_run_in_a_replay_and_to_its_undo() -> None:
    seen: list[Any] = []

    @dataclass
    class Stats:
        mean: float

    def handle(ctx: orrery.Context, _: None) -> None:
        seen.append(ctx.step("plain", lambda: NOT_FINITE, undo="undo"))
        undo: Any = {"name": "undo", "payload": lambda stats: NOT_FINITE | stats}
        ctx.step("class", lambda: Stats(math.nan), undo=undo)
        ctx.sleep("1h")
        raise orrery.JobError("stop", retryable=False)

    job, undone = run(handle)
    assert job.error is not None
    assert job.error["message"] == "stop"
    assert repr(seen + undone) == repr([NOT_FINITE] * 4)


@pytest.mark.parametrize("number", [math.nan, math.inf])
def test_they_are_refused_elsewhere(number: float) -> None:
    def handle(ctx: orrery.Context, _: None) -> float:
        kept = ctx.step("measure", lambda: number)
        with pytest.raises(orrery.UnsendableError, match="is NaN or infinite"):
            ctx.checkpoint([kept])
        return kept

    job, _ = run(handle)
    assert job.error is not None
    assert "the result can't be written" in job.error["message"]


def test_pydantic_turns_none_of_them_into_none() -> None:
    pydantic = pytest.importorskip("pydantic")
    model = pydantic.create_model("Stats", mean=float, more=dict[str, Any], note=str | None)
    stats = model(mean=1.5, more={"limits": [math.inf, None]}, note=None)
    kept = parse(to_text(stats, "it", keeps_non_finite=True))
    assert kept == {"mean": 1.5, "more": {"limits": [math.inf, None]}, "note": None}
    for unfit in stats, model(mean=math.nan, more={}, note=None):
        with pytest.raises(orrery.UnsendableError, match="is NaN or infinite"):
            to_text(unfit, "it")


def test_a_long_integer_of_a_steps_error_is_stored_as_text_and_replayed_as_an_int() -> None:
    seen: list[Any] = []

    class Declined(Exception):
        order_id: int

    def charge() -> None:
        error = Declined("declined")
        error.order_id = ID
        assert step_error_report(error)["details"]["order_id"] == str(ID)
        raise error

    def handle(ctx: orrery.Context, _: None) -> None:
        try:
            ctx.step("charge", charge)
        except Declined as error:
            seen.append(error.order_id)
        ctx.sleep("1h")

    job, _ = run(handle)
    assert (job.state, seen) == ("completed", [ID, ID])

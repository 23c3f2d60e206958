"""The keywords that both a step and its function could take."""

import functools
from typing import Any

import pytest

import orrery
from orrery.testing import TestNode


def test_a_key_in_doubt_stops_the_job_before_its_step_runs() -> None:
    paid: list[str] = []

    @orrery.handler
    def payout(ctx: orrery.Context, _: None) -> None:
        def pay(customer: str, **extra: object) -> None:
            paid.append(customer)

        for customer in "ab":
            ctx.step("pay", pay, customer, key=customer)

    with TestNode() as node, pytest.raises(orrery.OrreryError, match=r"`key`.*StepWith"):
        node.client.submit(payout, None).result()
    assert paid == []


def without_wraps(function: Any) -> Any:
    return lambda *args, **kwargs: function(*args, **kwargs)


@pytest.mark.parametrize(
    "produce", [dict, lambda **fields: fields, without_wraps(lambda key: {"key": key})]
)
def test_step_with_gives_the_function_its_key(produce: Any) -> None:
    @orrery.handler
    def order(ctx: orrery.Context, _: None) -> Any:
        names = (orrery.StepWith("publish"), orrery.StepWith("again", key="order-7"))
        return [ctx.step(name, produce, key="order-7") for name in names]

    with TestNode() as node:
        assert node.client.submit(order, None).result() == [{"key": "order-7"}] * 2


def test_a_stored_step_is_replayed_although_its_keyword_is_in_doubt() -> None:
    @orrery.handler
    def fetch(ctx: orrery.Context, _: None) -> Any:
        name = orrery.StepWith("get") if ctx.attempt == 1 else "get"
        result = ctx.step(name, takes_any, timeout="5s")
        if ctx.attempt == 1:
            raise ConnectionError
        return result

    with TestNode() as node:
        assert node.client.submit(fetch, None).result() == ["timeout"]


def test_a_key_that_is_spelled_as_the_steps_is_never_in_doubt(
    caplog: pytest.LogCaptureFixture,
) -> None:
    @orrery.handler
    def payout(ctx: orrery.Context, _: None) -> Any:
        return [ctx.step(orrery.StepWith("pay", key=one), takes_any) for one in "ab"]

    with TestNode() as node:
        job = node.client.submit(payout, None)
        assert (job.result(), job.logs(), caplog.text) == ([[], []], [], "")


def takes_any(**keywords: object) -> list[str]:
    return sorted(keywords)


def names_both(key: object = None, timeout: object = None, **_: object) -> list[str]:
    return sorted(name for name, value in {"key": key, "timeout": timeout}.items() if value)


def names_retry(retry: object) -> list[str]:
    return ["retry"]


@functools.wraps(takes_any)
def decorated(*args: object, **keywords: object) -> list[str]:
    return takes_any(**keywords)


@pytest.mark.parametrize(
    ("name", "function", "keywords", "fits_step"),
    [
        ("get", takes_any, {"timeout": "5s"}, True),
        ("get", decorated, {"key": 7}, True),
        ("get", functools.partial(takes_any), {"key": "a"}, True),
        ("get", takes_any, {"timeout": 5}, False),
        ("get", takes_any, {"timeout": None, "key": len}, False),
        ("get", names_both, {"timeout": "5s", "key": "a"}, True),
        ("get", names_both, {"timeout": 5}, False),
        ("get", names_retry, {"retry": {"attempts": 3}}, True),
        ("get", names_retry, {"retry": True}, False),
        (orrery.StepWith("get"), takes_any, {"timeout": "5s", "key": "a"}, False),
    ],
)
def test_only_a_keyword_that_the_step_could_take_is_in_doubt(
    name: Any,
    function: Any,
    keywords: dict[str, Any],
    fits_step: bool,
) -> None:
    @orrery.handler
    async def fetch(ctx: orrery.AsyncContext, _: None) -> Any:
        return await ctx.step(name, function, **keywords)

    with TestNode() as node:
        job = node.client.submit(fetch, None)
        if fits_step:
            with pytest.raises(orrery.OrreryError, match="could both take"):
                job.result()
        else:
            assert job.result() == sorted(keywords)

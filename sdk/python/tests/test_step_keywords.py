"""A function with `**kwargs`, and the keywords that are also options of its step."""

import functools
from typing import Any

import pytest

import orrery
from orrery.testing import TestNode


def test_a_lost_key_is_announced_and_holds_the_job(caplog: pytest.LogCaptureFixture) -> None:
    paid: list[str] = []

    @orrery.handler
    def payout(ctx: orrery.Context, _: None) -> None:
        def pay(customer: str, **extra: object) -> None:
            paid.append(customer)

        for customer in "ab":
            ctx.step("pay", pay, customer, key=customer)

    with TestNode() as node:
        for _ in range(2):
            with pytest.raises(orrery.OrreryError, match=r"second time without a key.*StepWith"):
                node.client.submit(payout, None).result()
    assert paid == ["a", "a"]
    assert caplog.text.count('the step "pay" has no key') == 1


def without_wraps(function: Any) -> Any:
    return lambda *args, **kwargs: function(*args, **kwargs)


@pytest.mark.parametrize(
    "produce", [dict, lambda **fields: fields, without_wraps(lambda key: {"key": key})]
)
def test_a_function_gets_its_key_and_the_log_says_so(
    caplog: pytest.LogCaptureFixture, produce: Any
) -> None:
    def publish(name: Any) -> tuple[Any, list[str]]:
        @orrery.handler(retry={"attempts": 1})
        def order(ctx: orrery.Context, _: None) -> Any:
            try:
                return ctx.step(name, produce, key="order-7")
            except TypeError:
                return {}

        caplog.clear()
        with TestNode() as node:
            job = node.client.submit(order, None)
            return job.result(), job.logs()

    assert publish("publish") == ({"key": "order-7"}, [])
    assert caplog.text.count("orrery.StepWith(name, key=…)") == 1
    for name in (orrery.StepWith("publish"), orrery.StepWith("publish", key="order-7")):
        assert publish(name) == ({"key": "order-7"}, [])
        assert "StepWith" not in caplog.text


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
        ("get", names_both, {"timeout": "5s", "key": "a"}, False),
        (orrery.StepWith("get"), takes_any, {"timeout": "5s", "key": "a"}, False),
    ],
)
def test_only_a_keyword_that_the_step_could_take_is_in_doubt(
    caplog: pytest.LogCaptureFixture,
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
        assert (job.result(), job.logs()) == (sorted(keywords), [])
    assert ("StepWith" in caplog.text) == fits_step

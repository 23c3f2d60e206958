"""A function with `**kwargs`, and the keywords that are also options of its step."""

import functools
import time
from typing import Any

import pytest

import orrery
from orrery.testing import TestNode

ALL_DEFAULTS = [None, "0.8", "0.9", "0.10"]
TAKEN = 'the function of the step "{}" doesn\'t get `{}`'


def pay_in_changing_order(**options: Any) -> tuple[list[str], list[str]]:
    """Returns who was paid, and the log of the last of two jobs. `c` fails once in each."""
    paid: list[str] = []

    @orrery.handler(retry={"attempts": 2})
    def payout(ctx: orrery.Context, _: None) -> None:
        def pay(customer: str, **extra: object) -> None:
            if (customer, ctx.attempt) == ("c", 1):
                raise ConnectionError
            paid.append(customer)

        for customer in "abc" if ctx.attempt == 1 else "cba":
            ctx.step("pay", pay, customer, key=customer)

    with TestNode(**options) as node:
        for _ in range(2):
            paid.clear()
            (job := node.client.submit(payout, None)).result()
        return paid, job.logs()


def test_a_lost_key_is_announced(caplog: pytest.LogCaptureFixture) -> None:
    paid, log = pay_in_changing_order()
    assert paid == ["a", "b", "a"]
    assert 'the step "pay" is used again without a key' in log[0]
    assert "orrery.StepWith" in log[0]
    assert caplog.text.count('the step "pay" has no key') == 1
    assert "reserve_step_keywords" not in caplog.text


@pytest.mark.parametrize("options", [{"reserve_step_keywords": True}, {"defaults": "0.9"}])
def test_the_option_keeps_the_key_with_the_step(
    options: dict[str, Any], caplog: pytest.LogCaptureFixture
) -> None:
    paid, log = pay_in_changing_order(**options)
    assert paid == ["a", "b", "c"]
    assert [TAKEN.format("pay", "key") in line for line in log] == [True, True]
    assert caplog.text.count("StepWith") == 1


@pytest.mark.parametrize("defaults", ["0.8", "0.10"])
def test_a_strict_handler_is_refused_where_a_lost_key_matters(defaults: str) -> None:
    with pytest.raises(orrery.OrreryError, match=r"second time without a key.*StepWith"):
        pay_in_changing_order(defaults=defaults)


def without_wraps(function: Any) -> Any:
    return lambda *args, **kwargs: function(*args, **kwargs)


@pytest.mark.parametrize("defaults", ALL_DEFAULTS)
@pytest.mark.parametrize(
    "produce", [dict, lambda **fields: fields, without_wraps(lambda key: {"key": key})]
)
def test_a_function_gets_its_key_or_the_logs_say_that_it_does_not(
    caplog: pytest.LogCaptureFixture, defaults: str | None, produce: Any
) -> None:
    def publish(name: Any) -> tuple[Any, list[str]]:
        @orrery.handler(retry={"attempts": 1})
        def order(ctx: orrery.Context, _: None) -> Any:
            try:
                return ctx.step(name, produce, key="order-7")
            except TypeError:
                return {}

        caplog.clear()
        with TestNode(defaults=defaults) as node:
            job = node.client.submit(order, None)
            return job.result(), job.logs()

    sent, log = publish("publish")
    is_taken = defaults == "0.9"
    assert sent == ({} if is_taken else {"key": "order-7"})
    assert [TAKEN.format("publish", "key") in line for line in log] == [True] * is_taken
    assert caplog.text.count("orrery.StepWith(name, key=…)") == 1
    for name in (orrery.StepWith("publish"), orrery.StepWith("publish", key="order-7")):
        assert publish(name) == ({"key": "order-7"}, [])
        assert "StepWith" not in caplog.text


@pytest.mark.parametrize("defaults", ALL_DEFAULTS)
def test_a_key_that_is_spelled_as_the_steps_is_never_in_doubt(
    caplog: pytest.LogCaptureFixture, defaults: str | None
) -> None:
    @orrery.handler
    def payout(ctx: orrery.Context, _: None) -> Any:
        return [ctx.step(orrery.StepWith("pay", key=one), takes_any) for one in "ab"]

    with TestNode(defaults=defaults) as node:
        job = node.client.submit(payout, None)
        assert (job.result(), job.logs(), caplog.text) == ([[], []], [], "")


def takes_any(**keywords: object) -> list[str]:
    return sorted(keywords)


def names_both(key: object = None, timeout: object = None, **_: object) -> list[str]:
    return sorted(name for name, value in {"key": key, "timeout": timeout}.items() if value)


@functools.wraps(takes_any)
def decorated(*args: object, **keywords: object) -> list[str]:
    return takes_any(**keywords)


@pytest.mark.parametrize("is_reserved", [False, True])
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
    is_reserved: bool,
) -> None:
    @orrery.handler
    async def fetch(ctx: orrery.AsyncContext, _: None) -> Any:
        return await ctx.step(name, function, **keywords)

    with TestNode(reserve_step_keywords=is_reserved) as node:
        job = node.client.submit(fetch, None)
        assert job.result() == ([] if fits_step and is_reserved else sorted(keywords))
        assert len(job.logs()) == (fits_step and is_reserved)
    assert ("StepWith" in caplog.text) == fits_step


def test_a_function_without_a_signature_gets_no_key_or_timeout_of_its_step() -> None:
    @orrery.handler
    def dates(ctx: orrery.Context, _: None) -> Any:
        for turn in range(2):
            ctx.step("date", time.ctime, 0, key=turn)
        ctx.step("last", time.ctime, 0, timeout="1m")
        longest: Any = max  # No step has a function as its key, so this one is an argument.
        return ctx.step("longest", longest, ["b", "aa"], key=len)

    with TestNode(defaults="0.9") as node:
        job = node.client.submit(dates, None)
        assert job.result() == "aa"
        date, last = job.logs()
    assert TAKEN.format("date", "key") in date
    assert TAKEN.format("last", "timeout") in last

"""Each way to send a payload checks it, and each way to get a number keeps its digits."""

import http.client
import os
from collections.abc import Callable
from dataclasses import dataclass
from decimal import Decimal
from typing import Any
from urllib.parse import urlsplit

import pytest
from rig import Effects, Rig, failure_of, result_of, until_waiting

import orrery

DIGITS = "12345678901234567.890"
CHANGES = "wouldn't arrive as it was sent: payload is of type Hold"


@dataclass
class Cancel:
    order: int


@dataclass
class Hold:
    order: int


@orrery.handler("echo")
def typed_echo(ctx: orrery.Context, command: Cancel | Hold) -> Any: ...


def post(path: str, text: str) -> None:
    """Python's own JSON can't write such numbers."""
    connection = http.client.HTTPConnection(urlsplit(os.environ["ORRERY_URL"]).netloc)
    connection.request("POST", path, text, {"content-type": "application/json"})
    assert connection.getresponse().status == 202
    connection.close()


def test_the_client_refuses_a_payload_that_would_change(shared_rig: Rig) -> None:
    client = shared_rig.client
    no_connection: Any = None
    job = client.submit(typed_echo, Cancel(7), delay="1h")
    calls: list[Callable[[], object]] = [
        lambda: client.submit(typed_echo, Hold(7)),
        lambda: client.submit_many([{"name": typed_echo, "payload": Hold(7)}]),
        lambda: orrery.submit_in(no_connection, typed_echo, Hold(7)),
        lambda: job.update(payload=Hold(7)),
        lambda: job.retry(Hold(7)),
    ]
    for call in calls:
        with pytest.raises(orrery.UnsendableError, match=CHANGES):
            call()


@pytest.mark.parametrize("method", ["submit", "call", "call_each"])
def test_a_handler_fails_with_a_payload_that_would_change(rig: Rig, method: str) -> None:
    async def send(ctx: orrery.AsyncContext, _: None) -> None:
        await getattr(ctx, method)(typed_echo, [Hold(7)] if method == "call_each" else Hold(7))

    attempt, error = failure_of(rig.start(send))
    assert (attempt, CHANGES in error) == (1, True), error


def test_a_call_that_was_begun_without_the_check_goes_on(rig: Rig, effects: Effects) -> None:
    async def call(ctx: orrery.AsyncContext, _: None) -> Any:
        result = await ctx.call(typed_echo if effects else "echo", Hold(7))
        await ctx.wait_for("upgraded")
        return result

    job = rig.start(call)
    until_waiting(job, "upgraded")
    effects.do("upgrade")
    job.signal("upgraded")
    assert result_of(job) == {"order": 7}


def test_a_signal_keeps_the_digits_of_its_numbers(rig: Rig) -> None:
    async def receive(ctx: orrery.AsyncContext, _: None) -> str:
        return str(orrery.from_json(Decimal, await ctx.wait_for("amount")))

    job = rig.start(receive)
    post(f"/job/{job.id}/signal/amount", DIGITS)
    assert result_of(job) == DIGITS


def test_the_client_keeps_the_digits_of_numbers(shared_rig: Rig) -> None:
    post("/job", f'{{"id":"digits-{os.getpid()}","name":"noop","payload":{DIGITS}}}')
    job = shared_rig.client.job(f"digits-{os.getpid()}")
    for read in (job.wait(), job.get()):
        assert str(orrery.from_json(Decimal, read.payload)) == DIGITS

"""Compressed arguments: searches find their jobs, and earlier versions read them."""

import base64
import json
import secrets
import zlib
from typing import Any

import pytest
from rig import result_of, until

import orrery

ROWS = [at % 1000 for at in range(80_000)]


@orrery.task(queue="large")
def load(customer: int, *more: Any, **named: Any) -> int:
    return customer + len(str([more, named]))


def stored(*args: Any, **kwargs: Any) -> Any:
    return load.delay(*args, **kwargs).cancel().payload


def test_a_search_finds_the_small_parts() -> None:
    customer = secrets.randbits(62)
    small = load.delay(customer, 5, rows=ROWS[:10], order={"id": 3})
    large = load.delay(customer, 5, ROWS, order={"id": 3, "rows": ROWS})
    assert large.get().payload["$types"] == "zlib"
    for condition in (f"customer={customer}", "more[0]=5", "named.order.id=3"):
        path = f"/jobs?queue=large&state=pending&where={condition}"
        found = orrery.default_client().request("GET", path)["jobs"]
        assert {job["id"] for job in found} == {small.id, large.id}, condition
    with orrery.Worker([load]):
        assert result_of(large) == load(customer, 5, ROWS, order={"id": 3, "rows": ROWS})


def test_the_compressed_part_has_all_arguments_as_in_version_0_5() -> None:
    payload = stored(17, ROWS)
    whole = json.loads(zlib.decompress(base64.b64decode(payload["$data"])))
    assert whole == {"customer": 17, "more": [ROWS]}
    old = {"$types": "zlib", "$data": payload["$data"]}
    assert load.read_payload(old) == load.read_payload(payload) == ((17, ROWS), {})


@pytest.mark.parametrize("edit", [{"customer": 18}, {"more": [[1]]}, {"named": {"a": 1}}])
def test_an_edit_of_the_copy_is_not_ignored(edit: dict[str, Any]) -> None:
    with pytest.raises(ValueError, match="was edited"):
        load.read_payload(stored(17, ROWS) | edit)


def test_the_copy_does_not_take_a_payload_past_256_kib() -> None:
    noise = secrets.token_urlsafe(190_000)
    named = {f"field{at}": "x" * 10 for at in range(900)}
    payload = stored(17, noise, **named)
    assert 250_000 < len(json.dumps(payload, separators=(",", ":"))) <= 256 * 1024
    assert payload["customer"] == 17


def test_arguments_that_compression_would_take_past_the_limit_stay_as_they_are() -> None:
    noise = secrets.token_urlsafe(1_560_000)
    assert stored(17, noise) == {"customer": 17, "more": [noise]}


@orrery.task(queue="large")
def close(rows: list[int], **more: Any) -> list[Any]:
    return [len(rows), more["flow"]["state"]]


def test_the_summary_for_a_callback_is_no_edit() -> None:
    client = orrery.default_client()
    with orrery.Worker([load, close]):
        flow = client.submit_flow(
            {"jobs": [{"key": "a", "job": load.s(1)}], "callback": close.s(ROWS)}
        )
        until(lambda: client.request("GET", f"/flow/{flow['id']}")["callbackJobId"])
        assert result_of(client.job(f"{flow['id']}/~callback")) == [len(ROWS), "completed"]

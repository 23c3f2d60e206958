"""A request's own values and its trace go with its jobs."""

import json
import os
import subprocess
import sys
import uuid
from pathlib import Path
from typing import Any

import pytest
from rig import Effects, Rig, result_of

import orrery
from orrery._protocol.http import Transport
from orrery._protocol.tls import TlsSettings


def test_every_way_of_submitting_keeps_the_trace_and_the_metadata() -> None:
    env = {**os.environ, "PYTHONPATH": str(Path(orrery.__file__).parent.parent)}
    subprocess.run(
        [sys.executable, Path(__file__).with_name("with_traces.py")], env=env, check=True
    )


@pytest.mark.test_node(runs=True)
def test_metadata_is_merged_and_lasts(rig: Rig, effects: Effects) -> None:
    async def run(ctx: orrery.AsyncContext, is_second_run: bool) -> Any:
        effects.do(ctx.metadata, fails=1)
        if not is_second_run:
            return ctx.continue_as_new(True)
        added = await ctx.submit("echo", metadata={"tenant": "west"})
        with orrery.job_metadata(tenant=None, request_id=None):
            return added, await ctx.submit("echo")

    with orrery.job_metadata(tenant="north", user="ann"), orrery.job_metadata(tenant="süd"):
        job = rig.start(run, metadata={"request_id": "r-1", "user": None})
    children = [rig.client.job(one).get().raw["metadata"] for one in result_of(job)]
    assert effects == [{"tenant": "süd", "request_id": "r-1"}] * 3
    assert children == [{"tenant": "west", "request_id": "r-1"}, {}]


@pytest.mark.parametrize(
    ("metadata", "reason"),
    [
        ({"tenant": 7}, "must be text, not int"),
        ("a", "must be a dict"),
        ({"a": "ü" * 5000}, "8192"),
    ],
)
def test_wrong_metadata_is_refused_at_the_call(metadata: Any, reason: str) -> None:
    with orrery.Client() as client, pytest.raises(orrery.UnsendableError, match=reason):
        client.submit("echo", metadata=metadata)


def test_a_repeated_flow_may_come_from_another_request() -> None:
    node, headers = Transport(None, None, TlsSettings()), {"idempotency-key": uuid.uuid4().hex}
    responses = []
    for texts in ({"request": "1"}, {"request": "2"}):
        job = {"name": "echo", "metadata": texts, "traceContext": texts}
        body = json.dumps({"jobs": [{"key": "a", "job": job}], "callback": job}).encode()
        responses.append(node.send("POST", "/flow", body, 60, headers))
    node.close()
    assert responses[1].ok
    assert responses[0].body["id"] == responses[1].body["id"]

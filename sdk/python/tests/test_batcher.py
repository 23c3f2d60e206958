"""When a submission follows a request that isn't answered yet, on a fake clock."""

import queue
import threading
from http.client import HTTPMessage
from types import SimpleNamespace
from typing import Any

import pytest

from orrery._client import batcher
from orrery._client.calls import Request
from orrery._protocol.http import Response


@pytest.mark.parametrize(("job", "following"), [(b"{}", 15), (b'{"concurrencyKey":"a"}', 0)])
def test_few_calls_follow_a_slow_request(
    job: bytes, following: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    now = 0.0
    monkeypatch.setattr(batcher, "time", SimpleNamespace(monotonic=lambda: now))
    sent: queue.Queue[None] = queue.Queue()
    answered = threading.Event()

    def send(*_: object) -> Response:
        sent.put(None)
        answered.wait()
        return Response(202, HTTPMessage(), {})

    transport: Any = SimpleNamespace(send=send)
    calls = batcher.Batcher(transport)
    request = Request("POST", "/job", job, 1, {})
    answers = [calls.add(request)]
    sent.get(timeout=60)
    for _ in range(following):
        answers.append(calls.add(request))
        assert calls.overtake(answers[-1]) == pytest.approx(0.01)
        now += 0.011
        calls.overtake(answers[-1])
        sent.get(timeout=60)
    answers.append(calls.add(request))
    now += 1
    assert calls.overtake(answers[-1]) == pytest.approx(batcher.STALL_SECONDS - 1)
    answered.set()
    assert all(answer.result(60) for answer in answers)

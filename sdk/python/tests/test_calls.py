"""What the client repeats, for the answers that a real node rarely gives."""

import json
import time
from http.client import HTTPMessage
from typing import Any

import pytest

import orrery
from orrery._client.batch_format import batch_item
from orrery._client.calls import Call, Calls, End, Request
from orrery._protocol.http import Response
from orrery._protocol.task_settings import task_settings

LOST = None


def answer(status: int, body: object = None, retry_after: str | None = None) -> Response:
    headers = HTTPMessage()
    if retry_after is not None:
        headers["retry-after"] = retry_after
    return Response(status, headers, body or {})


def play(call: Call[Any], *answers: Response | None) -> tuple[Any, list[Request], list[float]]:
    """Returns the call's result or error, its requests and its pauses."""
    requests: list[Request] = []
    pauses: list[float] = []
    try:
        step = next(call)
        while True:
            if isinstance(step, Request):
                response = answers[len(requests)]
                requests.append(step)
                step = call.send(response) if response else call.throw(orrery.UnreachableError())
            else:
                assert not isinstance(step, End)
                pauses.append(step)
                step = next(call)
    except StopIteration as end:
        return end.value, requests, pauses
    except orrery.OrreryError as error:
        return error, requests, pauses


def test_a_503_after_a_lost_answer_leaves_the_outcome_unknown() -> None:
    error, requests, _ = play(Calls(2).submit({"name": "a"}), LOST, answer(503))
    assert (error.status, error.doubtful) == (504, True)
    taken = answer(409, {"status": 409, "errors": [{"path": "id"}]})
    job, again, _ = play(Calls(2).submit({"name": "a"}, error.idempotency_key), taken, answer(403))
    assert [request.body for request in requests] == [again[0].body] * 2
    assert job.id == json.loads(again[0].body or "")["id"]


SIGNAL: Any = {"name": "a", "unique": {"key": "k"}, "signal": {"name": "go"}}


def test_signals_behind_an_unknown_one_can_be_sent_again_in_order() -> None:
    outcomes, requests, _ = play(Calls(1).submit_many([SIGNAL] * 2), answer(504))
    sent = json.loads(requests[0].body or "")["submissions"]
    assert [(one.kind, one.idempotency_key) for one in outcomes] == [
        ("unknown", one["idempotencyKey"]) for one in sent
    ]


@pytest.mark.parametrize(("status", "is_repetition"), [(504, True), (503, False)])
def test_the_key_of_a_signal_tells_whether_it_may_have_arrived(
    status: int, is_repetition: bool
) -> None:
    error, [first], _ = play(Calls(1).submit(SIGNAL), answer(status))
    listed: Any = {**SIGNAL, "idempotency_key": error.idempotency_key}
    for call in Calls(1).submit(SIGNAL, error.idempotency_key), Calls(1).submit_many([listed]):
        _, [again], _ = play(call, answer(202, {"id": "j"}))
        assert again.headers["idempotency-key"] == first.headers["idempotency-key"]
        assert ("retry-age" in again.headers) == is_repetition
    if is_repetition:
        _, both, _ = play(Calls(1).submit_many([SIGNAL, listed]), *[answer(202, {"id": "j"})] * 2)
        assert ["retry-age" in one.headers for one in both] == [False, True]


@pytest.mark.parametrize("own", [{}, {"id": "1" * 26}])
def test_the_generated_id_of_an_unknown_outcome_is_sent_as_a_repetition(own: Any) -> None:
    job: Any = {"name": "a", **own}
    [outcome], _, _ = play(Calls(1).submit_many([job]), answer(504))
    job["id"] = outcome.id
    for call in Calls(1).submit(job), Calls(1).submit_many([job]):
        _, [again], _ = play(call, answer(503))
        assert ("retry-age" in again.headers) == (not own)


def test_a_conflict_that_is_not_about_the_id_is_a_refusal() -> None:
    error, _, _ = play(Calls(2).submit({"name": "a"}), answer(409, {"status": 409}))
    assert error.status == 409
    refused = answer(200, {"jobs": [], "errors": [{"index": 0, "status": 409}]})
    outcomes, _, _ = play(Calls(2).submit_many([{"name": "a"}]), refused)
    assert outcomes[0].kind == "refused"


@pytest.mark.parametrize(
    "options", [{"debounce": {}}, {"throttle": {}}, {"unique": {"onConflict": "replace"}}]
)
@pytest.mark.parametrize("failure", [LOST, answer(502), answer(504), answer(524)])
def test_submissions_that_may_run_twice_are_not_repeated(
    options: dict[str, Any], failure: Response | None
) -> None:
    error, requests, _ = play(Calls(6).submit({"name": "a", **options}), failure)
    assert isinstance(error, orrery.OrreryError)
    assert len(requests) == 1


def test_retry_after_is_respected_up_to_a_minute() -> None:
    answers = answer(429, retry_after="7"), answer(429, retry_after="61")
    error, _, pauses = play(Calls(6).request("POST", "/job/a/run"), *answers)
    assert (error.status, pauses) == (429, [7])


def test_only_the_jobs_that_met_a_busy_node_are_sent_again() -> None:
    errors = [{"index": 1, "status": 503}, {"index": 2, "status": 504}]
    later = [{"index": 0, "status": 503}, {"index": 1, "status": 503}]
    outcomes, requests, _ = play(
        Calls(2).submit_many([{"name": "a"}, {"name": "b"}, {"name": "c"}]),
        answer(200, {"jobs": [{"index": 0}], "errors": errors}),
        answer(200, {"jobs": [], "errors": later}),
    )
    assert [outcome.kind for outcome in outcomes] == ["accepted", "refused", "unknown"]
    first, second = (json.loads(request.body or "") for request in requests)
    assert second == first[1:]
    assert sorted(job["id"] for job in first) == [outcome.id for outcome in outcomes]


@pytest.mark.parametrize("failure", [LOST, answer(520), answer(524)])
def test_a_repetition_says_its_age_and_ends_if_the_job_may_be_deleted(
    failure: Response | None,
) -> None:
    final = answer(504, {"repeatable": False})
    error, requests, _ = play(Calls(6).submit({"name": "a"}), answer(503), failure, final)
    assert (error.doubtful, error.idempotency_key) == (True, None)
    assert ["retry-age" in request.headers for request in requests] == [False, False, True]


def test_all_tries_of_a_unique_job_have_one_token_also_in_a_batch() -> None:
    job = {"name": "a", "unique": {"key": "k"}}
    _, requests, _ = play(Calls(6).submit(job), LOST, answer(200, {"id": "j"}))
    _, (other,), _ = play(Calls(6).submit(job), answer(202, {"id": "k"}))
    first, second = (request.headers["batch-token"] for request in requests)
    assert first == second != other.headers["batch-token"]
    assert json.loads(batch_item(b"{}", requests[1].headers))["token"] == first


def test_only_the_jobs_in_doubt_have_an_age() -> None:
    errors = [{"index": 0, "status": 503}, {"index": 1, "status": 504}]
    final = {"index": 1, "status": 504, "repeatable": False}
    outcomes, requests, _ = play(
        Calls(6).submit_many([{"name": "a"}, {"name": "b"}]),
        answer(200, {"jobs": [], "errors": errors}),
        answer(200, {"jobs": [{"index": 0}], "errors": [final]}),
    )
    assert [(one.kind, one.problem) for one in outcomes] == [("accepted", None), ("unknown", final)]
    assert requests[1].headers["retry-age"].startswith("0,")


def test_a_job_that_is_deleted_before_it_is_compared_leaves_the_outcome_unknown() -> None:
    error, _, _ = play(Calls(6).submit({"name": "a", "id": "a"}), LOST, answer(409), answer(404))
    assert (error.status, error.doubtful) == (504, True)


def test_a_job_that_is_too_large_goes_without_its_trace(monkeypatch: pytest.MonkeyPatch) -> None:
    trace = {"traceContext": {"traceparent": "t"}}
    monkeypatch.setattr("orrery._protocol.options.with_trace", lambda request: request | trace)
    problem = {"status": 413, "index": 0}
    accepted = answer(202, {"id": "a", "jobs": [{"index": 0}], "errors": []})
    cases: list[tuple[Call[Any], Response]] = [
        (Calls(1).submit({"name": "a", **trace}), answer(413, problem)),
        (Calls(1).submit_flow({"jobs": [{"job": {"name": "a"}}]}), answer(413, problem)),
        (Calls(1).submit_many([{"name": "a"}]), answer(200, {"jobs": [], "errors": [problem]})),
    ]
    for call, refusal in cases:
        _, requests, _ = play(call, refusal, accepted)
        assert [b"traceContext" in (one.body or b"") for one in requests] == [True, False]
        assert requests[1].headers["traceparent"] == "t"


def test_a_flow_with_a_new_id_is_repeated_after_a_lost_answer() -> None:
    flow = {"id": "a", "jobs": [{"job": {"name": "a"}}]}
    taken = answer(409, {"status": 409, "errors": [{"path": "id"}]})
    assert play(Calls(2).submit_flow(flow, has_new_id=True), LOST, taken)[0] is None
    assert isinstance(play(Calls(2).submit_flow(flow), LOST)[0], orrery.UnreachableError)


def keyed(count: int) -> list[Any]:
    return [{"name": "a", "unique": {"key": str(at)}} for at in range(count)]


def batch_answer(*statuses: int) -> Response:
    outcomes = [
        {"status": one, "id": "j"} if one < 300 else {"status": one, "problem": {"status": one}}
        for one in statuses
    ]
    return answer(200, {"outcomes": outcomes})


def test_keyed_jobs_of_a_list_share_requests() -> None:
    full = batch_answer(*[202] * 500)
    outcomes, requests, _ = play(Calls(2).submit_many(keyed(1_000)), full, full)
    assert [one.kind for one in outcomes] == ["accepted"] * 1_000
    assert [json.loads(one.body or "")["serial"] for one in requests] == [True, True]


def test_a_keyed_job_is_repeated_before_the_rest_of_its_list_is_sent() -> None:
    answers = batch_answer(409, 503), answer(202, {"id": "j"}), batch_answer(202, 200)
    outcomes, requests, _ = play(Calls(2).submit_many(keyed(4)), *answers)
    assert [one.kind for one in outcomes] == ["refused", "accepted", "accepted", "accepted"]
    assert json.loads(requests[1].body or "")["unique"] == {"key": "1"}
    rest = json.loads(requests[2].body or "")["submissions"]
    assert [one["job"]["unique"]["key"] for one in rest] == ["2", "3"]


def test_keyed_jobs_go_one_by_one_while_a_proxy_blocks_batches() -> None:
    calls, accepted = Calls(1), answer(202, {"id": "j"})
    refusal = answer(404, {"status": 404})
    _, first, _ = play(calls.submit_many(keyed(2)), refusal, accepted, accepted)
    _, second, _ = play(calls.submit_many(keyed(2)), accepted, accepted)
    assert [one.path for one in first + second] == ["/jobs/batch"] + ["/job"] * 4


def test_after_a_batch_in_doubt_each_job_but_the_first_is_asked_for_once() -> None:
    jobs: list[Any] = [{"name": "a", "debounce": {"key": "k", "wait": "1s"}}] * 3
    answers = answer(504), answer(202, {"id": "j"}), answer(504)
    outcomes, requests, _ = play(Calls(3).submit_many(jobs), *answers)
    assert [one.kind for one in outcomes] == ["unknown", "accepted", "unknown"]
    assert len(requests) == 3
    assert "retry-age" in requests[1].headers
    assert requests[1].headers["batch-token"] == json.loads(requests[0].body or "")["token"] + ".1"


def test_after_a_batch_in_doubt_a_unique_first_job_is_repeated_too() -> None:
    accepted = answer(202, {"id": "j"})
    outcomes, requests, _ = play(Calls(3).submit_many(keyed(2)), answer(504), accepted, accepted)
    assert [one.kind for one in outcomes] == ["accepted", "accepted"]
    assert requests[0].headers["retry-age"] == "0"
    assert requests[1].headers["batch-token"] == requests[0].headers["batch-token"] + ".0"


def test_a_conflict_of_a_job_that_is_asked_for_again_is_a_refusal() -> None:
    jobs: list[Any] = [{"name": "a", "unique": {"key": "k", "on_conflict": "replace"}}] * 2
    conflict = answer(409, {"status": 409, "id": "running"})
    outcomes, _, _ = play(Calls(3).submit_many(jobs), answer(504), conflict)
    assert [one.kind for one in outcomes] == ["unknown", "refused"]


def repeated_after(
    monkeypatch: pytest.MonkeyPatch, seconds: float, job: Any, key: str | None
) -> int:
    """The Retry-Age with which another client sends the job so much later."""
    later = time.time() + seconds
    with monkeypatch.context() as patch:
        patch.setattr(time, "time", lambda: later)
        _, (request,), _ = play(Calls(1).submit(job, key), answer(202, {"id": "j"}))
    assert "idempotency-key" not in request.headers
    return int(request.headers.get("retry-age", 0))


@pytest.mark.parametrize("ids", ["ulid", "uuid"])
@pytest.mark.parametrize("job", [{"name": "a"}, {"name": "a", "collect": {"wait": "1s"}}])
def test_the_key_of_an_error_tells_since_when_its_job_may_exist(
    monkeypatch: pytest.MonkeyPatch, ids: str, job: Any
) -> None:
    monkeypatch.setattr(task_settings, "ids", ids)
    began = time.time()
    key = play(Calls(1).submit(job), answer(503))[0].idempotency_key
    assert repeated_after(monkeypatch, 3_600, job, key) == 0
    for failure in (LOST, answer(503)):
        key = play(Calls(1).submit(job, key), failure)[0].idempotency_key
        age = repeated_after(monkeypatch, 3_600, job, key)
        assert 3_599 <= age <= 3_602 + time.time() - began
    # By a clock that is before the key's, the age is unknown.
    assert repeated_after(monkeypatch, -86_400, job, key) > 10**9
    unsure = answer(200, {"jobs": [], "errors": [{"index": 0, "status": 504}]})
    (outcome,), _, _ = play(Calls(1).submit_many([{"name": "a"}]), unsure)
    assert repeated_after(monkeypatch, 3_600, job, outcome.idempotency_key) >= 3_599


def test_an_item_that_is_refused_for_its_uuid_keeps_the_age_of_its_key(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(task_settings, "ids", "uuid")
    errors = [{"path": "id", "message": "", "code": "not-for-items"}]
    refused = answer(422, {"status": 422, "errors": errors})
    error, first, _ = play(Calls(1).submit({"name": "a"}), refused, LOST)
    call = Calls(1).submit({"name": "a"}, error.idempotency_key)
    _, again, _ = play(call, refused, answer(202, {"id": "j"}))
    assert again[1].body == first[1].body != first[0].body
    assert 0 < int(again[1].headers["retry-age"]) < 10**6

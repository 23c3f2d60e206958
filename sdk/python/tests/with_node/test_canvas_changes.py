"""Changed signatures, options and revocations, with both values of the setting `canvas`.

`tests/against_celery` compares many more shapes with Celery itself, but only with one value.
"""

import pickle
import threading
from collections.abc import Callable, Iterator
from datetime import timedelta
from typing import Any
from unittest import mock

import pytest
from rig import HANGS_AFTER_SECONDS, until

import orrery
from orrery import chain, chord, group
from orrery._tasks.flow_plan import FlowPlan
from orrery._tasks.job_rules import Refusal
from orrery.testing import TestNode

gate = threading.Event()


@orrery.task
def echo(*args: Any, **kwargs: Any) -> Any:
    return [*args, kwargs] if kwargs else [*args]


@orrery.task
def fetch(priority: int = 0) -> int:
    return priority


@orrery.task
def held(number: int) -> int:
    assert gate.wait(HANGS_AFTER_SECONDS)
    return number


@orrery.task(delivery="at-most-once")
def crash() -> None:
    raise ValueError("no")


@pytest.fixture(autouse=True, params=["orrery", "celery"])
def rules(request: pytest.FixtureRequest) -> Iterator[str]:
    orrery.configure_tasks(canvas=request.param)
    yield request.param
    orrery.configure_tasks(canvas="orrery")


@pytest.fixture(params=["real node", "test node"])
def any_node(request: pytest.FixtureRequest) -> Iterator[None]:
    with orrery.Worker([echo]) if request.param == "real node" else TestNode():
        yield


def get(result: Any) -> Any:
    return result.get(HANGS_AFTER_SECONDS)


def test_a_signature_is_submitted_with_its_present_arguments() -> None:
    def changed() -> Any:
        signature = echo.si(7, dry_run=1)
        signature.kwargs["dry_run"] = True
        return signature

    with TestNode() as node:
        results = [changed().delay(), (echo.s() | changed()).delay()]
        results += group(changed(), {**changed()}, changed().copy()).delay().results
        results.append(pickle.loads(pickle.dumps(changed())).delay())
        results.append(orrery.AsyncResult(str(node.client.submit_many([changed()])[0].id)))
        assert {repr(get(one)) for one in results} == {"[7, {'dry_run': True}]"}
        template = echo.s("template")
        clones = [template.clone() for _ in range(2)]
        clones[0].args, clones[1].args = (0,), (1,)
        assert get(group(*clones, template).delay()) == [[0], [1], ["template"]]


def test_a_change_inside_an_argument_counts_only_by_celerys_rules(rules: str) -> None:
    signature = echo.s(batch := [1])
    batch.append(2)
    with TestNode():
        assert get(signature.delay()) == [[1, 2] if rules == "celery" else [1]]


def test_options_reach_the_same_tasks_as_in_celery() -> None:
    def options_of(submit: Callable[[], Any]) -> list[Any]:
        with TestNode() as node:
            get(submit())
            return [one.options for one in node.submitted()]

    one, plain, moved = echo.s(), {"queue": "default"}, {"queue": "x"}
    late = moved | {"delay": timedelta(seconds=6)}
    later = moved | {"delay": timedelta(seconds=8)}
    own = one.clone(queue="x", countdown=6)
    assert options_of(lambda: group(one, one)(queue="x", countdown=6)) == [late, late]
    assert options_of(lambda: own.apply_async(queue=None, countdown=None)) == [late]
    assert options_of(lambda: (own | one).apply_async(queue=None)) == [late, plain]
    assert options_of(chain(one, one, queue="x").delay) == [moved, plain]
    piped = group(one, one) | one | one
    assert options_of(lambda: piped.apply_async(queue="x")) == [moved, moved, moved, plain]
    skewed = group((echo.s() for _ in range(3)), queue="x").skew(6, stop=9, step=2)
    assert options_of(skewed.delay) == [late, later, later]
    del own.options["countdown"]
    assert options_of(own.delay) == [moved]


def test_an_error_callback_of_a_task_and_its_chain_runs_once() -> None:
    with TestNode(eager=True, raise_failures=False) as node:
        (crash.s().on_error(echo.si("told")) | crash.si()).on_error(echo.si("told")).delay()
        assert len(node.submitted(echo)) == 1


def test_empty_chains_and_plain_jobs() -> None:
    with TestNode() as node:
        assert chain([]).delay() is None
        result = chain(chain([]), echo.s(1), chain(), echo.s(2)).delay(0)
        assert result.get(disable_sync_subtasks=False) == [[0, 1], 2]
        node.stand_in("elsewhere", lambda _: 7)
        assert get(chord([{"name": "elsewhere"}], echo.s())(queue="x")) == [[7]]


def test_what_is_not_followed_raises() -> None:
    untyped: Any = echo.s()
    for name, advice in [("apply", "TestNode"), ("freeze", "task_id")]:
        with pytest.raises(AttributeError, match=advice):
            getattr(untyped, name)
    with pytest.raises(orrery.UnsendableError):
        echo.s(untyped)


def test_terminating_one_chain_spares_the_others_of_its_group() -> None:
    gate.clear()
    with orrery.Worker([held, echo]):
        results = group(held.s(n) | echo.s() for n in range(3)).delay().results
        try:
            until(lambda: all(one.parent.state == "STARTED" for one in results))
            results[0].revoke(terminate=True)
        finally:
            gate.set()
        assert [get(one) for one in results[1:]] == [[1], [2]]
        until(lambda: results[0].state == "REVOKED")


@pytest.mark.usefixtures("any_node")
def test_a_job_that_waits_for_others_is_revoked_alone() -> None:
    chains = group(echo.s(n) | echo.s() for n in range(2))
    whole = (echo.s().set(countdown=3600) | chains).delay()
    first, second = whole.results
    first.parent.revoke()
    assert (first.parent.state, first.state, first.parent.parent) == ("REVOKED", "REVOKED", None)
    with pytest.raises(orrery.JobNotCompletedError, match="/2 was cancelled"):
        get(first)
    whole.parent._until_created(HANGS_AFTER_SECONDS)
    whole.parent.job.run_now()
    assert (get(second), first.state) == ([[[], 1]], "REVOKED")


@pytest.mark.parametrize("status", [404, 409])
def test_a_revocation_that_the_node_refuses_raises(status: int) -> None:
    refusal = Refusal(status, "not now")
    with TestNode(), mock.patch("orrery.testing._flows.Flow.revoke", side_effect=refusal):
        result = (echo.s() | echo.s()).delay()
        with pytest.raises(orrery.OrreryError, match=r"wasn't revoked: .*not now"):
            result.revoke()


def test_a_group_can_have_more_jobs_than_a_flow() -> None:
    with TestNode() as node:
        group(echo.s(n) | echo.s() for n in range(1001)).delay()
        group((echo.s(n) for n in range(1001)), link_error=crash.si()).delay()
        assert len(node.submitted(echo)) == 2002


def test_a_group_tells_which_of_its_chains_were_accepted(rules: str) -> None:
    size = 3 if rules == "celery" else 1001
    with TestNode() as node:
        with pytest.raises(TypeError, match="too many"):
            group(echo.s() | echo.s(), echo.s() | crash.s()).delay()
        node.assert_not_submitted()
        lost = mock.patch.object(FlowPlan, "send", side_effect=[None, orrery.UnreachableError()])
        with lost, pytest.raises(orrery.GroupError, match=f"{size - 1} of {size} mem") as raised:
            group(echo.s(n) | echo.s() for n in range(size)).delay()
        kinds = [one.kind for one in raised.value.outcomes]
        assert kinds == ["accepted", "unknown", *["refused"] * (size - 2)]


by_default = pytest.mark.parametrize("rules", ["orrery"], indirect=True)


@by_default
def test_a_refused_chain_keeps_its_whole_group_from_running() -> None:
    good = echo.s().set(queue="all-or-none") | echo.s()
    with pytest.raises(orrery.RefusedError):
        group(good, chain({"name": "elsewhere", "queue": "no such name!"})).delay()
    assert orrery.default_client().request("GET", "/jobs?queue=all-or-none")["jobs"] == []


@by_default
@pytest.mark.usefixtures("any_node")
def test_terminating_a_member_stops_its_jobs_and_calls_no_error_callback() -> None:
    member = (echo.s().set(countdown=3600) | echo.s()).on_error(echo.si())
    first, _ = group(member, member).delay().results
    first.parent._until_created(HANGS_AFTER_SECONDS)
    first.revoke(terminate=True)
    path, client = f"/flow/{first.id.split('/')[0]}", orrery.default_client()
    states = [*["cancelled"] * 4, "active", *["waiting"] * 3]
    until(lambda: [one["state"] for one in client.request("GET", path)["jobs"]] == states)


@by_default
def test_a_keyword_that_a_task_names_is_no_option_of_its_group() -> None:
    with TestNode():
        assert get(group(fetch.s(), fetch.s() | echo.s())(priority=3)) == [3, [3]]

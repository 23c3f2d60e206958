"""The options of steps, and the values that replays compare. with_node/ has whole workflows."""

import functools
from dataclasses import dataclass
from typing import Any
from uuid import UUID

import pytest

import orrery
from orrery._handler.step_options import (
    RetryPolicy,
    UndoCall,
    take_options,
    timeout_seconds,
    undo_of_call,
)
from orrery._protocol.checks import PayloadCheck, hash_of
from orrery._protocol.failure import failure_report
from orrery._protocol.keys import stored_name
from orrery._values.json_text import to_text
from orrery.testing import TestNode


def test_a_function_keeps_its_own_arguments_named_retry_and_undo() -> None:
    def upload(retry: object = None) -> None: ...
    def send(**options: object) -> None: ...

    own: dict[str, Any] = {"retry": {"attempts": 2}, "undo": "delete"}
    assert take_options(upload, kwargs := dict(own)) == {"undo": "delete"}
    assert kwargs == {"retry": {"attempts": 2}}
    assert take_options(send, dict(own)) == own
    assert take_options(send, kwargs := {"retry": True, "undo": False}) == {}
    assert kwargs == {"retry": True, "undo": False}


def test_a_function_that_can_take_key_or_timeout_gets_it() -> None:
    def pay() -> None: ...
    def get(**options: object) -> None: ...
    @functools.wraps(pay)
    def locked(key: str, **options: object) -> None: ...

    given: dict[str, Any] = {"key": "a", "timeout": "5s"}
    assert take_options(pay, dict(given)) == given
    assert take_options(get, dict(given)) == take_options(max, {"key": len}) == {}
    assert take_options(locked, {"key": "a", "timeout": 5}) == {}


def test_a_key_is_stored_as_its_text() -> None:
    assert stored_name("pay", 0) == stored_name("pay", "0") == "pay [key 0]"
    assert stored_name("pay", UUID(int=1)) == "pay [key 00000000-0000-0000-0000-000000000001]"


def test_a_backoff_follows_the_rules_of_a_job() -> None:
    def delays(error: Exception, **rules: object) -> list[int | None]:
        policy = RetryPolicy({"jitter": 0, "attempts": 4} | rules)
        return [policy.backoff_ms(failure_report(error), failures) for failures in range(1, 5)]

    assert delays(KeyError()) == [1_000, 2_000, 4_000, None]
    assert delays(KeyError(), factor=10, max="1m") == [1_000, 10_000, 60_000, None]
    assert delays(KeyError(), backoff="fixed", base="2h") == [7_200_000] * 3 + [None]
    assert delays(orrery.JobError("", retry_after="5s")) == [5_000] * 3 + [None]
    assert delays(orrery.JobError("", retryable=False))[0] is None
    assert delays(KeyError(), not_on=["KeyError"])[0] is None
    assert delays(KeyError(), on=["OSError"])[0] is None
    spread = {RetryPolicy({}).backoff_ms(failure_report(KeyError()), 1) for _ in range(50)}
    assert len(spread) > 1
    assert spread <= set(range(800, 1_201))


@pytest.mark.parametrize(
    ("check", "option", "message"),
    [
        (RetryPolicy, 3, "retry must be a dict"),
        (RetryPolicy, {"atempts": 3}, "retry has no field 'atempts'"),
        (RetryPolicy, {"attempts": 2.5}, "must be a whole number"),
        (RetryPolicy, {"base": 5}, "retry.base must be a timedelta"),
        (RetryPolicy, {"on": KeyError}, "retry.on must be a list"),
        (timeout_seconds, 5, "timeout must be a timedelta"),
        (timeout_seconds, "0s", "timeout must be from 1 ms"),
        (lambda key: stored_name("pay", key), "", "key must be text"),
        (lambda key: stored_name("pay", key), True, "key must be text"),
        (lambda key: stored_name("pay", key), "x" * 191, "201 characters"),
        (lambda undo: undo_of_call(undo, True), "unbook", "a detached child can't"),
        (lambda undo: undo_of_call(undo, False), {"name": "a", "payload": str}, "child's result"),
        (UndoCall.of, print, "not a plain function"),
        (UndoCall.of, {"name": "unbook", "id": "a"}, "undo has no field 'id'"),
        (UndoCall.of, {"name": "unbook", "payload": 1}, "undo.payload must be a function"),
    ],
)
def test_a_wrong_option_is_named(check: Any, option: object, message: str) -> None:
    with pytest.raises(ValueError, match=message):
        check(option)


def check_of(payload: object) -> PayloadCheck:
    return PayloadCheck(payload, to_text(payload, "it"))


@pytest.mark.parametrize("size", [3, 30])
def test_only_equal_payloads_match(size: int) -> None:
    keys = [f"key {number}" for number in range(size)]
    stored = check_of([dict.fromkeys(keys), [1, 2]]).for_new_wait()
    assert check_of([dict.fromkeys(reversed(keys)), [1, 2]]).accepts(stored)
    assert not check_of([dict.fromkeys(keys), [2, 1]]).accepts(stored)
    assert not check_of([dict.fromkeys(keys, True), [1, 2]]).accepts(stored)


def test_the_checks_of_older_libraries_match() -> None:
    large = dict.fromkeys(range(30))
    assert check_of(large).accepts(hash_of(to_text(large, "it")))
    assert check_of({"a", "b", "c"}).accepts(hash_of('["c","a","b"]'))
    assert check_of({"to": "a", "body": 1}).for_new_wait() == hash_of('{"to":"a","body":1}')


def test_a_set_from_json_is_a_set_in_a_stable_order() -> None:
    @dataclass(frozen=True)
    class Team:
        names: frozenset[str]

    letters = list("abcdefghij")
    names = orrery.from_json(set[str], letters[::-1])
    assert (names, list(names), list({"k"} | names)) == (set(letters), letters, [*letters, "k"])
    assert [names.pop() for _ in range(9)] == letters[:9]
    assert repr(names) == "{'j'}"
    assert list(orrery.from_json(list[Team], [{"names": letters}])[0].names) == letters
    assert list(orrery.from_json(set[int], [8, 1, 10])) == list({8, 1, 10})


@pytest.mark.parametrize("result", ["room 7", {"room": 7}, [7]])
def test_an_undo_by_the_name_of_a_task_gets_the_result(result: object) -> None:
    unbooked = []

    # Tasks are known in the whole process, so no other test may use this name.
    @orrery.task("unbook-as-task")
    def unbook(booking: object) -> None:
        unbooked.append(booking)

    @orrery.handler
    def trip(ctx: orrery.Context, _: None) -> None:
        ctx.step("book", lambda: result, undo="unbook-as-task")
        raise orrery.JobError("declined", retryable=False)

    with TestNode(eager=True, handlers=[unbook], raise_failures=False) as node:
        node.client.submit(trip, None)
    assert unbooked == [result]


def test_a_task_that_is_submitted_during_a_suspension_is_logged() -> None:
    @orrery.task("clean-up")
    def clean_up() -> None: ...

    @orrery.handler
    def nap(ctx: orrery.Context, _: None) -> None:
        try:
            ctx.sleep("1h")
        finally:
            clean_up.delay()

    with TestNode() as node:
        (job := node.client.submit(nap, None)).result()
        [line] = job.logs()
        assert len(node.submitted(clean_up)) == 2
    assert "clean-up is submitted again each time that this job is suspended" in line

"""Jobs that 0.10.0 has stored for handlers that weren't strict: each finishes rightly, or is held.

The histories are those that its library reported. A test node fails the jobs that a node holds.
"""

import json
from collections.abc import Callable, Iterator
from typing import Any

import pytest

import orrery
from orrery.testing import TestNode

WAY_OUT = "docs/upgrades.md#workflows-that-were-not-strict"

Function = Callable[[orrery.Context], object]


class Stored:
    """A job that an earlier attempt has begun, and the code that is deployed for it."""

    def __init__(self) -> None:
        self._function: Function = lambda _: None
        work: Any = orrery.handler("work")(lambda ctx, _: self._function(ctx))
        echo = orrery.handler("echo")(lambda _, payload: payload)
        self.node = TestNode(handlers=[work, echo], raise_failures=False)
        self.job = self.node.client.submit("work")
        self._history = self.node._jobs.by_id[self.job.id].history

    def step(self, name: str, turn: int = 1, **fields: object) -> None:
        self._history.store_step({"name": name, "turn": turn, "result": "true", **fields})

    def batch(self, key: int, page: int, **place: object) -> None:
        call = {"request": '{"name":"echo"}', "payload": str(page), **(place or {"number": key})}
        self.step(f"submitted before checkpoint [key {key}]", submitted=[call])

    def checkpoint(self, value: object, note: object = None, **fields: object) -> None:
        noted = {} if note is None else {"checkpointNote": json.dumps(note)}
        self._history.checkpoint = {"checkpoint": json.dumps(value), **noted, **fields}

    def run(self, function: Function, accept_change: bool = False) -> dict[str, Any] | None:
        """Returns the error that holds the job, or `None` if it has completed."""
        self._function = function
        if self.job.get().finished:
            self.job.retry(accept_change=accept_change)
        self.node.advance("1d")
        job = self.job.get()
        assert job.finished
        assert job.error is None or job.error["name"] == "ReplayMismatchError", job.error
        return None if job.error is None else dict(job.error)

    def refusal(self, function: Function) -> str:
        """The message of a hold that can't be accepted."""
        error = self.run(function)
        assert error is not None
        with pytest.raises(orrery.RefusedError, match="no change"):
            self.job.retry(accept_change=True)
        return str(error["message"])

    @property
    def submitted(self) -> list[Any]:
        return sorted(job.payload for job in self.node.submitted("echo"))


@pytest.fixture
def stored(monkeypatch: pytest.MonkeyPatch) -> Iterator[Stored]:
    monkeypatch.setattr("orrery._handler.replay.guard.PATIENCE_SECONDS", 0)
    with (stored := Stored()).node:
        yield stored


def test_steps_with_distinct_names_finish_unchanged(stored: Stored) -> None:
    done: list[str] = []
    stored.step("a")
    assert stored.run(lambda ctx: [ctx.step(name, done.append, name) for name in "ab"]) is None
    assert done == ["b"]


@pytest.mark.parametrize("is_inner", [False, True])
def test_a_repeated_name_finishes_after_one_acceptance(stored: Stored, is_inner: bool) -> None:
    sent: list[str] = []

    def loop(ctx: orrery.Context) -> None:
        for user in "abcd":
            ctx.step("send", sent.append, user)
            if not is_inner:
                ctx.sleep("1h")

    def run(ctx: orrery.Context) -> None:
        ctx.step("all", loop, ctx) if is_inner else loop(ctx)

    for turn in (1, 2):
        stored.step("send", turn, **({"nested": True} if is_inner else {}))
    if not is_inner:
        stored._history.begin(
            {"begin": [{"kind": "sleep", "name": "sleep", "turn": 1, "delayMs": 0}], "awaited": []},
            0,
        )
        stored._history.end(stored._history.open["sleep:1:sleep"])
    error = stored.run(run)
    assert error is not None
    assert error["details"] == {"change": "repeated:send"}
    assert WAY_OUT in error["message"]
    assert sent == []
    assert stored.run(run, accept_change=True) is None
    assert sent == ["c", "d"]


@pytest.mark.parametrize("is_accepted", [False, True])
@pytest.mark.parametrize("turns", [[2], [2, 3], [1, 3]], ids=str)
def test_a_gap_in_the_turns_of_a_name_is_not_acceptable(
    stored: Stored, turns: list[int], is_accepted: bool
) -> None:
    sent: list[str] = []

    def loop(ctx: orrery.Context) -> None:
        for user in "abc":
            ctx.step("send", sent.append, user)

    if is_accepted:
        stored._history.accepted.append("repeated:send")
    for turn in turns:
        stored.step("send", turn, nested=True)
    message = stored.refusal(lambda ctx: ctx.step("all", loop, ctx))
    assert '"send" was used again without a key after it had failed' in message
    assert WAY_OUT in message
    assert sent == []


def test_an_accepted_name_allows_no_other_name_twice(stored: Stored) -> None:
    stored._history.accepted.append("repeated:send")
    stored.step("send", 1)
    stored.step("send", 2)
    error = stored.run(
        lambda ctx: [ctx.step(name, list) for name in ("send", "send", "log", "log")]
    )
    assert error is not None
    assert error["details"] == {"change": "repeated:log"}


def test_an_accepted_name_is_not_used_twice_at_once(stored: Stored) -> None:
    stored._history.accepted.append("repeated:send")
    message = stored.refusal(lambda ctx: ctx.step("send", lambda: ctx.step("send", list)))
    assert "run at once" in message


def test_an_accepted_name_must_still_reach_its_stored_uses(stored: Stored) -> None:
    stored._history.accepted.append("repeated:send")
    stored.step("send", 1)
    stored.step("send", 2)
    error = stored.run(lambda ctx: ctx.step("send", list))
    assert error is not None
    assert error["details"] == {"change": "step:send"}


@pytest.mark.parametrize("is_final", [False, True])
def test_steps_without_keys_after_a_checkpoint_finish_if_it_is_ignored(
    stored: Stored, is_final: bool
) -> None:
    sent: list[int] = []

    def loop(ctx: orrery.Context, first: int) -> None:
        for page in range(first, 4):
            ctx.step("send", sent.append, page)
            ctx.checkpoint(page + 1)

    def resuming(ctx: orrery.Context) -> None:
        loop(ctx, ctx.last_checkpoint or 0)

    stored.step("send", 1)
    stored.step("send", 2)
    if is_final:
        stored.checkpoint(None, checkpointFinal=True)
    else:
        stored.checkpoint(2, {"position": 2, "repeated": ["step:send"], "base": "null"})
    message = stored.refusal(resuming)
    assert "without reading its checkpoint" in message
    assert WAY_OUT in message
    assert stored.run(lambda ctx: loop(ctx, 0)) is not None
    stored.job.retry(accept_change=True)
    # The accepted name doesn't let a resumed loop take the results of its first rounds.
    stored.refusal(resuming)
    assert sent == []
    assert stored.run(lambda ctx: loop(ctx, 0)) is None
    assert sent == [2, 3]


def test_a_name_from_before_the_checkpoint_is_not_acceptable_after_it(stored: Stored) -> None:
    stored.step("send")
    stored.checkpoint(1, {"position": 1})
    stored.refusal(
        lambda ctx: [ctx.step("send", list), ctx.last_checkpoint, ctx.step("send", list)]
    )


def submit_pages(ctx: orrery.Context, first: int, in_steps: bool) -> None:
    for page in range(first, 4):
        if in_steps:
            ctx.step("submit", lambda one: ctx.submit("echo", one), page, key=page)
        else:
            ctx.submit("echo", page)
        ctx.checkpoint(page + 1)
        ctx.sleep("1h", key=page)


@pytest.mark.parametrize("way_out", ["steps with keys", "the checkpoint is ignored"])
@pytest.mark.parametrize("checkpoint", [2, 1], ids=["stored", "cut off before its checkpoint"])
def test_stored_submissions_are_made_once(stored: Stored, way_out: str, checkpoint: int) -> None:
    stored.batch(1, page=0)
    stored.batch(2, page=1)
    stored.checkpoint(checkpoint, {"position": 1, "submitted": [1, 2][:checkpoint]})
    message = stored.refusal(lambda ctx: submit_pages(ctx, ctx.last_checkpoint, in_steps=False))
    assert "in a step with a key" in message
    if way_out == "steps with keys":
        assert stored.run(lambda ctx: submit_pages(ctx, ctx.last_checkpoint, True)) is None
    else:
        assert stored.run(lambda ctx: submit_pages(ctx, 0, in_steps=False)) is None
    assert stored.submitted == [0, 1, 2, 3]


def test_stored_submissions_are_made_once_after_the_job_went_back(stored: Stored) -> None:
    stored.batch(1, page=0)
    stored.batch(2, page=1)
    stored.checkpoint(1, checkpointFinal=True)
    assert stored.run(lambda ctx: submit_pages(ctx, 0, in_steps=False)) is None
    assert stored.submitted == [0, 1, 2, 3]


def test_a_key_that_was_added_to_a_stored_step_is_explained(stored: Stored) -> None:
    sent: list[str] = []
    stored.step("send")
    error = stored.run(lambda ctx: ctx.step("send", sent.append, "a", key="a"))
    assert error is not None
    assert "is stored without a key, but now has one" in error["message"]
    assert sent == []


@pytest.mark.parametrize("payload", [-1, 0], ids=["another payload", "an equal job"])
def test_a_call_that_may_be_a_stored_one_is_held(stored: Stored, payload: int) -> None:
    def walk(ctx: orrery.Context) -> None:
        if ctx.last_checkpoint:
            ctx.submit("echo", payload)

    stored.batch(1, page=0, step=["walk", 1, 1])
    stored.checkpoint(1, {"submitted": [1]})
    error = stored.run(lambda ctx: ctx.step("walk", walk, ctx))
    assert error is not None
    assert error["details"] == {"change": "submitted:echo"}
    assert WAY_OUT in error["message"]
    assert stored.run(lambda ctx: ctx.step("walk", walk, ctx), accept_change=True) is None
    assert stored.submitted == [payload, 0]


def test_a_new_call_does_not_take_the_place_of_a_stored_one(stored: Stored) -> None:
    def run(ctx: orrery.Context) -> None:
        ctx.submit("other")
        submit_pages(ctx, ctx.last_checkpoint, in_steps=True)

    stored.batch(1, page=0)
    stored.checkpoint(1, {"position": 0, "submitted": [1]})
    assert stored.run(run) is None
    assert stored.submitted == [0, 1, 2, 3]
    assert len(stored.node.submitted("other")) == 1

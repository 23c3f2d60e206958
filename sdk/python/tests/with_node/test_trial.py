"""New code on trial against the histories of waiting jobs."""

import asyncio
import json
import sys
import uuid
from collections.abc import Iterator
from types import ModuleType

import pytest
from rig import Effects, Function, Rig, TestNodeRig, until_waiting

import orrery
from orrery._command import replay_main
from orrery.testing import TestNode

pytestmark = pytest.mark.usefixtures("no_patience")

FITS = "Replayed: 1. Would stray: 0. Warnings: 0. Skipped: 0."


@pytest.fixture
def shared_rig() -> Rig:
    return TestNodeRig()


def program(words: list[str], effects: Effects) -> Function:
    """Words such as `charge` and `charge:key` are steps, and `?ok` waits for a signal."""

    async def run(ctx: orrery.AsyncContext, _: None) -> None:
        for word in words:
            name, _colon, key = word.partition(":")
            if name.startswith("?"):
                await ctx.wait_for(name[1:], key=key or None)
            elif name == "each":
                await ctx.call_each("echo", map(effects.do, [word]), key=key or None)
            elif name == "limited":
                items = map(effects.do, [word])
                await ctx.call_each("echo", items, key=key or None, max_failures=1)
            elif name == "checkpoint":
                await ctx.checkpoint(1)
            elif name == "postpone":
                ctx.postpone("1h")
            elif name == "raise":
                raise ValueError("no\x1b")
            elif name != "patched" or ctx.patched("new"):
                await ctx.step(name, effects.do, word, key=key or None)

    return run


@pytest.mark.parametrize(
    ("old", "new", "found"),
    [
        ("a b ?ok", "a b ?ok c", FITS),
        ("a b ?ok", "a patched b checkpoint ?ok", FITS),
        ("a b ?ok", "a ?ok", 'not reached the step "b"'),
        ("a b ?ok", "a b c ?ok", 'not reached the signal "ok"'),
        ("a b ?ok", "a b ?other", 'not reached the signal "ok"'),
        ("a b ?ok", "a b:1 ?ok", '"b" is stored without a key, but now has one'),
        ("a b ?ok", "", 'not reached the step "a"'),
        ("a b ?ok", "each", 'not reached the step "a"'),
        ("a b ?ok", "limited", 'not reached the step "a"'),
        ("a:1 ?ok:1", "limited:2", "with a new key"),
        ("a b ?ok", "raise", "Caused by ValueError: no \n"),
        ("a b ?ok", "postpone", "its handler postponed it"),
        ("a postpone", "a", "it isn't at a wait"),
        ("a:1 a:2 ?ok", "a:2 a:1 ?ok", FITS),
        ("a:1 a:2 ?ok", "?ok", 'not reached the step "a [key 1]"'),
        ("a:1 a:2 ?ok:2", "a:2 ?ok:2", "its keys come in another order"),
        ("a:1 ?ok:1", "a:2 ?ok:2", "with a new key"),
        ("a:1 ?ok:1", "each:2", "with a new key"),
        ("a:1 ?ok:1", "?ok:2", "with a new key"),
        ("x a:1 ?ok:1", "x a:2 ?ok:2", "with a new key"),
        ("x:7 a:1 ?ok:1", "x:7 a:2 ?ok:2", "with a new key"),
        ("a:1 b:1 ?ok:1", "a:1 a:2 b:1 ?ok:1", "its keys come in another order"),
        ("a:1 ?ok:1", "?ok:1", 'not reached the step "a [key 1]"'),
        ("a:1 ?ok", "a:2 ?ok", "Would stray: 1."),
        ("checkpoint ?ok", "?ok", FITS),
    ],
)
def test_a_trial_judges_an_edit_and_does_no_work(
    rig: TestNodeRig, effects: Effects, old: str, new: str, found: str
) -> None:
    run = program(words := old.split(), effects)
    job = rig.start(run)
    rig.node.run()
    before = [job.get().raw, job.timeline(), list(job.logs()), list(effects), {}]
    words[:] = new.split()
    report = rig.node.replay(rig.handlers, timeout="1m")
    assert found in str(report)
    assert [job.get().raw, job.timeline(), list(job.logs()), effects, rig.events.by_job] == before


def test_a_trial_has_branches_and_a_time_limit_and_names_other_jobs(effects: Effects) -> None:
    old = program(["a:1", "b:1", "?ok:1"], effects)

    async def branching(ctx: orrery.AsyncContext, _: None) -> None:
        await asyncio.gather(ctx.step("a", effects.do, "new", key=2), old(ctx, None))

    async def hanging(ctx: orrery.AsyncContext, _: None) -> None:
        await asyncio.Event().wait()

    node, main = TestNode(), orrery.handler("main")
    with node:
        node.client.submit(main(old), None)
    node.run()
    assert str(node.replay([main(branching)], timeout="1m")) == FITS
    assert "longer than 0.001 s" in str(node.replay([main(hanging)], timeout="1ms"))
    assert "no handler of that name" in str(node.replay([orrery.handler(hanging)]))
    assert effects == ["a:1", "b:1"]


class Order:
    """A handler with submitted ids, outcomes, a caught error, a race and a backoff."""

    def __init__(self) -> None:
        self.effects, self.extra, self.queue = Effects(), 0, uuid.uuid4().hex
        self.handler = orrery.handler(self.queue, queue=self.queue)(self._run)
        self.child = orrery.handler(f"{self.queue}-child")(lambda _, payload: payload)

    def _run(self, ctx: orrery.Context, _: None) -> None:
        sent = [self.extra, ctx.submit(self.child, 1), ctx.patched("new")]
        sent += [child.result() for child in ctx.call_each(self.child, [1, 2])]
        try:
            ctx.step("ask", lambda: {"a": 1}["b"])
        except KeyError as error:
            ctx.log(error.args)
        ctx.first(ctx.start_call(self.child, sent), ctx.start_wait_for("stop"))
        ctx.step("pay", self.effects.do, "pay", 1, key=1, retry={"base": "1h"})


@pytest.fixture(scope="module")
def order() -> Iterator[Order]:
    order = Order()
    with orrery.Client() as client:
        with orrery.Worker([order.handler, order.child]):
            until_waiting(job := client.submit(order.handler, None), "pay [key 1] (retry)")
        before = job.get().raw, job.timeline()
        yield order
        assert (job.get().raw, job.timeline()) == before
        assert order.effects == ["pay"]
        job.cancel()


def test_unchanged_code_fits_on_both_nodes(order: Order) -> None:
    real = orrery.Worker([order.handler], queues=[order.queue]).replay(timeout="1m")
    with TestNode() as node:
        node.client.submit(handler := Order().handler, None)
        node.run()
    for report in (real, node.replay([handler], timeout="1m")):
        assert (report.replayed, report.strayed, report.skipped) == (1, [], [])
        assert ["read `args`" in job.message for job in report.warned] == [True]


@pytest.mark.filterwarnings("ignore:.*use of fork:DeprecationWarning")
@pytest.mark.parametrize("runners", ["--concurrency=1", "--processes=1"])
def test_the_command_fails_if_a_job_would_stray(
    order: Order, runners: str, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    vars(module := ModuleType("orders"))["order"] = order.handler
    monkeypatch.setitem(sys.modules, "orders", module)
    arguments = ["orders", runners, "--queues", order.queue, "--timeout=1m"]
    assert replay_main(arguments) == 0
    assert "Replayed: 1. Would stray: 0. Warnings: 1." in capsys.readouterr().out
    monkeypatch.setattr(order, "extra", 1)
    assert replay_main([*arguments, "--json"]) == 1
    (strayed,) = json.loads(capsys.readouterr().out)["strayed"]
    assert "stored for another handler or payload" in strayed["message"]
    assert replay_main([*arguments, "--timeout=0s"]) == 2
    vars(module)["order"] = order.child
    assert replay_main(arguments) == 3
    assert "nothing was checked" in capsys.readouterr().err


def test_the_command_can_fail_for_one_skipped_job(
    order: Order, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    @orrery.handler(uuid.uuid4().hex, queue=order.queue)
    def other(ctx: orrery.Context, _: None) -> None:
        ctx.wait_for("go")

    vars(module := ModuleType("orders"))["order"] = order.handler
    monkeypatch.setitem(sys.modules, "orders", module)
    arguments = ["orders", "--queues", order.queue, "--timeout=1m"]
    with orrery.Client() as client:
        with orrery.Worker([other]):
            until_waiting(job := client.submit(other, None), "go")
        codes = replay_main(arguments), replay_main([*arguments, "--fail-on-skipped"])
        job.cancel()
    assert codes == (0, 3)
    assert "some jobs were skipped" in capsys.readouterr().err

"""The workflows of kinds.ts in Python; see handlers.js. The argument is the node's address."""

import sys
import threading
from pathlib import Path

import orrery


def note(of, text):
    with open("ledger", "a") as ledger:
        ledger.write(f"{of} {text}\n")
    return text


def is_rewritten():
    return Path("gates/rewritten").exists()


class DeclinedError(Exception):
    pass


class Parts:
    def __init__(self, ctx):
        self.ctx = ctx

    def act(self, text):
        return note(self.ctx.job_id, text)

    def effect(self, text):
        return {"text": text, "of": self.ctx.job_id}

    def step(self, name, text=None):
        return self.ctx.step(name, lambda: self.act(text or name))

    def pay(self, **options):
        def charge():
            self.act("pay")
            if not Path("gates/paid").exists():
                raise DeclinedError("declined")

        self.ctx.step("pay", charge, **options)

    def go(self):
        return self.ctx.wait_for("go")

    def rounds(self):
        return range(0 if is_rewritten() else self.ctx.last_checkpoint or 0, 4)


@orrery.handler("left.act")
def act(_ctx, effect):
    return note(effect["of"], effect["text"])


@orrery.handler("left.refuse", retry={"attempts": 1})
def refuse(_ctx, _payload):
    raise ValueError("refused")


HANDLERS = [act, refuse]


def workflow(run):
    declare = orrery.handler("left." + run.__name__.replace("_", "-"), retry={"attempts": 1})
    HANDLERS.append(declare(lambda ctx, _payload: run(ctx, Parts(ctx))))


@workflow
def sleeps(ctx, do):
    paid = do.step("pay")
    ctx.sleep("1ms")
    ctx.sleep("3650d", name="trial")
    do.step("mail", f"mail {paid}")


@workflow
def signal(ctx, do):
    ctx.step("order", lambda: [do.step("reserve"), do.step("pay")])
    do.step("ship", f"ship {do.go()}")


@workflow
def signals_one_name(_ctx, do):
    do.step("send 0")
    for at in 1, 2:
        do.go()
        do.step(f"send {at}")


@workflow
def call(ctx, do):
    quote = ctx.call(act, do.effect("quote"))
    pack = ctx.call(act, do.effect("pack"), name="pack", queue="later")
    do.step("ship", f"ship {quote},{pack}")


@workflow
def fan_out(ctx, do):
    do.step("list")
    batch = ctx.call_each(act, map(do.effect, "ab"), queue="later", concurrency=1)
    do.step("sum", "sum " + ",".join(child.result() for child in batch))


@workflow
def backoff(_ctx, do):
    do.step("reserve")
    do.pay(retry={"attempts": 2, "backoff": "fixed", "base": "3650d", "max": "3650d"})
    do.step("ship")


@workflow
def caught_error(_ctx, do):
    try:
        do.pay()
        way = do.step("ship")
    except DeclinedError:
        way = do.step("remind")
    do.step("note")
    do.go()
    do.step("close", f"close {way}")


@workflow
def caught_error_of_child(ctx, do):
    try:
        ctx.call(refuse, None)
    except orrery.ChildError:
        do.step("remind")
    do.go()
    do.step("close")


@workflow
def race(ctx, do):
    vote = ctx.start_wait_for("vote")
    first = vote.result() if ctx.first(vote, ctx.start_sleep("1ms")) is vote else "none"
    do.step("remind")
    do.go()
    do.step("count", f"count {first},{ctx.wait_for('vote')}")


@workflow
def undos(ctx, do):
    def book(part):
        ctx.step(part, lambda: do.effect(f"undo {do.act(part)}"), undo=act)

    book("flight")
    book("hotel")
    do.go()
    book("car")
    raise ValueError("refused")


@workflow
def submit(ctx, do):
    ctx.submit(act, do.effect("mail"))
    do.go()
    do.step("close")


@workflow
def submit_in_step(ctx, do):
    ctx.step("order", lambda: ctx.submit(act, do.effect("mail")))
    do.go()
    do.step("close")


@workflow
def one_name(_ctx, do):
    for at in range(4):
        if at == 2:
            do.go()
        do.step("send", f"send {at}")


@workflow
def checkpoints_one_name(ctx, do):
    for at in do.rounds():
        if at == 2:
            do.go()
        do.step("send", f"send {at}")
        ctx.checkpoint(at + 1)


@workflow
def checkpoints_one_name_skipped_wait(ctx, do):
    for at in do.rounds():
        do.step("send", f"send {at}")
        ctx.checkpoint(at + 1)
        if at == 1:
            do.go()


@workflow
def checkpoints_first_round(ctx, do):
    for at in do.rounds():
        do.step("send", f"send {at}")
        ctx.checkpoint(at + 1)
        do.go()


@workflow
def checkpoints_last_round(ctx, do):
    for at in do.rounds():
        if at == 3:
            do.go()
        do.step("send", f"send {at}")
        ctx.checkpoint(at + 1)


@workflow
def checkpoints_names_by_item(ctx, do):
    for at in do.rounds():
        do.step(f"send {at}")
        if at == 1:
            do.go()
        ctx.checkpoint(at + 1)


@workflow
def checkpoints_submit(ctx, do):
    def mail(at):
        return ctx.submit(act, do.effect(f"mail {at}"))

    for at in range(ctx.last_checkpoint or 0, 4):
        if is_rewritten():
            ctx.step("mail", mail, at, key=at)
        else:
            mail(at)
        ctx.checkpoint(at + 1)
        if at == 1:
            ctx.sleep("3650d", name="rest", key=at)


@workflow
def checkpoint_as_flag(ctx, do):
    is_charged = ctx.last_checkpoint
    do.step("load")
    if not is_charged:
        do.act("charge")
        ctx.checkpoint("charged")
    do.go()
    do.step("ship")


orrery.Worker(HANDLERS, url=sys.argv[1]).start()
threading.Event().wait()

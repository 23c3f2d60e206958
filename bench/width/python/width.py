"""The Python program of groups/languages.ts. With a number, it runs so many tests instead."""

import sys

import orrery

PAYLOAD = {"text": "x" * 500}


@orrery.handler("foreign-work")
def work(_ctx: orrery.Context, _payload: object) -> int:
    return 1


@orrery.handler("foreign-async")
async def async_work(_ctx: orrery.AsyncContext, _payload: object) -> int:
    return 1


@orrery.handler("foreign-steps")
def steps(ctx: orrery.Context, count: int) -> int:
    return sum(ctx.step("step", lambda: 1, key=key) for key in range(count))


@orrery.handler("foreign-sleeps")
def sleeps(ctx: orrery.Context, count: int) -> int:
    done = 0
    for key in range(count):
        done += ctx.step("step", lambda: 1, key=key)
        ctx.sleep("20ms")
    return done


def answer(client: orrery.Client, call: str, queue: str, count: int) -> int:
    if call == "submit":
        return len(
            {client.submit("absent", PAYLOAD, queue=queue, delay="1d").id for _ in range(count)}
        )
    if call == "submit-many":
        job: orrery.NewJob = {"name": "absent", "payload": PAYLOAD, "queue": queue, "delay": "1d"}
        return len(client.submit_many([job] * count))
    return sum(1 for _ in client.jobs(queue=queue))


def serve() -> None:
    client = orrery.Client()
    with orrery.Worker([work, async_work, steps, sleeps], concurrency=100):
        for line in sys.stdin:
            call, queue, count = line.split()
            print(answer(client, call, queue, int(count)), flush=True)


def test() -> int:
    from orrery.testing import TestNode

    with TestNode():
        return orrery.Client().submit(work, None).result()


if len(sys.argv) > 1:
    print(sum(test() for _ in range(int(sys.argv[1]))))
else:
    serve()

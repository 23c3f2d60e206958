"""Submits jobs in every way within a span of OpenTelemetry, and checks what they see.

It is a program of its own, because a process keeps its tracer provider for good.
"""

import asyncio
import contextlib
import uuid
from typing import Any

import django
from django.conf import settings
from django.db import transaction
from opentelemetry import baggage, context, trace
from opentelemetry.sdk.trace import TracerProvider
from opentelemetry.sdk.trace.export import SimpleSpanProcessor
from opentelemetry.sdk.trace.export.in_memory_span_exporter import InMemorySpanExporter
from rig import result_of

import orrery
from orrery.testing import TestNode

provider, exported = TracerProvider(), InMemorySpanExporter()
provider.add_span_processor(SimpleSpanProcessor(exported))
trace.set_tracer_provider(provider)
tracer = trace.get_tracer("shop")


@orrery.task
def look() -> Any:
    span: Any = trace.get_current_span()
    ctx = orrery.current_context()
    assert ctx is not None
    assert span.name == f"run {ctx.name}"
    return {
        "trace": str(span.context.trace_id),
        "parent": span.parent and str(span.parent.span_id),
        "plan": baggage.get_baggage("plan"),
        "metadata": ctx.metadata,
    }


@orrery.task
async def look_async() -> Any:
    return look()


@orrery.handler
def have_children(ctx: orrery.Context, _: None) -> Any:
    seen = [ctx.call(look, {}), *(one.result() for one in ctx.call_each(look, [{}]))]
    ids = [
        ctx.step("delay", lambda: look.delay().id),
        ctx.step("submit", lambda: ctx.submit(look, {})),
        ctx.submit(look, {}),
    ]
    return seen, ids


@orrery.handler(retry={"attempts": 1})
def broken(ctx: orrery.Context, _: None) -> None:
    raise KeyError("order")


def check_failure() -> None:
    with contextlib.suppress(orrery.JobNotCompletedError):
        orrery.default_client().submit(broken, None).result(timeout=60)
    [span] = [one for one in exported.get_finished_spans() if one.name == "run broken"]
    attributes = dict(span.attributes or {})
    assert attributes["error.type"] == "KeyError", attributes
    assert attributes["messaging.operation.type"] == "process", attributes
    assert attributes["messaging.operation.name"] == "process", attributes


def expected(span: trace.Span, **metadata: str) -> dict[str, object]:
    ids = span.get_span_context()
    place = {"trace": str(ids.trace_id), "parent": str(ids.span_id)}
    return {**place, "plan": "gold", "metadata": metadata}


async def request(number: int) -> tuple[str, object]:
    with tracer.start_as_current_span("request") as span, orrery.job_metadata(n=str(number)):
        return (await look.delay_async()).id, expected(span, n=str(number))


async def requests() -> list[tuple[str, object]]:
    return await asyncio.gather(*map(request, range(4)))


def check(has_flows: bool) -> None:
    client, key = orrery.default_client(), uuid.uuid4().hex
    token = context.attach(baggage.set_baggage("plan", "gold"))
    with (
        transaction.atomic(),
        tracer.start_as_current_span("request") as span,
        orrery.job_metadata(request_id="r-1"),
    ):
        look.options(id=key).delay_on_commit()
        jobs = [client.job(key), look_async.delay(), *orrery.group(look.s(), look.s()).delay()]
        once = look.options(idempotency_key=key).delay()
        parent = client.submit(have_children, None)
        if has_flows:
            flow = client.submit_flow({"jobs": [{"key": "a", "job": {"name": look.name}}]})
            jobs.append(client.job(f"{flow['id']}/a"))
    wanted = expected(span, request_id="r-1")
    assert look.options(idempotency_key=key).delay().id == once.id
    seen, ids = result_of(parent)
    for one in [*seen, *(result_of(client.job(job_id)) for job_id in ids)]:
        assert one | {"parent": wanted["parent"]} == wanted, one
    assert seen[0]["parent"] != wanted["parent"]
    for job in [*jobs, once]:
        assert result_of(job) == wanted, (job.id, result_of(job))
    for job_id, own in asyncio.run(requests()):
        assert result_of(client.job(job_id)) == own
    context.detach(token)
    assert look.apply_async(headers={"a_b": "c"}).get(60)["metadata"] == {"a_b": "c"}
    alone = result_of(look.delay())
    assert (alone["parent"], alone["plan"], alone["metadata"]) == (None, None, {})


if __name__ == "__main__":
    database = {"ENGINE": "django.db.backends.sqlite3", "NAME": ":memory:"}
    settings.configure(DATABASES={"default": database})
    django.setup()
    handlers: list[orrery.Handler[Any, Any]] = [look, look_async, have_children, broken]
    with TestNode(handlers=handlers):
        check(has_flows=False)
        check_failure()
    for processes in (1, None):
        with orrery.Worker(handlers, processes=processes):
            check(has_flows=True)

"""Further tasks for `broker_app`, which a worker gets with `--include`."""

from typing import Any

from broker_app import _wait, note
from celery import shared_task, signals
from celery.worker.control import inspect_command
from celery.worker.request import Request


def _run_batch(numbers: list[int]) -> None:
    note("batch", numbers)
    _wait("batch")


def in_batches(task: Any, app: Any, consumer: Any) -> Any:
    """A strategy that passes four tasks at once to the pool, in the way of celery-batches."""
    buffer: list[Any] = []

    def receive(message: Any, body: Any, ack: Any, *_: object) -> None:
        buffer.append(Request(message, on_ack=ack, app=app, task=task))
        signals.task_received.send(sender=consumer, request=buffer[-1])
        if len(buffer) == 4:
            batch, buffer[:] = list(buffer), []
            moment = "callback" if task.acks_late else "accept_callback"
            consumer.pool.apply_async(
                _run_batch,
                ([one.args[0] for one in batch],),
                **{moment: lambda *_: [one.acknowledge() for one in batch]},
            )

    return receive


shared_task(name="batch", Strategy="held_tasks:in_batches")(_run_batch)
shared_task(name="batch_late", Strategy="held_tasks:in_batches", acks_late=True)(_run_batch)


@shared_task(name="hourly", rate_limit="1/h")
def hourly() -> None: ...


@inspect_command()
def waiting_for_rate(state: Any) -> list[str]:
    return [request.id for request, _ in state.consumer.task_buckets["hourly"].contents]


@shared_task(name="text")
def text(size: int) -> str:
    return "x" * size


@shared_task(name="retries_after", bind=True)
def retries_after(self: Any, gate: str, countdown: int) -> None:
    _wait(gate)
    raise self.retry(countdown=countdown)

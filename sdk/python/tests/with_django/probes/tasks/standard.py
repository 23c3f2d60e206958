"""Tasks of `django.tasks`."""

from __future__ import annotations

import asyncio
import json
import sys
from typing import Any

from django.dispatch import receiver
from django.tasks import TaskContext, TaskResult, signals, task

from ..middleware import note


@receiver([signals.task_enqueued, signals.task_started, signals.task_finished])
def note_signal(sender: type, task_result: TaskResult[..., Any], **_: object) -> None:
    error = "" if sys.exc_info()[0] is None else " with exc_info"
    note(task_result.id, f"{sender.__name__} {task_result.status}{error}")


@task
def add(first: int, second: int) -> int:
    return first + second


@task(backend="immediate")
async def wait(seconds: float) -> tuple[float]:
    await asyncio.sleep(seconds)
    return (seconds,)


@task
def echo(value: object) -> list[object]:
    return [value, repr(value)]


@task
def parse(text: str) -> Any:
    return json.loads(text)


@task
def leave() -> None:
    sys.exit(3)


@task(takes_context=True, backend="patient")
def fail_once(context: TaskContext[..., Any]) -> list[str]:
    if context.attempt == 1:
        raise ConnectionResetError("at first")
    result = context.task_result
    return [result.id, *(error.exception_class_path for error in result.errors)]

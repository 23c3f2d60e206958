"""Says what to write instead, when a task is declared or used as in Celery."""

from collections.abc import Mapping

from .._handler.definition import instead_of
from .._protocol.options import JobDefaults
from .job_rules import why_wrong_name

INSTEAD_OF_ATTRIBUTE = {
    "apply": "call the task, or use orrery.testing.TestNode(eager=True)",
    "chunks": "use orrery.group, with a part of the items for each job",
    "map": "use orrery.group",
    "starmap": "use orrery.group",
    "request": "call orrery.current_context()",
    "retry": 'raise orrery.JobError("…", retry_after="2m")',
    "update_state": "call orrery.current_context().status(…), and read the job's status",
}

_ATTEMPTS = 'use retry={"attempts": 4} for 3 retries, because attempts counts the first run too'
_REPEATED = 'remove it; a task whose worker dies runs again, unless delivery is "at-most-once"'
_INSTEAD_OF_OPTION = {
    "bind": "remove it and the parameter self, and call orrery.current_context() in the task",
    "max_retries": _ATTEMPTS,
    "retry_kwargs": _ATTEMPTS,
    "autoretry_for": 'list the classes as in retry={"on": [OSError]}',
    "dont_autoretry_for": 'list the classes as in retry={"not_on": [ValueError]}',
    "default_retry_delay": 'use retry={"backoff": "fixed", "base": "3m"}',
    "retry_backoff": 'pauses double by default; set the first with retry={"base": "1s"}',
    "retry_backoff_max": 'use retry={"max": "10m"}',
    "retry_jitter": "remove it; pauses vary by 20 % by default",
    "time_limit": 'use timeout="60s"',
    "soft_time_limit": 'use timeout="60s", and call current_context().raise_if_stopped() in loops',
    "acks_late": _REPEATED,
    "reject_on_worker_lost": _REPEATED,
    "rate_limit": "give the task a queue, and set the rate of that queue",
    "routing_key": "use queue",
    "exchange": "use queue",
    "ignore_result": "remove it; retention says how long a job and its result are kept",
    "track_started": "remove it; a running task always has the state STARTED",
    "serializer": "remove it; arguments are sent as JSON, and built by their annotations",
    "pydantic": "remove it; arguments are always built by their annotations",
    "compression": "remove it; large arguments are always compressed",
}


def why_not_collected(task: str) -> str:
    return (
        f"{task} can't have collect, because a task gets arguments, not a list. Write a function"
        ' (ctx, items) with @orrery.handler(collect={"wait": "5m"}), and submit each item with'
        " orrery.default_client().submit(handler, item)"
    )


def refuse_celery_options(options: Mapping[str, object]) -> None:
    """Raises one `TypeError` with advice for all options that only Celery's decorator has."""
    unknown = sorted(options.keys() - JobDefaults.__annotations__.keys())
    advice = [
        f"  {one}: {_INSTEAD_OF_OPTION[one]}." for one in unknown if one in _INSTEAD_OF_OPTION
    ]
    if advice:
        first = (
            f"task() got an unexpected keyword argument {unknown[0]!r}. Replace Celery's options:"
        )
        advice += [
            f"  {one}: {text}"
            for one in unknown
            if one not in _INSTEAD_OF_OPTION and (text := instead_of(one))
        ]
        last = "To leave the task unchanged, keep Celery, with orrery.celery as its broker."
        raise TypeError("\n".join([first, *advice, last]))


def check_task_name(name: str, function: object) -> None:
    """Raises `ValueError` if nodes would refuse the task's jobs and its worker."""
    if rule := why_wrong_name(name):
        module = getattr(function, "__module__", type(function).__module__)
        own = getattr(function, "__qualname__", type(function).__qualname__)
        raise ValueError(
            f"the task {module}.{own} has the name {name!r}, which nodes refuse. A name {rule}."
            " It starts with a letter or digit. Rename the task with @task(name=…)"
        )

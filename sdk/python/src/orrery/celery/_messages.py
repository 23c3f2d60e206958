"""How a message of Celery becomes a job, and comes back out of it."""

import base64
from collections.abc import Mapping
from datetime import UTC, datetime, timedelta
from functools import partial
from typing import Any, Unpack

from celery import signals
from celery._state import _get_active_apps
from celery.utils.time import maybe_iso8601
from kombu import serialization
from kombu.exceptions import EncodeError, OperationalError
from kombu.utils import json
from kombu.utils.encoding import str_to_bytes

from .._client.error_keys import key_for_id
from .._protocol.ids import new_id
from .._protocol.options import SubmitOptions
from ._names import COMMAND_PREFIX, job_name, valid_tag
from ._nodes import Nodes, logger
from ._revocations import mark_if_revoked, tags_for_stamps

Message = dict[str, Any]
"""As kombu's virtual transports have it, with a body in Base64."""

_TENANT = "orrery_tenant"
_JOB_IDS = "orrery_job_ids"
_SHORT_DELAY = timedelta(minutes=1)
"""A task with a longer one may outlast its revocation, so its sender looks for one."""
_MESSAGE_CHARS_MAX = 3 * 1024 * 1024
"""A node refuses less by itself, but may close the connection at a much larger request."""


class MessageTooLargeError(OperationalError, EncodeError):  # type: ignore[misc]
    """Celery fails a task with an `EncodeError` if it can't pass the task's result on."""


def submit_task(nodes: Nodes, queue: str, message: Message) -> None:
    headers, properties = message["headers"], message["properties"]
    if _TENANT in properties:  # Unlike an option of the call, a header reaches the task's retries.
        tenant = properties.pop(_TENANT)
        headers[_TENANT] = None if tenant is None else str(tenant)
    options: SubmitOptions = {
        "queue": nodes.queue(queue),
        "tags": [valid_tag(headers["id"])],
        "priority": _priority(properties.get("priority"), nodes.options.get("highest_priority")),
    }
    if headers.get(_TENANT) is not None:
        options["concurrency_key"] = valid_tag(headers[_TENANT])
    send = partial(submit, nodes, job_name(headers["task"]), message, **options)
    now = datetime.now(UTC)
    due = due_time(headers["eta"]) if headers.get("eta") else now
    # On Redis, a worker holds a delayed task, which so doesn't wait for tasks that were sent later.
    # Here, its job keeps its place in the queue.
    if due <= now:
        send()
    elif due - now <= _SHORT_DELAY:
        send(run_at=due, keep_place=True)
    else:
        stamp_tags = tags_for_stamps(nodes, headers)
        send(run_at=due, keep_place=True, tags=[*options["tags"], *stamp_tags])
        mark_if_revoked(nodes, headers["id"], stamp_tags)


def submit(nodes: Nodes, name: str, message: Message, **options: Unpack[SubmitOptions]) -> None:
    # kombu repeats a publication with the same properties, so an id kept there makes one job.
    ids = message["properties"].setdefault(_JOB_IDS, {})
    key = key_for_id(ids.setdefault((options["queue"], name), new_id()))
    properties = {**message["properties"], "delivery_tag": None}
    del properties[_JOB_IDS]
    text = json.dumps({**message, "properties": properties})
    if len(text) > _MESSAGE_CHARS_MAX:
        raise _too_large(message, text)
    payload = {**_summary(message["headers"]), "message": text}
    try:
        job = nodes.call(
            lambda client: client.submit(name, payload, idempotency_key=key, **options)
        )
    except OperationalError as error:
        if getattr(error.__cause__, "status", 0) == 413:
            raise _too_large(message, text) from error
        raise
    if name.startswith(COMMAND_PREFIX):  # Nobody looks at such a job.
        for warning in job.warnings:
            logger.warning("A worker may miss a command: %s", warning)


def _too_large(message: Message, text: str) -> MessageTooLargeError:
    limit = f"has {len(text)} bytes, which is more than Orrery's limits.valueKiB allows."
    if "task" not in message["headers"]:
        return MessageTooLargeError(f"The message {limit}")
    return MessageTooLargeError(
        f"The message for the task {message['headers']['task']} {limit} The message of a chord's"
        " callback holds the results of all its members, and that of a chain's task the previous"
        " result. Pass a reference to large data, or set task_compression."
    )


def message_of(payload: Any, delivery_tag: str) -> Message:
    """Leaves the body encoded, because only Celery knows which content it may decode."""
    try:
        message: Message = json.loads(payload["message"])
        message["properties"]["delivery_tag"] = delivery_tag
        is_intact = payload == {**_summary(message["headers"]), "message": payload["message"]}
    except Exception:  # kombu's JSON calls the constructors of several types.
        is_intact = False
    if not is_intact:
        raise ValueError(
            "This payload isn't a message of Celery, or it was edited. Its args and kwargs are"
            " only for display. To run the task with other arguments, call it again in Python."
        )
    return message


def body_of(message: Message) -> Any:
    """Only for a message that this process has encoded, or one in JSON: it may unpickle."""
    kind = message["content-type"]
    return serialization.loads(
        base64.b64decode(message["body"]), kind, message["content-encoding"], accept={kind}
    )


def with_body(message: Message, body: object) -> Message:
    serializer = serialization.registry.type_to_name[message["content-type"]]
    *_, encoded = serialization.dumps(body, serializer)
    return {**message, "body": base64.b64encode(str_to_bytes(encoded)).decode()}


def _summary(headers: Mapping[str, Any]) -> dict[str, object]:
    """What people read in a job's payload."""
    if "task" not in headers:
        return {}
    fields = {"args": "argsrepr", "kwargs": "kwargsrepr", "retries": "retries", "id": "id"}
    values = {field: headers.get(header) for field, header in fields.items()}
    return {
        field: value if isinstance(value, str | int) else json.dumps(value)
        for field, value in values.items()
    } | {"format": "celery"}


def _priority(given: Any, highest: int | None) -> int:
    """On Redis, 0 runs first. On RabbitMQ, the highest number does."""
    number = int(given or 0)
    return max(0, min(9, round(9 * number / highest) if highest else 9 - number))


def due_time(eta: str) -> datetime:
    """Celery takes a time without a zone as UTC."""
    due: datetime = maybe_iso8601(eta)
    return due if due.tzinfo else due.replace(tzinfo=UTC)


def _add_tenant(sender: str, body: Any, headers: dict[str, Any], **_: object) -> None:
    """Applies a task's option, which is a tenant or a function of the task's arguments."""
    for app in list(_get_active_apps()):
        tenant = getattr(type(app.tasks.get(sender)), _TENANT, None) if app.finalized else None
        if tenant is not None and "task" in headers and _TENANT not in headers:
            value = tenant(*body[0], **body[1]) if callable(tenant) else tenant
            headers[_TENANT] = None if value is None else str(value)


signals.before_task_publish.connect(_add_tenant)

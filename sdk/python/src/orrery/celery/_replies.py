"""Replies to remote control, and the results of the backend `rpc://`.

A reply is a delayed job with its reader's id as a tag. The reader takes it by cancelling it. If
nobody does, the built-in handler `noop` ends it when its time is over.
"""

import contextlib
import re
import threading
import time
from collections import deque
from queue import Empty
from typing import Any

from kombu.exceptions import OperationalError

from .._client.sync_client import Client
from ._flower import with_lists_for_flower
from ._messages import Message, MessageTooLargeError, body_of, message_of, submit, with_body
from ._nodes import NodeAwayError, Nodes, logger, unless_too_late
from ._stored_values import check_reply, skipping

_READER = re.compile(r"([0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12})(\.reply\..+\.pidbox)?")
_QUEUE = "celery.replies"
_RESULT_SECONDS = 86_400
_put_back: dict[str, list[tuple[float, Message]]] = {}
"""Each message with the time at which it expires. The reader that has rested longest is first."""
_asked = threading.local()
"""Has the `ticket` of the thread's latest command."""
_closed_tickets: deque[str] = deque(maxlen=1_000)


def open_ticket(ticket: str | None) -> None:
    _asked.ticket = ticket


def close_ticket() -> None:
    """Celery would count a later reply against the next command's `limit`. Redis drops it too."""
    if ticket := getattr(_asked, "ticket", None):
        _closed_tickets.append(ticket)


def reader_of(queue: str) -> str | None:
    """Celery names a queue of replies after its reader's UUID. None: it is another queue."""
    match = _READER.fullmatch(queue)
    return match[1] if match else None


def is_reply_to_command(message: Message) -> bool:
    """False: it is the result of a task."""
    return "ticket" in message["headers"]


def put_reply(nodes: Nodes, reader: str, message: Message) -> None:
    is_result = not is_reply_to_command(message)

    def put(reply: Message) -> None:
        submit(
            nodes,
            "noop",
            reply,
            queue=nodes.queue(_QUEUE),
            tags=[reader],
            delay=f"{_RESULT_SECONDS}s" if is_result else "1m",
            retention={"completed": "1m", "failed": "1m"},
        )

    try:
        try:
            put(message)
        except MessageTooLargeError as error:
            if is_result:
                raise
            text = f"The reply can't be sent. {error} List the tasks in Orrery's dashboard instead."
            logger.warning("A remote control command is answered with an error: %s", text)
            put(_as_error(message, text))
    except (NodeAwayError, OperationalError) as error:
        if is_result:
            raise
        # kombu would repeat it without end, and the worker would start no task meanwhile.
        logger.warning("The reply to a remote control command is dropped: %s", error)


def _as_error(reply: Message, text: str) -> Message:
    """In the form in which a worker answers when a command raises."""
    return with_body(reply, {hostname: {"error": text} for hostname in body_of(reply)})


def put_back(reader: str, message: Message) -> None:
    """It is read first again. Behind newer replies, an old state would replace a task's result."""
    now = time.monotonic()
    _put_back[reader] = [*_put_back.pop(reader, ()), (now + _RESULT_SECONDS, message)]
    # Each thread is a reader, and leaves its messages behind when it ends.
    with contextlib.suppress(RuntimeError, StopIteration):  # Another thread has changed the dict.
        while (oldest := next(iter(_put_back.items())))[1][-1][0] < now:
            _put_back.pop(oldest[0], None)


def take_reply(nodes: Nodes, reader: str) -> Message:
    """Returns the oldest one, or raises `Empty`."""
    if kept := _put_back.pop(reader, None):
        if len(kept) > 1:
            _put_back[reader] = kept[:-1]
        return kept[-1][1]
    while True:
        job = _take_stored(nodes, reader)
        with skipping("reply", job["id"]):
            reply = message_of(job["payload"], job["id"])
            check_reply(reply)
            if reply["headers"].get("ticket") not in _closed_tickets.copy():
                return with_lists_for_flower(reply)


def _take_stored(nodes: Nodes, reader: str) -> Any:
    replies = {"queue": nodes.queue(_QUEUE), "name": "noop", "tag": reader}
    job = next(nodes.jobs(**replies, state="scheduled", order="oldest", limit=1), None)
    if job is None:
        raise Empty

    def cancel(client: Client) -> None:
        with unless_too_late():
            client.job(job["id"]).cancel()

    nodes.call(cancel)
    return job

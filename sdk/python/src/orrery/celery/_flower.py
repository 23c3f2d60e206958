"""Flower takes a worker's error for a list of tasks, and then can't show that worker's page."""

import sys
import threading
import traceback
from collections.abc import Mapping
from typing import Any

from ._messages import Message, body_of, with_body
from ._nodes import logger

_LISTS = ("scheduled", "active", "reserved")
_asked = threading.local()
"""Has the `method` of the thread's latest command, if Flower has asked for a list with it."""


def as_command_of_flower(message: Message, command: Mapping[str, Any]) -> Message:
    """Asks for a shortened list if Flower is the sender. Other messages stay as they are."""
    method = command.get("method")
    _asked.method = method if method in _LISTS and _is_called_by_flower() else None
    if _asked.method != "scheduled" or not _is_plain_json(message):
        return message
    arguments = {**command["arguments"], "orrery_shorten": True}
    return with_body(message, {**command, "arguments": arguments})


def with_lists_for_flower(reply: Message) -> Message:
    """Puts an empty list in place of each error, such as that of a reply which was too large."""
    if getattr(_asked, "method", None) is None or not _is_plain_json(reply):
        return reply
    answers = body_of(reply)
    errors = {name: one for name, one in answers.items() if not isinstance(one, list)}
    for hostname, error in errors.items():
        logger.warning("Flower shows no %s tasks of %s: %s", _asked.method, hostname, error)
    return with_body(reply, answers | {name: [] for name in errors}) if errors else reply


def _is_plain_json(message: Message) -> bool:
    is_compressed = message["headers"].get("compression")
    return message["content-type"] == "application/json" and not is_compressed


def _is_called_by_flower() -> bool:
    """Flower asks for all its lists in one module. An application may be named `flower` too.

    That the module is loaded says nothing: the command `celery` loads all its plug-ins.
    """
    frames = traceback.walk_stack(sys._getframe())
    return any(frame.f_globals.get("__name__") == "flower.inspector" for frame, _ in frames)

"""Checks stored messages before Celery reads them, because its loops end at a value they can't use.

Anyone who may submit jobs can store such a value, and so can a call with a mistaken argument.
"""

import base64
import contextlib
import math
from collections.abc import Container, Iterator, Mapping
from typing import Any

from kombu import compression, serialization
from kombu.utils import json

from ._names import COMMAND_HEADER
from ._nodes import logger


@contextlib.contextmanager
def skipping(what: str, job_id: str) -> Iterator[None]:
    try:
        yield
    except Exception as error:
        logger.warning("A Celery %s in the job %s is invalid and skipped: %r", what, job_id, error)


def check_command(message: Mapping[str, Any], accepted: Container[str] | None) -> None:
    for command in _bodies(message):
        _expect(command, "method", str)
        _expect(command, "arguments", dict | None)
        _expect(command, "destination", list | None)
        _expect(command, "reply_to", dict | None)
    named = message["headers"].get(COMMAND_HEADER)
    if named is not None and named != _method_of(message, accepted):
        raise ValueError(f"its header names the command {named!r}, but its body has another")


def _method_of(message: Mapping[str, Any], accepted: Container[str] | None) -> object:
    """Decodes only the types of content that the worker accepts."""
    kind, encoding = message["content-type"], message["content-encoding"]
    return serialization.loads(_bytes_of(message), kind, encoding, accept=accepted)["method"]


def check_reply(message: Mapping[str, Any]) -> None:
    if not all(isinstance(one, dict) for one in _bodies(message)):
        raise TypeError("its body must be an object")
    _expect(message["headers"], "ticket", str | None)
    _expect(message["headers"], "clock", int | None)
    _expect(message["headers"], "expires", int | float | None)


def check_event(time: float, routing_key: object, message: Mapping[str, Any]) -> None:
    if not (math.isfinite(time) and isinstance(routing_key, str)):
        raise TypeError("it must have a time and a routing key")
    if message.get("content-type") not in serialization.registry.type_to_name:
        raise TypeError("no serializer has its content-type")
    for body in _bodies(message, is_encoded=False):
        for event in body if isinstance(body, list) else [body]:
            _expect(event, "type", str)
            # A receiver replaces the clock of this type.
            numbers = ["timestamp", "utcoffset", *["clock"] * (event["type"] != "task-sent")]
            for field in event.keys() & numbers:
                _expect(event, field, int | float)


def _bodies(message: Mapping[str, Any], is_encoded: bool = True) -> list[Any]:
    """Checks what kombu reads of every message. Returns its body, if that is JSON.

    Other bodies are left to Celery, which knows whether it may decode them.
    """
    _expect(message, "body", str | bytes)
    _expect(message, "content-type", str)
    _expect(message, "content-encoding", str)
    _expect(message, "headers", dict)
    _expect(message["properties"], "delivery_info", dict)
    if is_encoded and message["properties"].get("body_encoding") != "base64":
        raise TypeError("its body_encoding must be base64")
    body = _bytes_of(message, is_encoded)
    return [json.loads(body)] if message["content-type"] == "application/json" else []


def _bytes_of(message: Mapping[str, Any], is_encoded: bool = True) -> Any:
    body = base64.b64decode(message["body"]) if is_encoded else message["body"]
    method = message["headers"].get("compression")
    return compression.decompress(body, method) if method else body


def _expect(fields: Mapping[str, Any], name: str, kind: Any) -> None:
    if not isinstance(fields.get(name), kind):
        raise TypeError(f"its {name} can't be of the type {type(fields.get(name)).__name__}")

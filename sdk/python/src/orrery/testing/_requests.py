"""Reads the bodies of requests."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from typing import Any

_DECODER = json.JSONDecoder(parse_int=str)
_BETWEEN = re.compile(r"[\s,:]*")


def not_modelled(what: str) -> NotImplementedError:
    return NotImplementedError(
        f"orrery.testing has no {what}: test that against a real node, with the fixture"
        " orrery_server (docs/python/reference/testing.md#a-real-node-in-tests)"
    )


def parts_of(text: str) -> Iterator[str]:
    """The text of each item of a JSON array, or of each key and value of an object."""
    at = 1
    while (between := _BETWEEN.match(text, at)) and text[between.end()] not in "]}":
        at = _DECODER.raw_decode(text, between.end())[1]
        yield text[between.end() : at]


def read_body(text: str) -> tuple[dict[str, Any], str | None]:
    """The fields of an object, and apart from them the text of its payload, with all digits."""
    parts = parts_of(text)
    texts = {json.loads(key): next(parts) for key in parts}
    payload = texts.pop("payload", None)
    return {key: json.loads(value) for key, value in texts.items()}, payload

"""The body of `POST /jobs/batch`, its limits, and how its response is read."""

import json
from collections.abc import Mapping
from http.client import HTTPMessage
from typing import Any

from .._protocol.http import Response

UNSUPPORTED_SECONDS = 60
"""How long the route is left alone after a refusal, such as that of a proxy which blocks it."""
CALLS_MAX = 500
BYTES_MAX = 900_000
CALL_BYTES_MAX = 256_000
"""A larger job may be too large for `POST /job`, which alone can tell."""


def is_about_every_call(status: int) -> bool:
    """True for refusals that have nothing to do with a request being shared."""
    return status in (401, 429) or (status >= 500 and status != 501)


def batch_item(body: bytes, headers: Mapping[str, str]) -> bytes:
    """The submission that stands for this `POST /job`."""
    key = headers.get("idempotency-key")
    more = b"" if key is None else b',"idempotencyKey":' + json.dumps(key.strip()).encode()
    if parent := headers.get("traceparent"):
        more += b',"traceparent":' + json.dumps(parent).encode()
    if token := headers.get("batch-token"):
        more += b',"token":' + json.dumps(token).encode()
    return b'{"job":%b%b}' % (body, more)


def responses_of(batch: Response) -> list[Response]:
    """What `POST /job` would have answered to each. Empty if the batch was refused."""
    outcomes = batch.body.get("outcomes") if isinstance(batch.body, dict) else None
    return list(map(_response, outcomes)) if batch.ok and isinstance(outcomes, list) else []


def _response(outcome: dict[str, Any]) -> Response:
    headers = HTTPMessage()
    if "deduplicated" in outcome:
        headers["deduplicated"] = outcome["deduplicated"]
    if "retryAfterS" in outcome:
        headers["retry-after"] = str(outcome["retryAfterS"])
    return Response(outcome["status"], headers, outcome.get("problem", outcome))

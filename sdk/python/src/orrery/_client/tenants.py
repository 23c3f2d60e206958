"""The requests for a tenant's limits over all queues."""

from __future__ import annotations

from typing import Literal, NotRequired, TypedDict
from urllib.parse import quote, urlencode

from .._errors import UnsendableError
from .._values.durations import Duration, milliseconds


class Rate(TypedDict):
    limit: int
    per: Duration
    """Also `"second"`, `"minute"`, `"hour"` or `"day"`."""
    burst: NotRequired[int]


class TenantLimits(TypedDict, total=False):
    concurrency: int | Literal["none"] | None
    rate: Rate | Literal["none"] | None


def tenant_path(key: str, namespace: str | None) -> str:
    if not isinstance(key, str) or key in ("", ".", ".."):
        raise UnsendableError(f"this call needs a concurrency key as text, but got {key!r}")
    # A slash goes as a comma, because proxies decode or refuse %2F.
    path = "/tenant/" + quote(key, safe="").replace("%2F", ",")
    return path if namespace is None else f"{path}?{urlencode({'namespace': namespace})}"


def tenant_request(limits: TenantLimits) -> dict[str, object]:
    rate = limits.get("rate")
    if isinstance(rate, dict) and not isinstance(per := rate.get("per"), str):
        return {**limits, "rate": {**rate, "per": milliseconds(per, "a rate's per")}}
    return {**limits}

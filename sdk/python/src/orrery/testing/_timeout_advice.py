"""Says, as a node does, that a timeout is the default one, which the handler doesn't mention."""

from typing import Any


def with_advice(end: dict[str, Any], error: BaseException | None, advice: str) -> dict[str, Any]:
    """Also adds it to `error`, which the test node raises in the test."""
    if not advice:
        return end
    if error is not None:
        error.args = (f"{error}{advice}",)
    return end | {"error": end["error"] | {"message": end["error"]["message"] + advice}}

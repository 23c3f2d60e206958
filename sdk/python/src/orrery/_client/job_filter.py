"""The filters of a list of jobs, and their translation to the API's names."""

from collections.abc import Mapping, Sequence
from datetime import datetime
from typing import Literal, Protocol, TypedDict

from .._protocol.options import camel_case


class JobFilter(TypedDict, total=False):
    """The further parameters of `GET /jobs`, in snake case. Those that are None are left out."""

    concurrency_key: str | None
    schedule_id: str | None
    flow_id: str | None
    failure: str | None
    waiting_for: str | None
    search: str | None
    where: str | Sequence[str] | None
    worker: str | None
    level: Literal["top", "child"] | None
    created_from: datetime | None
    created_to: datetime | None
    finished_from: datetime | None
    finished_to: datetime | None
    queued: Literal[True] | None
    id_prefix: str | None
    id_count: int | None
    took_at_least: str | None
    order: Literal["newest", "oldest"] | None


class TakesFilters(Protocol):
    """A client whose `jobs` takes these filters. A subclass may override it without them."""

    def jobs(self, *, search: str | None) -> object: ...


def list_query(filters: Mapping[str, object]) -> dict[str, object]:
    """The API calls the times of creation `from` and `to`, and `from` is a keyword in Python."""
    if unknown := filters.keys() - JobFilter.__annotations__.keys():
        raise TypeError(f"jobs() got an unexpected keyword argument {min(unknown)!r}")
    return {
        camel_case(name.removeprefix("created_")): "true" if value is True else value
        for name, value in filters.items()
    }

"""The ids by which a node recognises a repeated item of a list.

It takes only our short form, because a UUID may be the user's own id for a job. So with
`ids="uuid"`, an item's id is rewritten. If only its handler declares `collect`, the client learns
from the refusal that it is an item.
"""

import re
import uuid
from collections.abc import Mapping
from typing import Any

from .._errors import field_errors
from .._protocol.ids import short_id

_LIST_ID = re.compile(r"c[\w-]{43}@[^@/]+")


def is_list_id(job_id: str) -> bool:
    """No other job's id has the form of a collected list's."""
    return _LIST_ID.fullmatch(job_id) is not None


def item_id(generated: str) -> str:
    """The same for each repetition."""
    return short_id(uuid.UUID(generated).int) if "-" in generated else generated


def needs_item_id(generated: str, problem: Mapping[str, Any] | None) -> bool:
    """Whether an item was refused for the form of the id that the client gave it."""
    errors = field_errors(problem or {})
    return "-" in generated and any(
        (one.path, one.code) == ("id", "not-for-items") for one in errors
    )

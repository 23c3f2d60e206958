"""Reads the calls of `ctx.submit` that 0.10.0 and earlier releases stored with checkpoints.

They are steps of their own, whose keys the checkpoint's note lists. Their jobs are created when the
job completes. A handler that ignores its checkpoint makes the same calls again, in the same places,
and the node makes one job of each pair.
"""

from __future__ import annotations

import json
from collections.abc import Collection, Mapping, Sequence
from typing import Any

from ..._protocol.keys import SUBMITTED_MARKER, key_of, without_key
from ..._protocol.trace_context import untraced

Call = dict[str, Any]


class StoredSubmissions:
    def __init__(self, steps: Sequence[Mapping[str, Any]], batches: Collection[int] | None) -> None:
        """`batches`: the keys of the steps that belong to the checkpoint, or `None` for all."""
        self.batches: list[int] = []
        """For the note of each further checkpoint."""
        self.calls: list[Call] = []
        completed = {(one["name"], one["turn"]) for one in steps if "error" not in one}
        for step in steps:
            if without_key(step["name"]) == SUBMITTED_MARKER and (key := key_of(step["name"])):
                if counts := batches is None or int(key) in batches:
                    self.batches.append(int(key))
                # A call without its checkpoint comes again, unless its step has completed since.
                self.calls += (
                    call
                    for call in step.get("submitted", ())
                    if counts or tuple(call.get("step", ())[:2]) in completed
                )
        self._unrepeated = [call for call in self.calls if _place_of(call) is not None]

    def is_in_place_of_one(self, call: Call) -> bool:
        """Whether the node would give its job the id of a stored call's."""
        place = _place_of(call)
        return place is not None and any(_place_of(one) == place for one in self.calls)

    def take(self, call: Call) -> bool:
        """Whether it is a stored call, in the same place. Each can be taken once."""
        own = _place_of(call), _job_of(call)
        same = next(
            (one for one in self._unrepeated if (_place_of(one), _job_of(one)) == own), None
        )
        if same is not None:
            self._unrepeated.remove(same)
        return same is not None

    def may_repeat(self, call: Call) -> bool:
        """Whether a call that wasn't taken has a stored one's job, or its place and handler."""
        place, job, name = _place_of(call), _job_of(call), name_of(call)
        return place is not None and any(
            _job_of(one) == job or (_place_of(one), name_of(one)) == (place, name)
            for one in self._unrepeated
        )


def name_of(call: Call) -> str:
    """The name of its job's handler."""
    return str(json.loads(call["request"])["name"])


def _place_of(call: Call) -> object:
    """What its job's id is made of. `None`: it has a key or an id of its own."""
    has_own = json.loads(call["request"]).keys() & {"key", "id"}
    return None if has_own else call.get("step", call.get("number"))


def _job_of(call: Call) -> object:
    request = untraced(json.loads(call["request"]))
    return request | {"metadata": None}, json.loads(call["payload"])

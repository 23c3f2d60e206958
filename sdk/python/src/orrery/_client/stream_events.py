"""The events of a job's stream, and how they are read from `text/event-stream`."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass, field
from typing import Any, Literal, NamedTuple

from .._job import JobState
from .._values.parsing import parse


@dataclass(frozen=True)
class StreamChunk:
    """A value that a step has emitted, as parsed JSON."""

    step: str
    value: Any
    event_id: str
    """Pass it as `after` to go on after this event."""
    type: Literal["chunk"] = field(default="chunk", init=False, repr=False)


@dataclass(frozen=True)
class StreamDiscard:
    """Drop the chunks of this step that you have so far, or all chunks if `step` is `None`."""

    step: str | None
    event_id: str
    type: Literal["discard"] = field(default="discard", init=False, repr=False)


@dataclass(frozen=True)
class StreamJob:
    """How the job is doing. It comes first, after each reconnection, and when a field changes."""

    state: JobState
    attempt: int
    progress: float | None
    status: Any
    type: Literal["job"] = field(default="job", init=False, repr=False)


@dataclass(frozen=True)
class StreamEnd:
    """The job has finished in this state, and no event follows."""

    state: JobState
    event_id: str
    type: Literal["end"] = field(default="end", init=False, repr=False)


StreamEvent = StreamChunk | StreamDiscard | StreamJob | StreamEnd


def kept_values(events: Iterable[StreamEvent]) -> list[Any]:
    """Those of the chunks that no later event discards."""
    kept: list[StreamChunk] = []
    for event in events:
        if event.type == "chunk":
            kept.append(event)
        elif event.type == "discard":
            kept = [one for one in kept if event.step not in (None, one.step)]
    return [one.value for one in kept]


class Frame(NamedTuple):
    """A server-sent event, whose data is still text."""

    name: str
    id: str | None
    data: bytes

    def text(self) -> bytes:
        head = f"event: {self.name}\n" + ("" if self.id is None else f"id: {self.id}\n")
        return head.encode() + b"data: " + self.data.replace(b"\n", b"\ndata: ") + b"\n\n"

    def event(self) -> StreamEvent:
        data, event_id = parse(self.data), self.id or ""
        match self.name:
            case "chunk":
                return StreamChunk(data["step"], data["value"], event_id)
            case "discard":
                return StreamDiscard(data["step"], event_id)
            case "job":
                return StreamJob(data["state"], data["attempt"], data["progress"], data["status"])
        return StreamEnd(data["state"], event_id)


class FrameReader:
    """Reads one response. It leaves out `bye`, and the events that a later version may add."""

    def __init__(self) -> None:
        self._rest = b""
        self._fields: dict[bytes, bytes] = {}
        self._data: list[bytes] = []

    def read(self, piece: bytes) -> list[Frame]:
        """The frames that this piece completes."""
        frames = []
        *lines, self._rest = (self._rest + piece).split(b"\n")
        for line in (line.removesuffix(b"\r") for line in lines):
            name, _, value = line.partition(b":")
            if name == b"data":
                self._data.append(value.removeprefix(b" "))
            elif line:
                self._fields[name] = value.removeprefix(b" ")
            else:
                event, event_id = self._fields.get(b"event"), self._fields.get(b"id")
                if event in (b"chunk", b"discard", b"job", b"end"):
                    text_id = None if event_id is None else event_id.decode()
                    frames.append(Frame(event.decode(), text_id, b"\n".join(self._data)))
                self._fields, self._data = {}, []
        return frames

"""Tells a node's success from the JSON of another server, such as a notice of maintenance."""

import re

_MEMBERS = {
    "job": "id jobs outcomes states matched lines steps entries running",
    "flow": "id flows parents",
    "schedule": "id schedules next occurrences jobId",
    "queue": "paused pauses all",
    "failure": "id failures",
    "alert": "id name alerts rules channels raised jobId",
    "key": "keys scopes",
    "handler": "handlers pauses",
    "worker": "workers pauses",
    "tenant": "limitsFrom pauses",
    "pause": "pauses",
    "calendar": "calendars dates",
    "webhook": "id webhooks delivered",
    "history": "points",
    "backlog": "queues",
    "file": "columns dates",
    "cluster": "id shards",
    "limit": "valueBytesMax",
    "replay": "attempts verdict",
    "connection": "connections",
    "unreadable": "",
    "me": "scopes",
    "sign": "next",
    "graphql": "data errors",
    "dashboard": "traceUrl",
    "openapi": "openapi",
}
"""By the first word of a route, in the singular: each of its answers has one of these members."""


def is_node_answer(path: str, body: object) -> bool:
    """Whether a node may have answered a request for `path` with that JSON."""
    word = re.split(r"\W", path.removeprefix("/"), maxsplit=1)[0]
    members = _MEMBERS.get(word.removesuffix("s"))
    if members is None:
        return True
    return isinstance(body, dict) and not body.keys().isdisjoint(members.split())

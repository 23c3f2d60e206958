"""Tells a node's success from the JSON of another server, such as a notice of maintenance."""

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
}
"""By the first word of a route, in the singular: each of its answers has one of these members."""


def is_node_answer(path: str, body: object) -> bool:
    """Whether a node may have answered a request for `path` with that JSON."""
    word = path.removeprefix("/").partition("?")[0].partition("/")[0]
    members = _MEMBERS.get(word.removesuffix("s"))
    if members is None:
        return True
    return isinstance(body, dict) and not body.keys().isdisjoint(members.split())

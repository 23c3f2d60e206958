"""`channel.client`, through which applications ask Redis for a queue's length or a sign of life."""

from typing import NoReturn

from kombu.utils.encoding import bytes_to_str

from ._nodes import Nodes


class RedisClient:
    def __init__(self, nodes: Nodes) -> None:
        self._nodes = nodes

    def llen(self, name: str | bytes) -> int:
        """Redis has a further list for each priority. Here the queue's own name counts them all."""
        return self._nodes.count(self._nodes.queue(bytes_to_str(name)), "pending")

    def ping(self) -> bool:
        self._nodes.request("GET", "/healthz")
        return True

    def __getattr__(self, name: str) -> NoReturn:
        raise AttributeError(
            f"With Orrery as the broker_url, channel.client has only llen and ping, not {name}."
            " Give this code a client of your Redis, or list the tasks with orrery.Client."
        )

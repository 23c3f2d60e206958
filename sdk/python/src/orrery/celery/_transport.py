"""The kombu transport: what Celery asks of a broker, and which part of this package does it."""

import contextlib
import functools
from collections.abc import Callable
from typing import Any

from amqp.protocol import queue_declare_ok_t
from celery._state import _get_active_apps
from celery.exceptions import ImproperlyConfigured
from kombu.exceptions import OperationalError
from kombu.transport import TRANSPORT_ALIASES, virtual

from .._version import SDK_NAME
from ._consumer import TaskConsumer
from ._control import broadcast, listen
from ._event_log import Event, EventLog
from ._event_receiver import EventReceiver
from ._event_sender import send_event
from ._inbox import Inbox
from ._intake import LAST_REPORTS_SECONDS, Intake
from ._messages import Message, submit_task
from ._nodes import ONLY_TASKS, ControlNodes, NodeAwayError, Nodes, logger
from ._redis_client import RedisClient
from ._replies import close_ticket, is_reply_to_command, put_back, put_reply, reader_of, take_reply

for _scheme in ("http", "https"):
    TRANSPORT_ALIASES.setdefault(_scheme, "orrery.celery:Transport")


def _no_broadcast(exchange: str) -> Exception:
    return ImproperlyConfigured(  # type: ignore[no-any-return]
        f"Orrery can't broadcast tasks, so remove the fanout exchange {exchange!r} from"
        " task_queues. Give each worker a queue, or use a remote control command."
    )


def _only_tasks(queue: str) -> Exception:
    return ImproperlyConfigured(  # type: ignore[no-any-return]
        f"The queue {queue!r} can't be used in this way: with Orrery as the broker_url, queues"
        " carry only tasks of task_protocol 2 to Celery's worker. Use another broker for plain"
        " kombu messages."
    )


def _no_receiver_in_worker() -> Exception:
    return ImproperlyConfigured(  # type: ignore[no-any-return]
        "With Orrery as the broker_url, a receiver of events can't share the connection on which a"
        " worker gets its tasks. Give the receiver its own thread and app.connection()."
    )


class Channel(virtual.Channel):  # type: ignore[misc]
    supports_fanout = True
    from_transport_options = ()

    def __init__(self, connection: Transport, **options: Any) -> None:
        super().__init__(connection, **options)
        self.nodes = connection.nodes
        self.client = RedisClient(self.nodes)
        self._tasks: TaskConsumer | None = None
        self._commands: Intake | None = None

    def basic_publish(self, message: Message, exchange: str, routing_key: str, **_: Any) -> None:
        headers = message["headers"]
        is_task = "task" in headers and "id" in headers
        if exchange and "hostname" in headers and not is_task:
            return send_event(self.nodes, exchange, routing_key, message)
        self._inplace_augment_message(message, exchange, routing_key)
        if is_task:
            for queue in self._routed(exchange, routing_key) if exchange else [routing_key]:
                submit_task(self.nodes, queue, message)
        elif reader := reader_of(routing_key):
            is_control = is_reply_to_command(message)
            put_reply(self.connection.reply_nodes if is_control else self.nodes, reader, message)
        elif exchange.endswith(".pidbox"):
            command = self.message_to_python(message)
            command.accept = {command.content_type}  # This process has just encoded it.
            broadcast(self.connection.control_nodes, exchange, message, command.decode())
        else:
            raise _only_tasks(routing_key)

    def _routed(self, exchange: str, routing_key: str) -> set[str]:
        """A node keeps no bindings, so they come from the settings of this process."""
        for app in list(_get_active_apps()):
            for queue in list(app.amqp.queues.values()) if app.configured else ():
                queue(self).declare(nowait=True)
        if self.typeof(exchange).type == "fanout":
            raise _no_broadcast(exchange)
        if not (queues := set(self._lookup(exchange, routing_key))):
            raise ImproperlyConfigured(
                f"No queue is bound to the exchange {exchange!r} with the routing key"
                f" {routing_key!r}. Add it to task_queues, also in the program that sends the task."
            )
        return queues

    def _queue_bind(self, exchange: str, routing_key: str, pattern: object, queue: str) -> None:
        if self.typeof(exchange).type == "fanout":
            self.connection.fanouts[queue] = exchange

    def basic_consume(
        self,
        queue: str,
        no_ack: bool,
        callback: Callable[[Any], object],
        consumer_tag: str,
        **_: Any,
    ) -> None:
        exchange = self.connection.fanouts.get(queue, "")
        if (worker := _worker_of(callback)) is not None and not exchange:
            inbox = self.connection.open_inbox()
            self._tasks = self._tasks or TaskConsumer(self, self.nodes, inbox, worker)
            self._tasks.add_queue(consumer_tag, queue, callback)
        elif exchange.endswith(".pidbox"):
            self._commands = self._commands or listen(
                self.nodes,
                self.connection.open_inbox(),
                exchange=exchange,
                hostname=queue.removesuffix(f".{exchange}"),
                receive=callback,
                accepted=getattr(getattr(callback, "__self__", None), "accept", ()),
            )
        elif exchange_of_events := self._exchange_of_events(queue):
            self.connection.open_receiver(queue, exchange_of_events)
            super().basic_consume(queue, no_ack, callback, consumer_tag)
        elif reader_of(queue):
            super().basic_consume(queue, no_ack, callback, consumer_tag)
        else:
            raise _no_broadcast(exchange) if worker else _only_tasks(queue)

    def _exchange_of_events(self, queue: str) -> str | None:
        names = {app.conf.event_exchange for app in list(_get_active_apps()) if app.configured}
        bound = (binding.exchange for binding in self.state.queue_bindings(queue))
        return next((exchange for exchange in bound if exchange in names), None)

    def basic_cancel(self, consumer_tag: str) -> None:
        # Celery also cancels on a channel that is closed, and so has no connection.
        if (queue := self._tag_to_queue.get(consumer_tag)) and queue in self.connection.receivers:
            _, receiver = self.connection.receivers.pop(queue)
            receiver.close()
        super().basic_cancel(consumer_tag)
        if self._tasks is not None:
            self._tasks.remove_queue(consumer_tag)

    def basic_qos(self, *args: Any, **options: Any) -> None:
        super().basic_qos(*args, **options)
        if self._tasks is not None:
            self._tasks.resize()

    def basic_ack(self, delivery_tag: str, multiple: bool = False) -> None:
        if self._tasks is None:
            super().basic_ack(delivery_tag)
        else:
            self._tasks.settle(delivery_tag)

    def basic_reject(self, delivery_tag: str, requeue: bool = False) -> None:
        if self._tasks is None:
            super().basic_reject(delivery_tag, requeue)
        else:
            self._tasks.settle(delivery_tag, is_rejected=True, requeue=requeue)

    def _get(self, queue: str, timeout: float | None = None) -> Message:
        if queue in self.connection.receivers:
            return self._get_event(queue)
        if (reader := reader_of(queue)) is None:
            raise _only_tasks(queue)
        return take_reply(self.nodes, reader)

    def _get_event(self, queue: str) -> Message:
        exchange, receiver = self.connection.receivers[queue]
        while True:
            event: Event = receiver.take()
            if queue in self._lookup(exchange, event.routing_key):
                self._inplace_augment_message(event.message, exchange, event.routing_key)
                return event.message

    def after_reply_message_received(self, queue: str) -> None:
        """kombu calls it when it stops waiting for the replies to a command."""
        close_ticket()
        super().after_reply_message_received(queue)

    def _put(self, queue: str, message: Message) -> None:
        """kombu calls it for a message that its reader puts back. Only replies are kept."""
        if reader_of(queue):
            put_back(queue, message)

    def queue_declare(self, queue: str = "", passive: bool = False, **options: Any) -> Any:
        """Queues needn't be created. Applications declare one to learn its length."""
        is_of_kombu = "nowait" in options and not passive
        return queue_declare_ok_t(queue, 0 if is_of_kombu else self._size(queue), 0)

    def _size(self, queue: str) -> int:
        return self.nodes.count(self.nodes.queue(queue), "pending")

    def _purge(self, queue: str) -> int:
        if reader_of(queue) or self._exchange_of_events(queue):
            return 0  # Late replies and events expire.
        tasks = {"queue": self.nodes.queue(queue), "where": ONLY_TASKS}
        with contextlib.suppress(OperationalError):  # The key may not read.
            if any(self.nodes.jobs(**tasks, state="scheduled", limit=1)):
                logger.warning(
                    "The purge of the queue %s also deletes its tasks with a countdown or an ETA,"
                    " because they wait in Orrery, not in a worker. Send again those you need.",
                    queue,
                )
        terms = {**tasks, "queued": True}
        count = 0
        while terms.get("cursor", "") is not None:
            page = self.nodes.request("POST", "/jobs/purge", terms)
            count += page["done"]
            terms |= {"cursor": page["cursor"], "asOf": page.get("asOf")}
        return count

    def close(self) -> None:
        if not self.closed and self._commands is not None:
            self._commands.retire().join(LAST_REPORTS_SECONDS)
        if not self.closed and self._tasks is not None:
            self._tasks.close()
        super().close()


def _worker_of(callback: Any) -> Any:
    """Celery's `Consumer`, if this is the callback of the kombu consumer that gets its tasks."""
    consumer = getattr(callback, "__self__", None)
    worker = getattr(getattr(consumer, "on_decode_error", None), "__self__", None)
    return worker if hasattr(worker, "strategies") else None


class Transport(virtual.Transport):  # type: ignore[misc]
    Channel = Channel
    driver_type = driver_name = "orrery"
    can_parse_url = True
    polling_interval = 0.05
    connection_errors = recoverable_connection_errors = (NodeAwayError,)
    implements = virtual.Transport.implements.extend(
        asynchronous=True, exchange_type=frozenset(["direct", "topic", "fanout"])
    )

    def __init__(self, client: Any, **options: Any) -> None:
        super().__init__(client, **options)
        self.fanouts: dict[str, str] = {}
        """The exchange of each queue that is bound to a fanout exchange."""
        self.receivers: dict[str, tuple[str, EventReceiver]] = {}
        """The exchange and the receiver of each queue of events that is being consumed."""
        self._inbox: Inbox | None = None
        self._hub: Any = None

    @functools.cached_property
    def nodes(self) -> Nodes:
        return Nodes(self.client)

    @functools.cached_property
    def control_nodes(self) -> Nodes:
        return ControlNodes(self.client)

    @functools.cached_property
    def reply_nodes(self) -> Nodes:
        """A worker that waited for a rate limit would start no task meanwhile."""
        return ControlNodes(self.client, rate_patience_seconds=0)

    def driver_version(self) -> str:
        return SDK_NAME

    def establish_connection(self) -> Any:
        self.nodes.request("GET", "/healthz")
        return super().establish_connection()

    def open_receiver(self, queue: str, exchange: str) -> None:
        if self._inbox is not None:
            raise _no_receiver_in_worker()
        self.receivers[queue] = exchange, EventReceiver(EventLog(self.nodes, exchange))

    def open_inbox(self) -> Inbox:
        """Only the connections of a worker need one."""
        if self.receivers:
            raise _no_receiver_in_worker()
        self._inbox = self._inbox or Inbox()
        return self._inbox

    def register_with_event_loop(self, connection: object, loop: Any) -> None:
        self._hub, inbox = loop, self.open_inbox()
        loop.add_reader(inbox.socket.fileno(), inbox.run)

    def drain_events(self, connection: object, timeout: float | None = None) -> None:
        if self._inbox is None:
            super().drain_events(connection, timeout)
        elif self._inbox.wait(timeout):
            self._inbox.run()
        else:
            raise TimeoutError

    def close_connection(self, connection: object) -> None:
        super().close_connection(connection)
        inbox, self._inbox = self._inbox, None
        if inbox is not None:
            if self._hub is not None:
                self._hub.remove(inbox.socket.fileno())
            inbox.close()

"""Takes the jobs of a Celery worker's tasks and queues, and gives their messages to that worker."""

import contextlib
import threading
import time
from collections.abc import Callable, Mapping
from functools import partial
from typing import Any

from celery import states
from celery.exceptions import ImproperlyConfigured, Reject
from celery.worker import state

from .._handler.attempt import Attempt
from .._values.parsing import parse
from .._worker.session import HELD_MAX
from ._delivery import Delivery
from ._inbox import Inbox, Work
from ._intake import LAST_REPORTS_SECONDS, Intake
from ._leases import Leases
from ._lost_tasks import watch_lost_tasks
from ._messages import due_time, message_of
from ._names import job_name
from ._nodes import Nodes, logger
from ._revocations import REVOKED_TAG, load_revocations
from ._settings import warn_of_ignored_settings

_FIRST_FENCE_MAX = 2
"""A job with a higher one has been delivered or changed before."""
_QUEUES_MAX = 100
"""Of one intake: a node refuses more."""
_OWN_STRATEGY = "celery.worker.strategy:default"


class TaskConsumer:
    """`worker` is Celery's `Consumer`, in whose loop the methods are called."""

    def __init__(self, channel: Any, nodes: Nodes, inbox: Inbox, worker: Any) -> None:
        if type(worker.pool).__module__ == "celery.concurrency.eventlet":
            raise ImproperlyConfigured("Orrery doesn't support eventlet. Use --pool gevent.")
        warn_of_ignored_settings(worker.app.conf)
        load_revocations(nodes, worker.app.control.mailbox.exchange.name)
        self._channel = channel
        self._nodes = nodes
        self._leases = Leases(nodes.lease)
        self._inbox = inbox
        self._worker = worker
        self._queues: dict[str, str] = {}
        """By kombu's consumer tag."""
        self._receive: Callable[[Any], object]
        self._intakes: list[Intake] = []
        self._retired: list[threading.Thread] = []
        self._task_count = 0
        self._deliveries: dict[str, Delivery] = {}
        self._inherited: set[str] = set()
        """The tokens of the deliveries that retired intakes still hold."""
        # A running worker can load further tasks, and no signal tells of that.
        self._timer = worker.timer.call_repeatedly(1, inbox.put, [self._declare])
        self._closed = threading.Event()
        threading.Thread(
            target=watch_lost_tasks,
            args=(nodes, lambda: list(self._queues.values()), self._closed),
            name="orrery-lost-tasks",
            daemon=True,
        ).start()

    def add_queue(self, tag: str, queue: str, receive: Callable[[Any], object]) -> None:
        order = self._nodes.options.get("queue_order_strategy", "round_robin")
        if self._queues and order != "round_robin":
            raise ImproperlyConfigured(
                "On Orrery, a worker's queues take turns. Remove queue_order_strategy from"
                " broker_transport_options, and give an urgent queue a worker of its own."
            )
        self._queues[tag], self._receive = queue, receive
        self._retire()

    def remove_queue(self, tag: str) -> None:
        """Celery also removes each queue when the worker stops."""
        if self._queues.pop(tag, None) is not None:
            self._retire()
            self._give_back_reserved()

    def resize(self) -> None:
        for intake in self._intakes:
            self._fit(intake)

    def settle(self, tag: str, *, is_rejected: bool = False, requeue: bool = False) -> None:
        """Celery is done with a message. If its task has started, the task's end ends the job."""
        delivery = self._deliveries.get(tag)
        message = delivery.message if delivery else None
        if delivery is None or message is None or delivery.started_at is not None:
            return
        if requeue:
            return delivery.requeue()
        if message.headers.get("id") in state.revoked:
            return delivery.revoke()
        try:
            message.decode()  # It obeys accept_content.
        except Exception as error:
            return delivery.fail(error)
        if is_rejected:
            delivery.fail(Reject("The worker has rejected the message. Its log says why."))
        else:  # A strategy of the application's own has dealt with it.
            delivery.complete(states.RECEIVED)

    def close(self) -> None:
        """The pool has stopped."""
        self._timer.cancel()
        self._closed.set()
        self._queues.clear()
        self._retire()
        self._worker.perform_pending_operations()  # Celery 5.3 would drop these acknowledgements.
        self._give_back_reserved()
        for delivery in list(self._deliveries.values()):
            delivery.give_back()
        deadline = time.monotonic() + LAST_REPORTS_SECONDS
        for stopping in self._retired:
            stopping.join(deadline - time.monotonic())
            if stopping.is_alive():
                logger.warning("No node has taken the ends of the last tasks, which count as lost")

    def _fit(self, intake: Intake) -> None:
        limit = self._channel.qos.prefetch_count
        slots = min(limit - len(self._inherited), HELD_MAX) if limit else HELD_MAX
        if slots > 0:
            intake.set_concurrency(slots)
            intake.resume()
        else:
            intake.pause()

    def _declare(self) -> None:
        """The node gives a worker only the tasks that it names, so unknown ones wait."""
        tasks = list(self._worker.strategies)
        if self._intakes and len(tasks) != self._task_count:
            self._retire()
        if self._intakes:
            return
        self._task_count = len(tasks)
        queues = list(dict.fromkeys(self._queues.values()))
        for at in range(0, len(queues), _QUEUES_MAX):
            intake = Intake(
                self._nodes,
                self._take,
                name=self._worker.hostname,
                job_names=map(job_name, tasks),
                queues=queues[at : at + _QUEUES_MAX],
                slots=1,
            )
            self._fit(intake)
            intake.start()
            self._intakes.append(intake)

    def _retire(self) -> None:
        """An intake can't change its tasks or queues. It keeps its jobs to their end."""
        self._retired = [*filter(threading.Thread.is_alive, self._retired)]
        self._retired += [intake.retire() for intake in self._intakes]
        self._intakes = []
        self._inherited.update(list(self._deliveries))
        self._inherited.intersection_update(list(self._deliveries))  # Some may have just ended.
        self._inbox.put(self._declare, is_urgent=True)

    def _give_back_reserved(self) -> None:
        """Of the removed queues. Other strategies would run their tasks all the same."""
        kept = set(map(self._nodes.queue, self._queues.values()))
        for delivery in list(self._deliveries.values()):
            message, request = delivery.message, delivery.request
            task = message and self._worker.app.tasks.get(message.headers.get("task"))
            is_held = delivery.is_in_pool or (task is not None and task.Strategy != _OWN_STRATEGY)
            if is_held or delivery.attempt.data.get("queue") in kept:
                continue
            self._leave_rate_limit(request)
            # The next worker may not know that a task was revoked.
            with delivery.catching_errors():
                if not (request and request.revoked()):
                    delivery.give_back()

    def _leave_rate_limit(self, request: Any) -> None:
        """A task that won't run must not use up a start."""
        if request is not None and (bucket := self._worker.task_buckets.get(request.name)):
            with contextlib.suppress(ValueError):
                bucket.contents.remove((request, 1))

    def _forget(self, token: str) -> None:
        """Called in any thread, with the lock of the delivery's intake."""
        self._deliveries.pop(token, None)
        if token in self._inherited:
            self._inherited.discard(token)
            self._inbox.put(self.resize, is_urgent=True)

    def _take(self, attempts: list[Attempt]) -> None:
        """Called in a thread of the intake."""
        deliveries = [Delivery(one, self._leases, self._free_place) for one in attempts]
        for delivery in deliveries:
            attempt, stop = delivery.attempt, partial(self._stop, delivery)
            attempt.on_stop = partial(self._call_soon, stop)
            attempt.on_end = partial(self._forget, attempt.token)
            self._deliveries[attempt.token] = delivery
            if not self._queues:
                delivery.give_back()
        self._inbox.put(*(partial(self._deliver, one) for one in deliveries))

    def _free_place(self) -> None:
        """Not at once: Celery would recurse into the next task, which may be skipped too."""
        if (semaphore := self._worker.controller.semaphore) is not None:
            self._inbox.put(semaphore.release)

    def _call_soon(self, work: Work) -> None:
        if self._worker.pool.is_green:  # Such a pool blocks Celery's loop while it is full.
            self._worker.pool.spawn_n(work)
        else:
            self._inbox.put(work, is_urgent=True)

    def _deliver(self, delivery: Delivery) -> None:
        data = delivery.attempt.data
        if not (delivery.may_start or delivery.is_cancelled):
            return
        try:
            message = self._channel.message_to_python(
                message_of(parse(data["payload"]), data["token"])
            )
            was_delayed = _was_delayed(message.headers, data)
            hash(message.headers["id"])  # Celery keeps the ids in sets.
        except Exception as error:
            logger.warning("The job %s fails, because it is no task: %r", data["jobId"], error)
            return delivery.fail(error)
        # A delayed job also changes if no worker takes it at the moment when it falls due.
        if data["fence"] > _FIRST_FENCE_MAX + was_delayed:
            message.delivery_info["redelivered"] = True
        if REVOKED_TAG in data.get("tags", ()):
            state.revoked.add(message.headers["id"])
        message.orrery_delivery, delivery.message = delivery, message
        with delivery.catching_errors():
            self._receive(message)

    def _stop(self, delivery: Delivery) -> None:
        """An operator has cancelled the job, its timeout has passed, or its lease is lost."""
        request, report = delivery.request, delivery.attempt.stop_report or {}
        self._leave_rate_limit(request)
        if request is not None and report.get("kind") != "stale":
            with delivery.catching_errors(), contextlib.suppress(NotImplementedError):
                if delivery.is_in_pool:
                    request.terminate(self._worker.pool)  # Threads can't be stopped.
                else:
                    request.discard()


def _was_delayed(headers: Mapping[str, Any], attempt: Mapping[str, Any]) -> bool:
    eta, created_ms = headers.get("eta"), attempt.get("createdAtMs")
    due = due_time(eta) if eta else None
    return bool(due and created_ms and due.timestamp() * 1000 >= created_ms + 1)

"""Warns of settings that a worker obeys on other brokers, and that have no effect on Orrery."""

import functools
from typing import Any

from ._nodes import logger

_OPTIONS_WITH_EFFECT = {
    *("global_keyprefix", "lease", "highest_priority", "ca_file", "queue_order_strategy"),
    # kombu reads these for every broker.
    *("max_retries", "interval_start", "interval_step", "interval_max", "connect_retries_timeout"),
    *("errback", "callback", "polling_interval"),
}
_CANCELS = "worker_cancel_long_running_tasks_on_connection_loss"


def warn_of_ignored_settings(conf: Any) -> None:
    """Celery itself warns of `worker_disable_prefetch`."""
    options = set(conf.broker_transport_options or ()) - _OPTIONS_WITH_EFFECT
    if options:
        _warn_once(
            f"Orrery ignores these broker_transport_options: {', '.join(sorted(options))}."
            " Remove them, unless another library reads them."
        )
    if conf.get(_CANCELS):
        _warn_once(
            f"Orrery ignores {_CANCELS}. The tasks of a worker that is cut off go on, while another"
            " worker may repeat them. To allow longer outages, raise lease in"
            " broker_transport_options."
        )


@functools.cache
def _warn_once(text: str) -> None:
    """A worker reads its settings again whenever it reconnects."""
    logger.warning(text)

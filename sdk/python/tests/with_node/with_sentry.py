"""An application that sets up Sentry in the usual way."""

import logging
import os

import sentry_sdk
from sentry_sdk.integrations.logging import LoggingIntegration

import orrery

# Version 2 makes events of logged errors by default.
logs = [LoggingIntegration(event_level=logging.ERROR)] if os.environ["LOGS_TO_SENTRY"] else []
sentry_sdk.init(integrations=logs, traces_sample_rate=1, shutdown_timeout=60)
sentry_sdk.set_tag("shop", "north")


def _decline(card: str) -> None:
    sentry_sdk.set_tag(card, "yes")
    raise ValueError(f"{card} was declined")


@orrery.task(retry={"attempts": 2, "base": "1ms"})
def charge(card: str) -> None:
    _decline(card)


@orrery.task(retry={"attempts": 2, "base": "1ms"})
async def charge_async(card: str) -> None:
    _decline(card)


@orrery.task
def delegate() -> str:
    return charge.delay("mir").id


@orrery.task(retry={"attempts": 1})
def crash() -> None:
    sentry_sdk.flush(60)  # What earlier jobs have left.
    os._exit(3)

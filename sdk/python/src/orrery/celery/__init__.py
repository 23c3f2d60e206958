"""Orrery as the broker of Celery 5.3 or later. Tasks, worker, beat and results stay Celery's own.

Import it in your settings, and set `broker_url = "http://127.0.0.1:8080"`. Celery then takes every
URL with http or https for a node's, and other URLs as before.
"""

import celery
from celery.exceptions import ImproperlyConfigured

# Before the other imports, which need parts that older versions lack.
if celery.VERSION[:2] < (5, 3):
    raise ImproperlyConfigured(
        f"Orrery as the broker_url needs Celery 5.3 or later, but this is {celery.__version__}."
    )

from ._transport import Transport

__all__ = ["Transport"]

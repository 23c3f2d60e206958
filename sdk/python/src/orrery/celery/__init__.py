"""Orrery as the broker of Celery 5.3 or later. Tasks, worker, beat and results stay Celery's own.

Import it in your settings, and set `broker_url = "http://127.0.0.1:8080"`. Celery then takes every
URL with http or https for a node's, and other URLs as before.
"""

from ._transport import Transport

__all__ = ["Transport"]

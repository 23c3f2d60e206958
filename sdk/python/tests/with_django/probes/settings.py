"""The shop's settings, with more kinds of connections, and tasks that look at their worker."""

import os
from typing import Any

import sentry_sdk
from config import settings as shop
from config.settings import *  # noqa: F403

sentry_sdk.init(os.environ.get("PROBES_SENTRY"), auto_session_tracking=False)

ALLOWED_HOSTS = ["testserver"]
INSTALLED_APPS = [*shop.INSTALLED_APPS, "with_django.probes"]
_lasting = shop.DATABASES["default"]
DATABASES = {
    "default": _lasting,
    "brief": {**_lasting, "CONN_MAX_AGE": 0},
    # With so many broken connections, the pool's own check would run into its time-out.
    "pooled": {**_lasting, "CONN_MAX_AGE": 0, "OPTIONS": {"pool": {"min_size": 8}}},
}
ORRERY = {
    **shop.ORRERY,
    "CONCURRENCY": 2,
    "RETRY": {"attempts": 1},
    "MIDDLEWARE": ["with_django.probes.middleware.Events"],
}
_backend: dict[str, Any] = {"BACKEND": "orrery.django.backend.OrreryBackend", "QUEUES": []}
TASKS = {
    "default": _backend,
    "patient": {**_backend, "OPTIONS": {"retry": {"attempts": 2, "base": "1ms"}}},
    "hasty": {**_backend, "OPTIONS": {"timeout": "50ms"}},
    "immediate": {"BACKEND": "django.tasks.backends.immediate.ImmediateBackend", "QUEUES": []},
}

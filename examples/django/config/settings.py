"""Settings for trying the shop on your own machine."""

import os
from typing import Any

DEBUG = True
SECRET_KEY = "only-for-this-example"
ROOT_URLCONF = "config.urls"
INSTALLED_APPS = ["orrery.django", "orders"]
DEFAULT_AUTO_FIELD = "django.db.models.BigAutoField"
TIME_ZONE = "Europe/Berlin"
MAILERS = {"default": {"BACKEND": "django.core.mail.backends.console.EmailBackend"}}

# PGHOST, PGPORT, PGUSER and PGPASSWORD say where the server is.
DATABASES = {
    "default": {
        "ENGINE": "django.db.backends.postgresql",
        "NAME": os.environ.get("PGDATABASE", "shop"),
        "CONN_MAX_AGE": 600,
    }
}

ORRERY = {
    "URL": os.environ.get("ORRERY_URL", "http://127.0.0.1:8080"),
    "CONCURRENCY": 4,
    "TIMEOUT": "10m",
}

TASKS: dict[str, Any] = {"default": {"BACKEND": "orrery.django.backend.OrreryBackend"}}

"""A system check for the settings and apps that stay behind when a project leaves Celery."""

import contextlib
import importlib.util
import re
import sys
from pathlib import Path

from django.apps import apps
from django.conf import settings
from django.core import checks

from ._settings import Advice

_PREFIX = re.compile(r"CELERY(_TASK_|_WORKER_|_BEAT_|BEAT_|D_TASK_|D_|_)")
"""Without it, a setting has the same name in Celery's old and new spelling."""

_APPLICATION = re.compile(rb"(=|return) *[\w.]*Celery\(")

_RESULTS = "read results with orrery.AsyncResult(id)"
_INSTEAD = {
    "SCHEDULE": "these tasks no longer run on their own, unless they have @task(schedule=…)",
    "SCHEDULER": "import the rows of django-celery-beat with manage.py orrery_import_beat",
    "ROUTES": "give each task its queue with @task(queue=…)",
    "DEFAULT_QUEUE": "give each task its queue with @task(queue=…)",
    "RESULT_BACKEND": _RESULTS,
    "RESULT_EXPIRES": "use @task(retention=…)",
    "BROKER_URL": 'set ORRERY["URL"] to the address of a node',
    "ALWAYS_EAGER": 'use ORRERY["EAGER"]',
    "TIME_LIMIT": 'use ORRERY["TIMEOUT"]',
    "SOFT_TIME_LIMIT": 'use ORRERY["TIMEOUT"]',
    "TIMEZONE": 'use ORRERY["TIMEZONE"]',
    "IMPORTS": 'use ORRERY["IMPORTS"]',
    "CONCURRENCY": 'use ORRERY["PROCESSES"]',
    "MAX_TASKS_PER_CHILD": 'use ORRERY["MAX_JOBS_PER_PROCESS"]',
}


def check_celery_leftovers(**_: object) -> list[checks.CheckMessage]:
    """The messages show no values, because these may hold passwords."""
    found: list[checks.CheckMessage] = []
    if names := sorted(set(filter(_PREFIX.match, dir(settings)))):
        message = f"No Celery application was found, and Orrery doesn't read {', '.join(names)}."
        hints = ["Replace or remove these settings."]
        for name in names:
            if advice := _INSTEAD.get(_PREFIX.sub("", name, count=1)):
                hints.append(f"{name}: {advice}.")
        found.append(Advice(message, "\n\t".join(hints), id="orrery.I001"))
    if apps.is_installed("django_celery_results"):
        message = (
            "django_celery_results is installed, but Orrery's tasks add no rows to its tables."
        )
        hint = f"List jobs with orrery.default_client().jobs(…), and {_RESULTS}."
        found.append(Advice(message, hint, id="orrery.I002"))
    return found if found and not _uses_celery() else []


def _uses_celery() -> bool:
    """It imports neither Celery nor the project's modules, which could change how they behave."""
    if sys.modules.get("celery") is None and importlib.util.find_spec("celery") is None:
        return False
    return _has_orrery_as_broker() or _has_loaded_application() or _has_application_file()


def _has_orrery_as_broker() -> bool:
    names = [name for name in dir(settings) if name.endswith(("BROKER_URL", "BROKER_TRANSPORT"))]
    is_named = any("orrery" in str(getattr(settings, name, "")) for name in names)
    return is_named or "orrery.celery" in sys.modules


def _has_loaded_application() -> bool:
    """Celery has no public list of applications. The fallback that it makes itself is left out."""
    return any(
        app.main != "default" or app.set_as_current or getattr(app, "_config_source", None)
        for app in list(getattr(sys.modules.get("celery._state"), "_apps", ()))
    )


def _has_application_file() -> bool:
    """Some projects load their application only in workers, or at the first call of a task."""
    folders = {Path(), *(Path(app.path) for app in apps.get_app_configs())}
    package = getattr(settings, "SETTINGS_MODULE", None) or ""
    while package := package.rpartition(".")[0]:
        folders.update(map(Path, getattr(sys.modules.get(package), "__path__", ())))
    for folder in folders:
        with contextlib.suppress(OSError):  # What can't be read can't be imported either.
            for pattern in ("*celery*.py", "tasks.py", "tasks/*.py"):
                if any(_APPLICATION.search(path.read_bytes()) for path in folder.glob(pattern)):
                    return True
    return False

"""Applies the setting `ORRERY` when Django starts, and when a test changes it."""

import contextlib

from django.apps import AppConfig
from django.core import checks
from django.core.signals import setting_changed

from .._client.default_client import configure
from .._protocol.task_settings import CHOICES, configure_tasks, task_settings
from ._celery_leftovers import check_celery_leftovers
from ._settings import call_project_hooks, check_settings, configured_arguments, unchecked


class OrreryConfig(AppConfig):
    name = "orrery.django"
    label = "orrery"
    verbose_name = "Orrery"

    def ready(self) -> None:
        self._eager = contextlib.ExitStack()
        self._configured = configured_arguments()
        self._task_settings = dict(vars(task_settings))
        checks.register(check_settings, "orrery")
        checks.register(check_celery_leftovers, "orrery")
        setting_changed.connect(self._follow)
        self._apply()

    def _follow(self, setting: str, **_: object) -> None:
        if setting == "ORRERY":
            self._apply()

    def _apply(self) -> None:
        """Wrong values are left to the system checks, and to the client when it is first used."""
        self._eager.close()
        given = {name: unchecked(name.upper()) for name in ("url", "key", "ca_file")}
        configure(**self._configured | {name: value for name, value in given.items() if value})
        chosen = {name: unchecked(name.upper()) for name in CHOICES}
        valid = {name: value for name, value in chosen.items() if value in CHOICES[name]}
        configure_tasks(**self._task_settings | valid)
        if unchecked("ON_SUBMIT"):
            configure_tasks(on_submit=[*task_settings.on_submit, call_project_hooks])
        if unchecked("EAGER") is True:
            from .testing import TestNode

            self._eager.enter_context(TestNode(eager=True))

"""The command `manage.py orrery_replay`."""

from typing import Any

from django.core.management.base import CommandError, CommandParser

from ...._command import add_replay_arguments, report_text, why_unchecked
from ...._errors import OrreryError
from . import orrery_worker


class Command(orrery_worker.Command):
    help = "Tries the project's handlers on their waiting jobs, without running a step."

    def _add_flags(self, parser: CommandParser) -> None:
        add_replay_arguments(parser)

    def handle(self, *_: object, **flags: Any) -> None:
        try:
            report = self._worker(flags).replay(timeout=flags["replay_timeout"])
        except (CommandError, OrreryError, ValueError) as error:
            raise CommandError(str(error), returncode=2) from error
        self.stdout.write(report_text(report, as_json=flags["json"]))
        if why := why_unchecked(report, flags["fail_on_skipped"]):
            raise CommandError(why, returncode=3)
        if report.strayed:
            raise CommandError("This code doesn't fit the jobs above.")

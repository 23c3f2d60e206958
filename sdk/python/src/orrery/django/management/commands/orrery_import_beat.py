"""The command `manage.py orrery_import_beat`."""

from typing import Any

from django.core.exceptions import ImproperlyConfigured
from django.core.management.base import BaseCommand, CommandError, CommandParser

from ...._errors import OrreryError
from ..._settings import setting
from ...beat import import_schedules

_NAMES_IN_IDS = (
    "The ids of the new schedules and of their jobs contain the rows' names, which keys with the"
    " scope observe see too. If a name has personal data, rename the row, delete its schedule if"
    " it exists, and import again."
)


class Command(BaseCommand):
    help = "Makes Orrery's schedules match the periodic tasks of django-celery-beat."

    def add_arguments(self, parser: CommandParser) -> None:
        parser.add_argument("--dry-run", action="store_true", help="only show what would change")
        parser.add_argument(
            "--id-prefix", default="beat:", help="each project in a cluster needs its own"
        )

    def handle(self, *_: object, **flags: Any) -> None:
        if setting("EAGER"):
            raise CommandError('ORRERY["EAGER"] is True, so no schedule would reach a node.')
        try:
            report = import_schedules(id_prefix=flags["id_prefix"], dry_run=flags["dry_run"])
        except (OrreryError, ImproperlyConfigured) as error:
            raise CommandError(str(error)) from error
        for one in report:
            self.stdout.write(f"{one.action:9}  {one.id}  {one.detail}".rstrip())
        if any(one.action == "created" for one in report):
            self.stdout.write(_NAMES_IN_IDS)
        self.stdout.write(
            "This was a dry run: nothing has changed."
            if flags["dry_run"]
            else "Later edits of periodic tasks take effect when you import again."
        )
        if skipped := sum(one.action == "skipped" for one in report):
            raise CommandError(f"Periodic tasks that were skipped, and won't run: {skipped}.")

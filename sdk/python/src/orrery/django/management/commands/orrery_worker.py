"""The command `manage.py orrery_worker`."""

import argparse
from typing import Any

from django.core.management.base import BaseCommand, CommandError, CommandParser

from ...._client.default_client import configure
from ...._command import _LEVELS, add_worker_arguments, worker_options
from ...._errors import OrreryError
from ...._worker.worker import Worker
from ..._connections import prepare_connections
from ..._handlers import find_handlers, task_signals
from ..._logging import log_to_console
from ..._middleware import give_bases_connections, worker_middleware
from ..._settings import (
    configured_arguments,
    project_middleware,
    setting,
    with_defaults,
    worker_arguments,
)


class Command(BaseCommand):
    help = "Runs the project's tasks until it is stopped. Flags win over the setting ORRERY."

    def _add_flags(self, parser: CommandParser) -> None:
        add_worker_arguments(parser)

    def add_arguments(self, parser: CommandParser) -> None:
        self._add_flags(parser)
        parser.add_argument("--log-level", type=str.lower, choices=_LEVELS, default="info")

    def handle(self, *_: object, **flags: Any) -> None:
        try:
            self._worker(flags).run()
        except OrreryError as error:
            raise CommandError(str(error)) from error

    def _worker(self, flags: dict[str, Any]) -> Worker:
        if setting("EAGER"):
            raise CommandError('ORRERY["EAGER"] is True, so no job would reach this worker.')
        handlers = with_defaults(find_handlers(), with_timeout=flags.get("timeout") is None)
        if not handlers:
            raise CommandError(
                "There are no tasks. Put them in the module `tasks` of an installed app, or name"
                ' their modules in ORRERY["IMPORTS"].'
            )
        log_to_console(flags["log_level"].upper())
        try:
            is_whole_program = getattr(self, "_called_from_command_line", False)
            options = _options(worker_options(argparse.Namespace(**flags), is_whole_program))
            worker = Worker(handlers, **options)
        except (TypeError, ValueError) as error:
            raise CommandError(str(error)) from error
        # The jobs that tasks submit go to the same nodes.
        node = {name: options[name] for name in ("url", "ca_file") if name in options}
        configure(**configured_arguments() | node)
        give_bases_connections(handlers)
        prepare_connections()
        return worker


def _options(flags: dict[str, Any]) -> dict[str, Any]:
    options = worker_arguments()
    if "processes" in flags:
        options.pop("concurrency", None)
    if "concurrency" in flags:
        options.pop("processes", None)
        options.pop("max_jobs_per_process", None)
    middleware = [*task_signals(), *project_middleware(), *flags.get("middleware", ())]
    return {**options, **flags, "middleware": worker_middleware(middleware)}

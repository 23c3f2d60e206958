"""The commands `orrery-worker` and `orrery-replay`."""

import argparse
import dataclasses
import json
import logging
import os
import sys
import traceback
from collections.abc import Container, Sequence
from typing import Any

from ._client.default_client import configure, configured
from ._client.failover import WorkerUrls
from ._errors import OrreryError
from ._tasks.discovery import discover, load_middleware
from ._trial.report import ReplayReport
from ._upgrades import UPGRADE_PAGE
from ._worker.spawning import is_fork_unsafe
from ._worker.worker import Worker

_LEVELS = ("debug", "info", "warning", "error")
_OPTIONS: dict[str, dict[str, Any]] = {
    "url": {
        "help": "of a node, or of several with commas between them (default: ORRERY_URL); "
        "the key comes from ORRERY_KEY"
    },
    "queues": {
        "metavar": "A,B",
        "type": lambda text: [name.strip() for name in text.split(",")],
        "action": "extend",
        "help": "takes jobs only from these queues (default: all)",
    },
    "concurrency": {"metavar": "N", "type": int, "help": "jobs at once, in threads (default: 10)"},
    "processes": {"metavar": "N", "type": int, "help": "runs jobs in N child processes instead"},
    "max_jobs_per_process": {
        "metavar": "N",
        "type": int,
        "help": "replaces a child process after N jobs",
    },
    "start_method": {
        "choices": ("fork", "spawn"),
        "help": "of child processes (default: spawn on macOS, otherwise fork)",
    },
    "middleware": {
        "metavar": "CLASS",
        "action": "append",
        "help": "such as shop.jobs.Audit; can be repeated",
    },
    "timeout": {
        "metavar": "DURATION",
        "help": "of handlers that set none (default: none, which is no limit)",
    },
    "defaults": {"metavar": "NAME", "help": "0.10: stands for --idle-timeout 10m"},
    "strict": {"action": "store_const", "const": True, "help": "has no effect"},
    "idle_timeout": {
        "metavar": "DURATION",
        "help": "ends attempts without progress, if they have no timeout of their own",
    },
    "drop_late_results": {"action": "store_const", "const": True, "help": "has no effect"},
    "timezone": {"metavar": "ZONE", "help": "of schedules that name none (default: UTC)"},
    "name": {"help": "the application's name in the list of workers"},
    "lease": {
        "metavar": "DURATION",
        "help": "a job runs again elsewhere after this long without a heartbeat (default: 15s)",
    },
    "stop_timeout": {
        "metavar": "DURATION",
        "help": "how long running jobs may take to finish at a stop (default: 25s)",
    },
    "ca_file": {"metavar": "FILE", "help": "the certificates to trust for HTTPS"},
    "cert_file": {"metavar": "FILE", "help": "the worker's own certificate"},
    "key_file": {"metavar": "FILE", "help": "that certificate's key, not the API key"},
}


def add_worker_arguments(parser: argparse.ArgumentParser, without: Container[str] = ()) -> None:
    for name, settings in _OPTIONS.items():
        if name not in without:
            parser.add_argument("--" + name.replace("_", "-"), **settings)


def add_replay_arguments(parser: argparse.ArgumentParser) -> None:
    """Those of a worker too, but `--timeout` limits a replay."""
    add_worker_arguments(parser, without=["timeout"])
    parser.add_argument(
        "--timeout",
        dest="replay_timeout",
        metavar="DURATION",
        default="10s",
        help="a job whose replay takes longer is skipped (default: 10s)",
    )
    parser.add_argument("--json", action="store_true", help="lists all jobs, as JSON")
    parser.add_argument(
        "--fail-on-skipped", action="store_true", help="also fails if any job was skipped"
    )


def why_unchecked(report: ReplayReport, fail_on_skipped: bool) -> str | None:
    """Why a trial in which no job strays fails all the same."""
    if report.strayed or not report.skipped:
        return None
    if not report.replayed:
        return "all jobs were skipped, so nothing was checked: see the reasons in the report"
    if fail_on_skipped:
        return "some jobs were skipped, and so not checked: see the reasons in the report"
    return None


def report_text(report: ReplayReport, as_json: bool) -> str:
    return json.dumps(dataclasses.asdict(report)) if as_json else str(report)


def worker_options(namespace: argparse.Namespace, is_whole_program: bool = True) -> dict[str, Any]:
    """The arguments of `Worker` that were given. Only a whole program is safe to run again."""
    flags = vars(namespace)
    options = {name: value for name in _OPTIONS if (value := flags.get(name)) is not None}
    if is_whole_program and is_fork_unsafe():
        options.setdefault("start_method", "spawn")
    if "url" in options:
        options["url"] = _urls(options["url"])
    if "middleware" in options:
        options["middleware"] = [load_middleware(path) for path in options["middleware"]]
    return options


def _urls(text: str) -> list[str]:
    """An empty text means the default address. A stray comma doesn't add it to others."""
    return [url.strip() for url in text.split(",") if url.strip()] or [""]


def main(arguments: Sequence[str] | None = None) -> int:
    parser = argparse.ArgumentParser(
        "orrery-worker", description="Runs the tasks and handlers of modules, until it is stopped."
    )
    add_worker_arguments(parser)
    worker = _worker(parser, _parse(parser, arguments))
    try:
        worker.run()
    except OrreryError as error:
        print(f"orrery-worker: {error}", file=sys.stderr)
        return 1
    return 0


def replay_main(arguments: Sequence[str] | None = None) -> int:
    parser = argparse.ArgumentParser(
        "orrery-replay",
        description="Tries the handlers of modules on their waiting jobs, without running a step."
        " Give it the arguments of orrery-worker. The exit code is 1 if a job would stray, 2 if"
        " the trial couldn't be run, and 3 if all jobs were skipped, or any with"
        " --fail-on-skipped.",
    )
    add_replay_arguments(parser)
    namespace = _parse(parser, arguments)
    try:
        worker = _worker(parser, namespace)
    except Exception:  # A module doesn't load.
        traceback.print_exc()
        return 2
    try:
        report = worker.replay(timeout=namespace.replay_timeout)
    except (OrreryError, ValueError) as error:
        print(f"orrery-replay: {error}", file=sys.stderr)
        return 2
    print(report_text(report, as_json=namespace.json))
    if why := why_unchecked(report, namespace.fail_on_skipped):
        print(f"orrery-replay: {why}", file=sys.stderr)
        return 3
    return 1 if report.strayed else 0


def _parse(parser: argparse.ArgumentParser, arguments: Sequence[str] | None) -> argparse.Namespace:
    parser.add_argument("modules", nargs="+", metavar="MODULE", help="such as shop.tasks")
    parser.add_argument(
        "--log-level",
        type=str.lower,
        choices=_LEVELS,
        default="info",
        help="unless the modules set up logging (default: info)",
    )
    namespace, unknown = parser.parse_known_args(arguments)
    if unknown:
        parser.error(
            f"unrecognized arguments: {' '.join(unknown)}. After an upgrade, see {UPGRADE_PAGE}"
        )
    return namespace


def _worker(parser: argparse.ArgumentParser, namespace: argparse.Namespace) -> Worker:
    modules: list[str] = namespace.modules
    for module in modules:
        if "/" in module or module.endswith(".py"):
            parser.error(f"{module} is a path: name the module as your application imports it")
    sys.path.insert(0, os.getcwd())
    try:
        handlers = discover(*modules, imported=True)
    except ModuleNotFoundError as error:
        if not any(f"{module}.".startswith(f"{error.name}.") for module in modules):
            raise
        parser.error(f"there is no module {error.name} in {os.getcwd()} or on Python's path")
    if not handlers:
        parser.error(f"nothing in {', '.join(modules)} has @orrery.task or @orrery.handler")
    logging.basicConfig(
        level=namespace.log_level.upper(), format="%(asctime)s %(levelname)s %(name)s: %(message)s"
    )
    if namespace.url is not None and configured("url") is None:
        # Jobs that call `.delay` submit to the same nodes.
        configure(WorkerUrls(_urls(namespace.url)), configured("key"), ca_file=namespace.ca_file)
    try:
        return Worker(handlers, **worker_options(namespace))
    except (TypeError, ValueError) as error:
        parser.error(str(error))

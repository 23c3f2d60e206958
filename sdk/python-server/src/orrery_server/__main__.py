"""The program `orrery`, as pip installs it: bin/orrery.cjs for a machine without Node.js."""

import contextlib
import os
import re
import subprocess
import sys
from importlib.metadata import PackageNotFoundError, files
from pathlib import Path

from deno import find_deno_bin  # type: ignore[import-not-found, unused-ignore]

_DIST = Path(__file__).resolve().parent / "node_modules/orrery/dist"
_RUN = ["run", "--quiet", "--no-prompt", "--no-config", "--node-modules-dir=manual"]
_UNSTABLE = ["--unstable-worker-options", "--unstable-no-legacy-abort"]
_ALLOWED = ["--allow-net", "--allow-env", "--allow-read", "--allow-write"]
_ALLOWED_NODE = ["--allow-run", "--allow-sys", "--allow-ffi"]
_COPY_FLAGS = ["--no-code-cache", "--v8-flags=--max-semi-space-size=4,--heap-growing-percent=30"]
_V8_FLAGS = [
    "--v8-flags=--expose-gc,--heap-growing-percent=100,--no-allocation-site-pretenuring,--invocation-count-for-turbofan=600,--no-memory-reducer,--no-flush-bytecode,--retain-maps-for-n-gc=100"
]
_NODES = {
    "node": "main.js",
    "dev": "node/dev/main.js",
    "doctor": "node/doctor/main.js",
    "copy-store": "node/copy/main.js",
    "prepare-store": "node/prepare_store.js",
    "replay": "node/replay/main.js",
}


def main() -> None:
    """Becomes Deno, so that nothing stands in the way of signals and the exit code."""
    command = [_deno(), *_arguments(sys.argv[1:])]
    if sys.platform == "win32":  # There, `execve` doesn't wait for the program.
        sys.exit(subprocess.call(command, env=_environment()))
    os.execve(command[0], command, _environment())


def _deno() -> str:
    """`find_deno_bin` misses one in another environment, as under `uv run --with`."""
    with contextlib.suppress(PackageNotFoundError):
        for file in files("deno") or ():
            if file.stem == "deno" and os.path.isfile(path := str(file.locate())):
                return path
    return str(find_deno_bin())


def _arguments(words: list[str]) -> list[str]:
    verb = words[0] if words else ""
    engine = _COPY_FLAGS if verb == "copy-store" else _V8_FLAGS
    allowed = ["--allow-all"] if verb == "vacuum" else _ALLOWED
    common = [*_RUN, *engine, *_UNSTABLE, *allowed]
    if verb in _NODES:
        return [*common, *_ALLOWED_NODE, str(_DIST / _NODES[verb]), *words[1:]]
    return [*common, str(_DIST / "gateway/cli.js"), *words]


def _environment() -> dict[str, str]:
    env = {**os.environ, "DENO_NO_UPDATE_CHECK": "1"}
    if env.get("OTEL_DENO") != "true":
        return env
    # Deno would exit at its start if it were told to compress.
    for_all = env.get("OTEL_EXPORTER_OTLP_COMPRESSION")
    if for_traces := env.get("OTEL_EXPORTER_OTLP_TRACES_COMPRESSION") or for_all:
        env["OTEL_ORRERY_COMPRESSION"] = for_traces
    hidden = re.compile(r"OTEL_EXPORTER_OTLP_(\w+_)?COMPRESSION")
    return {name: value for name, value in env.items() if not hidden.fullmatch(name)}


if __name__ == "__main__":
    main()

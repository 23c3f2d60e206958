"""Puts the program into the wheel. It is built with the Deno that pip has installed for that."""

import os
import subprocess
import tempfile
from email import message_from_string
from importlib.metadata import distribution
from pathlib import Path
from typing import Any

from hatchling.builders.hooks.plugin.interface import BuildHookInterface


class ProgramHook(BuildHookInterface):
    def initialize(self, version: str, build_data: dict[str, Any]) -> None:
        clone = Path(self.root).parent.parent
        if not (clone / "tools/wheel.ts").exists():
            raise RuntimeError(
                "orrery-server can only be built in a whole clone of Orrery:"
                " run `pip install ./sdk/python-server` there"
            )
        deno = distribution("deno")
        # Its `find_deno_bin` doesn't look in pip's environment for builds.
        [program] = [file.locate() for file in deno.files or [] if file.stem == "deno"]
        self._folder = tempfile.TemporaryDirectory(prefix="orrery-wheel-")
        run = ["run", "--quiet", "--allow-all", "--no-config", "--node-modules-dir=manual"]
        subprocess.run(
            [str(program), *run, "tools/prepare.ts", "tools/wheel.ts", self._folder.name],
            cwd=clone,
            env={**os.environ, "DENO_NO_UPDATE_CHECK": "1"},
            check=True,
        )
        packages = os.path.join(self._folder.name, "node_modules")
        build_data["force_include"][packages] = "orrery_server/node_modules"
        if version == "editable":
            # uv asks for this. The code finds the program beside itself, so it is copied too.
            build_data["force_include"][f"{self.root}/src/orrery_server"] = "orrery_server"
        # Like Deno, libzmq and esbuild are for one kind of machine, and for any Python.
        build_data["tag"] = message_from_string(deno.read_text("WHEEL") or "")["Tag"]
        build_data["pure_python"] = False

    def finalize(self, version: str, build_data: dict[str, Any], artifact_path: str) -> None:
        self._folder.cleanup()

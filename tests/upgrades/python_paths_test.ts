/** The paths of Python classes are stored in step errors and pickles, which other versions must read. */
import { isInstalled } from "../../tools/programs.ts";
import { PYTHON, run } from "../sdk/conformance/languages.ts";
import { releasesSince, startsRelease } from "../support/live_releases.ts";
import { ROOT } from "../support/node_process.ts";
import { folderOfRelease } from "../support/previous_release.ts";
import { Workspace } from "../support/workspace.ts";

/** Earlier releases had no tasks. */
const OLDEST = "0.4.0";

for (const version of releasesSince(OLDEST)) {
  Deno.test(`the Python libraries of ${version} and of this version find each other's classes`, {
    ignore: !isInstalled("python3") || !await startsRelease(version, OLDEST),
  }, async () => {
    await using workspace = await Workspace.create();
    const node = workspace.launch();
    const [previous] = await Promise.all([folderOfRelease(version), node.ready()]);
    const runWith = (root: string, args: readonly string[]) =>
      run(["python3", `${PYTHON}/tests/stored_paths.py`, ...args], {
        env: { ORRERY_URL: node.url, PYTHONPATH: `${root}sdk/python/src` },
      });

    await runWith(previous, ["begin", "upgrade"]);
    await runWith(ROOT, ["finish", "upgrade"]);
    await runWith(ROOT, ["begin", "rollback"]);
    await runWith(previous, ["finish", "rollback"]);
  });
}

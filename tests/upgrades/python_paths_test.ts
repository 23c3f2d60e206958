/** The paths of Python classes are stored in step errors and pickles, which other versions must read. */
import { PREVIOUS_RELEASE } from "../../runtime/version_order.ts";
import { isInstalled } from "../../tools/programs.ts";
import { PYTHON, run } from "../sdk/conformance/languages.ts";
import { ROOT } from "../support/node_process.ts";
import { folderOfRelease, hasRelease } from "../support/previous_release.ts";
import { Workspace } from "../support/workspace.ts";

// 0.4.0 is the first release with tasks.
for (const version of ["0.4.0", PREVIOUS_RELEASE] as const) {
  Deno.test(`this version's Python library finds the classes that ${version} has stored`, {
    ignore: !isInstalled("python3") || !await hasRelease(version),
  }, async () => {
    await using workspace = await Workspace.create();
    const source = await folderOfRelease(version);
    let node = await workspace.start({ source });
    const runWith = (root: string, args: readonly string[]) =>
      run(["python3", `${PYTHON}/tests/stored_paths.py`, ...args], {
        env: { ORRERY_URL: node.url, PYTHONPATH: `${root}sdk/python/src` },
      });

    await runWith(source, ["begin", "upgrade"]);
    await node.end();
    node = await workspace.start();
    await runWith(ROOT, ["finish", "upgrade"]);
    if (version !== PREVIOUS_RELEASE) return;
    await runWith(ROOT, ["begin", "rollback"]);
    await runWith(source, ["finish", "rollback"]);
  });
}

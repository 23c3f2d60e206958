/** Programs whose results 0.7.0 has changed: on the real releases, and on this version with values of `ORRERY_COMPAT`. */
import assert from "node:assert/strict";
import { pathToFileURL } from "node:url";
import { fixCompat } from "../../runtime/compat_driver.ts";
import { isInstalled } from "../../tools/programs.ts";
import { Scene } from "../sdk/bullmq/scene.ts";
import { PYTHON, pythonWithTools, run } from "../sdk/conformance/languages.ts";
import { ROOT } from "../support/node_process.ts";
import { startsRelease } from "../support/live_releases.ts";
import { folderOfRelease } from "../support/previous_release.ts";
import { Workspace } from "../support/workspace.ts";
import { PROGRAMS } from "./bullmq_programs_of_0_6.ts";

const IN_PYTHON = {
  of06: { chain: ["gpu", "reports"], chord: ["gpu", "gpu"], otherChainCompletes: false },
  of07: { chain: ["gpu", "gpu"], chord: ["gpu", "gpu"], otherChainCompletes: true },
};
const SETUPS = [
  { release: "0.6.0", compat: "", results: "of06" },
  { release: "0.7.0", compat: "0.5", results: "of07" },
  { release: undefined, compat: "0.6", results: "of06" },
  { release: undefined, compat: "0.5,0.6", results: "of06" },
  { release: undefined, compat: "0.5", results: "of07" },
] as const;

for (const { release, compat, results } of SETUPS) {
  Deno.test(`programs of 0.6.0 on ${release ?? "this version"}, with ORRERY_COMPAT="${compat}"`, {
    ignore: release !== undefined && !await startsRelease(release),
  }, async (test) => {
    const source = release && await folderOfRelease(release);
    const root = source ?? ROOT;
    await using workspace = await Workspace.create();
    const { url } = await workspace.start({ source, env: { ORRERY_COMPAT: compat } });

    await test.step("orrery/bullmq", async () => {
      const library = await import(pathToFileURL(`${root}sdk/typescript/bullmq.ts`).href);
      fixCompat(compat);
      const programs = Object.entries(PROGRAMS);
      const found = await Promise.all(programs.map(async ([name, program]) => {
        await using scene = new Scene({ library, connection: { url } });
        return [name, await program.run(scene)];
      })).finally(() => fixCompat(undefined));
      assert.deepEqual(found, programs.map(([name, program]) => [name, program[results]]));
    });

    await test.step({
      name: "Python's signatures",
      ignore: !isInstalled("python3"),
      async fn() {
        const env = { ORRERY_COMPAT: compat, ORRERY_URL: url, PYTHONPATH: `${root}sdk/python/src` };
        const file = workspace.path("results.json");
        await run([await pythonWithTools(), `${PYTHON}/tests/programs_of_0_6.py`, file], { env });
        assert.deepEqual(JSON.parse(await Deno.readTextFile(file)), IN_PYTHON[results]);
      },
    });
  });
}

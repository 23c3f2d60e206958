/** Workflows that the previous release ran without `strict`, in each language: no step or submission is skipped or repeated. */
import { pathToFileURL } from "node:url";
import { PREVIOUS_RELEASE } from "../../runtime/version_order.ts";
import { ignoredWithout, run } from "../sdk/conformance/languages.ts";
import { Client } from "../support/client.ts";
import { ROOT } from "../support/node_process.ts";
import { folderOfRelease, hasRelease } from "../support/previous_release.ts";
import { Workspace } from "../support/workspace.ts";
import { LeftJobs } from "./left/left_jobs.ts";

const LEFT = `${ROOT}tests/upgrades/left/`;

/** The command of a worker with the library of the source at `root`. It may build in `folder`. */
const COMMANDS: Readonly<Record<string, (root: string, folder: string) => Promise<string[]>>> = {
  node(root) {
    const library = pathToFileURL(`${root}sdk/typescript/worker.ts`).href;
    const flags = ["--allow-all", `--config=${root}deno.json`];
    return Promise.resolve([Deno.execPath(), "run", ...flags, `${LEFT}worker.js`, library]);
  },
  python: (root) =>
    Promise.resolve(["env", `PYTHONPATH=${root}sdk/python/src`, "python3", `${LEFT}worker.py`]),
  async go(root, folder) {
    const modules =
      `module left\ngo 1.27\nrequire orrery v0.0.0\nreplace orrery => ${root}sdk/go\n`;
    await Deno.writeTextFile(`${folder}/go.mod`, modules);
    await run(["go", "build", `-modfile=${folder}/go.mod`, "-o", `${folder}/left`], { cwd: LEFT });
    return [`${folder}/left`];
  },
};

for (const [language, commandOf] of Object.entries(COMMANDS)) {
  Deno.test(
    `workflows that ${PREVIOUS_RELEASE} left in ${language} finish, or are held until they can`,
    {
      ignore: ignoredWithout(language).ignore || !await hasRelease(PREVIOUS_RELEASE),
    },
    async () => {
      const previous = await folderOfRelease(PREVIOUS_RELEASE);
      await using workspace = await Workspace.create();
      let node = await workspace.start({ source: previous });
      const withWorker = async (root: string, work: () => Promise<void>) => {
        const [program, ...args] = await commandOf(root, workspace.dir);
        await using worker = new Deno.Command(program!, {
          args: [...args, node.url],
          cwd: workspace.dir,
          stderr: "piped",
        }).spawn();
        const errors = new Response(worker.stderr).text();
        const ended = errors.then((text) => Promise.reject(new Error(`the worker ended: ${text}`)));
        await Promise.race([work(), ended]);
      };
      const jobs = new LeftJobs(new Client(() => node.url), { isTypeScript: language === "node" });

      await withWorker(previous, () => jobs.leave());
      await jobs.assertLeft(workspace);
      await node.end();
      node = await workspace.start();
      await withWorker(ROOT, () => jobs.assertGoOn(workspace));
      await withWorker(previous, () => jobs.assertOldWorkerFinishes(workspace));
    },
  );
}

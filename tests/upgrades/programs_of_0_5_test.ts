/** Programs whose results 0.6.0 has changed: on the real 0.5.0, and on this version with and without `ORRERY_COMPAT`. */
import assert from "node:assert/strict";
import { pathToFileURL } from "node:url";
import { isInstalled } from "../../tools/programs.ts";
import { PYTHON, pythonWithTools, run } from "../sdk/conformance/languages.ts";
import type { Client } from "../support/client.ts";
import { eventually } from "../support/eventually.ts";
import { Nginx } from "../support/nginx.ts";
import { ROOT } from "../support/node_process.ts";
import { startsRelease } from "../support/live_releases.ts";
import { folderOfRelease } from "../support/previous_release.ts";
import { freePort } from "../../bench/harness/redis.ts";
import { Workspace } from "../support/workspace.ts";

const PROGRAMS = `${ROOT}tests/upgrades/programs_of_0_5`;
const RUNNERS = ["folder", "ts", "py", "go"];
const everywhere = (name: string, result: unknown) =>
  Object.fromEntries(RUNNERS.map((runner) => [`${runner}.${name}`, result]));

const IN_BOTH = {
  "py.scoped": ["row", "acme"],
  "py.fallback": [],
  "py.hooks": "[([1, 2],), {'opts': {'user': 7}}]",
  "py.large": "without its result",
  "py.attributes": [1, 2, 3],
};
const OF_0_5 = {
  ...IN_BOTH,
  ...everywhere("cleanup", 5),
  ...everywhere("pipe", 5),
  ...everywhere("picky", "failed"),
  "py.neighbour": 2,
  "py.once": 5,
  "py.unchecked": ["dict", "2027-01-01"],
};
const BY_DEFAULT = {
  ...IN_BOTH,
  ...everywhere("cleanup", 0),
  ...everywhere("picky", 5),
  "py.neighbour": 1,
  "py.once": "failed",
  "py.unchecked": ["Event", "2027-01-01"],
};

/** Starts a node of the source at `root` behind nginx's defaults, and workers with its libraries. */
async function deploy(owned: AsyncDisposableStack, root: string, compat: string): Promise<Client> {
  const workspace = owned.use(await Workspace.create());
  const handlers = await Deno.readTextFile(`${PROGRAMS}/handlers.js`);
  await workspace.writeHandler("all", `${handlers}\nexport default withPrefix("folder.");`);
  const source = root === ROOT ? undefined : root;
  const { node, client } = await workspace.serve({ source, env: { ORRERY_COMPAT: compat } });
  const port = freePort();
  const proxy = `server { listen 127.0.0.1:${port}; location / { proxy_pass ${node.url}; } }`;
  owned.use(await Nginx.start(port, proxy));
  for (const name of ["go.mod", "main.go"]) {
    await Deno.copyFile(`${PROGRAMS}/${name}`, workspace.path(name));
  }
  await run(["go", "mod", "edit", `-replace=orrery=${root}sdk/go`], { cwd: workspace.dir });
  await run(["go", "build", "-o", "worker"], { cwd: workspace.dir });
  const library = pathToFileURL(`${root}sdk/typescript/worker.ts`).href;
  const commands = [
    [Deno.execPath(), "run", "-A", `${PROGRAMS}/worker.js`, node.url, library],
    [await pythonWithTools(), `${PYTHON}/tests/programs_of_0_5.py`],
    [workspace.path("worker"), node.url],
  ];
  const env = {
    ORRERY_COMPAT: compat,
    ORRERY_URL: `http://127.0.0.1:${port}`,
    PYTHONPATH: `${root}sdk/python/src`,
  };
  for (const [program, ...args] of commands) {
    const worker = owned.use(new Deno.Command(program!, { args, env }).spawn());
    owned.defer(() => worker.kill("SIGKILL"));
  }
  await eventually(async () => {
    const { body } = await client.get<{ workers: unknown[] }>("/workers");
    return body.workers.length === commands.length || undefined;
  }, { what: "the workers" });
  return client;
}

async function assertResults(client: Client, expected: object): Promise<void> {
  const results = await Promise.all(
    Object.keys(expected).map(async (name) => {
      await client.submit({ id: name, name, ...(name.endsWith("picky") && { timeout: "5s" }) });
      const { state, result } = await client.finish(name);
      if (state !== "completed") return [name, state];
      return [name, "$unsent" in Object(result) ? "without its result" : result];
    }),
  );
  assert.deepEqual(Object.fromEntries(results), expected);
}

const ignore = !["python3", "go", "nginx"].every((one) => isInstalled(one));

Deno.test("the programs have these results on 0.5.0", {
  ignore: ignore || !await startsRelease("0.5.0"),
}, async () => {
  await using owned = new AsyncDisposableStack();
  await assertResults(await deploy(owned, await folderOfRelease("0.5.0"), ""), OF_0_5);
});

Deno.test("ORRERY_COMPAT=0.5 gives the same results", { ignore }, async () => {
  await using owned = new AsyncDisposableStack();
  await assertResults(await deploy(owned, ROOT, "0.5"), OF_0_5);
});

Deno.test(
  "without it, 0.6.0 wins conflicts, and the log names late steps",
  { ignore },
  async () => {
    await using owned = new AsyncDisposableStack();
    const client = await deploy(owned, ROOT, "");
    await client.submitAll(RUNNERS.map((one) => ({ id: `${one}.pipe`, name: `${one}.pipe` })));
    await assertResults(client, BY_DEFAULT);
    const lines = {
      "py.neighbour": 'the step "send" was stored, but its task was cancelled',
      ...everywhere("cleanup", 'the step "import" was stored after its handler had ended'),
      ...everywhere("pipe", 'its attempt still waits for the step "import"'),
    };
    for (const [id, line] of Object.entries(lines)) {
      await eventually(async () => {
        const { body } = await client.get<{ lines: { text: string }[] }>(`/job/${id}/logs`);
        return body.lines.find(({ text }) => text.includes(`${line}`));
      }, { what: `the line in the log of ${id}` });
    }
  },
);

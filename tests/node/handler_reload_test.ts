/**
 * Handlers that change while they are used: no job may be affected. `ORRERY_TESTS=long` saves a file fifty times, and
 * waits for a slow package registry.
 * @module
 */
import assert from "node:assert/strict";
import type { Client } from "../support/client.ts";
import { eventually, pause } from "../support/eventually.ts";
import { LONG } from "../support/test_length.ts";
import { NpmRegistry } from "../support/npm_registry.ts";
import { Workspace } from "../support/workspace.ts";

const SAVES = LONG ? 50 : 6;
/** Every third save is broken, each time in another way. */
const BROKEN = [
  "export default { name: 'edited', run( {",
  "import './_nothere.ts'; export default { name: 'edited', run() {} };",
  "export default { name: 'edited', run: 1 };",
  "throw new Error('not today');",
  "",
];
/** Jobs of one request, half of them for each handler, ten times a second. */
const BATCH = LONG ? 20 : 6;
const BATCH_EVERY_MS = 100;

/** A handler that returns its version, and the sandbox that it runs in. */
const source = (name: string, version: number) =>
  `import { sandbox } from "./_sandbox.ts";
   export default { name: "${name}", run: () => ({ version: ${version}, sandbox }) };`;

interface Result {
  readonly version: number;
  readonly sandbox: string;
}

interface Loaded {
  readonly problems: readonly { file: string; problem: string; handler: string | null }[];
  readonly loading: readonly string[];
}

const reload = async (client: Client): Promise<Loaded> => {
  const { status, body } = await client.send<Loaded>("/handlers/reload");
  assert.equal(status, 200);
  return body;
};

/** The same until no file is being read: on a busy machine one may take longer than a request waits. */
const reloadAll = async (client: Client): Promise<Loaded> => {
  const loaded = await reload(client);
  return loaded.loading.length === 0 ? loaded : await reloadAll(client);
};

/** Submits jobs at a steady pace until it is stopped; resolves with how many. */
function steadyLoad(client: Client) {
  let going = true;
  const done = (async () => {
    let count = 0;
    for (let dueMs = Date.now(); going; dueMs += BATCH_EVERY_MS, count += BATCH) {
      await pause(Math.max(0, dueMs - Date.now()));
      const jobs = Array.from({ length: BATCH }, (_, at) => ({
        name: at % 2 === 0 ? "edited" : "other",
        retry: { attempts: 1 },
      }));
      const { body } = await client.bulk(jobs);
      assert.equal(body.accepted, BATCH);
    }
    return count;
  })();
  done.catch(() => {}); // Reported to the caller that stops it; a failed test doesn't.
  return () => {
    going = false;
    return done;
  };
}

/** The present result of a job of `name`. */
async function told(client: Client, name: string): Promise<Result> {
  const { id } = await client.submit({ name, queue: "probes" });
  const { state, result } = await client.finish(id);
  assert.equal(state, "completed");
  return result as Result;
}

Deno.test(`a handler's file is saved ${SAVES} times under load: no job is lost or fails, no other handler is affected`, async () => {
  await using workspace = await Workspace.create({ config: { executors: { workers: 2 } } });
  await workspace.writeHandler("_sandbox", "export const sandbox = crypto.randomUUID();");
  for (const name of ["edited", "other"]) await workspace.writeHandler(name, source(name, 0));
  const { node, client } = await workspace.serve();
  const hosts = await node.children();
  const stop = steadyLoad(client);
  const before = (await told(client, "other")).sandbox;
  let good = 0;
  for (let save = 1; save <= SAVES; save++) {
    const broken = save % 3 === 0 ? BROKEN[save / 3 % BROKEN.length] : undefined;
    await workspace.writeHandler("edited", broken ?? source("edited", save));
    if (broken === undefined) good = save;
    const { problems } = await reloadAll(client);
    const kept = broken === undefined ? [] : ["edited"];
    assert.deepEqual(problems.map(({ handler }) => handler), kept, JSON.stringify(problems));
    assert.equal((await told(client, "edited")).version, good);
  }
  // One of two sandboxes takes a job: eventually it is the previous one.
  const after = new Set<string>();
  await eventually(async () => {
    after.add((await told(client, "other")).sandbox);
    return after.has(before) || undefined;
  }, { what: "the other handler in its sandbox of before" });
  const count = await stop();
  await eventually(async () => {
    const { completed = 0, failed = 0 } = (await client.counts()).queues.default ?? {};
    return completed + failed === count || undefined;
  }, { what: `the end of ${count} jobs` });
  const jobs = await client.list("queue=default");
  const ends = jobs.map(({ state, attempts }) => `${state}: ${attempts.map((one) => one.outcome)}`);
  assert.deepEqual([...new Set(ends)], ["completed: ok"]);
  assert.equal(jobs.length, count);
  const children = await node.children();
  assert.deepEqual(hosts.filter((pid) => !children.includes(pid)), [], "processes were replaced");

  // New processes get the code in use, whatever the folder contains by now.
  await workspace.writeHandler("edited", BROKEN[0] ?? "");
  await Deno.remove(workspace.path("handlers/_sandbox.ts"));
  for (const pid of children) Deno.kill(pid, "SIGKILL");
  assert.equal((await told(client, "edited")).version, good);
  assert.ok(!after.has((await told(client, "other")).sandbox), "it has new sandboxes");
});

Deno.test({
  name: "a package with a slow download delays no other handler, and is used when it arrives",
  ignore: !LONG,
  async fn() {
    const code = 'export const from = "afar";';
    await using registry = new NpmRegistry({ slow: { code, delayMs: 70_000 }, quick: { code } });
    await using workspace = await Workspace.create();
    const using = (name: string, version: number) =>
      `import { from } from "npm:${name}@1.0.0";
       export default { name: "${name}", run: () => from + ${version} };`;
    await workspace.writeHandler("quick", using("quick", 1));
    const env = { ...registry.env, DENO_DIR: workspace.path("deno") };
    const { client } = await workspace.serve({ env });
    await workspace.writeHandler("a_slow", using("slow", 1));
    const late = await client.submit({ name: "slow" });
    for (const version of [2, 3]) {
      await workspace.writeHandler("quick", using("quick", version));
      assert.deepEqual((await reload(client)).loading, ["a_slow.ts"]);
      const { id } = await client.submit({ name: "quick" });
      assert.equal((await client.finish(id)).result, `afar${version}`);
    }
    const { waiting } = await client.job(late.id);
    assert.match(waiting?.detail ?? "", /still being loaded: a_slow\.ts/);
    assert.equal((await client.finish(late.id)).result, "afar1");
  },
});

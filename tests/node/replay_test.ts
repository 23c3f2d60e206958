/**
 * Trial replays against a real node with keys: by a worker that isn't started, and by `orrery replay`.
 * @module
 */
import assert from "node:assert/strict";
import manifest from "../../deno.json" with { type: "json" };
import { defineJob } from "../../mod.ts";
import { createClient } from "../../sdk/typescript/client.ts";
import { createWorker } from "../../sdk/typescript/worker.ts";
import { hashOfKey } from "../../services/keys/key_ring.ts";
import { eventually } from "../support/eventually.ts";
import { ROOT } from "../support/node_process.ts";
import { Workspace } from "../support/workspace.ts";

const keys = Object.entries({
  root: { scopes: ["read", "write", "work"] },
  shop: { scopes: ["read"], namespaces: ["shop"] },
  narrow: { scopes: ["read"], handlers: ["mail"] },
  worker: { scopes: ["work"] },
}).map(([name, rights]) => ({ name, sha256: hashOfKey(name), ...rights }));

const order = defineJob({
  name: "order",
  async run(ctx) {
    const sent: unknown[] = [await ctx.submit("noop", null)];
    for await (const { jobId } of await ctx.callEach("noop", [1])) sent.push(jobId);
    await ctx.call("noop", sent);
    await ctx.waitFor("approval", { key: ctx.jobId });
  },
});

/** The same, with a change for some jobs. */
const NEW_CODE = `export default {
  name: "order",
  async run(ctx) {
    if (ctx.jobId === "reads") Deno.readTextFileSync("cluster.json");
    const sent = [await ctx.submit("noop", null)];
    for await (const { jobId } of await ctx.callEach("noop", [1])) sent.push(jobId);
    await ctx.call("noop", sent);
    if (ctx.jobId.startsWith("strays")) await ctx.step("new", () => {});
    await ctx.waitFor("approval", { key: ctx.jobId === "moves" ? "other" : ctx.jobId });
  },
};`;

Deno.test("a trial replay on a real node", async (test) => {
  await using workspace = await Workspace.create({ config: { security: { keys } } });
  const { url } = await workspace.start();
  const client = createClient({ url, key: "root" });
  for (const id of ["fits", "strays-1", "strays-2", "reads", "moves", "foreign"]) {
    await client.submit("order", null, { id, queue: id === "foreign" ? "other" : "shop" });
  }
  const worker = createWorker({ url, key: "root", handlers: [order] });
  await worker.start();
  await eventually(async () => (await client.jobs({ waitingFor: "signal" })).jobs[5], {
    what: "the waits for approval",
  })
    .finally(() => worker.stop());
  const before = await client.jobs({});

  await test.step("keeps to a key's rights and a worker's queues", async () => {
    const replay = (key: string, queues?: string[]) =>
      createWorker({ url, key, queues, handlers: [order] }).replay({ timeout: "5m" });
    assert.deepEqual(await replay("shop"), { replayed: 5, strayed: [], warned: [], skipped: [] });
    assert.equal((await replay("root", ["other"])).replayed, 1);
    await assert.rejects(replay("wrong"), { status: 401 });
    await assert.rejects(replay("worker"), { status: 403 });
    await assert.rejects(replay("narrow"), /may not replay jobs of "order"/);
    for (const [key, status] of [["root", 200], ["shop", 404], ["narrow", 403]]) {
      const response = await fetch(`${url}/replays`, {
        method: "POST",
        headers: { authorization: `Bearer ${key}`, "content-type": "application/json" },
        body: JSON.stringify({ token: "foreign", kind: "outcomes", batch: "0", page: 0, after: 0 }),
      });
      assert.equal(response.status, status, await response.text());
    }
  });

  const command = async (...args: string[]) => {
    const run = manifest.tasks.replay.split(" ").slice(1, -1);
    const { code, stdout, stderr } = await new Deno.Command(Deno.execPath(), {
      args: [...run, `${ROOT}node/replay/main.ts`, ...args, "--url", url, "--timeout", "5m"],
      cwd: workspace.dir,
      env: { ORRERY_KEY: "shop" },
    }).output();
    return `${code} ${await new Blob([stdout, stderr]).text()}`;
  };

  await test.step("the command runs a folder in sandboxes, and groups the jobs", async () => {
    await Deno.mkdir(workspace.path("next"));
    await Deno.writeTextFile(workspace.path("next/order.js"), NEW_CODE);
    const printed = await command("next");
    assert.match(printed, /2 jobs of order\n.*signal "approval.*\n +strays-\d, strays-\d\n/);
    assert.match(printed, /Caused by NotCapable.*\n +reads\n/);
    assert.match(printed, /1 job of order\n.*with a new key.*\n +moves\n/);
    assert.match(printed, /^1 .*Replayed: 5\. Would stray: 4\. Warnings: 0\. Skipped: 0\.\n$/s);
    assert.match(await command("missing"), /^2 orrery replay: the handlers can't be loaded/);
  });

  await test.step("with --fail-on-skipped, one job that it couldn't judge fails it", async () => {
    assert.match(await command("next", "--fail-on-skipped"), /^1 /);
    const postponing = NEW_CODE.replaceAll(/^ +if \(ctx.jobId.*$/gm, "")
      .replace("run(ctx) {", `$& if (ctx.jobId === "moves") await ctx.postpone("1h");`);
    await Deno.writeTextFile(workspace.path("next/order.js"), postponing);
    assert.match(await command("next"), /^0 .*Would stray: 0\. Warnings: 0\. Skipped: 1\.\n$/s);
    assert.match(await command("next", "--fail-on-skipped"), /^3 .*moves.*not all jobs could be/s);
  });

  await test.step("the command fails if it has skipped all jobs", async () => {
    await Deno.writeTextFile(workspace.path("next/order.js"), NEW_CODE.replace("order", "renamed"));
    assert.match(await command("next"), /^3 .*no handler of that name.*nothing was checked/s);
  });

  assert.deepEqual(await client.jobs({}), before);
});

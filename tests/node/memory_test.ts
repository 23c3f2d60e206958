/**
 * A real node under more than its memory budget: a crowd of the largest requests on every route with a body, and jobs
 * that wake together with large histories. `ORRERY_TESTS=long` has the full sizes and the usual budget. No limit is put
 * on the processes: the resident size of the node with its sandboxes is watched.
 * @module
 */
import assert from "node:assert/strict";
import { createClient } from "../../sdk/typescript/client.ts";
import { createWorker } from "../../sdk/typescript/worker.ts";
import { eventually, pause } from "../support/eventually.ts";
import type { NodeProcess } from "../support/node_process.ts";
import { LONG } from "../support/test_length.ts";
import { Workspace } from "../support/workspace.ts";
import { listProcesses } from "../support/processes.ts";

const SIZE = LONG
  ? { requests: 400, jobs: 100, steps: 50, config: {} }
  : { requests: 4, jobs: 6, steps: 6, config: { node: { memoryBudgetMiB: 8 } } };
const PEAK_MIB_MAX = 1_024;
const STEP_CHARS = 200_000;
const ENCODER = new TextEncoder();

const WORKFLOW = `export default { name: "NAME", async run(ctx) {
  let chars = 0;
  for (let at = 0; at < ${SIZE.steps}; at++) {
    chars += (await ctx.step("load", () => "x".repeat(${STEP_CHARS}), { key: at })).length;
  }
  await ctx.waitFor("go");
  return chars;
} };`;

/** Jobs with full payloads that add up to nearly `bytes`. */
function jobsOf(bytes: number): object[] {
  const count = Math.ceil(bytes / 250_000);
  const payload = "x".repeat(Math.floor(bytes / count) - 200);
  return Array(count).fill({ name: "unserved", payload });
}

/** Bodies that are accepted, for the routes that keep most. Any other is read, parsed and refused. */
const BODIES: Readonly<Record<string, (bytes: number) => unknown>> = {
  submitJob: () => jobsOf(250_000)[0],
  submitJobs: (bytes) => jobsOf(LONG ? bytes : 500_000),
  submitBatch: (bytes) => ({ submissions: jobsOf(bytes).map((job) => ({ job })) }),
  createFlow: (bytes) => ({
    jobs: jobsOf(bytes * 0.95).map((job, at) => ({ key: `k${at}`, job })),
  }),
  createSchedule: () => ({ every: "1h", job: jobsOf(250_000)[0] }),
  // Its reader is a process, which is dear to start.
  ...LONG &&
    { readJobFile: (bytes: number) => ({ content: btoa(`name\n${"x".repeat(bytes / 2)}`) }) },
  graphql: () => ({ query: "{ jobs { nodes { id payload } } }" }),
  work: (bytes) => ({
    worker: { id: "crowd", handlers: [{ name: "other" }] },
    reports: jobsOf(bytes).map(() => (
      { kind: "step", token: "gone.1/job", name: "load", result: `"${"x".repeat(235_000)}"` }
    )),
  }),
};

/** Sends a request on a connection of its own, and returns the start of the response. `body` is not copied. */
async function send(url: string, line: string, body: Uint8Array, length = body.length) {
  const { hostname, port, host } = new URL(url);
  using connection = await Deno.connect({ hostname, port: Number(port) });
  const head = `${line} HTTP/1.1\r\nhost: ${host}\r\nconnection: close\r\n` +
    `content-type: application/json\r\ncontent-length: ${length}\r\n\r\n`;
  const write = async () => {
    for (let rest of [ENCODER.encode(head), body]) {
      while (rest.length > 0) rest = rest.subarray(await connection.write(rest));
    }
  };
  // A refusal doesn't wait for the body.
  write().catch(() => {});
  const piece = new Uint8Array(64 * 1024);
  let text = "";
  for (;;) {
    const count = await connection.read(piece).catch(() => null);
    if (count === null) return text;
    if (text.length < 1_000) text += new TextDecoder().decode(piece.subarray(0, count));
    if (length > body.length && text.endsWith("}")) return text;
  }
}

/** Every route with a body, as the node describes it, with the size that it says it takes. */
async function routesWithBodies(url: string) {
  const { paths } = await (await fetch(`${url}/openapi.json`)).json() as {
    paths: Record<string, Record<string, { operationId: string; requestBody?: unknown }>>;
  };
  const routes = [];
  for (const [path, methods] of Object.entries(paths)) {
    for (const [method, { operationId, requestBody }] of Object.entries(methods)) {
      if (requestBody === undefined) continue;
      const name = path.startsWith("/failures") ? "one~0123456789" : "one";
      const line = `${method.toUpperCase()} ${path.replaceAll(/\{\w+\}/g, name)}`;
      const refusal = await send(url, line, new Uint8Array(0), 2 ** 30);
      const bytes = Number(/at most (\d+) bytes/.exec(refusal)?.[1]);
      assert.ok(bytes > 0, `${line} names no limit: ${refusal}`);
      const value = BODIES[operationId]?.(bytes) ?? { unknown: "x".repeat(bytes - 100) };
      routes.push({ line, body: ENCODER.encode(JSON.stringify(value).padEnd(bytes)) });
    }
  }
  return routes;
}

/** Runs `work`, and checks the largest resident size of the node with its child processes meanwhile. */
async function watched(node: NodeProcess, what: string, work: () => Promise<unknown>) {
  let [peak, isOver] = [0, false];
  const beganMs = performance.now();
  const working = work().finally(() => isOver = true);
  while (!isOver) {
    const own = (await listProcesses()).filter(({ pid, parent }) =>
      [pid, parent].includes(node.pid)
    );
    peak = Math.max(peak, own.reduce((sum, { residentKiB }) => sum + residentKiB / 1024, 0));
    await Promise.race([working, pause(LONG ? 20 : 200)]);
  }
  const figures = `${Math.round(peak)} MiB, ${Math.round(performance.now() - beganMs)} ms`;
  const outcome = await working;
  if (LONG) console.log(`${what}: ${figures}`, outcome ?? "");
  node.assertAlive();
  assert.ok(peak > 0 && peak < PEAK_MIB_MAX, `${what}: ${figures}`);
}

Deno.test("a node stays within its memory budget", async (t) => {
  await using workspace = await Workspace.create({ config: SIZE.config });
  await workspace.writeHandler("heavy", WORKFLOW.replace("NAME", "heavy"));
  await workspace.writeHandler("small", `export default { name: "small", run: () => 1 };`);
  const node = await workspace.start();
  const client = createClient({ url: node.url });
  const small = async () => assert.equal(await (await client.submit("small", null)).result(), 1);

  const pauseQueue = async (name: string, paused: boolean) => {
    const request = { method: "PUT", headers: { "content-type": "application/json" } };
    const answer = await fetch(`${node.url}/queue/${name}`, {
      ...request,
      body: JSON.stringify({ paused }),
    });
    assert.ok(answer.ok, await answer.text());
  };

  /** `requests` at once, while a small job runs; returns how often each status came. */
  const crowd = async (line: string, body: Uint8Array) => {
    const sending = Array.from({ length: SIZE.requests }, () => send(node.url, line, body));
    const [answers] = await Promise.all([Promise.all(sending), small()]);
    const statuses: Record<string, number> = {};
    for (const answer of answers) {
      const status = answer.split(" ")[1] ?? "none";
      statuses[status] = (statuses[status] ?? 0) + 1;
      assert.match(answer, /^HTTP\/1.1 ([24]\d\d|503[^]*retry-after: 1)/, line);
    }
    assert.ok((statuses["503"] ?? 0) < SIZE.requests, `${line} only refuses`);
    return statuses;
  };

  /** The jobs store their steps one after the other, and wake together. */
  const wake = async (name: string) => {
    const jobs: Awaited<ReturnType<typeof client.submit>>[] = [];
    while (jobs.length < SIZE.jobs) {
      const job = await client.submit(name, null, { queue: name });
      await eventually(async () => (await job.get()).state === "scheduled" || undefined, {
        what: "its wait",
      });
      jobs.push(job);
    }
    await pauseQueue(name, true);
    await Promise.all(jobs.map((job) => job.signal("go")));
    await watched(node, `waking jobs of ${name}`, async () => {
      await pauseQueue(name, false);
      const beganMs = performance.now();
      await (await client.submit(name === "heavy" ? "small" : "light", null, { queue: name }))
        .result();
      const smallMs = Math.round(performance.now() - beganMs);
      for (const job of jobs) assert.equal(await job.result(), SIZE.steps * STEP_CHARS);
      return { smallMs };
    });
  };

  await t.step(
    "jobs of the handlers folder wake together with large histories",
    () => wake("heavy"),
  );

  await t.step("so do those of a worker", async () => {
    const { default: remote } = await import(
      `data:text/javascript,${encodeURIComponent(WORKFLOW.replace("NAME", "remote"))}`
    );
    const handlers = [remote, { name: "light", run: () => 1 }];
    const worker = createWorker({ url: node.url, handlers, concurrency: 100 });
    await worker.start();
    await wake("remote").finally(() => worker.stop());
  });

  await t.step("the largest requests come together, on every route with a body", async () => {
    const routes = await routesWithBodies(node.url);
    assert.ok(routes.length > 25, `only ${routes.length} routes`);
    const job = { name: "unserved", payload: Array(80_000).fill({}) };
    const dense = ENCODER.encode(
      JSON.stringify({ submissions: Array(LONG ? 6 : 1).fill({ job }) }),
    );
    routes.push({ line: "POST /jobs/batch", body: dense }, {
      line: "GET /jobs",
      body: new Uint8Array(0),
    });
    for (const { line, body } of routes) {
      await watched(node, line, () => crowd(line, body));
    }
  });

  await t.step("afterwards nothing is held", async () => {
    await eventually(async () => {
      const metrics = await (await fetch(`${node.url}/metrics`)).text();
      const held = metrics.match(/^orrery_memory_held_bytes\{.*/gm) ?? [];
      return held.length > 0 && held.every((line) => line.endsWith(" 0")) || undefined;
    }, { what: "an empty budget" });
  });
});

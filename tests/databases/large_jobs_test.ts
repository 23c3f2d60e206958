/**
 * Jobs whose payloads and results have the largest size, on every store: in a sandbox, inline and at a worker, beside
 * small jobs and the dashboard's requests. `ORRERY_TESTS=long` has 1,000 of them, the usual memory budget, and the
 * dashboard open in a browser.
 * @module
 */
import assert from "node:assert/strict";
import { VALUE_BYTES_MAX } from "../../actors/job/value_limit.ts";
import { freePort } from "../../bench/harness/redis.ts";
import { createClient } from "../../sdk/typescript/client.ts";
import { createWorker } from "../../sdk/typescript/worker.ts";
import { mapConcurrently } from "../../services/jobs/concurrently.ts";
import { findBrowser, openPage, startBrowser } from "../support/browser.ts";
import { eventually, pause } from "../support/eventually.ts";
import { HAS_MONGODB, MongoProcess } from "../support/mongo_process.ts";
import type { NodeProcess } from "../support/node_process.ts";
import { HAS_POSTGRES, PostgresProcess } from "../support/postgres_process.ts";
import { listProcesses } from "../support/processes.ts";
import { RedisProcess } from "../support/redis_process.ts";
import { LONG } from "../support/test_length.ts";
import { Workspace } from "../support/workspace.ts";

const JOBS = LONG ? 1_000 : 6;
const CONFIG = LONG ? {} : { node: { memoryBudgetMiB: 8 } };
const PEAK_MIB_MAX = 1_024;
const NAMES = ["sandboxed", "inline", "remote"];

/** It returns its payload, once `go` exists. `hasStep`: as a step's result, which a second attempt reads. */
function handlerText(name: string, workspace: Workspace): string {
  return `import { existsSync } from "node:fs";
export default {
  name: "${name}",
  ${name === "inline" ? 'isolation: "inline",' : ""}
  ${name === "sandboxed" ? 'permissions: { read: ["."] },' : ""}
  async run(ctx, payload) {
    while (payload.text && !existsSync(${JSON.stringify(workspace.path("go"))})) {
      await new Promise((resolve) => setTimeout(resolve, 50));
    }
    if (!payload.hasStep) return payload;
    const kept = await ctx.step("keep", () => payload);
    await ctx.sleep("1ms");
    return kept;
  },
};`;
}

/** Random, so that no store can compress it. */
const NOISE = Array.from(
  { length: VALUE_BYTES_MAX / 65_536 },
  () => crypto.getRandomValues(new Uint8Array(49_152)).toBase64(),
).join("");

/** Exactly as large as it may be. */
function payloadOf(at: number) {
  const fields = { at, hasStep: at % 30 < 3, quoted: '"é\\'.repeat(1_000) };
  const bytes = new TextEncoder().encode(JSON.stringify({ ...fields, text: "" })).length;
  return { ...fields, text: NOISE.slice(bytes) };
}

/** What the dashboard asks for on its overview, a list, a search and a job's page. */
const PAGE_REQUESTS = [
  "/jobs/counts",
  "/jobs?limit=50",
  "/jobs?limit=50&state=completed",
  "/jobs/matches?name=remote",
  "/jobs?limit=50&search=no-such-text",
  "/jobs/matches?where=at%3D3",
  "/job/large-0",
  "/job/large-0/timeline",
];

const BROWSER = LONG ? await findBrowser() : undefined;
/** The views that the browser shows in turn, each with a text that it has once it is loaded. */
const VIEWS = [["#/", /pending/i], ["#/jobs", /sandboxed/], ["#/jobs/large-0", /hasStep/]] as const;

async function residentMiB({ pid: own }: NodeProcess): Promise<number> {
  return (await listProcesses()).filter(({ pid, parent }) => pid === own || parent === own)
    .reduce((sum, { residentKiB }) => sum + residentKiB / 1024, 0);
}

async function carriesLargeJobs(store: string | undefined, { nodeCount = 1 } = {}): Promise<void> {
  await using workspace = await Workspace.create({ config: CONFIG });
  for (const name of ["sandboxed", "inline"]) {
    await workspace.writeHandler(name, handlerText(name, workspace));
  }
  const nodes: NodeProcess[] = [];
  for (const id of ["a", "b"].slice(0, nodeCount)) {
    // The second has no handlers, so the attempts of its jobs run on the first.
    if (id === "b") await Deno.mkdir(workspace.path("none"));
    const args = nodeCount === 1 ? [] : ["--id", id, "--peer", `127.0.0.1:${freePort()}`];
    if (id === "b") args.push("--handlers", "none");
    nodes.push(await workspace.start({ args, ...(store !== undefined && { store }) }));
  }
  const { url } = nodes.at(-1)!;
  const client = createClient({ url });
  const source = encodeURIComponent(handlerText("remote", workspace));
  const handlers = [(await import(`data:text/javascript,${source}`)).default];
  const worker = createWorker({ url, handlers, concurrency: 100 });
  await worker.start();

  await using browser = BROWSER === undefined ? undefined : await startBrowser(BROWSER);
  const tab = browser && await openPage(browser, { theme: "light", width: 1_280 });

  const seen = {
    peakMiB: 0,
    smallJobs: 0,
    latestStartMs: 0,
    slowestSmallMs: 0,
    pageRequests: 0,
    largestPageMiB: 0,
    views: 0,
  };
  let isOver = false;
  const repeat = async (work: () => Promise<void>, everyMs: number) => {
    do await work().then(() => pause(everyMs)); while (!isOver);
  };
  // One client sends its submissions one after the other.
  const other = createClient({ url });
  const runSmall = async (name: string) => {
    const beganMs = performance.now();
    const job = await other.submit(name, { small: 1 });
    assert.deepEqual(await client.job(job.id).result(), { small: 1 });
    seen.slowestSmallMs = Math.max(seen.slowestSmallMs, Math.round(performance.now() - beganMs));
    const { createdAt, startedAt } = await job.get();
    const lagMs = Date.parse(startedAt!) - Date.parse(createdAt);
    seen.latestStartMs = Math.max(seen.latestStartMs, lagMs);
    seen.smallJobs++;
  };
  const request = async (path: string) => {
    const response = await fetch(url + path);
    const { length } = await response.bytes();
    assert.ok(response.ok, `${path}: ${response.status}`);
    seen.largestPageMiB = Math.max(seen.largestPageMiB, Math.ceil(length / 2 ** 20));
    seen.pageRequests++;
  };
  const submit = (at: number) =>
    client.submit(NAMES[at % NAMES.length]!, payloadOf(at), { id: `large-${at}` });

  const runAll = async () => {
    const places = Array.from({ length: JOBS }, (_, at) => at);
    const jobs = [first, ...await mapConcurrently(places.slice(1), submit, 32)];
    // Those that have started fill the budget. Small jobs of the same handlers and queue pass the others.
    await eventually(async () => {
      const waiting = await mapConcurrently(jobs.slice(-6), (job) => job.get());
      return waiting.some((job) => /memoryBudgetMiB/.test(job.waiting?.detail ?? "")) || undefined;
    }, { what: "a job that waits for memory" });
    for (const name of NAMES) await runSmall(name);
    await Deno.writeTextFile(workspace.path("go"), "");
    await Promise.all(jobs.map(async (job, at) => {
      const isSame = JSON.stringify(await job.result()) === JSON.stringify(payloadOf(at));
      assert.ok(isSame, `the result of ${job.id}`);
    }));
  };

  const first = await submit(0);
  await Promise.all([
    runAll().finally(() => isOver = true),
    repeat(async () => {
      for (const node of nodes) {
        seen.peakMiB = Math.max(seen.peakMiB, Math.round(await residentMiB(node)));
      }
    }, 200),
    repeat(() => runSmall(NAMES[seen.smallJobs % NAMES.length]!), 100),
    repeat(() => request(PAGE_REQUESTS[seen.pageRequests % PAGE_REQUESTS.length]!), 250),
    tab && repeat(async () => {
      const [view, text] = VIEWS[seen.views++ % VIEWS.length]!;
      await tab.page.goto(`${url}/${view}`);
      await tab.page.locator("main").getByText(text).filter({ visible: true }).first().waitFor();
    }, 10_000),
  ]).finally(() => worker.stop());
  if (LONG) console.log(seen, tab?.complaints);
  assert.ok(seen.peakMiB > 0 && seen.peakMiB < PEAK_MIB_MAX, `${seen.peakMiB} MiB`);
  assert.ok(seen.largestPageMiB <= 24, `a page of ${seen.largestPageMiB} MiB`);
  for (const node of nodes) {
    await eventually(async () => {
      const metrics = await (await fetch(`${node.url}/metrics`)).text();
      const held = metrics.match(/^orrery_memory_held_bytes\{.*/gm) ?? [];
      return held.length > 0 && held.every((line) => line.endsWith(" 0")) || undefined;
    }, { what: "an empty budget" });
  }
}

Deno.test("large jobs on SQLite", () => carriesLargeJobs(undefined));

Deno.test("large jobs on Redis", async () => {
  await using server = await RedisProcess.start();
  await carriesLargeJobs(server.url);
});

Deno.test("large jobs between two nodes", async () => {
  await using server = await RedisProcess.start();
  await carriesLargeJobs(server.url, { nodeCount: 2 });
});

Deno.test("large jobs on PostgreSQL", { ignore: !HAS_POSTGRES }, async () => {
  await using server = await PostgresProcess.start();
  await carriesLargeJobs(server.url);
});

Deno.test("large jobs on MongoDB", { ignore: !HAS_MONGODB }, async () => {
  await using server = await MongoProcess.start();
  await carriesLargeJobs(server.url);
});

/**
 * Two sound worker processes at a real node, of which one fails many jobs in a row. The long form runs each scene
 * without probation too, and compares the two. All scenes need retries, so `workers.retryOnProbation` is set.
 */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { hasRedis } from "../../tools/redis.ts";
import { ClusterRig } from "../support/cluster_rig.ts";
import { eventually } from "../support/eventually.ts";
import type { Workers } from "../support/protocol_node.ts";
import { LONG } from "../support/test_length.ts";
import type { Charge } from "./probation_worker.ts";

const WORKER = fileURLToPath(new URL("./probation_worker.ts", import.meta.url));
const LATER_MS_MAX = 10_000;

interface Scene {
  /** The slots of the worker that gets most jobs. The other has one. */
  readonly slots: number;
  readonly other: "busy" | "paused" | "working";
  readonly payloads: () => Charge[];
}

const times = (length: number, payload: Charge) => Array.from({ length }, () => payload);
const badThenGood = () => [
  ...times(30, { ms: 0, tenant: "acme" }),
  ...times(LONG ? 100 : 10, { ms: 100 }),
];
const inOutage = (count: number) => () =>
  times(count, { ms: 2_000, downUntilMs: Date.now() + 2_500 });

const SCENES: [string, Scene][] = [
  ["bad jobs, beside a busy worker", { slots: 1, other: "busy", payloads: badThenGood }],
  ["bad jobs, beside a paused worker", { slots: 1, other: "paused", payloads: badThenGood }],
  ["an outage, beside a small worker", { slots: 50, other: "working", payloads: inOutage(50) }],
  ["an outage, beside a busy worker", { slots: 10, other: "busy", payloads: inOutage(10) }],
];

/** Runs all jobs of the scene on a node with these settings. */
async function run({ slots, other, payloads }: Scene, workers: object) {
  await using rig = await ClusterRig.start(["a"], { config: { workers } });
  await rig.untilBalanced();
  const { client, process: { url } } = rig.nodes[0]!;
  await using processes = new AsyncDisposableStack();
  const untilListed = (name: string, running: number) =>
    eventually(async () => {
      const { workers } = (await client.get<Workers>("/workers")).body;
      return workers.find((worker) => worker.name === name && worker.running === running);
    }, { what: `the worker ${name} with ${running} jobs` });
  const start = (name: string, slots: number) => {
    const args = ["run", "--allow-all", WORKER, url, name, String(slots)];
    const command = new Deno.Command(Deno.execPath(), { args, stdin: "null", stderr: "null" });
    const child = processes.use(command.spawn());
    processes.defer(() => child.kill("SIGKILL"));
    return untilListed(name, 0);
  };
  await start(other, 1);
  if (other === "busy") {
    const long = { name: "charge", queue: "long", timeout: "1h", payload: { ms: 3_600_000 } };
    await client.submitAll([{ id: "long", ...long }]);
    await untilListed(other, 1);
  }
  await start("free", slots);

  const beganMs = Date.now();
  const jobs = payloads().map((payload, at) => ({ id: `j${1_000 + at}`, name: "charge", payload }));
  await client.submitAll(jobs);
  const failed = await eventually(async () => {
    const { completed = 0, failed = 0 } = (await client.counts()).queues.default ?? {};
    return completed + failed === jobs.length ? failed : undefined;
  }, { what: "the end of all jobs" });
  const tookMs = Date.now() - beganMs;
  const ended = await client.list("queue=default");
  return { failed, attempts: ended.reduce((sum, job) => sum + job.attempts.length, 0), tookMs };
}

for (const [name, scene] of LONG ? SCENES : SCENES.slice(0, 1)) {
  Deno.test(`a sound worker goes on after ${name}`, { ignore: !await hasRedis() }, async () => {
    const now = await run(scene, { retryOnProbation: true });
    assert.equal(now.failed, scene.payloads().filter(({ tenant }) => tenant).length);
    if (!LONG) return;
    const before = await run(scene, { probation: false });
    console.log(`with probation: ${JSON.stringify(now)}; without: ${JSON.stringify(before)}`);
    assert.ok(now.failed <= before.failed && now.attempts <= before.attempts);
    assert.ok(now.tookMs <= before.tookMs + LATER_MS_MAX);
  });
}

/**
 * Upgrade: nodes of the previous release and of this one replace each other in turn, under load, with a schedule, and
 * a flow whose slow job lasts through all of it. Nothing is lost or done twice, and no node meets data or messages that
 * it can't read.
 * @module
 */
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import { defineJob } from "../../mod.ts";
import { createClient } from "../../sdk/typescript/client.ts";
import { createWorker } from "../../sdk/typescript/worker.ts";
import { examine } from "../../node/doctor/examine.ts";
import type { NodeView } from "../../services/jobs/service.ts";
import { VERSION } from "../../runtime/version.ts";
import { PREVIOUS_RELEASE } from "../../runtime/version_order.ts";
import { Client } from "../support/client.ts";
import { ClusterRig, type RigNode, takenForDead } from "../support/cluster_rig.ts";
import { assertDelivered, type DeliveryReport, ledgerJob } from "../support/delivery.ts";
import { eventually, HANGS_AFTER_MS } from "../support/eventually.ts";
import { PersistentLoad } from "../support/persistent_load.ts";
import { folderOfRelease } from "../support/previous_release.ts";
import { Receiver } from "../support/receiver.ts";
import { ask, DECLINED_HANDLER, mixedTraffic, reach } from "./mixed_traffic.ts";

export interface UpgradeOptions {
  readonly names: readonly string[];
  /** The nodes that begin with this version. */
  readonly upgraded: readonly string[];
  /** The nodes that change their version, in this order. */
  readonly turns: readonly string[];
  readonly jobsPerSecond: number;
}

/** Three nodes are upgraded, and taken back. */
export const THERE_AND_BACK = { names: [..."abc"], upgraded: [], turns: [..."abcabc"] };

const [ADMIN_KEY, TEAM_KEY] = ["a".repeat(40), "t".repeat(40)];
/** Events of the log that mean that a node didn't understand another. */
export const MISUNDERSTOOD =
  /^(actor\.|handlers\.unusable|request\.failed|transport\.(bug|handler)|wakeup\.untaken)|corrupt/;

/** Runs it on a cluster of its own; rejects when a promise is broken. */
export async function upgrade(
  options: UpgradeOptions,
): Promise<DeliveryReport & { readonly seconds: number }> {
  const [previous, upgraded] = [await folderOfRelease(PREVIOUS_RELEASE), new Set(options.upgraded)];
  await using receiver = Receiver.start();
  await using rig = await ClusterRig.start([], {
    handlers: ["ledger", "guessing"],
    config: configOf(receiver),
    key: ADMIN_KEY,
    sourceOf: (name) => upgraded.has(name) ? undefined : previous,
  });
  await rig.workspace.writeHandler("declined", DECLINED_HANDLER);
  const { client } = await rig.add(options.names[0]!);
  // Before the others start: a running node learns of a webhook up to two seconds later.
  const hook = { url: `${receiver.url}/hook`, states: ["completed"], queues: ["hooked*"] };
  await ask(client, "POST /webhook", { id: "hook", ...hook });
  await Promise.all(options.names.slice(1).map((name) => rig.add(name)));
  await rig.untilBalanced();
  await beginLastingWork(client);
  const { jobsPerSecond } = options;
  const load = new PersistentLoad({ client: rig.anyone, job: ledgerJob, jobsPerSecond });
  const [submitting, beganMs] = [load.run(), performance.now()];
  const ended: RigNode[] = [];
  for (const [turn, name] of options.turns.entries()) {
    const pair = [true, false].flatMap((isNew) =>
      rig.nodes.find((node) => upgraded.has(node.name) === isNew) ?? []
    );
    if (pair.length === 2) await cross(pair, { rig, receiver, turn });
    const node = rig.nodes.find((one) => one.name === name) as RigNode;
    const changeLargeJobs = await largeJobs(rig, node, `large${turn}`);
    assert.equal((await node.process.end()).code, 0);
    ended.push({ ...node });
    if (!upgraded.delete(name)) upgraded.add(name);
    await rig.restart(node);
    await rig.untilBalanced();
    await changeLargeJobs();
    const counter = rig.nodes.find((one) => upgraded.has(one.name));
    if (counter !== undefined) await assertLargeJobsCounted(counter.client, `large${turn}`);
  }
  load.stop();
  await submitting;
  const seconds = (performance.now() - beganMs) / 1_000;
  await endLastingWork(rig, receiver);
  const report = await assertDelivered(rig, load);
  const args = ["--store", rig.redis.url, "--http", "127.0.0.1:0", "--config", "keys.json"];
  const readFile = () => JSON.stringify({ security: configOf(receiver).security });
  const sources = { args, env: {}, readFile };
  // A busy machine can make a node slow for a while, which the doctor reports too.
  const findings = await eventually(async () => {
    const all = await Array.fromAsync(examine(sources, { rollback: true }));
    return all.some(({ message }) => message.includes("is far slower than")) ? undefined : all;
  }, { what: "a slow node to take part again", everyMs: 2_000 });
  assert.deepEqual(findings.filter(({ level }) => level === "error"), [], "the way back is open");
  if (upgraded.size === options.names.length) await assertWarningsListed(rig);
  const all = [...ended, ...rig.nodes];
  const lines = all.flatMap(({ process }) => process.lines);
  assert.deepEqual(lines.filter(({ event, code }) => MISUNDERSTOOD.test(`${event} ${code}`)), []);
  // A busy machine can hold up a node beyond its session, or an attempt beyond the drain.
  const { interrupted = 0 } = report.outcomes;
  if (takenForDead(all).size === 0) assert.ok(report.repeatedStarts <= interrupted);
  return { ...report, seconds };
}

function configOf(receiver: Receiver): Readonly<Record<string, unknown>> {
  const hash = (key: string) => createHash("sha256").update(key).digest("hex");
  const scopes = ["read", "write", "work"];
  return {
    timings: { drainTimeout: "1s" },
    security: {
      audit: "none",
      keys: [
        { name: "admin", sha256: hash(ADMIN_KEY), scopes: [...scopes, "admin"] },
        { name: "team", sha256: hash(TEAM_KEY), scopes, namespaces: ["team"] },
      ],
    },
    webhooks: { allowPrivate: true, allowHttp: true },
    alerts: {
      channels: { ops: { type: "webhook", url: `${receiver.url}/ops`, allowPrivate: true } },
      rules: [{ on: ["job.failed"], channels: ["ops"], group: "50ms" }],
    },
  };
}

/** Mixed traffic between a new node and an old one, in both directions; then what only the new one lists. */
async function cross(
  pair: readonly RigNode[],
  { rig, receiver, turn }: {
    readonly rig: ClusterRig;
    readonly receiver: Receiver;
    readonly turn: number;
  },
): Promise<void> {
  await Promise.all(pair.map(async ({ client: from, process, name }, at) => {
    const [to, team] = [pair[1 - at]!.client, new Client(() => process.url, TEAM_KEY)];
    await mixedTraffic({ from, to, team, receiver, id: `${name}${turn}` });
    // The events of a job that the other node owns.
    const [id = ""] = await rig.idsOf(pair[1 - at]!, { prefix: `seen-${name}${turn}`, count: 1 });
    // Each node is asked by the client of the other version.
    const create: typeof createClient = at === 0
      ? (await import(`${await folderOfRelease(PREVIOUS_RELEASE)}gateway/client.ts`)).createClient
      : createClient;
    const api = create({ url: process.url, key: ADMIN_KEY });
    const job = await api.submit("echo", id, { id, queue: "team", delay: "500ms" });
    assert.equal(await job.result({ signal: AbortSignal.timeout(HANGS_AFTER_MS) }), id);
    if (turn > 0) return;
    const [parent = ""] = await rig.idsOf(pair[1 - at]!, { prefix: `parent-${name}`, count: 1 });
    await assertWorkerSubmits(process.url, parent);
  }));
  for (const list of ["failures", "history", "queues", "keys", "handlers", "backlogs", "pauses"]) {
    await ask(pair[0]!.client, `GET /${list}`);
  }
  await assertBulkActionsCross(pair, `bulk${turn}`);
  const nodes = (await ask(pair[0]!.client, "GET /cluster"))["nodes"] as NodeView[];
  // A process that has left stays listed for a while.
  const versions = pair.map(({ name }) =>
    nodes.find(({ id, state }) => id === name && state !== "left" && state !== "dead")?.version
  );
  assert.deepEqual(versions, [VERSION, PREVIOUS_RELEASE]);
}

/** A new node acts on the jobs of both versions. */
async function assertBulkActionsCross(
  [fresh, old]: readonly RigNode[],
  queue: string,
): Promise<void> {
  const api = createClient({ url: fresh!.process.url, key: ADMIN_KEY });
  for (let at = 0; at < 12; at++) {
    const job = { name: "absent", queue, payload: { id: at % 2 ? 17 : 170 } };
    await ask(old!.client, "POST /job", { ...job, unique: { key: `${queue}-${at}` } });
  }
  const filter = { queue, where: "id=17" };
  for (const command of ["cancel", "retry", "cancel", "purge"] as const) {
    assert.deepEqual(await api.matching(filter).apply(command), {
      matched: 6,
      done: 6,
      refused: 0,
    });
  }
  assert.equal((await ask(old!.client, "POST /jobs/cancel", { queue }))["done"], 6);
}

/** A worker gets the true ids of the jobs that it submits, although its node doesn't own the job `id`. */
async function assertWorkerSubmits(url: string, id: string): Promise<void> {
  const parent = defineJob({
    name: id,
    run: async (ctx) => [await ctx.submit("echo", 1), await ctx.submit("echo", 2)],
  });
  const api = createClient({ url, key: ADMIN_KEY });
  const signal = AbortSignal.timeout(HANGS_AFTER_MS);
  const worker = createWorker({ url, key: ADMIN_KEY, handlers: [parent] });
  await worker.start();
  try {
    const job = await api.submit(id, null, { id, queue: "team" });
    const children = await job.result({ signal }) as string[];
    const results = children.map((child) => api.job(child).result({ signal }));
    assert.deepEqual(await Promise.all(results), [1, 2]);
  } finally {
    await worker.stop();
  }
}

/** Every node lists the replay warnings of all, each once, and a team gets only its own. */
async function assertWarningsListed(rig: ClusterRig): Promise<void> {
  for (const node of rig.nodes) {
    const ids = await rig.idsOf(node, { prefix: `guess-${node.name}`, count: 2 });
    const jobs = [{ queue: "team", payload: node.name }, { queue: "other", payload: "shared" }];
    for (const [at, job] of jobs.entries()) {
      await ask(node.client, "POST /job", { ...job, name: "guessing", id: ids[at] });
      await reach(node.client, `/job/${ids[at]}`, "completed");
    }
  }
  const names = rig.nodes.map(({ name }) => name).sort();
  for (const { process } of rig.nodes) {
    for (const [key, expected] of [[TEAM_KEY, names], [ADMIN_KEY, [...names, "shared"]]] as const) {
      let texts: string[] = [];
      await eventually(async () => {
        const { replayWarnings } = await ask(new Client(() => process.url, key), "GET /handlers");
        texts = (replayWarnings as { text: string }[]).map(({ text }) => text).sort();
        return isDeepStrictEqual(texts, expected) || undefined;
      }, { what: () => `the warnings ${expected}: ${texts}` });
    }
  }
  const lines = rig.nodes.flatMap(({ process }) => process.lines);
  assert.ok(lines.some(({ event }) => event === "handlers.replay-warning"));
}

/** Large jobs of `node`, which have their own tallies. Returns what changes them. */
async function largeJobs(rig: ClusterRig, node: RigNode, queue: string) {
  const ids = await rig.idsOf(node, { prefix: queue, count: 3 });
  const job = { name: "echo", queue, payload: "x".repeat(2_000), delay: "1h" };
  for (const id of ids) await ask(node.client, "POST /job", { ...job, id });
  return async () => {
    await ask(node.client, `DELETE /job/${ids[0]}`);
    await ask(node.client, `POST /job/${ids[1]}/run`);
    await reach(node.client, `/job/${ids[1]}`, "completed");
  };
}

async function assertLargeJobsCounted(client: Client, queue: string): Promise<void> {
  let counts: unknown;
  await eventually(async () => {
    const states = Object.entries((await client.counts()).queues[queue] ?? {});
    counts = Object.fromEntries(states.filter(([, count]) => count !== 0));
    return isDeepStrictEqual(counts, { scheduled: 1, completed: 1, cancelled: 1 }) || undefined;
  }, { what: () => `the counts of ${queue}: ${JSON.stringify(counts)}` });
}

async function beginLastingWork(client: Client): Promise<void> {
  const job = { name: "ledger", queue: "lasting" };
  const misfire = { policy: "catch-up", window: "1h" };
  await ask(client, "PUT /schedule/tick", { every: "1s", overlap: "allow", misfire, job });
  const slow = { key: "slow", job: { ...job, timeout: "1h", payload: { until: "end" } } };
  const jobs = [slow, { key: "last", job, dependsOn: ["slow"] }];
  await ask(client, "POST /flow", { id: "lasting", jobs });
}

async function endLastingWork(rig: ClusterRig, receiver: Receiver): Promise<void> {
  const [{ client }] = rig.nodes as [RigNode];
  await rig.workspace.open("end");
  await reach(client, "/flow/lasting", "completed");
  await ask(client, "POST /schedule/tick/pause");
  let times: number[] = [];
  await eventually(async () => {
    const ticks = await client.list("scheduleId=tick&state=completed");
    times = ticks.map(({ id }) => Date.parse(id.slice("tick@".length))).sort();
    return times.length > 1 && times.every((ms, at) => ms === times[0]! + at * 1_000) || undefined;
  }, { what: () => `one job for each second: ${times}` });
  await eventually(() => receiver.requests.find(({ path }) => path === "/ops"), {
    what: "an alert",
  });
}

/**
 * DeletionTrial: draws jobs with all options on a virtual node, deletes them in one way, and finds what is left of them.
 * The node's writes can be repeated on a real store.
 * @module
 */
import assert from "node:assert/strict";
import { jobOfDeadline } from "../../actors/deadline/ids.ts";
import { STORED_KINDS } from "../../actors/features.ts";
import type { ItemOption } from "../../actors/job/collect/option_table.ts";
import { decodeUniqueKey } from "../../actors/unique/behaviour.ts";
import type { HandlerContext, JobDefinition } from "../../mod.ts";
import { everyActor } from "../../node/doctor/every_actor.ts";
import { makeWorld } from "../../node/test_node/test_node.ts";
import { TimeKeeper } from "../../node/test_node/time_keeper.ts";
import type { InstanceId, ShardId } from "../../runtime/ids.ts";
import { SWEEP_ACTORS_MAX } from "../../runtime/limits.ts";
import type { Snapshot } from "../../runtime/snapshot.ts";
import { MemoryStore } from "../../runtime/store/memory.ts";
import type { Store, Write } from "../../runtime/store/port.ts";
import { ALIVE_MS, ME } from "../../runtime/store/testing/fixtures.ts";
import type { Job } from "../../sdk/typescript/client/api_types.ts";
import { Random } from "../../sim/world/random.ts";
import type { Json } from "./protocol_node.ts";
import { fatal } from "./workflow_node.ts";

export const START_MS = Date.parse("2027-01-01T00:00:00Z");
export const SHARD = 0 as ShardId;
const IN_ORDER = { queue: "ordered", concurrencyKey: "acme" };
export const FAR = { expires: "90d", sla: { cancelAfter: "90d" } } as const;

/** The compiler asks for each option here. `#` becomes a text of the job's own. The long times outlast a trial. */
const OPTIONS = {
  "name": [],
  "payload": [{ payload: "x".repeat(70_000) }],
  "queue": [{ queue: "other" }],
  "concurrencyKey": [{ concurrencyKey: "#" }, IN_ORDER],
  "keyInherited": [{ ...IN_ORDER, keyInherited: true, delay: "80d" }],
  "collect.wait": [{ collect: { wait: "1s" } }],
  "collect.size": [{ collect: { wait: "1d", size: 2, key: "#" } }],
  "collect.key": [{ collect: { wait: "1d", key: "#" } }],
  "priority": [{ priority: 7 }],
  "retry": [{ retry: { attempts: 2, base: "1s" } }, { retry: { exhausted: "hold" } }],
  "timeout": [{ timeout: "1d" }],
  "idleTimeout": [{ idleTimeout: "1h" }],
  "sla": [
    { sla: { startWithin: "5s", finishWithin: "85d", succeedWithin: "90d" } },
    { sla: { cancelAfter: "90d" } },
  ],
  "delivery": [{ delivery: "at-most-once" }],
  "retention": [{ retention: { completed: 0, failed: 0 } }],
  "maxPostponements": [{ maxPostponements: 1 }],
  "tags": [{ tags: ["a", "#"] }],
  "expires": [{ expires: "90d" }],
  "metadata": [{ metadata: { shop: "north" } }],
  "traceContext": [{ traceContext: { traceparent: `00-${"1".repeat(32)}-${"2".repeat(16)}-01` } }],
  "id": [{ id: "#" }, { id: "#", unique: { key: "#" }, delay: "80d" }],
  "unique": [
    { unique: { key: "#" }, delay: "80d" },
    { unique: { key: "#", shared: true, onConflict: "queue-one" } },
    { unique: { key: "#", onConflict: "replace" }, delay: "80d", ...FAR },
    { unique: { key: "#", onConflict: "keep", window: "2d" } },
    { unique: { key: "#", onConflict: "keep", window: "2d", extend: true } },
    { unique: { key: "#", onConflict: "keep", ifDelayed: "replace" }, delay: "80d", ...FAR },
  ],
  "signal": [{ unique: { key: "#" }, signal: { name: "event", body: 1 } }],
  "debounce": [{ debounce: { key: "#", wait: "1d" } }],
  "throttle": [{ throttle: { key: "#", every: "10s" } }],
  "delay": [{ delay: "80d" }, { delay: "20m", ...FAR }],
  "runAt": [{ runAt: "2027-03-20T00:00:00Z" }],
  "keepPlace": [{ delay: "80d", keepPlace: true }],
  "schedule": [{ id: "#", schedule: { every: "200d", startAt: "2027-01-01T00:00:30Z" }, ...FAR }],
} satisfies Record<ItemOption, readonly Json[]>;

const SHORT = { completed: "1h", failed: "2h" };

/** What jobs do, by their names. */
const RUNS: Record<string, (ctx: HandlerContext) => unknown> = {
  completes: () => {},
  fails: () => Promise.reject(fatal("declined")),
  async writes(ctx) {
    ctx.log("a line");
    await ctx.checkpoint(1);
    await ctx.step("emit", () => ctx.emit("a chunk"));
  },
  async waits(ctx) {
    await ctx.waitFor("event", { timeout: "85d" });
    await ctx.sleep("85d");
  },
  async calls(ctx) {
    await ctx.call("writes", null, FAR);
    await ctx.callEach("completes", [1, 2], FAR);
    await ctx.submit("completes", null, FAR);
  },
  leaves: (ctx) => ctx.callEach("waits", [1, 2], FAR),
  async undoes(ctx) {
    await ctx.step("book", () => 1, { undo: "completes" });
    throw fatal("declined");
  },
};

const HANDLERS = Object.entries(RUNS).map(([name, run]): JobDefinition => ({
  name,
  run,
  ...(name === "fails" && { onFailure: "completes" }),
}));

/** A node on virtual time, whose writes and sweeps are recorded. `prepare` fills its store before it starts. */
export async function deletionNode(prepare?: (store: Store) => Promise<unknown>) {
  const store = new MemoryStore({ wallMs: () => 0 }, { shards: 1 });
  await prepare?.(store);
  const changes: ((on: Store) => Promise<unknown>)[] = [];
  const written: Write[] = [];
  const [apply, sweep] = [store.apply.bind(store), store.sweep.bind(store)];
  store.apply = (batch) => {
    written.push(...batch);
    changes.push((on) => on.apply(batch));
    return apply(batch);
  };
  store.sweep = async (query) => {
    const count = await sweep(query);
    if (count > 0) changes.push((on) => on.sweep(query));
    return count;
  };
  const config = { queues: { ordered: { perKey: { ordered: true } } }, retention: SHORT };
  const boot = "first" as InstanceId;
  const world = makeWorld({
    handlers: HANDLERS,
    config,
    startMs: START_MS,
    store,
    boot,
    holdsJobs: true,
  });
  // The node's own sweeps don't notice skipped time.
  const skipped = () => {
    void store.sweep({ nowMs: world.clock.wallMs(), limit: SWEEP_ACTORS_MAX });
    world.skipped();
  };
  const time = new TimeKeeper({ ...world, skipped }, { patienceMs: 20_000 });
  const send = async (line: string, body?: unknown) => {
    const [method = "", path] = line.split(" ");
    const headers = { "content-type": "application/json" };
    const init = { method, ...(body !== undefined && { headers, body: JSON.stringify(body) }) };
    const response = await time.fetch(new Request(`http://localhost${path}`, init));
    return { status: response.status, body: await response.json().catch(() => null) };
  };
  const ask = async <Body>(line: string, body?: unknown): Promise<Body> => {
    const answer = await send(line, body);
    assert.ok(answer.status < 300, `${line}: ${JSON.stringify(answer.body)}`);
    return answer.body;
  };
  await time.pass("1s");
  return { store, changes, written, send, ask, pass: (span: string) => time.pass(span) };
}

type Node = Awaited<ReturnType<typeof deletionNode>>;

async function recordsIn(store: Store, kinds = Object.keys(STORED_KINDS)): Promise<Snapshot[]> {
  return (await Promise.all(kinds.map((kind) => Array.fromAsync(everyActor(store, kind))))).flat();
}

/** These belong to no job. */
const SETTINGS = ["history", "queue", "declaration", "installation"];

/** The records that an empty store doesn't have. */
export async function leftoversOf({ store }: Pick<Node, "store">): Promise<string[]> {
  const all = await recordsIn(store);
  return all.filter(({ kind }) => !SETTINGS.includes(kind)).map(({ kind, id }) => `${kind} ${id}`);
}

/** The deadlines and keys whose jobs are gone. */
async function orphansOf({ store }: Node): Promise<Set<string>> {
  const jobs = new Set<unknown>((await recordsIn(store, ["job"])).map(({ id }) => id));
  const jobOf = (one: Snapshot) =>
    one.kind === "unique" ? decodeUniqueKey(one).holder?.jobId : jobOfDeadline(one.id);
  const all = await recordsIn(store, ["deadline", "unique"]);
  return new Set(
    all.filter((one) => !jobs.has(jobOf(one))).map((one) => `${one.kind} ${jobOf(one)}`),
  );
}

async function forEachJob({ ask }: Node, act: (path: string) => Promise<unknown>): Promise<void> {
  const { jobs } = await ask<{ jobs: Job[] }>("GET /jobs?limit=500");
  for (const { id } of jobs) await act(`/job/${encodeURIComponent(id)}`);
}

const cancelAll = (node: Node) => forEachJob(node, (path) => node.send(`DELETE ${path}`));

/** Each is repeated until no job is left, because an end can create further jobs. A job may refuse at first. */
export const WAYS = {
  "their retention": cancelAll,
  "their retention after a revocation": async (node) => {
    await forEachJob(node, (path) => node.send(`POST ${path}/revoke`));
    await cancelAll(node);
  },
  "their retention after an early run": async (node) => {
    await forEachJob(node, (path) => node.send(`POST ${path}/run`));
    await node.pass("1s");
    await cancelAll(node);
  },
  "a shorter retention": async (node) => {
    await cancelAll(node);
    const retention = { completed: 0, failed: 0 };
    await forEachJob(node, (path) => node.send(`POST ${path}/amend`, { retention }));
  },
  "a purge": async (node) => {
    await cancelAll(node);
    await forEachJob(node, (path) => node.send(`POST ${path}/purge`));
  },
  "a bulk purge with descendants": async (node) => {
    for (const name in RUNS) {
      await node.ask("POST /jobs/purge", { name, queued: true });
      await node.ask("POST /jobs/purge", { name, descendants: true });
    }
  },
} satisfies Record<string, (node: Node) => Promise<void>>;

/** Submits each variant twice: alone, and with another one where the two go together. */
async function submitDrawnJobs({ ask, send }: Node, seed: number): Promise<void> {
  const variants: Json[] = Object.values<readonly Json[]>(OPTIONS).flat();
  const random = new Random(seed);
  for (const at of variants.keys()) {
    const [name, other] = [random.pick(Object.keys(RUNS)), random.pick(variants)];
    const jobOf = (options: Json, own: string) =>
      JSON.parse(JSON.stringify({ name, ...options }).replaceAll("#", `${own}-${at}`));
    const alone = jobOf(variants[at]!, "alone");
    await ask("POST /job", alone);
    if (alone.unique ?? alone.debounce ?? alone.throttle ?? alone.collect) {
      await send("POST /job", alone);
    }
    await send("POST /job", jobOf({ ...other, ...variants[at] }, "pair"));
  }
  for (const name in RUNS) await ask("POST /job", { name, ...FAR });
  // So many signals lie in pages.
  const { id } = await ask<Job>("POST /job", { name: "waits", ...FAR });
  for (let body = 0; body < 20; body++) await ask(`POST /job/${id}/signal/unread`, body);
}

/** The jobs of an ordinary flow stay for three days. */
async function submitFlows({ ask }: Node): Promise<void> {
  for (const upfront of [false, true]) {
    const jobs = ["writes", "fails", "waits", "completes"].map((name) => ({
      key: name,
      job: { name, ...FAR },
      ...(upfront && { jobId: `upfront-${name}` }),
      ...(name === "completes" && { dependsOn: ["writes", "waits"] }),
    }));
    const callback = !upfront && { callback: { name: "completes", ...FAR } };
    await ask("POST /flow", { jobs, upfront, ...callback });
  }
}

/** Fails unless each record has gone half an hour after the last job. `before`: how long the jobs live first. */
export async function deletionTrial(
  way: keyof typeof WAYS,
  { seed, before, withFlows = false }: { seed: number; before: string; withFlows?: boolean },
): Promise<Node> {
  const node = await deletionNode();
  await (withFlows ? submitFlows(node) : submitDrawnJobs(node, seed));
  await node.pass(before);
  const { schedules } = await node.ask<{ schedules: { id: string }[] }>("GET /schedules");
  for (const { id } of schedules) await node.ask(`DELETE /schedule/${id}`);
  for (let round = 0; (await recordsIn(node.store, ["job", "flow"])).length > 0; round++) {
    assert.ok(round < 40, `these can't be deleted: ${await leftoversOf(node)}`);
    await WAYS[way](node);
    await forEachJob(node, (path) => node.send(`DELETE ${path}/signal/event`));
    const orphans = await orphansOf(node);
    await node.pass(round < 3 ? "5s" : round < 8 ? "1h" : "1d");
    // The jobs that stay longest must not hide what the others have left.
    const staying = [...orphans.intersection(await orphansOf(node))];
    if (round >= 3) assert.deepEqual(staying, [], `with the seed ${seed}`);
  }
  await node.pass("30m");
  // A deleted schedule and the receipt of a signal have times of their own.
  const left = (await leftoversOf(node)).filter((one) => !/^(schedule|item) /.test(one));
  assert.deepEqual(left, [], `with the seed ${seed}`);
  await node.pass("3d");
  assert.deepEqual(await leftoversOf(node), [], `with the seed ${seed}`);
  return node;
}

/** Repeats the node's changes on `store`, which has one shard. Then it deletes the records that belong to no job. */
export async function repeatOn(store: Store, node: Node): Promise<void> {
  await store.renew(ME, { ttlMs: ALIVE_MS, opening: true });
  await store.acquire(ME, [SHARD]);
  for (const change of node.changes) await change(store);
  const rest = await recordsIn(store);
  const idsOf = (all: Snapshot[]) => all.map(({ id, version }) => `${id} ${version}`);
  assert.deepEqual(idsOf(rest), idsOf(await recordsIn(node.store)));
  await store.apply(rest.map(({ id, version, head, index }): Write => ({
    kind: "transition",
    ...{ id, head, shard: SHARD, epoch: 1, expectedVersion: version },
    index: { ...index, expireAtMs: 0 },
  })));
  while (await store.sweep({ nowMs: 1, limit: SWEEP_ACTORS_MAX }) > 0);
}

import assert from "node:assert/strict";
import { SESSION_TTL_MS } from "../../runtime/limits.ts";
import { hasRedis } from "../../tools/redis.ts";
import { readLedger } from "../support/reconciliation.ts";
import { Client } from "../support/client.ts";
import { ClusterRig, type RigNode } from "../support/cluster_rig.ts";
import { eventually, pause } from "../support/eventually.ts";
import { assertAtMostOnce, assertDelivered, deliveryText, ledgerJob } from "../support/delivery.ts";
import { LONG, NODE_NAMES, PACE } from "../support/test_length.ts";
import { PersistentLoad } from "../support/persistent_load.ts";
import { TcpProxy } from "../support/tcp_proxy.ts";
import { hasTestNetwork } from "../support/test_network.ts";
import { lagText, StartLagProbe } from "../support/start_lag_probe.ts";

const CUT_MS = LONG ? 60_000 : 8_000;
/** Owners check for missing shards less often than this. */
const OWNER_LOOK_MS = 250;
/**
 * Shards move away from nodes that the machine suspended beyond their sessions, and back; two halves in conflict would
 * change owners every second.
 */
const OWNER_CHANGES_MAX = LONG ? 1 : 4;
/** Long enough for a session to lapse and for the others to notice. */
const STORE_CUT_MS = LONG ? 20_000 : 8_000;
const SLOW_JOB_MS = 1_500;
const ignore = !await hasRedis();

Deno.test(
  `two halves that both reach Redis, cut apart for ${CUT_MS / 1_000} s: no conflict about shards`,
  { ignore: ignore || !await hasTestNetwork() },
  async () => {
    const names = [...NODE_NAMES, "d"];
    await using rig = await ClusterRig.start(names, { inline: ["ledger"], apart: true });
    await rig.untilBalanced();
    const [one] = rig.nodes as [RigNode];
    const owners = new OwnerWatch(rig, one);
    const load = new PersistentLoad({ client: rig.anyone, job: ledgerJob, ...PACE });
    const submitting = load.run();
    const once = new StartLagProbe({ delivery: "at-most-once", ms: SLOW_JOB_MS });
    const span = { fromMs: Date.now() - SLOW_JOB_MS, forMs: CUT_MS, everyMs: CUT_MS / 100 };
    await once.submit(one.client, { prefix: "once", ...span });
    await rig.network?.cut([0, 1], [2, 3]);
    await pause(CUT_MS);
    for (const node of rig.nodes) {
      let living: readonly string[] = [];
      await eventually(async () => {
        const { nodes } = await rig.view(node);
        living = nodes.filter(({ state }) => state === "alive").map(({ id }) => id);
        return living.length === 2 || undefined;
      }, { what: () => `half of the nodes seen by ${node.name}; it sees ${living}` });
    }
    await rig.network?.heal([0, 1], [2, 3]);
    const healedMs = await rig.untilAgreed();
    load.stop();
    await submitting;
    const kept = await assertDelivered(rig, load);
    const changes = await owners.changes();
    console.log(
      `${deliveryText(kept)}; ${lagText(kept.lagsMs)}; agreed ${Math.round(healedMs)} ms after; ` +
        `${changes.filter((times) => times > 0).length} shards changed their owner; ` +
        `at most once: ${JSON.stringify(await assertAtMostOnce(rig, once))}`,
    );
    assert.ok(
      Math.max(...changes) <= OWNER_CHANGES_MAX,
      `owners changed up to ${Math.max(...changes)} times`,
    );
  },
);

Deno.test(
  `a node cut off from Redis for ${
    STORE_CUT_MS / 1_000
  } s starts nothing, and does no harm when it is back`,
  { ignore },
  async () => {
    let way: TcpProxy | undefined;
    await using rig = await ClusterRig.start(NODE_NAMES, {
      handlers: ["ledger"],
      storePortOf: (name, port) => name === "c" ? (way = new TcpProxy(() => port)).port : port,
    });
    await using proxy = way ?? assert.fail();
    await rig.untilBalanced();
    const [one, two, cut] = rig.nodes as [RigNode, RigNode, RigNode];
    let requests = 0;
    const client = new Client(() => (requests++ % 2 === 0 ? one : two).process.url);
    const load = new PersistentLoad({ client, job: ledgerJob, ...PACE });
    const submitting = load.run();
    const slow = new StartLagProbe({ ms: SLOW_JOB_MS });
    const once = new StartLagProbe({ delivery: "at-most-once", ms: SLOW_JOB_MS });
    const span = {
      fromMs: Date.now() - SLOW_JOB_MS,
      forMs: STORE_CUT_MS,
      everyMs: LONG ? 100 : 500,
    };
    await slow.submitTo(rig, cut, { prefix: "slow", ...span });
    await once.submitTo(rig, cut, { prefix: "once", ...span });
    await running(rig, { on: cut, jobs: [slow, once] });
    proxy.cut();
    const cutMs = Date.now();
    await eventually(async () => {
      const { shards } = await rig.view(one);
      return shards.every(({ owner }) => owner !== null && owner !== cut.name) || undefined;
    }, { what: () => `the shards of ${cut.name} taken over` });
    const takenMs = Date.now() - cutMs;
    const { status } = await cut.client.post({ name: "noop", queue: "refused" });
    assert.ok(status === 503 || status === 504, `it answers ${status}`);
    await eventually(() => Date.now() > cutMs + STORE_CUT_MS || undefined, { what: "the time" });
    const healedMs = Date.now();
    proxy.heal();
    await rig.untilBalanced();
    load.stop();
    await submitting;
    const kept = await assertDelivered(rig, load);
    const { outcomes } = await assertDelivered(rig, slow);
    console.log(
      `${deliveryText(kept)}; of slow ones attempts ${
        JSON.stringify(outcomes)
      }; taken over ${takenMs} ms after the cut; ` +
        `at most once: ${JSON.stringify(await assertAtMostOnce(rig, once))}`,
    );
    // Jobs due before the session's end had been passed to a worker, which a busy machine may delay.
    const due = new Map([...slow.accepted, ...once.accepted]);
    const late = kept.ledger.filter(({ what, node, jobId, atMs }) =>
      what === "start" && node === cut.name && atMs < healedMs &&
      (due.get(jobId) ?? 0) > cutMs + SESSION_TTL_MS
    );
    assert.deepEqual(late, []);
  },
);

/** Waits until some of each group run on that node. */
async function running(
  rig: ClusterRig,
  { on, jobs }: { readonly on: RigNode; readonly jobs: readonly StartLagProbe[] },
): Promise<void> {
  await eventually(async () => {
    const there = readLedger(await rig.workspace.ledger()).filter(({ node }) => node === on.name);
    const all = jobs.every(({ accepted }) => there.some(({ jobId }) => accepted.has(jobId)));
    return all || undefined;
  }, { what: () => `slow jobs running on ${on.name}` });
}

/** Watches the owner of each shard, and counts the changes. */
class OwnerWatch {
  readonly #owners = new Map<number, { last: string | null; changes: number }>();
  readonly #looking: Promise<void>;
  #over = false;

  constructor(rig: ClusterRig, node: RigNode) {
    this.#looking = this.#look(rig, node);
    this.#looking.catch(() => {}); // Reported to the caller of `changes`; a failed test doesn't call it.
  }

  async changes(): Promise<number[]> {
    this.#over = true;
    await this.#looking;
    return [...this.#owners.values()].map(({ changes }) => changes);
  }

  async #look(rig: ClusterRig, node: RigNode): Promise<void> {
    for (let last = false; !last;) {
      last = this.#over;
      for (const { shard, owner } of (await rig.view(node)).shards) {
        const known = this.#owners.get(shard) ?? { last: owner, changes: 0 };
        this.#owners.set(shard, known);
        if (owner === null || owner === known.last) continue;
        known.last = owner;
        known.changes++;
      }
      await pause(OWNER_LOOK_MS);
    }
  }
}

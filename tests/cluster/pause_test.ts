import assert from "node:assert/strict";
import { hasRedis } from "../../tools/redis.ts";
import { type LedgerLine, readLedger } from "../support/reconciliation.ts";
import { ClusterRig, type RigNode } from "../support/cluster_rig.ts";
import { eventually, pause } from "../support/eventually.ts";
import { assertAtMostOnce, assertDelivered, deliveryText, ledgerJob } from "../support/delivery.ts";
import { LONG, NODE_NAMES, PACE } from "../support/test_length.ts";
import { PersistentLoad } from "../support/persistent_load.ts";
import { StartLagProbe } from "../support/start_lag_probe.ts";

const PAUSES = LONG ? 5 : 1;
/** Longer than a session, plus the time to notice its end and to take over. */
const PAUSE_MS = LONG ? 10_000 : 6_000;
/** Jobs running on the node when it is stopped; they end meanwhile. */
const LATE_JOBS = 30;
/** Run time of at-most-once jobs. */
const ONCE_JOB_MS = 3_000;

Deno.test(
  `a node stopped for ${
    PAUSE_MS / 1_000
  } s, ${PAUSES} times: what it reports late is refused, and it rejoins`,
  { ignore: !await hasRedis() },
  async () => {
    await using rig = await ClusterRig.start(NODE_NAMES, { handlers: ["ledger"] });
    await rig.untilBalanced();
    const [witness, stopped] = rig.nodes as [RigNode, RigNode, RigNode];
    // Requests to a stopped node would not be answered.
    const load = new PersistentLoad({ client: witness.client, job: ledgerJob, ...PACE });
    const once = new StartLagProbe({ delivery: "at-most-once", ms: ONCE_JOB_MS });
    const submitting = load.run();
    const late = { accepted: new Map<string, number>(), queue: "late" };
    const rejoinedMs: number[] = [];
    for (let round = 0; round < PAUSES; round++) {
      const prefix = `late-${round}`;
      const ids = await lateJobs(rig, { owner: stopped, prefix });
      for (const id of ids) late.accepted.set(id, 0);
      const already = { fromMs: Date.now() - 1_000, forMs: PAUSE_MS, everyMs: LONG ? 100 : 750 };
      await once.submitTo(rig, stopped, { prefix: `once-${round}`, ...already });
      await begun(rig, { ids, on: stopped });
      stopped.process.signal("SIGSTOP");
      await rig.workspace.open(prefix);
      await pause(PAUSE_MS);
      await eventually(async () => {
        const { nodes, shards } = await rig.view(witness);
        const dead = nodes.find(({ id }) => id === stopped.name)?.state === "dead";
        return dead && shards.every(({ owner }) => owner !== stopped.name) || undefined;
      }, { what: `${stopped.name} dead, and its shards with other owners` });
      // Otherwise their second attempts might run on it, too.
      for (const id of ids) await witness.client.reach(id, "completed");
      stopped.process.signal("SIGCONT");
      const wokenMs = performance.now();
      await rig.untilBalanced();
      rejoinedMs.push(Math.round(performance.now() - wokenMs));
    }
    load.stop();
    await submitting;
    const kept = await assertDelivered(rig, load);
    const { ledger, troubled } = await assertDelivered(rig, late);
    const twice = endedThere(ledger, { on: stopped.name, ids: troubled.map(({ id }) => id) });
    console.log(
      `${
        deliveryText(kept)
      }; ${twice} late reports refused; its share again after ${rejoinedMs} ms; ` +
        `at most once: ${JSON.stringify(await assertAtMostOnce(rig, once))}`,
    );
    assert.ok(twice > 0, "no report came late");
    for (const { id, attempts } of troubled) {
      const accepted = attempts.filter(({ outcome }) => outcome === "ok").map(({ node }) => node);
      assert.notDeepEqual(accepted, [stopped.name], `${id}: ${JSON.stringify(attempts)}`);
    }
  },
);

/** Submits jobs that run until the gate `prefix` is opened; their ids. */
async function lateJobs(
  rig: ClusterRig,
  { owner, prefix }: { readonly owner: RigNode; readonly prefix: string },
): Promise<readonly string[]> {
  const ids = await rig.idsOf(owner, { prefix, count: LATE_JOBS });
  const job = { name: "ledger", payload: { until: prefix }, queue: "late" };
  const { body } = await (rig.nodes[0] as RigNode).client.bulk(ids.map((id) => ({ id, ...job })));
  assert.equal(body.accepted, LATE_JOBS);
  return ids;
}

/** Waits until some of these jobs run there, with their starts committed. */
async function begun(
  rig: ClusterRig,
  { ids, on }: { readonly ids: readonly string[]; readonly on: RigNode },
): Promise<void> {
  const wanted = new Set(ids);
  const started = await eventually(async () => {
    const ledger = readLedger(await rig.workspace.ledger());
    const there = ledger.filter(({ jobId, node }) => node === on.name && wanted.has(jobId));
    return there.length >= 3 ? there : undefined;
  }, { what: `late jobs begun on ${on.name}` });
  for (const { jobId } of started) await on.client.reach(jobId, "running");
}

/** How many of these jobs, which another node completed, also ended on that one. */
function endedThere(
  ledger: readonly LedgerLine[],
  { on, ids }: { readonly on: string; readonly ids: readonly string[] },
): number {
  const wanted = new Set(ids);
  return ledger.filter(({ what, node, jobId }) =>
    what === "end" && node === on && wanted.has(jobId)
  ).length;
}

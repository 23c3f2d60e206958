/**
 * Delivery: checks that accepted jobs were delivered as promised: none lost, none completed twice, none early.
 * @module
 */
import assert from "node:assert/strict";
import { type LedgerLine, readLedger, reconcileJobs } from "./reconciliation.ts";
import type { ReconciliationReport } from "./reconciliation.ts";
import type { ClusterRig, RigNode } from "./cluster_rig.ts";
import { eventually } from "./eventually.ts";
import type { LoadJob } from "./persistent_load.ts";
import { firstStarts } from "./start_lag_probe.ts";

/** The accepted jobs. */
export interface AcceptedJobs {
  /** Ids, with the moment before which they must not start (ms). */
  readonly accepted: ReadonlyMap<string, number>;
  /** The only queue of all of them; absent: the default one. */
  readonly queue?: string;
}

/** The results. */
export interface DeliveryReport extends ReconciliationReport {
  readonly ledger: readonly LedgerLine[];
  /** The lag of scheduled jobs' first starts, ms. */
  readonly lagsMs: readonly number[];
}

/** A job of the usual load: short, every fifth for later. */
export function ledgerJob(index: number): LoadJob {
  const runAt = new Date(Date.now() + index * 617 % 5_000).toISOString();
  return { name: "ledger", payload: { ms: index % 5 }, ...(index % 5 === 0 ? { runAt } : {}) };
}

/** Waits for the end of all accepted jobs and asserts that every promise was kept, on every node. */
export async function assertDelivered(
  rig: Pick<ClusterRig, "nodes" | "workspace">,
  { accepted, queue = "default" }: AcceptedJobs,
  witness: RigNode = rig.nodes[0] as RigNode,
): Promise<DeliveryReport> {
  const { client } = witness;
  let states: Readonly<Record<string, number>> = {};
  await eventually(async () => {
    states = (await client.counts()).queues[queue] ?? {};
    return (states["completed"] ?? 0) >= accepted.size || undefined;
  }, {
    what: () => `the end of ${accepted.size} jobs: ${JSON.stringify(states)}`,
    everyMs: 200,
  });
  const ledger = readLedger(await rig.workspace.ledger());
  const report = await reconcileJobs({ client, accepted, ledger, queue });
  const { missing, unfinished, notOnce, early, unwitnessed, strangers } = report;
  const found = { missing, unfinished, notOnce, early, unwitnessed, strangers };
  const nothing = { missing: [], unfinished: [], notOnce: [], early: [], unwitnessed: [] };
  assert.deepEqual(found, { ...nothing, strangers: [] });
  const first = firstStarts(ledger);
  const lagsMs = [...accepted].filter(([, dueMs]) => dueMs > 0).map(([id, dueMs]) =>
    (first.get(id) ?? Infinity) - dueMs
  );
  return { ...report, ledger, lagsMs };
}

/** The ends of at-most-once jobs. */
export interface AtMostOnceReport {
  readonly completed: number;
  /** Jobs that failed because their attempt was lost. */
  readonly failed: number;
}

/** Waits for the end of at-most-once jobs, and asserts that none began twice. */
export async function assertAtMostOnce(
  rig: Pick<ClusterRig, "nodes" | "workspace">,
  { accepted, queue }: Required<AcceptedJobs>,
  { client }: RigNode = rig.nodes[0] as RigNode,
): Promise<AtMostOnceReport> {
  const { completed, failed } = await eventually(async () => {
    const { completed = 0, failed = 0 } = (await client.counts()).queues[queue] ?? {};
    return completed + failed >= accepted.size ? { completed, failed } : undefined;
  }, {
    what: () => `the end of ${accepted.size} jobs of ${queue}`,
    everyMs: 200,
  });
  const begun = new Map<string, number>();
  for (const { what, jobId } of readLedger(await rig.workspace.ledger())) {
    if (what === "start" && accepted.has(jobId)) begun.set(jobId, (begun.get(jobId) ?? 0) + 1);
  }
  assert.deepEqual([...begun].filter(([, times]) => times > 1), [], "begun twice");
  assert.ok(begun.size >= completed, `${completed} completed, ${begun.size} begun`);
  return { completed, failed };
}

/** The figures that all these tests print. */
export function deliveryText({ jobs, outcomes, repeatedStarts }: DeliveryReport): string {
  return `${jobs} accepted, 0 lost, 0 completed twice, 0 early; attempts ${
    JSON.stringify(outcomes)
  }, ${repeatedStarts} handler starts repeated`;
}

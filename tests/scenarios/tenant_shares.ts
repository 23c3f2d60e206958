/**
 * TenantShares: two equal tenants with backlogs get equal parts of the starts, although one came first.
 *
 * The first tenant holds every slot until both backlogs are stored. Fewer starts are judged than either tenant has jobs,
 * so both had jobs waiting at each of them, however fast the machine is.
 * @module
 */
import assert from "node:assert/strict";
import type { Client } from "../support/client.ts";
import { eventually } from "../support/eventually.ts";
import { readLedger } from "../support/reconciliation.ts";
import type { Workspace } from "../support/workspace.ts";

/** Jobs that end at once can hide an unfair choice. */
export const JOB_MS = 30;
const BACKLOG = 200;
const JUDGED = 120;
const TENANTS = ["first", "second"] as const;

/** The workers or nodes that run the jobs. */
export interface Runners {
  /** A queue that nothing else uses. */
  readonly queue: string;
  /** A job that takes {@link JOB_MS}. */
  readonly job: object;
  /** A job that runs until `release`. */
  readonly holder: object;
  /** Ids for such jobs, one for each slot. */
  readonly holderIds: readonly string[];
  release(): Promise<unknown>;
  /** The ids of the jobs whose handlers have started, in that order. */
  starts(): Promise<readonly string[]> | readonly string[];
}

/** Prints the shares, and rejects unless each is 40 to 60 %. */
export async function assertEqualShares(client: Client, runners: Runners): Promise<void> {
  const { queue, holderIds } = runners;
  const backlogs = TENANTS.map((tenant) =>
    Array.from({ length: BACKLOG }, (_, at) => `${queue}-${tenant}-${at}`)
  );
  const submit = (ids: readonly string[], job: object) =>
    client.submitAll(ids.map((id) => ({ ...job, id, queue })));
  const firstStarts = (count: number, ids: readonly string[]) =>
    eventually(async () => {
      const starts = (await runners.starts()).filter((id) => ids.includes(id));
      return starts.length >= count ? starts.slice(0, count) : undefined;
    }, { what: `${count} starts in the queue ${queue}` });

  await submit(holderIds, { ...runners.holder, concurrencyKey: TENANTS[0] });
  await firstStarts(holderIds.length, holderIds);
  for (const [at, ids] of backlogs.entries()) {
    await submit(ids, { ...runners.job, concurrencyKey: TENANTS[at] });
  }
  await runners.release();
  const starts = await firstStarts(JUDGED, backlogs.flat());

  const shares = backlogs.map((ids) =>
    100 * starts.filter((id) => ids.includes(id)).length / JUDGED
  );
  const text = shares.map((share, at) => `${TENANTS[at]} tenant ${share.toFixed(0)} %`).join(", ");
  console.log(`Of ${JUDGED} starts: ${text}`);
  assert.ok(shares.every((share) => share >= 40 && share <= 60), text);
}

/** Nodes with the handler `ledger` in their folder. */
export function handlersFolder(workspace: Workspace, holderIds: readonly string[]): Runners {
  return {
    queue: "tenants",
    holderIds,
    job: { name: "ledger", payload: { ms: JOB_MS } },
    holder: { name: "ledger", payload: { until: "backlogs" } },
    release: () => workspace.open("backlogs"),
    starts: async () =>
      readLedger(await workspace.ledger()).filter(({ what }) => what === "start")
        .map(({ jobId }) => jobId),
  };
}

/**
 * TenantSample: whose jobs these are, judged by one page of the index. The store keeps no counts of tenants.
 * @module
 */
import { JOB_KIND, keyOfLane } from "../../../actors/job/codec.ts";
import type { FindQuery, Store } from "../../../runtime/store/port.ts";

export interface TenantSample {
  /** The jobs that were looked at, also those without a concurrency key. */
  readonly jobs: number;
  /** Those with the most jobs first. `jobId` is the first of its jobs in the query's order. */
  readonly tenants: readonly {
    readonly concurrencyKey: string;
    readonly count: number;
    readonly jobId: string;
  }[];
}

export async function sampleTenants(
  store: Pick<Store, "find">,
  query: Pick<FindQuery, "labels" | "order" | "limit">,
): Promise<TenantSample> {
  const { snapshots } = await store.find({ ...query, kind: JOB_KIND, indexOnly: true });
  const tenants = new Map<string, TenantSample["tenants"][number]>();
  for (const { id, index } of snapshots) {
    const concurrencyKey = keyOfLane(index.lane);
    if (concurrencyKey === null) continue;
    const { count = 0, jobId = id } = tenants.get(concurrencyKey) ?? {};
    tenants.set(concurrencyKey, { concurrencyKey, count: count + 1, jobId });
  }
  return {
    jobs: snapshots.length,
    tenants: [...tenants.values()].sort((one, other) => other.count - one.count),
  };
}

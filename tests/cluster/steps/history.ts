/**
 * History: one node tells what all of them ran.
 * @module
 */
import type { JobHistory } from "../../../sdk/typescript/client.ts";
import type { ClusterRig } from "../../support/cluster_rig.ts";
import { eventually } from "../../support/eventually.ts";

/** Waits until every node counts exactly `count` completed jobs in `queue`. */
export async function allCount(rig: ClusterRig, queue: string, count: number): Promise<void> {
  for (const { client } of rig.nodes) {
    let seen = 0;
    await eventually(async () => {
      const { body } = await client.request<JobHistory>(`/history?queue=${queue}`);
      seen = body.total?.completed;
      return seen === count || undefined;
    }, { what: () => `${count} jobs in the history, not ${seen}` });
  }
}

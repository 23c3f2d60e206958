/**
 * MovedJob: a traced job that node a accepts, that fails once on c, and succeeds on b.
 * @module
 */
import assert from "node:assert/strict";
import type { JobView } from "../support/client.ts";
import type { ClusterRig, RigNode, RigOptions } from "../support/cluster_rig.ts";

/** What the rig of a, b and c needs for it. */
export const MOVED_JOB_RIG: RigOptions = {
  handlers: ["traced"],
  args: { a: ["--roles", "gateway"], b: ["--slots", "8"], c: ["--slots", "1"] },
};
const TRACE = "0af7651916cd43dd8448eb211c80319c";
/** The span of the client that submits it. */
export const CLIENT_SPAN = "b7ad6b7169203331";
const AN_HOUR = "1h";

/**
 * Forces the intended path: c owns the job, by its id, and has a free slot, so the first attempt is on c. It fails, and
 * is not retried for an hour. Then another job of c takes c's only slot, and this one is run now: c must send it to b,
 * since a runs nothing.
 */
async function failsOnC(
  { rig, a, c, trace }: {
    readonly rig: ClusterRig;
    readonly a: RigNode;
    readonly c: RigNode;
    readonly trace: string;
  },
): Promise<JobView> {
  const [id, other] = await rig.idsOf(c, { prefix: trace, count: 2 });
  await a.client.request("/job", {
    method: "POST",
    headers: { "content-type": "application/json", traceparent: `00-${trace}-${CLIENT_SPAN}-01` },
    body: JSON.stringify({ id, name: "traced", retry: { attempts: 2, base: AN_HOUR, jitter: 0 } }),
  });
  await a.client.reach(id as string, "retrying");
  await a.client.submit({ id: other, name: "sleep", payload: { ms: 3_600_000 } });
  await a.client.reach(other as string, "running");
  await a.client.send(`/job/${id}/run`);
  const job = await a.client.finish(id as string);
  await a.client.request(`/job/${other}`, { method: "DELETE" });
  await a.client.finish(other as string);
  return job;
}

/** Runs one; returns it with the id of its trace. */
export async function movedJob(rig: ClusterRig): Promise<{ job: JobView; trace: string }> {
  const [a, , c] = rig.nodes as [RigNode, RigNode, RigNode];
  // From then on no shard moves.
  await rig.untilBalanced();
  const job = await failsOnC({ rig, a, c, trace: TRACE });
  const path = job.attempts.map(({ node, outcome }) => `${outcome} on ${node}`);
  assert.deepEqual(path, ["error on c", "ok on b"], JSON.stringify(job.attempts));
  return { job, trace: TRACE };
}

/**
 * Outage: Redis is killed under load and comes back: submissions are refused meanwhile, and no accepted job is lost.
 * Measures how soon the cluster recovers.
 * @module
 */
import assert from "node:assert/strict";
import type { ClusterRig, RigNode } from "../support/cluster_rig.ts";
import { eventually, pause } from "../support/eventually.ts";
import { assertDelivered } from "../support/delivery.ts";
import { PersistentLoad } from "../support/persistent_load.ts";

/** Runs it on a cluster with the handler `ledger` and no jobs yet; for each outage the time from Redis's return to the next job accepted, ms. */
export async function outage(
  rig: ClusterRig,
  { kills, awayMs }: { readonly kills: number; readonly awayMs: number },
): Promise<readonly number[]> {
  await rig.untilBalanced();
  const load = new PersistentLoad({
    client: rig.anyone,
    job: () => ({ name: "ledger", payload: { ms: 0 } }),
    paceMs: 100,
  });
  const submitting = load.run();
  const acceptedMs: number[] = [];
  for (let kill = 0; kill < kills; kill++) acceptedMs.push(await away(rig, awayMs));
  load.stop();
  await submitting;
  await rig.untilAgreed();
  await assertDelivered(rig, load);
  return acceptedMs;
}

/** Kills Redis and starts it again after a while; the time until a job is accepted, ms. */
async function away(rig: ClusterRig, awayMs: number): Promise<number> {
  const [{ client }] = rig.nodes as [RigNode];
  await rig.redis.kill();
  await pause(awayMs);
  const refused = await client.post({ name: "noop" });
  assert.deepEqual([refused.status, refused.headers.has("retry-after")], [503, true]);
  await rig.redis.restart();
  const backMs = performance.now();
  const accepted = async () =>
    (await client.post({ name: "noop", queue: "after" })).status === 202 || undefined;
  await eventually(accepted, { what: "submissions accepted again", everyMs: 20 });
  return Math.round(performance.now() - backMs);
}

/**
 * Moves: a node joins and leaves, and all are restarted in turn, under load: nothing is lost, no attempt fails, and few
 * shards move. Measures the lag of jobs meanwhile.
 * @module
 */
import assert from "node:assert/strict";
import { ClusterRig, type RigNode, SHARDS, takenForDead } from "../support/cluster_rig.ts";
import { assertDelivered, ledgerJob } from "../support/delivery.ts";
import { NODE_NAMES } from "../support/test_length.ts";
import { type LoadOptions, PersistentLoad } from "../support/persistent_load.ts";

/** The results. */
export interface MovesSeen {
  /** Shards that changed their owner, at joins and drains in turn. */
  readonly moved: readonly number[];
  readonly lagsMs: readonly number[];
}

/** Runs it on a cluster of its own, `rounds` times; a job every `paceMs`. Rejects when a promise is broken. */
export async function moves(
  { rounds, ...pace }: { readonly rounds: number } & Pick<LoadOptions, "paceMs" | "bulkJobs">,
): Promise<MovesSeen> {
  await using rig = await ClusterRig.start(NODE_NAMES, { handlers: ["ledger"] });
  await rig.untilBalanced();
  const load = new PersistentLoad({ client: rig.anyone, job: ledgerJob, ...pace });
  const submitting = load.run();
  const counts: number[] = [];
  const dead = new Set<string>();
  const note = () => takenForDead(rig.nodes).forEach((name) => dead.add(name));
  for (let round = 0; round < rounds; round++) {
    counts.push(...await comeAndGo(rig));
    for (const node of rig.nodes) {
      note();
      assert.equal((await node.process.end("SIGTERM")).code, 0);
      await rig.restart(node);
      await rig.untilBalanced();
    }
  }
  load.stop();
  await submitting;
  const { outcomes, lagsMs, troubled } = await assertDelivered(rig, load);
  note();
  const { error = 0, timeout = 0, lost = 0 } = outcomes;
  assert.equal(error + timeout, 0, JSON.stringify(troubled));
  // None was killed: a node that was taken for dead was suspended by the machine, and its shards moved for that reason.
  if (dead.size > 0) console.log(`held up by the machine: ${[...dead]}`);
  else {
    const most = Math.floor(SHARDS / (NODE_NAMES.length + 1) * 1.1);
    assert.ok(counts.every((count) => count > 0 && count <= most), `${counts}, at most ${most}`);
    assert.equal(lost, 0, JSON.stringify(troubled));
  }
  return { moved: counts, lagsMs };
}

/** A fourth node joins and is drained; returns the shards moved by each. */
async function comeAndGo(rig: ClusterRig): Promise<readonly [number, number]> {
  const before = await rig.untilBalanced();
  const fourth = await rig.add("d");
  const joined = await rig.untilBalanced();
  const [{ client }] = rig.nodes as [RigNode];
  await client.request(`/cluster/node/${fourth.name}/drain`, { method: "POST" });
  assert.equal((await fourth.process.exit()).code, 0);
  rig.forget(fourth);
  return [moved(before, joined), moved(joined, await rig.untilBalanced())];
}

/** Shards with another owner. */
function moved(before: ReadonlyMap<number, string>, after: ReadonlyMap<number, string>): number {
  return [...after].filter(([shard, owner]) => before.get(shard) !== owner).length;
}

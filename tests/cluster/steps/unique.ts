/** Unique keys and debounces hold on all nodes together. */
import assert from "node:assert/strict";
import type { JobView } from "../../support/client.ts";
import type { RigNode } from "../../support/cluster_rig.ts";
import { eventually } from "../../support/eventually.ts";
import type { ClusterSteps } from "../../support/suite.ts";

const KEYS = 12;
/** Enough for the submissions to outlast the death of a node. */
const ROUNDS = 12;

/** Needs the handler `ledger`. */
export const DEBOUNCE: ClusterSteps = {
  async "a job is debounced and replaced across nodes, and found by what it is then"({ nodes }) {
    const [one, other] = nodes as [RigNode, RigNode];
    let last: JobView | undefined;
    const ids = new Set<string>();
    for (let n = 0; n < 40; n++) {
      const queue = n % 3 === 0 ? "one" : "other";
      last = await nodes[n % nodes.length]!.client.submit({
        name: "ledger",
        payload: { n },
        queue,
        tags: ["debounced", `n-${n}`],
        debounce: { key: "page-1", wait: "1500ms" },
      });
      ids.add(last.id);
    }
    const ended = await one.client.reach(last!.id, "completed");
    assert.deepEqual([ended.payload, ended.queue], [{ n: 39 }, "one"]);
    assert.deepEqual((await other.client.list("tag=n-39")).map(({ id }) => id), [last!.id]);
    // After a pause of the machine there are several, and the last one need not end last.
    for (const id of ids) await one.client.reach(id, "completed");
    const completed = await other.client.list("tag=debounced&state=completed");
    assert.equal(completed.length, ids.size);
    const { queues } = await other.client.counts();
    const counted = ["one", "other"].flatMap((queue) => Object.values(queues[queue] ?? {}));
    assert.equal(counted.reduce((sum, count) => sum + count, 0), ids.size);
  },
};

/** Kills the last node; needs the handler `ledger`. */
export const UNIQUE: ClusterSteps = {
  async "a unique key has one job at a time, whichever nodes are asked and killed"(rig) {
    const [a, b, c] = rig.nodes as [RigNode, RigNode, RigNode];
    const job = (key: number) => ({
      name: "ledger",
      delay: "1h",
      tags: [`key-${key}`],
      unique: { key: `key-${key}` },
    });
    const accepted = new Map<number, Set<string>>();
    const answered = new Set<number>();
    /** Submits each key in turn; a node that does not answer is not used again in this round. */
    const crowd = async (node: RigNode, rounds = ROUNDS) => {
      for (let round = 0; round < rounds; round++) {
        for (let key = 0; key < KEYS; key++) {
          const { status, body } = await node.client.post(job(key)).catch(() => ({
            status: 0,
            body: { id: "" },
          }));
          if (status === 202) accepted.set(key, (accepted.get(key) ?? new Set()).add(body.id));
          if (status !== 202 && status !== 409) break;
          answered.add(key);
        }
      }
    };
    const crowds = Promise.all([crowd(a), crowd(b), crowd(c), crowd(a), crowd(b)]);
    await eventually(() => Promise.resolve(accepted.size >= KEYS / 3 || undefined), {
      what: "some accepted jobs",
      everyMs: 1,
    });
    await c.process.end("SIGKILL");
    await crowds;
    await rig.untilAgreed([a, b]);
    answered.clear();
    await eventually(async () => {
      await crowd(a, 1);
      return answered.size === KEYS || undefined;
    }, { what: "an answer for each key" });
    for (let key = 0; key < KEYS; key++) {
      const jobs = await b.client.list(`tag=key-${key}`);
      assert.equal(jobs.length, 1, `key ${key} has ${jobs.length} jobs`);
      for (const id of accepted.get(key) ?? []) assert.equal(id, jobs[0]?.id);
    }
  },
};

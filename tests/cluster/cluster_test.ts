import assert from "node:assert/strict";
import { FINAL_STATES, type JobView } from "../support/client.ts";
import type { RigNode } from "../support/cluster_rig.ts";
import { runBehindBacklog } from "./steps/fairness.ts";
import { allCount } from "./steps/history.ts";
import { DEBOUNCE, UNIQUE } from "./steps/unique.ts";
import { FAILURES } from "./steps/failures.ts";
import { pausesHold, pausesLast } from "./steps/pauses.ts";
import { WEBHOOKS } from "./steps/webhooks.ts";
import { eventually } from "../support/eventually.ts";
import { NODE_NAMES } from "../support/test_length.ts";
import { clusterSuite } from "../support/suite.ts";

const SLOTS = 5;

clusterSuite("three nodes form one cluster", {
  names: NODE_NAMES,
  inline: ["ledger"],
  config: { node: { slots: SLOTS }, webhooks: { allowPrivate: true } },
}, {
  "a job submitted on any is seen, run and cancelled on all": async (rig) => {
    const [a, b, c] = rig.nodes as [RigNode, RigNode, RigNode];
    const ran: JobView[] = [];
    for (let at = 0; at < 30; at++) {
      const from = rig.nodes[at % 3] as RigNode;
      const { id } = await from.client.submit({ name: "echo", payload: { at } });
      ran.push(await (rig.nodes[(at + 1) % 3] as RigNode).client.finish(id));
    }
    for (const job of ran) assert.equal(job.state, "completed", JSON.stringify(job));
    const workers = new Set(ran.map(({ attempts }) => attempts[0]?.node));
    assert.deepEqual([...workers].sort(), NODE_NAMES, "every node ran some");
    const later = await a.client.submit({ name: "noop", delay: "1h" });
    const cancelled = await b.client.request<JobView>(`/job/${later.id}`, { method: "DELETE" });
    assert.equal(cancelled.body.state, "cancelled");
    assert.equal((await c.client.job(later.id)).state, "cancelled");
    assert.equal((await a.client.queue("mail", { paused: true })).status, 200);
    // All nodes learn of it a moment later: from then on every job waits, whichever node owns it.
    await eventually(async () => {
      const jobs = await Promise.all(Array.from({ length: 9 }, async () => {
        const { id } = await c.client.submit({ name: "noop", queue: "mail" });
        const settled = ({ state, waiting }: JobView) =>
          waiting?.reason === "queue-paused" || FINAL_STATES.has(state);
        return await b.client.until(id, settled, { what: "is held, or over" });
      }));
      return jobs.every(({ state }) => state === "pending") || undefined;
    }, { what: "a queue that is paused on all nodes" });
  },

  "attempts that find no slot on their node run where there is one": async (rig) => {
    const witness = rig.nodes[0] as RigNode;
    const jobs = await Promise.all(
      Array.from(
        { length: NODE_NAMES.length * SLOTS },
        () => witness.client.submit({ name: "ledger", payload: { until: "seen" }, queue: "long" }),
      ),
    );
    let places = "";
    const evenly = NODE_NAMES.flatMap((name) => Array(SLOTS).fill(name)).join();
    await eventually(async () => {
      // An attempt refused by a full node is shown there until it is placed again.
      places = (await running(witness)).map(({ node }) => node).sort().join();
      return places === evenly || undefined;
    }, { what: () => `every slot of the cluster taken: ${places}` });
    const cancelled = jobs[0]?.id ?? "";
    await witness.client.cancel(cancelled);
    assert.equal((await witness.client.finish(cancelled)).state, "cancelled");
    await rig.workspace.open("seen");
    for (const { id } of jobs.slice(1)) {
      const job = await witness.client.finish(id);
      assert.deepEqual(
        [job.state, job.attempts.at(-1)?.outcome],
        ["completed", "ok"],
        JSON.stringify(job),
      );
    }
  },

  "ten jobs of a key need not wait for another key's backlog": (rig) =>
    runBehindBacklog(rig.nodes[0]!.client),
  ...DEBOUNCE,
  ...FAILURES,
  "each has the history of all": (rig) => allCount(rig, "long", NODE_NAMES.length * SLOTS - 1),
  "a handler, a tenant and a worker are paused on all": pausesHold,
  ...WEBHOOKS,
  "the node that was killed comes back": async (rig) => {
    await rig.restart(rig.nodes[2] as RigNode);
    await rig.untilAgreed();
  },
  "the pauses have outlasted it, and end on all": pausesLast,
  ...UNIQUE,
});

async function running(node: RigNode): Promise<{ id: string; node: string }[]> {
  const answer = await node.client.get<{ jobs: { id: string; node: string }[] }>(
    "/jobs?state=running&queue=long&limit=200",
  );
  return [...answer.body.jobs];
}

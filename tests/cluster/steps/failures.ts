/** Alerts that are set on one node apply on all, and every node shows the same inbox. */
import assert from "node:assert/strict";
import { createClient } from "../../../sdk/typescript/client.ts";
import type { RigNode } from "../../support/cluster_rig.ts";
import { eventually } from "../../support/eventually.ts";
import type { Workers } from "../../support/protocol_node.ts";
import { Receiver } from "../../support/receiver.ts";
import { twoWorkersAt, WORKERS } from "../../support/sick_worker.ts";
import type { ClusterSteps } from "../../support/suite.ts";

const QUEUE = "doomed";

/** Leaves no failed job behind, and a rule about its own queue. */
export const FAILURES: ClusterSteps = {
  async "a rule that is set on one node tells of failures on another"(rig) {
    await using slack = Receiver.start();
    const [a, b] = rig.nodes as [RigNode, RigNode];
    const one = createClient({ url: a.process.url });
    const other = createClient({ url: b.process.url });
    await one.alerts.channels.put("chat", { type: "slack", url: slack.url });
    await one.alerts.rules.put("doomed", {
      on: ["job.failed"],
      match: { queue: QUEUE },
      channels: ["chat"],
      group: 0,
    });
    // On a busy machine a node may take longer than usual to learn of the rule.
    const ids = await rig.idsOf(b, { prefix: QUEUE, count: 1_000 });
    let failed = 0;
    await eventually(async () => {
      const how = { id: ids[failed++]!, queue: QUEUE, retry: { attempts: 1 } };
      await assert.rejects((await other.submit("sleep", { ms: "never" }, how)).result());
      return slack.requests[0];
    }, { what: "an alert", everyMs: 300 });
    const { id, count } = (await other.failures.list({ queue: QUEUE })).failures[0]!;
    assert.equal(count, failed);
    assert.equal((await one.matching({ failure: id }).apply("dismiss")).done, failed);
    assert.deepEqual(await other.failures.list({ queue: QUEUE }), { failures: [], unlisted: 0 });
    await one.matching({ queue: QUEUE }).apply("purge");
  },

  async "every node counts all failed attempts of a worker"(rig) {
    const urls = rig.nodes.map(({ process }) => process.url);
    const { submit, run, stop } = twoWorkersAt(urls);
    for (const node of rig.nodes) {
      await submit(await rig.idsOf(node, { prefix: "image", count: 3 }), 2);
    }
    const count = 3 * urls.length;
    await run("sick", count);
    for (const url of urls) {
      await eventually(async () => {
        const { workers }: Workers = await (await fetch(`${url}/workers`)).json();
        return workers.find(({ id, recent }) => id === WORKERS.sick && recent.failed === count);
      }, { what: `${count} failed attempts at ${url}` });
    }
    const client = createClient({ url: urls[0]! });
    const { id, workers } = (await client.failures.list({ queue: "images", retrying: true }))
      .failures[0]!;
    assert.deepEqual(workers, [{ id: WORKERS.sick, count }]);
    assert.equal((await client.matching({ failure: id }).apply("cancel")).done, count);
    await client.matching({ queue: "images" }).apply("purge");
    await stop();
  },
};

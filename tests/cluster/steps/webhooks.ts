/** A webhook gets the events of all nodes' jobs. */
import assert from "node:assert/strict";
import type { ClusterRig, RigNode } from "../../support/cluster_rig.ts";
import { eventually } from "../../support/eventually.ts";
import { type Received, Receiver } from "../../support/receiver.ts";
import type { ClusterSteps } from "../../support/suite.ts";

/** More probes than can be sent before a test counts as hanging. */
const PROBES = 1_000;

/** The states of each job, without repeats of one event. */
function stories(requests: readonly Received[]): ReadonlyMap<string, string[]> {
  const seen = new Set<string>();
  const stories = new Map<string, string[]>();
  for (const { text } of requests) {
    for (const { id, subject, type } of JSON.parse(text) as Record<string, string>[]) {
      if (id === undefined || subject === undefined || seen.has(id)) continue;
      seen.add(id);
      stories.set(subject, [...stories.get(subject) ?? [], type?.split(".").at(-1) ?? ""]);
    }
  }
  return stories;
}

/** Nodes learn of a new webhook a moment later: waits until events of each node arrive. */
async function known(rig: ClusterRig, receiver: Receiver): Promise<void> {
  for (const node of rig.nodes) {
    const prefix = `probe-${node.name}`;
    const ids = await rig.idsOf(node, { prefix, count: PROBES });
    await eventually(async () => {
      await node.client.submit({ id: ids.pop(), name: "noop" });
      const told = [...stories(receiver.requests).keys()];
      return told.some((id) => id.startsWith(prefix)) || undefined;
    }, { what: `a webhook that ${node.name} knows`, everyMs: 300 });
  }
}

/** Leaves the last node dead; needs `webhooks.allowPrivate` in the configuration. */
export const WEBHOOKS: ClusterSteps = {
  async "a webhook hears of every job of all nodes, in order, though one of them is killed"(rig) {
    await using receiver = Receiver.start();
    const [{ client }] = rig.nodes as [RigNode];
    const made = await client.send("/webhook", {
      json: { id: "in", url: `${receiver.url}/in`, batch: 50 },
    });
    assert.equal(made.status, 201);
    await known(rig, receiver);
    const ids = Array.from({ length: 300 }, (_, at) => `job-${at}`);
    await client.bulk(ids.map((id) => ({ id, name: "noop" })));
    const told = () => {
      const all = stories(receiver.requests);
      return ids.map((id) => all.get(id) ?? []);
    };
    await eventually(() => told().some((events) => events.length > 0) || undefined, {
      what: "the first events",
    });
    await (rig.nodes.at(-1) as RigNode).process.end("SIGKILL");
    await eventually(() => told().every((events) => events.at(-1) === "completed") || undefined, {
      what: "every job's end",
    });
    for (const events of told()) {
      assert.match(events.join(" "), /^running( pending running)* completed$/);
    }
    await eventually(async () => {
      return (await client.send("/webhook/in", { method: "DELETE" })).status === 200 || undefined;
    }, { what: "the webhook's end" });
  },
};

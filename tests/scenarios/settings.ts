/**
 * Settings: a queue, a key, a calendar, a webhook and an alert rule are changed through one of three nodes. Each node
 * must then act by the change. Reading a setting back would not show that, because such a request asks the store.
 * @module
 */
import assert from "node:assert/strict";
import { hashOfKey } from "../../services/keys/key_ring.ts";
import { untilAvailable } from "../support/client.ts";
import { ClusterRig, type RigNode } from "../support/cluster_rig.ts";
import { eventually } from "../support/eventually.ts";
import { Receiver } from "../support/receiver.ts";

const ROOT = { name: "root", sha256: hashOfKey("root"), scopes: ["read", "write", "admin"] };
const EVERY_MS = 20;
/** Jobs that a node may be given until one shows the change. */
const JOBS_MAX = 3_000;

/** Returns for each kind of setting how long after the request for its change the last node acted by it, ms. */
export async function changedSettings(): Promise<Record<string, number>> {
  const config = { security: { keys: [ROOT], audit: "none" }, webhooks: { allowPrivate: true } };
  await using rig = await ClusterRig.start(["a", "b", "c"], { config, key: "root" });
  await using receiver = Receiver.start();
  await rig.untilBalanced();
  const ids = new Map<RigNode, string[]>();
  for (const node of rig.nodes) {
    ids.set(node, await rig.idsOf(node, { prefix: node.name, count: JOBS_MAX }));
  }
  /** Submits a job that `node` owns, in a queue of its name, unless the job names another. */
  const submit = (node: RigNode, job: object) =>
    node.client.submit({ id: ids.get(node)!.pop(), queue: `of-${node.name}`, ...job });
  const change = async (method: string, path: string, json: object) => {
    const { status, body } = await untilAvailable(() =>
      rig.nodes[0]!.client.send(path, { method, json })
    );
    assert.ok(status < 300, `${method} ${path}: ${JSON.stringify(body)}`);
    return body as Record<string, string>;
  };
  const hasReceived = (path: string, node: RigNode) =>
    receiver.requests.some((one) => one.path === path && one.text.includes(`of-${node.name}`));
  const times: Record<string, number> = {};
  async function time<Made>(
    what: string,
    make: () => Promise<Made>,
    holds: (node: RigNode, made: Made) => Promise<boolean>,
  ): Promise<void> {
    const beganMs = performance.now();
    const made = await make();
    await Promise.all(
      rig.nodes.map((node) =>
        eventually(async () => await holds(node, made) || undefined, {
          what: `the ${what} on node ${node.name}`,
          everyMs: EVERY_MS,
        })
      ),
    );
    times[what] = performance.now() - beganMs;
  }

  await change("PUT", "/queue/held", { paused: true });
  const held = new Map<RigNode, string>();
  for (const node of rig.nodes) {
    // A job that was submitted before its node knew of the pause has run.
    const id = await eventually(async () => {
      const { id } = await submit(node, { name: "noop", queue: "held" });
      return JSON.stringify(await node.client.job(id)).includes("paused") ? id : undefined;
    }, { what: `the pause on node ${node.name}` });
    held.set(node, id);
  }
  await time(
    "queue",
    () => change("PUT", "/queue/held", { paused: false }),
    async (node) => (await node.client.job(held.get(node)!)).state === "completed",
  );

  await time(
    "key",
    () => change("POST", "/key", { name: "ci", scopes: ["read"] }),
    async (node, { key }) => {
      const response = await fetch(`${node.process.url}/jobs`, { headers: { "x-api-key": key! } });
      await response.body?.cancel();
      return response.ok;
    },
  );

  const daily = { cron: "0 9 * * *", exclude: { calendars: ["off"] }, job: { name: "noop" } };
  await change("PUT", "/calendar/off", { dates: ["2098-01-01"] });
  await time(
    "calendar",
    () => change("PUT", "/calendar/off", { dates: ["2099-01-01"] }),
    async (node) => {
      const path = "/schedule/preview?count=1&after=2099-01-01T00:00:00Z";
      const { body } = await node.client.send<{ next?: { fires: boolean }[] }>(path, {
        json: daily,
      });
      return body.next?.[0]?.fires === false;
    },
  );

  const hook = { id: "hook", url: `${receiver.url}/hook`, states: ["completed"] };
  await time("webhook", () => change("POST", "/webhook", hook), async (node) => {
    await submit(node, { name: "noop" });
    return hasReceived("/hook", node);
  });

  await change("PUT", "/alerts/channels/chat", { type: "webhook", url: `${receiver.url}/alert` });
  const rule = { on: ["job.failed"], channels: ["chat"], groupBy: ["queue"] };
  await time("alert rule", () => change("PUT", "/alerts/rules/failed", rule), async (node) => {
    await submit(node, { name: "fail", retry: { attempts: 1 } });
    return hasReceived("/alert", node);
  });
  return times;
}

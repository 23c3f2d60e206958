import assert from "node:assert/strict";
import { CHECK_EVERY_MS, STORE_DOWN_MIN_MS } from "../../actors/alert/monitor/monitor_driver.ts";
import { isInstalled } from "../../tools/programs.ts";
import { ClusterRig, type RigNode } from "../support/cluster_rig.ts";
import { eventually, pause } from "../support/eventually.ts";
import { type Received, Receiver } from "../support/receiver.ts";

const ignore = !isInstalled("redis-server");

function start(receiver: Receiver, names: readonly string[], kind: string): Promise<ClusterRig> {
  return ClusterRig.start(names, {
    config: {
      alerts: {
        channels: { ops: { type: "webhook", url: `${receiver.url}/ops`, allowPrivate: true } },
        rules: [{ on: [kind], channels: ["ops"], group: 500 }],
      },
    },
  });
}

/** `status message` of each notification. */
function told(requests: readonly Received[]): string[] {
  return requests.map(({ body }) => {
    const { status, last } = body["data"] as { status: string; last: { message: string } };
    return `${status}: ${last.message}`;
  });
}

Deno.test("a killed node is reported once, whichever node noticed, and so is its return", {
  ignore,
}, async () => {
  await using receiver = Receiver.start();
  await using rig = await start(receiver, ["a", "b", "c"], "node.lost");
  await rig.untilAgreed();
  const victim = rig.nodes[2] as RigNode;
  /** On a busy machine others may be taken for dead, too. */
  const hears = (count: number) =>
    eventually(() => {
      const all = told(receiver.requests).filter((text) => text.includes("node c "));
      return all.length >= count ? all : undefined;
    }, { what: () => `${count} notices: ${told(receiver.requests)}` });
  await pause(CHECK_EVERY_MS);
  // A node that answers has run its event loop since, and with it checked the others.
  for (const node of rig.nodes) await rig.view(node);
  await victim.process.end("SIGKILL");
  assert.deepEqual(await hears(1), ["firing: node c is down"]);
  // Both survivors see it dead, and have checked since: the second report is the same.
  const survivors = rig.nodes.slice(0, 2);
  await rig.untilAgreed(survivors);
  await pause(CHECK_EVERY_MS);
  for (const node of survivors) await rig.view(node);
  await rig.restart(victim);
  assert.deepEqual(await hears(2), ["firing: node c is down", "resolved: node c is up"]);
});

Deno.test("an outage of the store is logged at once, and reported when it has ended", {
  ignore,
}, async () => {
  await using receiver = Receiver.start();
  await using rig = await start(receiver, ["a"], "store.down");
  const { process } = rig.nodes[0] as RigNode;
  await rig.redis.kill();
  await process.line(({ message }) => message === "store fault", {
    what: "a line about the store",
  });
  await pause(STORE_DOWN_MIN_MS + 1_000);
  await rig.redis.restart();
  const [first, second] = told(await receiver.took(2));
  assert.match(first ?? "", /^firing: node a could not reach the store for \d+ s$/);
  assert.equal(second, "resolved: the store is reachable again");
});

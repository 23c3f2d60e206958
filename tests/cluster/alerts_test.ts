import assert from "node:assert/strict";
import { CHECK_EVERY_MS } from "../../actors/alert/monitor/monitor_driver.ts";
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

Deno.test(
  "nodes that were all killed are reported by successors with other ids",
  { ignore },
  async () => {
    await using receiver = Receiver.start();
    await using rig = await start(receiver, ["a", "b", "stopped"], "node.lost");
    await rig.untilAgreed();
    await rig.nodes.pop()!.process.end();
    await Promise.all(rig.nodes.splice(0).map(({ process }) => process.end("SIGKILL")));
    await Promise.all([rig.add("c"), rig.add("d")]);
    // On a busy machine, living nodes may be taken for dead for a moment.
    const latest = (name: string) =>
      told(receiver.requests).findLast((text) => text.includes(`node ${name} `));
    await eventually(
      () =>
        ["a", "b"].every((name) => latest(name) === `firing: node ${name} is down`) || undefined,
      { what: () => `notices of a and b: ${told(receiver.requests)}` },
    );
    assert.doesNotMatch(latest("stopped") ?? "", /firing/);
  },
);

Deno.test("an outage of the store is reported while it lasts, and resolved under the same key", {
  ignore,
}, async () => {
  await using receiver = Receiver.start();
  await using rig = await start(receiver, ["a", "b", "c"], "store.down");
  await rig.untilAgreed();
  await rig.redis.kill();
  assert.match(told(await receiver.took(1))[0]!, /^firing: nodes? .* can't use the store/);
  await rig.redis.restart();
  // On a busy machine, nodes that don't answer each other in time may each send it.
  await eventually(
    () => told(receiver.requests).find((one) => /^resolved: .*may have lost/.test(one)),
    {
      what: () => `the end: ${told(receiver.requests)}`,
    },
  );
  const keys = new Set(receiver.requests.map(({ body }) => `${body["source"]} ${body["subject"]}`));
  assert.equal(keys.size, 1);
  const incident = await rig.anyone.get(`/alerts/${receiver.requests[0]!.body["subject"]}`);
  assert.match(JSON.stringify(incident.body), /could not reach the store for \d+ s/);
});

Deno.test("a store that hangs is reported to a channel from the API, which fails at first", {
  ignore,
}, async () => {
  await using receiver = Receiver.start();
  await using rig = await ClusterRig.start(["a"], { config: { webhooks: { allowPrivate: true } } });
  const { client, process } = rig.nodes[0] as RigNode;
  const put = async (path: string, body: object) => {
    const headers = { "content-type": "application/json" };
    const answer = await client.request(path, {
      method: "PUT",
      headers,
      body: JSON.stringify(body),
    });
    assert.ok(answer.status < 300, JSON.stringify(answer.body));
  };
  await put("/alerts/channels/pager", {
    type: "pagerduty",
    url: receiver.url,
    secret: "k".repeat(32),
  });
  await put("/alerts/rules/store", { on: ["store.down"], channels: ["pager"] });
  await receiver.down();
  rig.redis.signal("SIGSTOP");
  try {
    await process.line(({ message }) => /could not send the alert/.test(`${message}`), {
      what: "a failed delivery",
    });
    receiver.up();
    await receiver.took(1);
  } finally {
    rig.redis.signal("SIGCONT");
  }
  const [first, second] = (await receiver.took(2)).map(({ body }) => body);
  assert.deepEqual([first!["event_action"], second!["event_action"]], ["trigger", "resolve"]);
  assert.equal(first!["dedup_key"], second!["dedup_key"]);
});

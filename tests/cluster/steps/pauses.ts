/** Pauses of a handler, a tenant and a worker on three nodes. The third is killed and restarted between the two steps. */
import assert from "node:assert/strict";
import { runCli } from "../../support/cli.ts";
import type { ClusterRig, RigNode } from "../../support/cluster_rig.ts";

const WORKER = { id: "paused-worker", leaseMs: 600_000, handlers: [{ name: "remote" }] };
const PAUSES = [
  { words: ["handler", "noop", "--namespace", "held"], job: { name: "noop" } },
  { words: ["tenant", "held-key"], job: { name: "echo", concurrencyKey: "held-key" } },
  { words: ["worker", WORKER.id], job: { name: "remote" } },
];
let polls = 0;

async function poll({ client }: RigNode, waitMs: number): Promise<readonly unknown[]> {
  const json = { worker: WORKER, poll: { number: ++polls, free: 1, waitMs } };
  return (await client.send<{ attempts: unknown[] }>("/work", { json })).body.attempts;
}

async function change({ process }: RigNode, verb: string): Promise<void> {
  for (const { words: [kind = "", ...rest] } of PAUSES) {
    const { code, err } = await runCli(kind, verb, ...rest, "--url", process.url);
    assert.equal(code, 0, err);
  }
}

/** Each node gets a job for each pause, and then one that overtakes them. */
async function assertHeld(rig: ClusterRig, prefix: string): Promise<void> {
  for (const node of rig.nodes) {
    const { client, name } = node;
    const [free, ...ids] = await rig.idsOf(node, { prefix: prefix + name, count: 4 });
    await client.submitAll(PAUSES.map(({ job }, at) => ({ ...job, id: ids[at]!, queue: "held" })));
    await client.complete([await client.submit({ id: free, name: "echo", queue: "held" })]);
    assert.deepEqual(await poll(node, 50), []);
    const jobs = await Promise.all(ids.map((id) => client.job(id)));
    assert.deepEqual(
      jobs.map(({ waiting }) => waiting?.reason),
      PAUSES.map(({ words: [kind] }) => `${kind}-paused`),
    );
  }
}

export async function pausesHold(rig: ClusterRig): Promise<void> {
  await poll(rig.nodes[2]!, 0);
  await change(rig.nodes[2]!, "pause");
  await assertHeld(rig, "paused");
}

export async function pausesLast(rig: ClusterRig): Promise<void> {
  const first = rig.nodes[0]!;
  await rig.untilBalanced();
  await assertHeld(rig, "still");
  const held = await first.client.list("queue=held&state=pending");
  assert.equal(held.length, 2 * rig.nodes.length * PAUSES.length);
  await change(first, "resume");
  await first.client.complete(held.filter(({ name }) => name !== "remote"));
  assert.equal((await poll(rig.nodes[1]!, 20_000)).length, 1);
}

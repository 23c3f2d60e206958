/** Webhook events expire only when they no longer wait. */
import assert from "node:assert/strict";
import { KEPT_EVENT_KIND, WEBHOOK_KIND } from "../../actors/webhook/codec.ts";
import { everyActor } from "../../node/doctor/every_actor.ts";
import { virtualNode } from "../support/virtual_node.ts";

const START = "2027-01-01T00:00:00Z";

async function scene() {
  const receiver = { refuses: /^$/, taken: [] as string[] };
  const server = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, async (request) => {
    const { subject } = await request.json();
    if (receiver.refuses.test(subject)) return new Response(null, { status: 422 });
    receiver.taken.push(subject);
    return new Response(null);
  });
  const { ask, world, ...node } = virtualNode(START, { webhooks: { allowPrivate: true } });
  // The node's own sweeps follow the monotonic clock, which doesn't jump.
  const pass = async (span: string) => {
    await node.pass(span);
    await world.store.sweep({ nowMs: world.clock.wallMs(), limit: 500 });
  };
  const url = `http://127.0.0.1:${server.addr.port}`;
  await ask("POST /webhook", { id: "in", url, states: ["completed"] });
  await ask("POST /webhook/in/pause");
  return {
    receiver,
    ask,
    pass,
    run: async (...ids: string[]) => {
      await ask("POST /jobs", ids.map((id) => ({ name: "work", id })));
      await pass("1s");
    },
    /** Resumes the webhook until only so many events wait. */
    deliver: async (waiting = 0) => {
      await ask("POST /webhook/in/resume");
      while ((await ask("GET /webhook/in")).waiting !== waiting) {
        await new Promise((resolve) => setTimeout(resolve, 2));
        await node.pass("1ms");
      }
      await ask("POST /webhook/in/pause");
    },
    stored: async (kind: string) => (await Array.fromAsync(everyActor(world.store, kind))).length,
    [Symbol.asyncDispose]: () => server.shutdown(),
  };
}

Deno.test("events wait for a paused webhook for any time, and expire once they are delivered (webhook.WH6)", async () => {
  await using node = await scene();
  await node.run("a", "b");
  await node.pass("4d");
  await node.run("c");
  await node.deliver();
  assert.deepEqual(node.receiver.taken.sort(), ["a", "b", "c"]);
  assert.equal((await node.ask("GET /webhook/in")).lost, 0);
  await node.pass("2m");
  assert.equal(await node.stored(KEPT_EVENT_KIND), 1, "the latest can still be replayed");
  await node.pass("3d");
  assert.equal(await node.stored(KEPT_EVENT_KIND), 0);
});

Deno.test("a refused event outlasts those after it, also when a replay goes back to it", async () => {
  await using node = await scene();
  node.receiver.refuses = /^bad/;
  await node.run("bad");
  await node.run("a", "b", "c");
  await node.deliver(1);
  await node.pass("4d");
  assert.equal(await node.stored(KEPT_EVENT_KIND), 1);
  await node.ask("POST /webhook/in/replay", { from: START });
  await node.pass("4d");
  node.receiver.refuses = /^$/;
  await node.deliver();
  assert.equal(node.receiver.taken.at(-1), "bad");
  await node.pass("2m");
  assert.equal(await node.stored(KEPT_EVENT_KIND), 0);
});

Deno.test("replayed events wait like new ones, and a deleted webhook leaves nothing", async () => {
  await using node = await scene();
  await node.run("a");
  await node.deliver();
  await node.pass("2d");
  await node.ask("POST /webhook/in/replay", { sequence: 1 });
  await node.pass("2d");
  assert.equal(await node.stored(KEPT_EVENT_KIND), 1);
  await node.ask("DELETE /webhook/in");
  await node.pass("5d");
  assert.deepEqual([await node.stored(KEPT_EVENT_KIND), await node.stored(WEBHOOK_KIND)], [0, 0]);
});

import assert from "node:assert/strict";
import { setImmediate } from "node:timers";
import { SECTIONS } from "../../config/schema.ts";
import { VirtualClock } from "../../runtime/testing/virtual_clock.ts";
import { Broker } from "./broker.ts";
import { Connection } from "./connection.ts";
import { CONFIRM_MS_MAX } from "./limits.ts";
import type { Outgoing, Publisher, PublishOutcome } from "./port.ts";

const turn = () => new Promise((resume) => setImmediate(resume));

/** A connection whose batches wait until the test confirms them. */
async function setup() {
  const clock = new VirtualClock();
  const batches: { ids: string; confirm: () => void }[] = [];
  const world = { isDown: false, opened: 0, block: (_why: string | null) => {} };
  const publisher: Publisher = {
    limits: { messages: 3, bytes: 1_000, concurrency: 1 },
    publish: (messages) =>
      new Promise<readonly PublishOutcome[]>((resolve) => {
        const ids = messages.map(({ id }) => id).join("");
        batches.push({ ids, confirm: () => resolve(messages.map(({ id }) => ({ id }))) });
      }),
    check: () => world.isDown ? Promise.reject(new Error("refused")) : Promise.resolve(),
    watchBlocking: (listener) => world.block = listener,
    close: () => Promise.resolve(),
  };
  const given = { main: { type: "kafka", hosts: ["127.0.0.1:1"], namespaces: null } };
  const broker = new Broker("main", SECTIONS.connections.parse(given)["main"]!);
  broker.openPublisher = () => {
    world.opened++;
    return Promise.resolve(publisher);
  };
  const connection = new Connection(broker, { clock, log: () => {} });
  connection.start();
  await turn();
  const send = (id: string, more: Partial<Outgoing> = {}) =>
    connection.publish({
      ...{ destination: "t", key: null, id, body: null, headers: {}, ownHeaders: {} },
      ...more,
    });
  return { clock, batches, world, connection, send };
}

Deno.test("a message goes at once, and those that come meanwhile share batches within the limits", async () => {
  const { batches, connection, send } = await setup();
  let isConfirmed = false;
  const first = send("a").then(() => isConfirmed = true);
  await turn();
  const rest = [..."bcde"].map((id) => send(id));
  rest.push(send("F", { body: new Uint8Array(2_000) }), send("x", { destination: "other" }));
  await turn();
  assert.deepEqual([batches.map(({ ids }) => ids), isConfirmed], [["a", "x"], false]);
  for (const { confirm } of batches) {
    confirm();
    await turn();
  }
  assert.deepEqual(batches.map(({ ids }) => ids), ["a", "x", "bcd", "e", "F"]);
  assert.deepEqual(await rest[1], { id: "c" });
  await first;
  await connection.close();
});

Deno.test("a silent broker fails the waiting messages, and later ones fail at once until it is back", async () => {
  const { clock, batches, world, connection, send } = await setup();
  const outcomes = Promise.allSettled([..."abcd"].map((id) => send(id)));
  await turn();
  world.isDown = true;
  clock.advance(CONFIRM_MS_MAX);
  for (const outcome of await outcomes) {
    assert.ok(outcome.status === "rejected" && outcome.reason.retryable);
  }
  await turn();
  await assert.rejects(send("e"), { retryable: true, message: /^the connection main is down: / });

  world.isDown = false;
  clock.advance(5_000);
  await turn();
  const sent = send("f");
  await turn();
  batches.at(-1)?.confirm();
  assert.deepEqual([await sent, connection.health.view.state], [{ id: "f" }, "connected"]);
  await connection.close();
});

Deno.test("the message of an at-most-once job shares no batch, and keeps its place (broker.B3)", async () => {
  const { batches, connection, send } = await setup();
  const sent = [..."abXYcd"].map((id) => send(id, { isAtMostOnce: id < "a" }));
  await turn();
  for (const { confirm } of batches) {
    confirm();
    await turn();
  }
  assert.deepEqual(batches.map(({ ids }) => ids), ["ab", "X", "Y", "cd"]);
  await Promise.all(sent);
  await connection.close();
});

Deno.test("a blocked publisher is kept, and is down until the broker lets it go on", async () => {
  const { clock, batches, world, connection, send } = await setup();
  const held = assert.rejects(send("a"), { message: /low on disk. The message may still arrive$/ });
  await turn();
  world.block("low on disk");
  const { sinceMs } = connection.health.view;
  for (let second = 0; second < 120; second++) {
    await assert.rejects(send("b"), { retryable: true, message: /is down: low on disk$/ });
    clock.advance(1_000);
    await turn();
  }
  await held;
  assert.deepEqual([connection.health.view.state, connection.health.view.sinceMs], [
    "down",
    sinceMs,
  ]);

  world.block(null);
  const sent = send("c");
  await turn();
  batches.at(-1)?.confirm();
  await sent;
  assert.deepEqual([batches.map(({ ids }) => ids), world.opened], [["a", "c"], 1]);
  assert.equal(connection.health.view.state, "connected");
  await connection.close();
});

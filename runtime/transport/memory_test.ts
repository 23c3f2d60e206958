import assert from "node:assert/strict";
import { transportContract } from "./contract.ts";
import type { MessageInFlight } from "./memory.ts";
import { smallOnly } from "./testing/bad_links.ts";
import { faultFrom, MemoryTransportFixture, senderOf } from "./testing/transport_fixture.ts";

transportContract("memory", () => new MemoryTransportFixture());

/** Two nodes, and the messages that `b` got on the channel `log`. */
async function setup() {
  const fixture = new MemoryTransportFixture();
  const [a, b] = [await fixture.open("a"), await fixture.open("b")];
  const received: unknown[] = [];
  b.serve("log", (body) => void received.push(body));
  b.serve("echo", (body) => body);
  return { fixture, a, b, received };
}

Deno.test("MemoryTransport delivers nothing in the turn of its sending (transport.N1)", async () => {
  const { fixture, a, b, received } = await setup();
  a.tell(b.address, "log", 1);
  assert.deepEqual(received, []);
  fixture.clock.advance(0);
  assert.deepEqual(received, [1]);
});

Deno.test("MemoryTransport delivers after the network's delay", async () => {
  const { fixture, a, b, received } = await setup();
  fixture.hub.network = { fate: () => [30] };
  a.tell(b.address, "log", 1);
  fixture.clock.advance(29);
  assert.deepEqual(received, []);
  fixture.clock.advance(1);
  assert.deepEqual(received, [1]);
});

Deno.test("MemoryTransport loses, duplicates and reorders messages as the network decides", async () => {
  const { fixture, a, b, received } = await setup();
  const fates = [[], [5, 9], [1]];
  fixture.hub.network = { fate: () => fates.shift() ?? [] };
  for (const n of [1, 2, 3]) a.tell(b.address, "log", n);
  fixture.clock.advance(10);
  assert.deepEqual(received, [3, 2, 2]);
});

Deno.test("MemoryTransport: a partition may have a direction", async () => {
  const { fixture, a, b, received } = await setup();
  const seen: MessageInFlight[] = [];
  fixture.hub.network = {
    fate: (message) => {
      seen.push(message);
      return message.from === b.address ? [] : [1];
    },
  };
  a.tell(b.address, "log", "there");
  await faultFrom(fixture, a.ask(b.address, "echo", 1, { deadlineMs: 50 }), "timeout");
  assert.deepEqual(received, ["there"]);
  const [first] = seen;
  assert.deepEqual([first?.from, first?.to], [a.address, b.address]);
  assert.ok((first?.bytes ?? 0) > 20);
});

Deno.test("MemoryTransport: a probe that is lost holds up nothing, and the next has a new connection", async () => {
  const { fixture, a, b, received } = await setup();
  const isLost = smallOnly();
  fixture.hub.network = { fate: (message) => isLost(message) ? [] : [1] };
  const options = { deadlineMs: 50, isProbe: true } as const;
  const large = a.ask(b.address, "echo", "x".repeat(2_000), options);
  a.tell(b.address, "log", "work");
  await faultFrom(fixture, large, "timeout");
  const small = a.ask(b.address, "echo", 1, options);
  fixture.clock.advance(1);
  await Promise.resolve();
  fixture.clock.advance(100);
  assert.deepEqual([received, await small], [["work"], 1]);
});

Deno.test("MemoryTransport: a duplicated reply settles its ask once and is counted (transport.T2)", async () => {
  const { fixture, a, b } = await setup();
  fixture.hub.network = { fate: ({ from }) => from === b.address ? [1, 2] : [1] };
  assert.equal(await fixture.wait(a.ask(b.address, "echo", 1, { deadlineMs: 50 })), 1);
  await fixture.clock.pass(5);
  assert.equal(a.refusals.of("late-reply"), 1);
});

Deno.test("MemoryTransport drops messages for an unreachable peer (transport.E4)", async () => {
  const { fixture, a } = await setup();
  const address = fixture.nobody();
  a.tell(address, "log", "old");
  await fixture.clock.pass(6_500);
  const received: unknown[] = [];
  (await fixture.open("c", { address })).serve("log", (body) => void received.push(body));
  a.tell(address, "log", "new");
  await fixture.clock.pass(1);
  assert.deepEqual(received, ["new"]);
  assert.equal(a.refusals.of("dropped"), 1);
});

Deno.test("MemoryTransport counts garbage, reports it once, and goes on (transport.T5)", async () => {
  const { fixture, a, b } = await setup();
  for (let n = 0; n < 10; n++) b.injected(new Uint8Array([n, 1, 2, 3]));
  assert.equal(b.refusals.of("garbage"), 10);
  assert.equal(fixture.logged.length, 1);
  assert.equal(await fixture.wait(a.ask(b.address, "echo", 1, { deadlineMs: 50 })), 1);
});

Deno.test("MemoryTransport leaves no timer behind when it is closed", async () => {
  const { fixture, a, b } = await setup();
  await fixture.wait(a.ask(b.address, "echo", 1, { deadlineMs: 50 }));
  await a.close();
  await b.close();
  assert.equal(fixture.clock.timers, 0);
});

Deno.test("MemoryHub.open() refuses an address that is taken", async () => {
  const { fixture, a } = await setup();
  assert.throws(() => fixture.hub.open(senderOf("x", a.address)), /taken/);
});

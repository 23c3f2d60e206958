import assert from "node:assert/strict";
import { Channel, type Connection } from "./channel.ts";
import { BATCH_CHARS_MAX, encodeFrame, FrameReader } from "./frames.ts";

/** A connection in memory, whose writes wait until the test lets them through. */
function setup({ writeBytesMax = 7 } = {}) {
  const written: Uint8Array[] = [];
  const incoming: (Uint8Array | null)[] = [];
  let wake: () => void = () => {};
  const gate = Promise.withResolvers<void>();
  let closed = 0;
  const connection: Connection = {
    async read(into) {
      while (incoming.length === 0) await new Promise<void>((resolve) => wake = resolve);
      const bytes = incoming.shift() ?? null;
      if (bytes) into.set(bytes);
      return bytes ? bytes.length : null;
    },
    async write(bytes) {
      await gate.promise;
      const part = bytes.subarray(0, writeBytesMax); // Short writes must not lose anything.
      written.push(part.slice());
      return part.length;
    },
    close: () => void closed++,
  };
  return {
    channel: new Channel<unknown, unknown>(connection, (message) => Object(message).subject),
    closed: () => closed,
    open: () => gate.resolve(),
    deliver(bytes: Uint8Array | null) {
      incoming.push(bytes);
      wake();
    },
    /** The batches that were written so far. */
    batches() {
      const reader = new FrameReader();
      return written.flatMap((part) => reader.push(part)).map((text) => JSON.parse(text));
    },
  };
}

const settle = () => new Promise((turn) => setImmediate(turn));

Deno.test("Channel sends a turn's messages as one batch, and gathers while it writes", async () => {
  const { channel, open, batches } = setup();
  channel.send(1);
  channel.send({ two: 2 });
  await settle();
  channel.send(3);
  channel.send(4);
  open();
  await settle();
  assert.deepEqual(batches(), [[1, { two: 2 }], [3, 4]]);
});

Deno.test("Channel cuts batches by their size", async () => {
  const { channel, open, batches } = setup({ writeBytesMax: 65_536 });
  open();
  for (let at = 0; at < 3; at++) channel.send("x".repeat(600_000));
  while (batches().length < 2) await settle();
  assert.deepEqual(batches().map((batch) => batch.length), [2, 1]);
});

Deno.test("Channel lets small messages pass large ones of other subjects, and nothing else", async () => {
  const { channel, open, batches } = setup({ writeBytesMax: Infinity });
  const text = "x".repeat(BATCH_CHARS_MAX);
  for (const subject of [1, 2, 3]) channel.send({ name: `large ${subject}`, subject, text });
  await settle();
  for (const subject of [2, 4, undefined, 5]) channel.send({ name: `small ${subject}`, subject });
  open();
  await settle();
  assert.deepEqual(batches().map((batch: { name: string }[]) => batch.map(({ name }) => name)), [
    ["large 1"],
    ["small 4"],
    ["large 2"],
    ["large 3"],
    ["small 2", "small undefined", "small 5"],
  ]);
});

Deno.test("Channel.listen passes batches on and ends with the connection", async () => {
  const { channel, deliver, closed } = setup();
  const received: unknown[] = [];
  const listening = channel.listen((batch) => received.push(batch));
  deliver(encodeFrame("[1,2]"));
  deliver(encodeFrame("[3]"));
  deliver(null);
  await listening;
  assert.deepEqual(received, [[1, 2], [3]]);
  assert.equal(closed(), 1);
  channel.send(1);
  channel.close();
  assert.equal(closed(), 1);
});

Deno.test("Channel.listen throws a receiver's error instead of hiding it", async () => {
  const { channel, deliver } = setup();
  const listening = channel.listen(() => {
    throw new Error("a bug");
  });
  deliver(encodeFrame("[1]"));
  await assert.rejects(listening, /a bug/);
});

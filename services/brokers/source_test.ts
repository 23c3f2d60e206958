import assert from "node:assert/strict";
import { setImmediate } from "node:timers";
import { TEMPLATE_DEFAULTS } from "../../actors/job/spec.ts";
import { VirtualClock } from "../../runtime/testing/virtual_clock.ts";
import type { SubmitOutcome } from "../jobs/service.ts";
import { Refused } from "../refused.ts";
import { Inbox } from "./inbox.ts";
import type { Consumer, Incoming } from "./port.ts";
import { Source } from "./source.ts";

/** A source whose broker holds messages such as `a1`, whose key is `a`. */
function setup(names: readonly string[], { waitingMax = 100, isFirstDelivery = false } = {}) {
  const clock = new VirtualClock();
  const encode = (text: string) => new TextEncoder().encode(text);
  const world = {
    acknowledged: 0,
    deliveries: 0,
    lagError: undefined as Error | undefined,
    stored: [] as string[],
    logged: [] as string[],
    running: 0,
    refuses: (_name: string): Error | undefined => undefined,
    inbox: new Inbox(),
  };
  const messages = names.map((name): Incoming => ({
    identity: name,
    isFirstDelivery,
    origin: { messageId: name },
    key: encode(name.charAt(0)),
    headers: {},
    body: encode(`"${name}"`),
  }));
  const openConsumer = (): Promise<Consumer> => {
    const unread = messages.slice(world.acknowledged);
    const inbox = world.inbox = new Inbox();
    return Promise.resolve({
      receive: async (count, signal) => {
        const received = await inbox.receive(() => unread.splice(0, count), signal);
        world.deliveries += received.length;
        return received;
      },
      pause: () => Promise.resolve([]),
      acknowledge: ({ length }) =>
        Promise.try(() => {
          inbox.throwIfFailed();
          world.acknowledged += length;
        }),
      lag: () =>
        Promise.try(() => {
          const { lagError } = world;
          world.lagError = undefined;
          if (lagError !== undefined) throw lagError;
          return messages.length - world.acknowledged;
        }),
      close: () => Promise.resolve(),
    });
  };
  const source = new Source({
    receipts: { tell: () => Promise.resolve() },
    broker: { name: "main", openConsumer, describe: (error) => (error as Error).message },
    subscription: { from: "t", group: "g", startAt: "earliest" },
    rules: { name: "s", type: "kafka", format: "json", payload: "body", keyAsConcurrencyKey: true },
    handler: "work",
    waitingMax,
    afterLargeBatch: () => {},
    template: () => ({ ...TEMPLATE_DEFAULTS, name: "work" }),
    counts: () => {
      const pending = world.stored.length - world.running;
      return Promise.resolve(new Map([["default", new Map([["pending", pending] as const])]]));
    },
    submit: ({ payload }) =>
      Promise.try(() => {
        const name = JSON.parse(payload);
        const refusal = world.refuses(name);
        if (refusal !== undefined) throw refusal;
        const kind = world.stored.includes(name) ? "taken" : "accepted";
        if (kind === "accepted") world.stored.push(name);
        return { kind } as SubmitOutcome;
      }),
    clock,
    log: (_level, message) => void world.logged.push(message),
  });
  const pass = async (ms: number) => {
    for (let left = ms; left >= 0; left -= 250) {
      await new Promise((resume) => setImmediate(resume));
      clock.advance(250);
    }
  };
  return { world, source, pass };
}

Deno.test("a full quota pauses a source, which acknowledges nothing and repeats the refused jobs in their order (broker.B6, broker.B7)", async () => {
  const { world, source, pass } = setup(["a1", "b1", "a2", "b2", "a3"]);
  world.refuses = (name) =>
    name >= "a2" && name < "b" ? new Refused("storage-full", "no storage") : undefined;
  source.start();
  await pass(5_000);
  assert.deepEqual([world.stored, world.acknowledged], [["a1", "b1", "b2"], 0]);
  assert.equal(source.paused, "no storage");

  world.refuses = () => undefined;
  await pass(5_000);
  assert.deepEqual([world.stored.slice(3), world.acknowledged], [["a2", "a3"], 5]);
  assert.deepEqual([source.paused, source.lag], [null, 0]);
  await source.stop();
});

Deno.test("a refused batch is not received again and again while the broker ends its consumers (broker.B8)", async () => {
  const { world, source, pass } = setup(["a1"]);
  world.refuses = () => new Refused("storage-full", "no storage");
  source.start();
  await pass(1_000);
  for (let round = 0; round < 3; round++) {
    world.lagError = new Error("the consumer has timed out");
    await pass(10_000);
  }
  assert.deepEqual([world.deliveries, source.paused, source.lag], [1, "no storage", null]);

  // Only the next consumer acknowledges it.
  world.refuses = () => world.lagError = undefined;
  await pass(5_000);
  assert.deepEqual([world.stored, world.deliveries, world.acknowledged], [["a1"], 2, 1]);
  await source.stop();
});

Deno.test("a source takes no more than its backlog has room for", async () => {
  const { world, source, pass } = setup(["a1", "a2", "a3", "a4", "a5"], { waitingMax: 2 });
  source.start();
  await pass(6_000);
  assert.deepEqual([world.stored.length, source.lag], [2, 3]);
  assert.equal(source.paused, "2 or more jobs wait in the queue default");
  world.running = 1;
  await pass(1_000);
  assert.equal(world.stored.length, 3);
  await source.stop();
});

Deno.test("messages whose acknowledgement is lost come again and make no second job", async () => {
  const { world, source, pass } = setup(["a1", "b1"]);
  world.refuses = () => {
    world.inbox.fail(new Error("the connection was lost"));
    world.refuses = () => undefined;
    return undefined;
  };
  source.start();
  await pass(2_000);
  assert.deepEqual([world.stored, world.acknowledged], [["a1", "b1"], 2]);
  assert.deepEqual(source.counts, { accepted: 2, redelivered: 2, unreadable: 0 });
  const { state, lastError } = source.health.view;
  assert.deepEqual([state, lastError?.message], ["connected", "the connection was lost"]);
  await source.stop();
});

Deno.test("a source that stops while it stores a batch still acknowledges it", async () => {
  const { world, source, pass } = setup(["a1"]);
  world.refuses = () => void source.stop();
  source.start();
  await pass(1_000);
  assert.equal(world.acknowledged, 1);
});

Deno.test("a source stops although the store refuses its jobs, and leaves their messages with the broker", async () => {
  const { world, source, pass } = setup(["a1"]);
  world.refuses = () => new Error("the store is away");
  source.start();
  await pass(1_000);
  await source.stop();
  assert.equal(world.acknowledged, 0);
});

Deno.test("a source warns once of new messages that repeat an identity, and never of redeliveries", async () => {
  const warned = async (names: string[], { isFirstDelivery = true, losesAnswer = false } = {}) => {
    const { world, source, pass } = setup(names, { isFirstDelivery });
    world.refuses = (name) =>
      losesAnswer && !world.stored.includes(name) && world.stored.push(name) > 0
        ? new Error("no answer")
        : undefined;
    source.start();
    await pass(2_000);
    await source.stop();
    assert.equal(world.acknowledged, names.length);
    return world.logged.flatMap((line) => /no job of the message (\w+)/.exec(line)?.[1] ?? []);
  };
  assert.deepEqual(await warned(["a1", "b1", "b1", "a1"]), ["b1"]);
  assert.deepEqual(await warned(["a1", "a1"], { isFirstDelivery: false }), []);
  assert.deepEqual(await warned(["a1", "b1"], { losesAnswer: true }), []);
});

/** The TypeScript client's items: their handles, and that they are added once and in order, whatever requests fail. */
import assert from "node:assert/strict";
import { defineJob } from "../../mod.ts";
import { makeWorld } from "../../node/test_node/test_node.ts";
import { TimeKeeper } from "../../node/test_node/time_keeper.ts";
import {
  type Client,
  createClient,
  type RequesterOptions,
  type UnreachableError,
} from "../../sdk/typescript/client.ts";
import { Fault } from "../../runtime/fault.ts";
import { eventLoopTurn } from "../../sim/world/virtual_time.ts";

const list = defineJob({
  name: "list",
  collect: { wait: "1h", size: 5 },
  run: (_, items: number[]) => items,
});
const numbers = (count: number, from = 0) => Array.from({ length: count }, (_, at) => from + at);

/** What becomes of a request: `lost` is an answer that is lost, and `refused` a 503 of a proxy. */
type Fate = "lost" | "refused";

function scene(options: Partial<RequesterOptions> = {}) {
  const world = makeWorld({ handlers: [list], config: {}, startMs: Date.parse("2030-01-01") });
  const time = new TimeKeeper(world, { patienceMs: 20_000 });
  const fates: Fate[] = [];
  const client: Client = createClient({
    url: "http://localhost",
    wait: (ms) => time.pause(Math.ceil(ms)),
    async fetch(input, init) {
      const fate = fates.shift();
      if (fate === "refused") return new Response("", { status: 503 });
      const answer = await time.fetch(new Request(input, init));
      if (fate === undefined) return answer;
      await answer.text();
      throw new TypeError("the connection was reset");
    },
    ...options,
  });
  const lists = async () => (await client.jobs({ order: "oldest" })).jobs;
  const items = async () => (await lists()).flatMap(({ payload }) => payload);
  return { client, fates, lists, items, world };
}

Deno.test("the handles of items are those of their lists, also after lost answers", async () => {
  const ways: Record<string, (client: Client) => Promise<{ result(): Promise<unknown> }[]>> = {
    "concurrent calls": (client) => Promise.all(numbers(7).map((n) => client.submit("list", n))),
    "submitMany": async (client) =>
      (await client.submitMany(numbers(7).map((payload) => ({ name: "list", payload }))))
        .map((outcome) => outcome.kind === "accepted" ? outcome.job : assert.fail(outcome.kind)),
  };
  for (const [way, submit] of Object.entries(ways)) {
    for (const failures of [[], ["lost", "lost"]] as const) {
      const { client, fates, items } = scene();
      fates.push(...failures);
      const jobs = await submit(client);
      assert.deepEqual(await items(), numbers(7), way);
      assert.deepEqual(await jobs[4]!.result(), numbers(5), way);
      assert.deepEqual(await jobs[6]!.result(), [5, 6], way);
    }
  }
});

Deno.test("a call with the idempotencyKey of an error adds nothing, also after the list has run", async () => {
  const { client, fates, items } = scene({ attempts: 1 });
  const first = await client.submit("list", 0);
  fates.push("lost");
  const { idempotencyKey } = await client.submit("list", 1)
    .then(() => assert.fail("answered"), (error: UnreachableError) => error);
  assert.deepEqual(await first.result(), [0, 1]);
  assert.equal((await client.submit("list", 1, { idempotencyKey: idempotencyKey! })).id, first.id);
  assert.deepEqual(await items(), [0, 1]);
});

Deno.test("an item never overtakes one of its list that is retried, and other lists don't wait", async () => {
  const ways: Record<string, (client: Client, n: number) => Promise<unknown>> = {
    "its definition": (client, n) => client.submit(list, n),
    "collect in the call": (client, n) => client.submit("list", n, { collect: {} }),
    "an earlier answer": (client, n) => client.submit("list", n),
  };
  for (const [way, submit] of Object.entries(ways)) {
    const pause = Promise.withResolvers<void>();
    const { client, fates, lists } = scene({ wait: () => pause.promise });
    const hasEarlier = way === "an earlier answer";
    if (hasEarlier) await submit(client, 0);
    fates.push("refused");
    const calls = [submit(client, 1)];
    await eventLoopTurn();
    calls.push(submit(client, 2));
    await client.submit(list, 9, { collect: { key: "other" } });
    pause.resolve();
    await Promise.all(calls);
    const { payload } = (await lists()).find(({ collected }) => collected?.key === null)!;
    assert.deepEqual(payload, hasEarlier ? [0, 1, 2] : [1, 2], way);
  }
});

Deno.test("submitMany keeps its order when the node takes only its first items", async () => {
  let repetitions = 0;
  for (const failing of numbers(8)) {
    const { client, items, world } = scene({
      wait: (): Promise<void> => (repetitions++, world.clock.tick()),
    });
    await client.submit(list, 0);
    const load = world.store.load.bind(world.store);
    let reads = 0;
    world.store.load = (...call) =>
      reads++ === failing
        ? Promise.reject(new Fault("store.load", "overloaded", { message: "busy" }))
        : load(...call);
    const outcomes = await client.submitMany(
      numbers(22, 1).map((payload) => ({ name: "list", payload })),
    );
    world.store.load = load;
    assert.ok(outcomes.every(({ kind }) => kind === "accepted"));
    assert.deepEqual(await items(), numbers(23));
  }
  assert.ok(repetitions > 2, "the failures reached the client");
});

Deno.test("an item with an id of the user's own is refused, and spoils no other", async () => {
  const { client, items } = scene();
  await assert.rejects(client.submit(list, 0, { id: "order-7" }), {
    status: 400,
    message: /id: can't be used with collect, which the handler list declares/,
  });
  const outcomes = await client.submitMany([
    { name: "list", payload: 1, id: "order-7" },
    { name: "list", payload: 2 },
  ]);
  assert.deepEqual(outcomes.map(({ kind }) => kind), ["refused", "accepted"]);
  assert.deepEqual(await items(), [2]);
});

Deno.test("a key that is undefined is refused, so that different users' items don't share a list", async () => {
  const { client, items } = scene();
  const collect = { key: undefined as unknown as string };
  const message = /collect: key must be a string .* all items are to share a list/;
  await assert.rejects(client.submit(list, 0, { collect }), { status: 400, message });
  const [outcome] = await client.submitMany([{ name: "list", payload: 1, collect }]);
  assert.equal(outcome!.kind, "refused");
  assert.deepEqual(await items(), []);
});

Deno.test("submitIn completes collect, and its handle says why an item has no job", async () => {
  const { client } = scene();
  const sent: (string | null)[] = [];
  const query = (_: string, values: (string | null)[]) => {
    sent.push(...values);
    return Promise.resolve([{ id: "s".padEnd(28, "0") }]);
  };
  const job = await client.submitIn({ query }, list, 1, { collect: { key: "k", size: 2 } });
  assert.deepEqual(JSON.parse(sent.at(-1)!), { collect: { key: "k", size: 2, wait: "1h" } });
  await assert.rejects(job.result(), /it was an item for a list/);
});

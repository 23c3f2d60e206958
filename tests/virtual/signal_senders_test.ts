/** What a key's job takes from those who signal it, and what they are told, on virtual time. */
import assert from "node:assert/strict";
import { SPEC_DEFAULTS } from "../../actors/job/spec.ts";
import type { HandlerContext } from "../../mod.ts";
import { LOAD_IDS_MAX } from "../../runtime/limits.ts";
import { NamespacedJobs } from "../../services/access/namespaced/jobs.ts";
import { submitOne } from "../../services/jobs/submit/lists.ts";
import type { JobNaming } from "../../services/jobs/service.ts";
import { type Json, signalShop, takeAll } from "../support/signal_shop.ts";

const RUNS = {
  cart: takeAll,
  other: takeAll,
};
const ORDERED = { queues: { default: { perKey: { ordered: true } } } };

function shop(config: Json = {}) {
  const node = signalShop(RUNS, config);
  /** Submits as an API key with this namespace does. */
  async function submitIn(namespace: string, options: Json, naming: JobNaming) {
    const spec = { ...SPEC_DEFAULTS, name: "cart", queue: namespace, runAtMs: 0, ...options };
    const outcome = submitOne(new NamespacedJobs(node.world.jobs, [namespace]), { spec, naming });
    await node.pass("1s");
    const { record, warning } = await outcome as { record: { id: string }; warning?: string };
    return { id: record.id, warning };
  }
  const signal = { name: "add", body: "1" };
  const gate = { mode: "unique", key: "k", windowMs: null, onConflict: "keep", signal } as const;
  return {
    ...node,
    teamAdd: (queue: string, name = "cart") =>
      submitIn(queue.split(".")[0]!, { queue, name }, { kind: "gated", gate }),
  };
}

Deno.test("whoever first signals a job with an ordered key is told that it blocks that key", async () => {
  const { add, delay, log } = shop(ORDERED);
  const BLOCKS = /has the ordered key "\w+" in the queue default/;
  assert.match(`${(await add(1, { concurrencyKey: "ann" })).warnings}`, BLOCKS);
  const behind = await add(1, { unique: { key: "behind" }, concurrencyKey: "ann" });
  assert.match(`${behind.warnings}`, BLOCKS);
  assert.match(`${await log(behind.id)}`, BLOCKS);
  const unique = { key: "earlier" };
  await delay("1s", { unique, concurrencyKey: "bob" });
  assert.match(`${(await add(1, { unique })).warnings}`, BLOCKS);
  assert.doesNotMatch(`${(await add(2, { unique })).warnings}`, BLOCKS);
  const unordered = { unique: { key: "free" }, concurrencyKey: "ann", queue: "other" };
  assert.equal((await add(1, unordered)).warnings, undefined);
});

const TWO = /signals for the unique key "k" now go to two jobs of cart/;

Deno.test("a sender without namespaces is told of a team's job with its key", async () => {
  for (const queue of ["shop.carts", "default"]) {
    const { teamAdd, add, log } = shop();
    const team = await teamAdd("shop.carts");
    const { id, warnings } = await add(1, { queue });
    assert.match(`${warnings}`, TWO);
    assert.match(`${await log(id)}`, TWO);
    // Other teams may read that log.
    assert.equal(`${warnings}`.includes(team.id), queue === "shop.carts");
  }
});

Deno.test("a team is told of a second job of its key, but of no other team's", async () => {
  const { teamAdd, add, pass } = shop();
  await add(1, { queue: "shop.carts" });
  assert.equal((await teamAdd("bank")).warning, undefined);
  assert.match(`${(await teamAdd("shop.carts")).warning}`, TWO);
  assert.match(`${(await teamAdd("bank.cards")).warning}`, TWO);
  assert.equal((await teamAdd("bank.loans", "other")).warning, undefined);
  await pass("2m");
  assert.equal((await teamAdd("shop.carts")).warning, undefined);
});

/** A shop with so many queues that have an unfinished job. */
async function busyShop(queues: number) {
  const node = shop();
  const jobs = Array.from({ length: queues }, (_, at) => `shop.q${at}`)
    .map((queue) => ({ name: "cart", queue, delay: "1d" }));
  assert.equal((await node.ask("POST /jobs", jobs)).errors?.length ?? 0, 0);
  await node.pass("1s");
  return node;
}

Deno.test("a second job of a key is found among any number of queues", async () => {
  const { teamAdd, add } = await busyShop(LOAD_IDS_MAX + 10);
  await teamAdd("shop.z");
  assert.match(`${(await add(1)).warnings}`, TWO);
  assert.match(`${(await teamAdd("shop.y")).warning}`, TWO);
});

Deno.test("other queues add nothing to the cost of a key's job unless teams have such jobs", async () => {
  async function idsRead(queues: number): Promise<number> {
    const { world: { store }, add, teamAdd } = await busyShop(queues);
    await teamAdd("shop.carts", "other");
    const load = store.load.bind(store);
    let count = 0;
    store.load = (ids, options) => {
      count += ids.length;
      return load(ids, options);
    };
    await add(1);
    return count;
  }
  assert.equal(await idsRead(60), await idsRead(1));
});

Deno.test("each signal for a delayed job is told when that job is due", async () => {
  const { add, delay, pass } = shop();
  await delay("1h");
  const DUE = /isn't due until 2027-01-10T13:00:00/;
  for (const body of [1, 2]) assert.match(`${(await add(body)).warnings}`, DUE);
  await pass("1h");
  assert.equal((await add(3)).warnings, undefined);
});

Deno.test("whoever delays a job with unread signals of its key is told of them", async () => {
  const { add, delay, ask } = shop();
  const { id } = await delay("1h");
  const update = async (changes: Json) => (await ask(`PATCH /job/${id}`, changes)).warnings;
  assert.equal(await update({ delay: "2h" }), undefined);
  await add(1);
  assert.match(`${await update({ delay: "3h" })}`, /unread signals.*due, at 2027-01-10T15:00/);
  assert.equal(await update({ delay: 0 }), undefined);
});

Deno.test("a signal for a held job is told so", async () => {
  let first = "add";
  const { add, pass } = signalShop(
    {
      cart: {
        strict: true,
        async run(ctx: HandlerContext) {
          await ctx.waitFor(first, { name: "first" });
          return takeAll(ctx);
        },
      },
    },
    {},
    { holdsJobs: true },
  );
  await add(1);
  await pass("1s");
  first = "other";
  await add(2);
  await pass("5s");
  assert.match(`${(await add(3)).warnings}`, /that job is held.*Its error says/);
});

Deno.test("a job that waits with a key isn't advised to get a key's signal with one", async () => {
  const cart = (ctx: HandlerContext) => ctx.waitFor("add", { key: 1 });
  const { add, pass, log } = signalShop({ cart });
  const { id } = await add(1);
  await pass("1s");
  assert.match(
    `${await log(id)}`,
    /no key of its own, so the wait needs the option keylessSignals/,
  );
});

for (const isSignalled of [true, false]) {
  Deno.test(`a deadline's log tells whether a wait had ended before it: ${isSignalled}`, async () => {
    async function run(ctx: HandlerContext) {
      await ctx.step("reserve", () => null, { undo: "noop" });
      await ctx.waitFor("paid");
    }
    const { ask, pass, log } = signalShop({ order: { run, sla: { cancelAfter: "1m" } } });
    const { id } = await ask("POST /job", { name: "order" });
    await pass("1s");
    await ask("PUT /queue/default", { paused: true });
    if (isSignalled) await ask(`POST /job/${id}/signal/paid`, {});
    await pass("2m");
    assert.equal(/the handler may never have got it/.test(`${await log(id)}`), isSignalled);
  });
}

/** Jobs that one actor creates in several commits keep the order of their key, however late one commit is told. */
import assert from "node:assert/strict";
import { isDeepStrictEqual } from "node:util";
import type { AddressedNews } from "../../actors/order/outbox.ts";
import { defineJob, type HandlerContext } from "../../mod.ts";
import { makeWorld } from "../../node/test_node/test_node.ts";
import { TimeKeeper } from "../../node/test_node/time_keeper.ts";

const KEY = { queue: "q", concurrencyKey: "a" };
const upTo = (count: number) => Array.from({ length: count }, (_, n) => n);

/** The payloads of `note` in the order of their runs, if the first commit's news can't be told for 5 s, as in a failover. */
async function ranAfter(
  request: readonly [line: string, body: unknown],
  run: (ctx: HandlerContext) => unknown = () => {},
): Promise<unknown[]> {
  const ran: unknown[] = [];
  const handlers = [
    defineJob({ name: "main", run }),
    defineJob({ name: "note", run: (ctx, n) => void ran.push(n ?? +ctx.scheduledFor) }),
  ];
  const world = makeWorld({ handlers, config: {}, startMs: 0 });
  const time = new TimeKeeper(world, { patienceMs: 20_000 });
  const ask = async (line: string, body: unknown) => {
    const [method = "", path] = line.split(" ");
    const init = {
      method,
      body: JSON.stringify(body),
      headers: { "content-type": "application/json" },
    };
    const response = await time.fetch(new Request(`http://localhost${path}`, init));
    assert.ok(response.ok, await response.text());
  };
  await ask("PUT /queue/q", { perKey: { ordered: true } });

  const { router } = world.system;
  const send = router.send.bind(router);
  let late: { readonly news: unknown; readonly untilMs: number } | undefined;
  router.send = (to, letter, settle) => {
    const [news] = (letter.message as { news?: readonly AddressedNews[] }).news ?? [];
    if (news !== undefined) late ??= { news, untilMs: time.nowMs + 5_000 };
    const isLate = late !== undefined && isDeepStrictEqual(news, late.news) &&
      time.nowMs < late.untilMs;
    if (isLate) queueMicrotask(() => settle({ kind: "busy" }));
    else send(to, letter, settle);
  };
  await ask(...request);
  await time.pass("30s");
  assert.ok(late !== undefined);
  return ran;
}

const MAIN = ["POST /job", { name: "main" }] as const;

Deno.test("the children of a fan-out keep the order of their key", async () => {
  assert.deepEqual(await ranAfter(MAIN, (ctx) => ctx.callEach("note", upTo(90), KEY)), upTo(90));
});

Deno.test("calls in several commits, and submissions after them, keep the order of their key", async () => {
  const ran = await ranAfter(MAIN, async (ctx) => {
    for (const n of upTo(3)) {
      void ctx.call("note", n, { ...KEY, detached: true });
      await ctx.sleep("10ms");
    }
    await ctx.submit("note", 3, KEY);
  });
  assert.deepEqual(ran, upTo(4));
});

Deno.test("the jobs of a schedule keep the order of their key", async () => {
  const schedule = { every: "2s", overlap: "allow", job: { name: "note", ...KEY } };
  const ran = await ranAfter(["PUT /schedule/often", schedule]) as number[];
  assert.ok(ran.length > 5);
  assert.deepEqual(ran, ran.toSorted((one, other) => one - other));
});

Deno.test("the jobs of a flow keep the order of their key", async () => {
  const jobs = [
    { key: "first", job: { name: "note", payload: 0, ...KEY } },
    { key: "other", job: { name: "main" } },
    { key: "second", job: { name: "note", payload: 1, ...KEY }, dependsOn: ["other"] },
  ];
  assert.deepEqual(await ranAfter(["POST /flow", { jobs }]), upTo(2));
});

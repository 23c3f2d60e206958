/** What the calls that dashboards poll, and `drain`, ask of the node and its store. bench/bullmq_calls.ts has their times. */
import assert from "node:assert/strict";
import { Queue } from "../../../sdk/typescript/bullmq.ts";
import { commandNode } from "../../support/command_node.ts";

/** Requests, and jobs that searches of the store have returned. */
async function costsWith(count: number) {
  const { world: { store }, send } = commandNode({});
  let cost = { requests: 0, found: 0 };
  const { find } = store;
  store.find = async (query) => {
    const page = await find.call(store, query);
    cost.found += page.snapshots.length;
    return page;
  };
  await using server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen() {} },
    async (asked) => {
      cost.requests++;
      const { url, method, headers } = asked;
      return await send(url, { method, headers, body: await asked.text() || null });
    },
  );
  const queue = new Queue("q", { connection: { url: `http://127.0.0.1:${server.addr.port}` } });
  await queue.addBulk(Array.from(
    { length: count },
    (_, data) => ({ name: "a", data, opts: { priority: [0, 1, 0, 100][data % 4] } }),
  ));
  const costOf = async (call: () => Promise<unknown>, expected: unknown) => {
    cost = { requests: 0, found: 0 };
    assert.deepEqual(await call(), expected);
    return { ...cost };
  };
  const halves = { waiting: count / 2, prioritized: count / 2, paused: 0 };
  return {
    counts: await costOf(() => queue.getJobCounts("waiting", "prioritized"), halves),
    first: await costOf(
      async () => (await queue.getWaiting(0, 9)).map(({ data }) => data / 2),
      [...Array(10).keys()],
    ),
    drain: await costOf(() => queue.drain().then(() => queue.getJobCountByTypes()), 0),
  };
}

Deno.test("20,000 jobs are counted and listed like 200, and drained with few requests", async () => {
  const [few, many] = [await costsWith(200), await costsWith(20_000)];
  const figures = JSON.stringify({ few, many });
  assert.deepEqual(many.counts, few.counts);
  assert.ok(many.first.requests <= few.first.requests + 1, figures);
  assert.ok(many.first.found <= few.first.found + 10, figures);
  assert.ok(many.drain.requests < 200, figures);
});

import assert from "node:assert/strict";
import { createTestNode } from "../../testing.ts";
import { HISTORY_COMMAND } from "../../cli/requests/history_command.ts";
import { setup } from "../testing/setup.ts";

Deno.test("GET /history tells what became of a node's jobs, and when", async () => {
  const node = createTestNode();
  const { client } = node;
  await client.queues.put("mail", { paused: true });
  await client.submit("noop", null, { queue: "mail" });
  await client.submit("fail", null, { retry: { attempts: 3, base: "1s" } });
  await (await client.submit("noop", null, { delay: "1h" })).cancel();
  await node.pass("5m");
  await client.queues.put("mail", { paused: false });
  await node.pass("1m");

  const history = await client.history({ by: "name" });
  const { lag, runTime, ...counts } = history.total;
  assert.deepEqual(counts, { completed: 1, failed: 1, cancelled: 1, retried: 2 });
  assert.deepEqual([lag?.count, runTime?.count], [4, 4]);
  assert.equal(history.points.find(({ completed }) => completed)?.at, "2030-01-01T00:05:00.000Z");
  const { total } = await client.history({ range: "week", queue: "mail" });
  assert.deepEqual([total.failed, Math.round(total.lag!.p50 / 60_000)], [0, 5]);

  const text = HISTORY_COMMAND.request([], {}, () => "").show({ ...history });
  assert.match(text, /^completed +·{59}█·$/m);
  assert.match(text, /^fail +0 +1 +2 /m);
});

Deno.test("GET /history names the ranges that there are, and is a field of GraphQL", async () => {
  const { ask } = setup();
  assert.match((await ask("GET /history?range=month")).text, /must be hour, day or week/);
  const query = "{ history(range: day, by: queue) { step total { lag { p99 } } groups { key } } }";
  assert.deepEqual((await ask("POST /graphql", { body: { query } })).json, {
    data: { history: { step: 1_800_000, total: { lag: null }, groups: [] } },
  });
});

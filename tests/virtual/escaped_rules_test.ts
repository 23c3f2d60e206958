/** What gets past a key's order is announced at the time. */
import assert from "node:assert/strict";
import { commandNode } from "../support/command_node.ts";

const ACME = { concurrencyKey: "acme" };
const ORDERED = { queues: { default: { perKey: { ordered: true } } } };

Deno.test("nothing overtakes the first jobs of an acknowledged flow, however many they are", async () => {
  const ran: unknown[] = [];
  const run = (_: unknown, payload: unknown) => void ran.push(payload);
  const { client, pass } = commandNode(
    { plain: run, item: { collect: { wait: "1s" }, run } },
    ORDERED,
  );
  const flowOf = (payloads: number[]) => ({
    jobs: payloads.map((payload) => ({
      key: `job-${payload}`,
      job: { name: "plain", payload, ...ACME },
    })),
  });
  await client.submit("item", 1, ACME);
  assert.equal((await client.flows.submit(flowOf([3, 2]))).warnings, undefined);
  await client.submit("item", 4, ACME);
  await client.flows.submit(flowOf([5]));
  await client.submit("plain", 6, ACME);
  await pass("1m");
  assert.deepEqual(ran, [[1], 3, 2, [4], 5, 6]);
  for (const length of [100, 250]) {
    ran.length = 0;
    const payloads = Array.from({ length }, (_, at) => at);
    const { warnings } = await client.flows.submit(flowOf(payloads));
    await client.submit("plain", length, ACME);
    await pass("1m");
    assert.deepEqual(ran, [...payloads, length]);
    assert.equal(warnings, undefined);
  }
});

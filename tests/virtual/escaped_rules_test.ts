/** What gets past an expiry or a key's order is announced at the time. */
import assert from "node:assert/strict";
import { commandNode } from "../support/command_node.ts";

const ACME = { concurrencyKey: "acme" };
const ORDERED = { queues: { default: { perKey: { ordered: true } } } };
const noop = () => {};

function start(runs: Parameters<typeof commandNode>[0], config: Record<string, unknown> = {}) {
  const events: string[] = [];
  const node = commandNode(runs, config, {
    log(level, _text, fields) {
      if (level === "warn") events.push(`${fields?.event} ${fields?.["handler"]}`);
    },
  });
  return { ...node, events };
}

Deno.test("a list that starts with expired items says so, and the node does once", async () => {
  const { client, pass, log, events } = start({
    code: { collect: { wait: "1s" }, expires: "1m", run: noop },
  });
  const linesAfter = async (gap: string) => {
    await client.queues.put("default", { paused: true });
    const list = await client.submit("code", 0);
    for (const item of [1, 2]) {
      await pass(gap);
      await client.submit("code", item);
    }
    await client.queues.put("default", { paused: false });
    await list.result();
    return await log(list.id);
  };
  assert.deepEqual([await linesAfter("20s"), events], [[], []]);
  for (const gap of ["40s", "50s"]) {
    assert.match((await linesAfter(gap)).join("\n"), /^this list starts with expired items.*$/);
  }
  assert.deepEqual(events, ["job.items-expired code"]);
});

Deno.test("nothing overtakes the first jobs of an acknowledged flow, or its answer warns", async () => {
  const ran: unknown[] = [];
  const run = (_: unknown, payload: unknown) => void ran.push(payload);
  const { client, pass } = start({ plain: run, item: { collect: { wait: "1s" }, run } }, ORDERED);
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
  const wide = await client.flows.submit(flowOf(Array.from({ length: 150 }, (_, at) => at)));
  assert.match(wide.warnings!.join(), /no place in their ordered keys yet/);
});

import assert from "node:assert/strict";
import { defineJob } from "../../../mod.ts";
import { createTestNode } from "../../../testing.ts";

Deno.test("jobs are listed, counted and cancelled by their concurrency key, in any state", async () => {
  const { client } = createTestNode({ handlers: [defineJob({ name: "bill", run() {} })] });
  const later = { delay: "1d", queue: "mail" };
  await (await client.submit("bill", null, { id: "done", concurrencyKey: "acme/EU" })).result();
  await client.submit("bill", "x", { ...later, id: "waits", concurrencyKey: "acme/EU" });
  await client.submit("bill", "x", { ...later, id: "other", concurrencyKey: "acme/eu" });
  await client.submit("bill", "acme/EU", { ...later, id: "none" });
  const ids = async (query: Record<string, string>) =>
    (await client.jobs(query)).jobs.map(({ id }) => id).sort();
  assert.deepEqual(await ids({ concurrencyKey: "acme/EU" }), ["done", "waits"]);
  assert.deepEqual(await ids({ concurrencyKey: "acme/EU", search: '"x"' }), ["waits"]);
  assert.deepEqual(await ids({ concurrencyKey: "acme" }), []);
  const { keys } = await client.request("GET", "/jobs/matches?by=concurrencyKey") as {
    keys: { queue: string; concurrencyKey: string; states: Record<string, number> }[];
  };
  assert.deepEqual(
    keys.map(({ queue, concurrencyKey, states }) =>
      [queue, concurrencyKey, states["scheduled"], states["completed"]].join(" ")
    ).sort(),
    ["default acme/EU 0 1", "mail acme/EU 1 0", "mail acme/eu 1 0"],
  );
  await client.matching({ concurrencyKey: "acme/EU" }).cancel();
  assert.deepEqual(await ids({ state: "scheduled" }), ["none", "other"]);
});

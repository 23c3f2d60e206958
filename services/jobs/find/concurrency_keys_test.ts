import assert from "node:assert/strict";
import { matchesResponseSchema } from "../../../gateway/jobs/job_responses.ts";
import { setup } from "../../../gateway/testing/setup.ts";
import { defineJob } from "../../../mod.ts";
import { createTestNode } from "../../../testing.ts";

Deno.test("jobs are listed and cancelled by their concurrency key, in any state", async () => {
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
  await client.matching({ concurrencyKey: "acme/EU" }).apply("cancel");
  assert.deepEqual(await ids({ state: "scheduled" }), ["none", "other"]);
});

Deno.test("GET /jobs/matches counts the jobs of each concurrency key in each queue", async () => {
  const { ask } = setup();
  const job = { name: "bill", queue: "mail", concurrencyKey: "acme/EU" };
  const others = [{ id: "cancelled" }, { queue: "sms" }, { concurrencyKey: undefined }];
  await ask("POST /jobs", { body: [job, job, ...others.map((other) => ({ ...job, ...other }))] });
  await ask("DELETE /job/cancelled");
  const counted = async (query: string) => {
    const { keys } = matchesResponseSchema.parse((await ask(`GET /jobs/matches?${query}`)).json);
    return keys?.map(({ queue, concurrencyKey, states }) =>
      [queue, concurrencyKey, states.scheduled, states.cancelled].join(" ")
    ).sort();
  };
  assert.deepEqual(await counted("by=concurrencyKey"), ["mail acme/EU 2 1", "sms acme/EU 1 0"]);
  assert.deepEqual(await counted("by=concurrencyKey&queue=sms"), ["sms acme/EU 1 0"]);
  assert.equal(await counted("queue=sms"), undefined);
});

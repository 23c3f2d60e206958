/** The queue, schema and schedule that a handler declares, on the test node. */
import assert from "node:assert/strict";
import type { StandardSchema } from "../../handler/standard_schema.ts";
import { z } from "../../deps.ts";
import { defineJob } from "../../mod.ts";
import { createTestNode } from "../../testing.ts";

Deno.test("run() gets the schema's output, and an invalid payload fails at once with its field", async () => {
  const lines = z.array(z.object({ cents: z.string().transform(Number) }));
  const order = defineJob({
    name: "order",
    retry: { attempts: 5, on: ["InvalidPayloadError"] },
    schema: z.object({
      lines,
      customer: z.string().refine((id) => Promise.resolve(id !== "gone"), "is unknown"),
    }),
    run: (_ctx, { lines }) => lines[0]!.cents + 1,
  });
  const { client } = createTestNode({ handlers: [order] });
  const valid = await client.submit("order", { customer: "c", lines: [{ cents: "41" }] });
  assert.equal(await valid.result(), 42);
  const mistakes = [
    [{ customer: "c", lines: [{ cents: 41 }] }, /^invalid payload: lines\[0\]\.cents: .*string/],
    [{ customer: "gone", lines: [] }, /^invalid payload: customer: is unknown$/],
    [undefined, /^invalid payload: .*received null/],
  ] as const;
  for (const [payload, message] of mistakes) {
    const { state, attempt, error } = await (await client.submit("order", payload)).ended();
    assert.deepEqual([state, attempt, error?.name], ["failed", 1, "InvalidPayloadError"]);
    assert.match(error!.message, message);
  }
});

Deno.test("a schema may have paths of objects, may throw, and may have a default for no payload", async () => {
  let calls = 0;
  const schema: StandardSchema = {
    "~standard": {
      version: 1,
      validate() {
        if (++calls === 1) throw new Error("the database is away");
        return { issues: [{ message: "too long", path: [{ key: "to" }, { key: 2 }] }] };
      },
    },
  };
  const mail = defineJob({ name: "mail", schema, run() {} });
  const sweep = defineJob({ name: "sweep", schema: z.number().default(7), run: (_, days) => days });
  const { client } = createTestNode({ handlers: [mail, sweep] });
  const { attempt, error } = await (await client.submit("mail", {})).ended();
  assert.deepEqual([attempt, error?.message], [2, "invalid payload: to[2]: too long"]);
  assert.equal(await (await client.submit("sweep", undefined)).result(), 7);
});

Deno.test("a declared queue is the default wherever a job is submitted", async () => {
  const mail = defineJob({ name: "mail", queue: "outbox", run() {} });
  const parent = defineJob({
    name: "parent",
    async run(ctx) {
      await ctx.submit("mail", "handler");
      await ctx.submit("echo", "undeclared");
    },
  });
  const node = createTestNode({ handlers: [mail, parent] });
  const { client } = node;
  const job = (payload: unknown) => ({ name: "mail", payload });
  await client.submit("mail", "one");
  await client.submit("mail", "named", { queue: "urgent" });
  await client.submitMany([job("bulk")]);
  await client.submit("parent", "parent", { queue: "own" });
  await client.flows.submit({ jobs: [{ job: job("flow") }] });
  await client.schedules.put("a", { every: "1m", job: job("schedule") });
  await client.schedules.put("b", {
    every: "1m",
    flow: { jobs: [{ job: job("scheduled flow") }] },
  });
  await node.pass("90s");
  const { jobs } = await client.jobs();
  assert.deepEqual(Object.fromEntries(jobs.map(({ payload, queue }) => [payload, queue])), {
    "one": "outbox",
    "named": "urgent",
    "bulk": "outbox",
    "parent": "own",
    "handler": "outbox",
    "undeclared": "own",
    "flow": "outbox",
    "schedule": "outbox",
    "scheduled flow": "outbox",
  });
});

Deno.test("a declared schedule runs with its payload and its handler's queue and retry rules", async () => {
  const runs: string[] = [];
  const report = defineJob({
    name: "report",
    queue: "reports",
    retry: { attempts: 2 },
    schedule: { cron: "0 2 * * *", startAt: new Date("2030-01-02T00:00Z"), payload: { to: "ops" } },
    run(ctx, { to }: { to: string }) {
      runs.push(`${ctx.scheduledFor.toISOString()} ${to}`);
      throw new Error("no data");
    },
  });
  const node = createTestNode({ handlers: [report] });
  const { declaredBy, orphaned, job } = await node.client.schedules.get("report");
  assert.deepEqual([declaredBy, orphaned, job?.queue], ["report", false, "reports"]);
  await node.pass("2d");
  assert.deepEqual(runs, ["2030-01-02T02:00:00.000Z ops", "2030-01-02T02:00:00.000Z ops"]);
});

Deno.test("createTestNode() refuses an invalid declared schedule, and names the field", () => {
  const create = (schedule: object) => () =>
    createTestNode({ handlers: [{ name: "report", schedule, run() {} }] });
  assert.throws(create({ cron: "0 25 * * *" }), /report: schedule\.cron: /);
  assert.throws(create({ cron: "@daily", timezone: "Mars/Olympus" }), /schedule\.timezone: /);
  assert.throws(create({ every: "1h", job: {} }), /schedule\.job: /);
  assert.throws(create({}), /exactly one of cron, every and rrule/);
});

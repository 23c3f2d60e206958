/** Runs docs/recipes/customer-time-zones.md. */
import assert from "node:assert/strict";
import type { JobDefinition } from "../../mod.ts";
import { createTestNode } from "../../testing.ts";
import { ManualExamples } from "../support/manual_examples.ts";
import { linesOfJobs } from "../support/warnings.ts";

const page = new ManualExamples("recipes/customer-time-zones.md");
const [CALLS, HANDLERS] = ["const setReport", "defineJob({"];
for (const part of [CALLS, HANDLERS]) page.block(part);
page.assertAllUsed();

interface Calls {
  setReport(customer: { id: string; hour: number; timezone: string }): Promise<unknown>;
  deleteReport(id: string): Promise<unknown>;
  listReports(): AsyncIterable<{ customerId: string; timezone: string; nextAt: string }>;
}

const BERLIN = { id: "ann", hour: 9, timezone: "Europe/Berlin" };
const NEW_YORK = { ...BERLIN, timezone: "America/New_York" };

/** By default it begins at midnight UTC, two days before Berlin's summer time. The first `outages` reports throw. */
async function start(
  { outages = 0, now = "2027-03-26T00:00:00Z" }: {
    outages?: number;
    now?: string;
  } = {},
) {
  /** The customer, the report's day, and the day and hour in UTC at which it was sent. */
  const sent: string[] = [];
  const keys: string[] = [];
  const sendReport = (id: string, day: string, { idempotencyKey }: { idempotencyKey: string }) => {
    if (keys.push(idempotencyKey) <= outages) throw new Error("the mail server is down");
    sent.push(`${id} ${day} at ${node.now.toISOString().slice(8, 13)}`);
  };
  const handlers = await page.import<Record<string, JobDefinition>>(HANDLERS, {
    scope: { sendReport },
  });
  const node = createTestNode({
    handlers: Object.values(handlers),
    now,
  });
  const calls = await page.import<Calls>(CALLS, { scope: { client: node.client } });
  return { ...calls, node, sent, keys };
}

Deno.test("each customer gets a report at their own hour, until it is deleted", async () => {
  const { node, sent, setReport, deleteReport } = await start();
  await setReport(BERLIN);
  await setReport(BERLIN);
  await setReport({ id: "bo", hour: 7, timezone: "Australia/Sydney" });
  await node.pass("2d");
  await deleteReport("bo");
  await deleteReport("bo");
  await node.pass("1d");
  assert.deepEqual(sent, [
    "ann 2027-03-26 at 26T08",
    "bo 2027-03-27 at 26T20",
    "ann 2027-03-27 at 27T08",
    "bo 2027-03-28 at 27T20",
    "ann 2027-03-28 at 28T07",
  ]);
  assert.deepEqual(await linesOfJobs(node.client), []);
});

Deno.test("a move to the west, or to a later hour, repeats no report", async () => {
  const { node, sent, setReport } = await start();
  await setReport(BERLIN);
  await node.pass("11h");
  await setReport(NEW_YORK);
  await node.pass("27h");
  await setReport({ ...NEW_YORK, hour: 18 });
  await node.pass("1d");
  assert.equal((await node.client.schedules.get("report:ann")).fired, 4);
  assert.deepEqual(sent, ["ann 2027-03-26 at 26T08", "ann 2027-03-27 at 27T13"]);
});

Deno.test("a move to the east skips a day, which a trigger makes up for once", async () => {
  const { node, sent, setReport } = await start();
  await setReport(NEW_YORK);
  await node.pass("11h");
  await setReport(BERLIN);
  await node.pass("4h");
  assert.deepEqual(sent, []);
  for (const span of ["1h", "1d"]) {
    await node.client.schedules.trigger("report:ann");
    await node.pass(span);
  }
  assert.deepEqual(sent, ["ann 2027-03-26 at 26T15", "ann 2027-03-27 at 27T08"]);
});

Deno.test("a report that fails is sent later under the same key", async () => {
  const { node, sent, keys, setReport } = await start({ outages: 3 });
  await setReport(BERLIN);
  await node.pass("1d");
  assert.deepEqual(sent, ["ann 2027-03-26 at 26T08"]);
  assert.deepEqual(keys, Array(4).fill(keys[0]));
});

Deno.test("a wrong zone, hour or id is refused, and the old schedule stays", async () => {
  const { node, sent, setReport } = await start();
  await setReport(BERLIN);
  await assert.rejects(setReport({ ...BERLIN, timezone: "Berlin" }), /RefusedError.*timezone/);
  await assert.rejects(setReport({ ...BERLIN, hour: 25 }), /RefusedError.*hour/);
  await assert.rejects(setReport({ ...BERLIN, id: "ann@example.com" }), /RefusedError.*id: must/);
  await node.pass("1d");
  assert.deepEqual(sent, ["ann 2027-03-26 at 26T08"]);
});

Deno.test("the list has all customers of several pages, and no other schedule", async () => {
  const { node, setReport, listReports } = await start();
  const ids = Array.from({ length: 120 }, (_, at) => `c${at}`).sort();
  await Promise.all(ids.map((id) => setReport({ ...BERLIN, id })));
  await node.client.schedules.put("other", { every: "1h", job: { name: "noop" } });
  assert.ok((await node.client.schedules.list({ name: "report-due" })).cursor);
  const listed = await Array.fromAsync(listReports());
  assert.deepEqual(listed.map(({ customerId }) => customerId).sort(), ids);
  assert.ok(listed.every(({ nextAt }) => nextAt === "2027-03-26T08:00:00.000Z"));
});

Deno.test("an hour that the clocks skip or repeat has one report, and so has a missing midnight", async () => {
  const cases = [
    ["Europe/Berlin", 2, "03-28", ["03-27 at 27T01", "03-28 at 28T01", "03-29 at 29T00"]],
    ["Europe/Berlin", 2, "10-31", ["10-30 at 30T00", "10-31 at 31T00", "11-01 at 01T01"]],
    ["America/Santiago", 0, "09-05", ["09-04 at 04T04", "09-05 at 05T04", "09-06 at 06T03"]],
    ["America/Nuuk", 23, "03-28", ["03-26 at 27T01", "03-27 at 28T01", "03-28 at 29T00"]],
    ["America/Scoresbysund", 23, "03-28", ["03-26 at 27T01", "03-27 at 28T01", "03-28 at 29T00"]],
    ["America/Nuuk", 0, "03-28", ["03-27 at 27T02", "03-28 at 28T01", "03-29 at 29T01"]],
  ] as const;
  for (const [timezone, hour, day, reports] of cases) {
    const now = new Date(Date.parse(`2027-${day}T12:00:00Z`) - 2 * 86_400_000).toISOString();
    const { node, sent, setReport } = await start({ now });
    await setReport({ id: "ann", hour, timezone });
    await node.pass("3d");
    assert.deepEqual(sent, reports.map((report) => `ann 2027-${report}`));
  }
});

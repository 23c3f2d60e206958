/** A large request lets the event loop turn, whatever becomes of its items, and gets the answer of a small one. */
import assert from "node:assert/strict";
import { PIECE_CHARS } from "../runtime/json/pieces.ts";
import { SLICE_MS } from "../runtime/pacer.ts";
import { SlowClock } from "../runtime/testing/slow_clock.ts";
import { bulkResponseSchema } from "./jobs/job_responses.ts";
import { BULK_ERRORS_LISTED_MAX, CHECKED_VALUES_MAX, PARSED_AT_ONCE_VALUES_MAX } from "./limits.ts";
import { setup, type TestRequest } from "./testing/setup.ts";

const ITEMS = 500;
const LINES = { "content-type": "application/x-ndjson" };
const copies = <Item>(item: Item, count = ITEMS): Item[] => Array(count).fill(item);
const fields = (count: number) =>
  Object.fromEntries(Array.from({ length: count }, (_, at) => [`f${at}`, at]));

async function turnsOf(route: string, request: TestRequest) {
  const clock = new SlowClock();
  const answer = await setup({ clock }).fetch(route, request);
  assert.ok(answer.ok, await answer.text());
  return clock.turns;
}

for (const job of [{ name: "mail", data: 1 }, { name: "mail" }]) {
  const lines = `${JSON.stringify(job)}\n`.repeat(ITEMS);
  const submissions = copies({ job });
  const query = "mutation($jobs: [JobInput!]!) { submitJobs(jobs: $jobs) { accepted } }";
  const isValid = !("data" in job);
  const requests: Record<string, [string, TestRequest]> = {
    "an array": ["POST /jobs", { body: copies(job) }],
    "NDJSON": ["POST /jobs", { body: lines, headers: LINES }],
    "a streamed answer": ["POST /jobs", {
      body: lines,
      headers: { ...LINES, accept: LINES["content-type"] },
    }],
    "a batch": ["POST /jobs/batch", { body: { submissions } }],
    "a serial batch": ["POST /jobs/batch", { body: { submissions, serial: true } }],
    "GraphQL": ["POST /graphql", {
      body: { query, variables: { jobs: copies(isValid ? job : { name: "a b" }) } },
    }],
  };
  for (const [what, [route, request]] of Object.entries(requests)) {
    Deno.test(`${what} of ${isValid ? "valid" : "invalid"} jobs lets the event loop turn`, async () => {
      assert.ok(await turnsOf(route, request) >= ITEMS / SLICE_MS - 1);
    });
  }
}

Deno.test("lines that are no JSON, and blank ones, let the event loop turn", async () => {
  for (const line of ["{\n", "\n"]) {
    const body = ReadableStream.from(copies(new TextEncoder().encode(line)));
    assert.ok(await turnsOf("POST /jobs", { body, headers: LINES }) >= ITEMS / SLICE_MS - 1);
  }
});

Deno.test("a worker's reports let the event loop turn", async () => {
  const body = { worker: { id: "w", handlers: [{ name: "a" }] }, reports: copies({ kind: "?" }) };
  assert.ok(await turnsOf("POST /work", { body }) >= ITEMS / SLICE_MS - 1);
});

Deno.test("the fingerprint of a large payload lets the event loop turn", async () => {
  const job = { name: "mail", payload: fields(PARSED_AT_ONCE_VALUES_MAX + 1) };
  const headers = { "idempotency-key": "k" };
  const requests: [string, TestRequest][] = [
    ["POST /job", { body: job, headers }],
    ["POST /jobs/batch", { body: { submissions: [{ job, idempotencyKey: "k" }] } }],
    ["POST /flow", { body: { jobs: [{ job }] }, headers }],
  ];
  for (const [route, request] of requests) assert.ok(await turnsOf(route, request) >= 2, route);
});

Deno.test("a body of very many values keeps its payloads, and members that only have their name", async () => {
  const { ask, jobs } = setup();
  const payload = fields(CHECKED_VALUES_MAX + 10);
  const metadata = { payload: "x".repeat(300), body: "y" };
  assert.equal((await ask("POST /job", { body: { name: "a", payload, metadata } })).status, 202);
  const { job } = [...jobs.records.values()][0]!;
  assert.equal(job.spec.payload, JSON.stringify(payload));
});

Deno.test("too many values outside of payloads are refused before they are parsed", async () => {
  // Parsing would find that it is not JSON.
  const body = `{"name":"a","tags":[${"1,".repeat(CHECKED_VALUES_MAX + 1)}?]}`;
  const { status, text } = await setup().ask("POST /job", { body });
  assert.equal(status, 400);
  assert.match(text, /at most 120000 values outside of payloads/);
});

Deno.test("jobs beyond the listed errors are still checked, and the listed ones explained", async () => {
  const body = [...copies({ name: "a", data: 1 }, BULK_ERRORS_LISTED_MAX + 5), { name: "a" }];
  const told = bulkResponseSchema.parse((await setup().ask("POST /jobs", { body })).json);
  assert.deepEqual([told.accepted, told.rejected], [1, BULK_ERRORS_LISTED_MAX + 5]);
  assert.match(told.errors.at(-1)!.detail, /did you mean payload/);
});

Deno.test("a large variable of GraphQL is checked with pauses, and gives what a small one gives", async () => {
  const query = "mutation($jobs: [JobInput!]!) { submitJobs(jobs: $jobs) { accepted } }";
  const job = { name: "a", tags: "one", payload: fields(600) };
  const { ask, jobs } = setup();
  const valid = await ask("POST /graphql", { body: { query, variables: { jobs: job } } });
  assert.deepEqual(valid.json, { data: { submitJobs: { accepted: 1 } } });
  const { spec } = [...jobs.records.values()][0]!.job;
  assert.deepEqual([spec.tags, spec.payload], [["one"], JSON.stringify(job.payload)]);
  const wrong: [job: unknown, message: RegExp][] = [
    [{ name: 7 }, /"\$jobs\[500\]\.name" .*String/],
    [{ ...job, name: undefined }, /"\$jobs\[500\]\.name" .*non-null/],
    [{ ...job, data: 1 }, /"\$jobs\[500\]" .*no field \\?"data/],
    [null, /"\$jobs\[500\]" .*non-null/],
  ];
  for (const [last, message] of wrong) {
    const clock = new SlowClock();
    const body = { query, variables: { jobs: [...copies({ name: "a" }), last] } };
    const { ask, jobs } = setup({ clock });
    const { status, json } = await ask("POST /graphql", { body });
    assert.deepEqual([status, jobs.records.size], [400, 0]);
    assert.match((json["errors"] as Error[])[0]!.message, message);
    assert.ok(clock.turns >= ITEMS / SLICE_MS - 1);
  }
});

Deno.test("a wide answer of GraphQL is written with pauses, and keeps its digits and errors", async () => {
  const clock = new SlowClock();
  const { ask } = setup({ clock });
  const payload = `{"n":12345678901234567890,"text":"${"x".repeat(PIECE_CHARS)}"}`;
  await ask("POST /job", { body: `{"id":"j","name":"a","payload":${payload}}` });
  const answerWith = async (count: number) => {
    const names = Array.from({ length: count }, (_, at) => `p${at}`);
    const query = `{ job(id: "j") { ${names.map((name) => `${name}: payload`)} } ` +
      "jobs(limit: 0) { cursor } }";
    const before = clock.turns;
    const { text, json } = await ask("POST /graphql", { body: { query } });
    assert.ok(text.includes(`"job":{${names.map((name) => `"${name}":${payload}`)}}`));
    assert.match((json["errors"] as Error[])[0]!.message, /limit/);
    return clock.turns - before;
  };
  await answerWith(1);
  assert.ok(await answerWith(1) < await answerWith(SLICE_MS + 5));
});

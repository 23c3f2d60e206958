import assert from "node:assert/strict";
import { RETENTION_DEFAULT, RETRY_DEFAULT } from "../../actors/job/spec.ts";
import { specOf } from "../../actors/job/testing/samples.ts";
import type { CallOrigin } from "../../actors/job/submitting/submit_call.ts";
import { sharedKeyHash } from "../../actors/unique/names_driver.ts";
import { readSubmission } from "./handler_submission.ts";

const own = { ...RETRY_DEFAULT, attempts: 7 };
const read = readSubmission({
  retention: RETENTION_DEFAULT,
  retryOf: (name) => name === "careful" ? own : undefined,
});
const ORIGIN = { jobId: "order-7/charge", submitter: { series: "1.0", queue: "mail" }, count: 1 };

type Asked = Readonly<Record<string, unknown>>;

function ask(request: Asked, origin: Partial<CallOrigin & { count: number }> = {}, payload = "1") {
  const call = { kind: "submit", request: JSON.stringify(request), payload } as const;
  return read(call, { ...ORIGIN, ...origin });
}

Deno.test("a submission is read as a request is, defaults included, and goes to its submitter's queue", () => {
  const { runAtMs: _, traceId: __, fingerprint: ___, ...template } = specOf({
    name: "careful",
    payload: "1",
    queue: "mail",
    retry: own,
  });
  const submission = ask({ name: "careful" });
  assert.match(submission.id, /^order-7\/~[0-9a-f]{20}$/);
  assert.deepEqual(submission, {
    id: submission.id,
    traits: submission.traits,
    job: template,
    runAtMs: null,
    delayMs: 0,
  });
  const { job, runAtMs, delayMs } = ask({
    name: "x",
    queue: "bulk",
    priority: 9,
    tags: ["a"],
    concurrencyKey: "t",
    timeout: "5s",
    delay: "1m",
    retry: { attempts: 2 },
    retention: { completed: 0 },
    sla: { startWithin: 9 },
  });
  assert.deepEqual([job.queue, job.priority, job.tags, job.timeoutMs], ["bulk", 9, ["a"], 5_000]);
  assert.deepEqual([job.retry.attempts, job.retention.completedMs], [2, 0]);
  assert.deepEqual([job.sla.startWithinMs, runAtMs, delayMs], [9, null, 60_000]);
  const at = "2027-01-01T00:00:00Z";
  assert.equal(ask({ name: "x", runAt: at }).runAtMs, Date.parse(at));
  assert.deepEqual(ask({ name: "x", expires: "1m" }).job.expiry, { afterMs: 60_000 });
});

Deno.test("a payload is kept as it came", () => {
  const text = '{"id":1970670598291982290}';
  assert.equal(ask({ name: "x" }, {}, text).job.payload, text);
});

Deno.test("a submission has the same id in every attempt, and another in another place, series or job", () => {
  const id = (request: Asked, origin = {}) => ask({ name: "x", ...request }, origin).id;
  assert.equal(id({}), id({ priority: 3 }));
  assert.equal(id({ key: "a" }), id({ key: "a" }, { count: 5 }));
  const submitter = { series: "1.2", queue: "mail" };
  const others = [id({}), id({ key: "1" }), id({ key: "a" }), id({}, { count: 2 })];
  others.push(id({}, { submitter }), id({}, { jobId: "order-7" }));
  assert.equal(new Set(others).size, others.length);
});

Deno.test("what users name themselves, and what would be too long beside its submitter, is relayed", () => {
  const { id, relay } = ask({ name: "x", id: "receipt-7" });
  assert.deepEqual([id, relay?.gate], ["receipt-7", null]);
  assert.match(relay?.id ?? "", /^order-7\/~/);
  const gate = { mode: "unique", key: "k", windowMs: 60_000, onConflict: "keep" } as const;
  const unique = ask({ name: "x", unique: { key: "k", window: "1m" } });
  assert.deepEqual(unique.relay?.gate, gate);
  assert.ok(unique.id.startsWith(`${sharedKeyHash(gate)}@`));
  const long = ask({ name: "x" }, { jobId: "x".repeat(200) });
  assert.match(long.id, /^~[0-9a-f]{20}$/);
  assert.ok(long.relay);
});

Deno.test("nothing goes where the submitting job's key may not (submit.HS1)", () => {
  const submitter = { series: "1.0", queue: "red.eu", namespaces: ["red"] };
  const within = (request: Asked) => ask({ name: "x", ...request }, { submitter });
  assert.equal(within({}).job.queue, "red.eu");
  assert.equal(within({ queue: "red" }).job.queue, "red");
  for (const queue of ["blue", "reds", "default"]) {
    assert.throws(() => within({ queue }), /queue: .* is outside the namespaces of this job/);
  }
  const unique = { key: "k" };
  const confined = within({ unique }).relay?.gate;
  assert.notEqual(confined?.key, ask({ name: "x", unique }).relay?.gate?.key);
});

Deno.test("a submission is part of its attempt's span", () => {
  const traceparent = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01";
  assert.deepEqual(ask({ name: "x" }, { traceparent }).trace, {
    traceId: "4bf92f3577b34da6a3ce929d0e0e4736",
    parentSpanId: "00f067aa0ba902b7",
  });
});

Deno.test("what is wrong is refused by the words of the API", () => {
  const cases: [Asked, RegExp][] = [
    [{}, /^name: is required$/],
    [{ name: "orrery.x" }, /^name: names that begin with orrery\. are reserved$/],
    [{ name: "x", priority: 10 }, /^priority: must be a whole number from 0 to 9$/],
    [
      { name: "x", qeue: "y", retry: { attempts: 0 } },
      /^retry\.attempts: .*; qeue: unknown field; did you mean queue\?$/,
    ],
    [{ name: "x", runAt: "tomorrow" }, /^runAt: must be a valid date/],
    [
      { name: "x", runAt: "2027-01-01T00:00:00Z", delay: 5 },
      /^delay: runAt and delay can't be used together/,
    ],
    [{ name: "x", key: "a", id: "b" }, /^key: id and key can't be used together$/],
    [{ name: "x", id: "a@schedule" }, /^id: must not end in @schedule$/],
    [{ name: "x", unique: { key: "a", onConflict: "replace" } }, /^unique\.onConflict: unknown/],
    [{ name: "x", debounce: { key: "a", wait: 5 } }, /^debounce: is only supported by POST \/job/],
    [{ name: "x", payload: 1 }, /^payload: is the second argument of ctx\.submit$/],
  ];
  for (const [request, message] of cases) assert.throws(() => ask(request), { message });
  const payloads: [string, RegExp][] = [
    [`"${"é".repeat(200_000)}"`, /^payload: must be at most 262144 bytes/],
    ["[".repeat(65) + "]".repeat(65), /^payload: must be nested at most 64 levels deep$/],
    ['1,"x":2', /^payload: is not JSON$/],
  ];
  for (const [payload, message] of payloads) {
    assert.throws(() => ask({ name: "x" }, {}, payload), { message });
  }
});

Deno.test("a submission is held to what the submitting job's key is (submit.HS2)", () => {
  const limits = { handlers: ["charge", "mail"], waitingMax: 2 };
  const submitter = { series: "1.0", queue: "red", namespaces: ["red"], limits };
  assert.equal(ask({ name: "mail" }, { submitter }).job.name, "mail");
  assert.throws(() => ask({ name: "purge" }, { submitter }), {
    message: "name: the API key that submitted this job is not allowed to submit purge",
    retryable: false,
  });
  const asked: unknown[] = [];
  const full = readSubmission({
    retention: RETENTION_DEFAULT,
    retryOf: () => undefined,
  }, {
    take: ([job]) => {
      asked.push([job?.queue, job?.namespaces, job?.limits]);
      return { quota: "waiting", detail: "2 wait" };
    },
  });
  const call = { kind: "submit", request: '{"name":"mail"}', payload: "1" } as const;
  assert.throws(() => full(call, { ...ORIGIN, submitter }), { message: "2 wait", retryable: true });
  assert.deepEqual(asked, [["red", ["red"], limits]]);
});

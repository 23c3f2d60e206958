import assert from "node:assert/strict";
import { describe, type RawDescription } from "./description.ts";

const raw = (fields: Record<string, unknown>, runType = "function"): RawDescription => ({
  exportType: "object",
  runType,
  fields,
});

/** The problems of a definition with these fields besides a valid name. */
const problemsOf = (fields: Record<string, unknown>, runType?: string) => {
  const described = describe(raw({ name: "h", ...fields }, runType));
  return described.kind === "problems" ? described.problems : [];
};

Deno.test("describe() reads a complete definition", () => {
  const described = describe(raw({
    name: "send-invoice",
    timeout: "30s",
    grace: "1m",
    permissions: { net: ["api.example.com"], env: true },
    isolation: "inline",
    retry: { attempts: 5, backoff: "fixed", base: "1s", max: 900, factor: 2, jitter: 0, on: ["A"] },
  }));
  assert.deepEqual(described, {
    kind: "handler",
    description: {
      name: "send-invoice",
      timeoutMs: 30_000,
      graceMs: 60_000,
      permissions: { net: ["api.example.com"], env: true },
      isolation: "inline",
      retry: {
        attempts: 5,
        backoff: "fixed",
        base: "1s",
        max: 900,
        factor: 2,
        jitter: 0,
        on: ["A"],
      },
      warnings: [],
    },
  });
});

Deno.test("describe() fills in defaults", () => {
  const described = describe(raw({ name: "h" }));
  assert.deepEqual(described, {
    kind: "handler",
    description: {
      name: "h",
      timeoutMs: null,
      graceMs: null,
      permissions: {},
      isolation: "worker",
      retry: null,
      warnings: [],
    },
  });
});

Deno.test("describe() warns of durations so short that their unit may be missing, and accepts them", () => {
  const described = describe(raw({ name: "h", timeout: 30, sla: { cancelAfter: 600 }, grace: 5 }));
  assert.ok(described.kind === "handler");
  const { timeoutMs, graceMs, warnings } = described.description;
  assert.deepEqual([timeoutMs, graceMs], [30, 5]);
  assert.deepEqual(warnings, [
    'timeout: 30 is 30 milliseconds; "30s" is 30 seconds',
    'sla.cancelAfter: 600 is 600 milliseconds; "600s" is 600 seconds',
    'grace: 5 is 5 milliseconds; "5s" is 5 seconds',
  ]);
});

Deno.test("describe() finds each mistake", () => {
  const cases: [Record<string, unknown>, RegExp][] = [
    [{ name: undefined }, /`name` must be a string/],
    [{ name: "" }, /`name` must be 1 to 200/],
    [{ name: "-x" }, /`name` must be/],
    [{ name: "x".repeat(201) }, /`name` must be/],
    [{ name: "a b" }, /`name` must be/],
    [{ timeout: 0 }, /`timeout`/],
    [{ timeout: "soon" }, /`timeout`/],
    [{ grace: "5" }, /`grace` must be a duration/],
    [{ grace: -1 }, /`grace`/],
    [{ permissions: [] }, /`permissions` must be an object/],
    [{ permissions: { moon: true } }, /unknown permission `moon`/],
    [{ permissions: { net: "x" } }, /permission `net` must be/],
    [{ permissions: { net: [1] } }, /permission `net` must be/],
    [{ isolation: "none" }, /`isolation`/],
    [{ bigint: 1 }, /`bigint` must be true or false/],
    [{ retry: 3 }, /`retry` must be an object/],
    [{ retry: { attempts: 0 } }, /retry\.attempts/],
    [{ retry: { attempts: 1.5 } }, /retry\.attempts/],
    [{ retry: { backoff: "linear" } }, /retry\.backoff/],
    [{ retry: { base: -1 } }, /retry\.base/],
    [{ retry: { factor: 0 } }, /retry\.factor/],
    [{ retry: { max: "x" } }, /retry\.max/],
    [{ retry: { jitter: 2 } }, /retry\.jitter/],
    [{ retry: { on: "A" } }, /retry\.on/],
    [{ retry: { notOn: [1] } }, /retry\.notOn/],
    [{ retry: { times: 1 } }, /unknown field `retry\.times`/],
    [{ timeOut: 1 }, /unknown field `timeOut`/],
  ];
  for (const [fields, problem] of cases) {
    const problems = problemsOf(fields);
    assert.equal(problems.length, 1, JSON.stringify(fields));
    assert.match(problems[0] ?? "", problem);
  }
  assert.match(problemsOf({}, "string")[0] ?? "", /`run` must be a function/);
});

Deno.test("describe() reports all problems at once", () => {
  assert.equal(problemsOf({ name: 1, timeout: -1, isolation: 1, extra: 1 }, "number").length, 5);
});

Deno.test("describe() refuses exports that are no objects", () => {
  const of = (exportType: string) => describe({ exportType, runType: "undefined", fields: {} });
  assert.deepEqual(of("none"), { kind: "problems", problems: ["it has no default export"] });
  assert.match(JSON.stringify(of("function")), /is a function, not an object/);
});

Deno.test("describe() checks a declared queue, schema and schedule", () => {
  const schema = { "~standard": { version: 1, validate: () => ({ value: 1 }) } };
  assert.deepEqual(problemsOf({ queue: "mail.eu", schema, schedule: { every: "1h" } }), []);
  for (const queue of ["", "a b", "orrery.alerts", 7]) {
    assert.match(problemsOf({ queue }).join(), /^`queue` must be/);
  }
  assert.match(problemsOf({ schema: { type: "object" } }).join(), /^`schema` must be a Standard/);
  assert.match(problemsOf({ schedule: "0 2 * * *" }).join(), /^`schedule` must be an object/);
});

Deno.test("an option of BullMQ, Celery, Inngest or Temporal is answered with ours", () => {
  const answers = {
    "retry.attempts?": "attempts maximumAttempts",
    "retry.attempts? It counts the first run too": "retries max_retries",
    "retry.backoff?": "backoff retry_backoff",
    "retry.on?": "autoretry_for",
    "retry.notOn?": "dont_autoretry_for",
    "mean retry?": "retryPolicy",
    "mean name?": "id fn_id",
    "mean run?": "handler processor",
    "mean queue?": "taskQueue routing_key",
    "mean timeout?": "startToCloseTimeout time_limit timeOut",
    "mean expires?": "scheduleToStartTimeout",
    "mean collect?": "batchEvents",
    "sla.cancelAfter": "timeouts scheduleToCloseTimeout workflowExecutionTimeout",
    "schedule.cron": "cron repeat cronSchedule triggers",
    "retention.completed?": "removeOnComplete",
    "--concurrency": "concurrency",
    "--rate": "limiter rateLimit rate_limit throttle",
    "option undo": "onCancel",
    "handler in onFailure": "onError on_failure link_error",
    "cancel them by these": "cancelOn cancel",
    "option unique": "singleton idempotency deduplication workflowIdReusePolicy id_conflict_policy",
    "option debounce": "debounce",
    "option delay": "delay runAt",
    "option lease": "lockDuration",
    "idleTimeout?": "heartbeatTimeout",
    "remove it": "acks_late bind",
  };
  for (const [answer, options] of Object.entries(answers)) {
    for (const option of options.split(" ")) {
      const said = problemsOf({ [option]: 1 }).join();
      assert.ok(said.startsWith(`unknown field \`${option}\` (`) && said.includes(answer), said);
    }
  }
  const retry = { maximumAttempts: 1, initialInterval: 1, backoffCoefficient: 1, colour: 1 };
  assert.deepEqual(problemsOf({ retry }), [
    "unknown field `retry.maximumAttempts` (did you mean attempts?)",
    "unknown field `retry.initialInterval` (did you mean base?)",
    "unknown field `retry.backoffCoefficient` (did you mean factor?)",
    "unknown field `retry.colour`",
  ]);
});

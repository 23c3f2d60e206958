/** Every place that describes jobs takes every option of the schema (gateway.JO1), and handlers' defaults. */
import assert from "node:assert/strict";
import { jobRequestOf, scheduleRequestOf } from "../../services/import/exported.ts";
import { sources } from "../../config/brokers.ts";
import { jobOptionsShape } from "../../gateway/jobs/job_options.ts";
import type { JobDefinition, JobOptions } from "../../mod.ts";
import type { AnyHandlers, Client, Job } from "../../sdk/typescript/client.ts";
import { JOB_FIELD_OPTIONS } from "../../services/import/job_fields.ts";
import { createTestNode } from "../../testing.ts";
import { only, protocolNode } from "../support/protocol_node.ts";
import { fatal } from "../support/workflow_node.ts";

type Name = keyof typeof jobOptionsShape;
const NAMES = Object.keys(jobOptionsShape) as Name[];

/**
 * The compiler asks for each option of the schema here, and for each of the handlers' type. `collect` changes the payload,
 * and some places refuse it: see collect_test.ts.
 */
const ALL = {
  queue: "mail",
  priority: 7,
  retry: { attempts: 1 },
  timeout: 61_000,
  idleTimeout: 60_500,
  expires: 62_000,
  sla: { finishWithin: 63_000 },
  delivery: "at-most-once",
  tags: ["a"],
  // Longer than the three days for which flows and relays keep their jobs anyway.
  retention: { completed: 400_000_000, failed: 500_000_000 },
  concurrencyKey: "acme",
  metadata: { origin: "beat" },
  maxPostponements: 4,
} as const satisfies Record<Exclude<Name, "collect">, unknown> satisfies Required<
  Omit<JobOptions, "collect">
>;

/** The options that a job has, in the form of {@link ALL}. */
function optionsOf(job: Job): Record<keyof typeof ALL, unknown> {
  const dueMs = Date.parse(job.runAt);
  return {
    ...Object.fromEntries(
      Object.keys(ALL).map((name) => [name, job[name as keyof Job]]),
    ) as typeof ALL,
    retry: { attempts: job.retry?.attempts },
    expires: Date.parse(job.expiresAt ?? "") - dueMs,
    sla: { finishWithin: Date.parse(job.sla?.finishBy ?? "") - dueMs },
  };
}

const leaf = { name: "leaf", run() {} };
const EVERY = { every: "1h" };

interface Place {
  readonly handler?: Partial<JobDefinition>;
  readonly parent?: JobDefinition["run"];
  readonly submit?: (client: Client<AnyHandlers>) => Promise<unknown>;
}

/** Each way to a job of `leaf` with these options. */
function waysWith(options: JobOptions): Record<string, Place> {
  const job = { name: "leaf", payload: null, ...options };
  return {
    "a submission": { submit: (client) => client.submit("leaf", null, options) },
    "one of many": { submit: (client) => client.submitMany([job]) },
    "a unique job": {
      submit: (client) => client.submit("leaf", null, { ...options, unique: { key: "k" } }),
    },
    "a stored schedule": { submit: (client) => client.schedules.put("s", { ...EVERY, job }) },
    "a flow": { submit: (client) => client.flows.submit({ jobs: [{ job }] }) },
    "a flow's callback": {
      submit: (client) => client.flows.submit({ jobs: [{ job: { name: "noop" } }], callback: job }),
    },
    "a scheduled flow": {
      submit: (client) => client.schedules.put("s", { ...EVERY, flow: { jobs: [{ job }] } }),
    },
    "ctx.submit": { parent: (ctx) => ctx.submit("leaf", null, options) },
    "ctx.submit with an id": { parent: (ctx) => ctx.submit("leaf", null, { ...options, id: "a" }) },
    "ctx.call": { parent: (ctx) => ctx.call("leaf", null, options) },
    "ctx.callEach": { parent: async (ctx) => void await ctx.callEach("leaf", [null], options) },
    "an undo": {
      async parent(ctx) {
        await ctx.step("book", () => null, { undo: { name: "leaf", ...options } });
        throw fatal("declined");
      },
    },
  };
}

async function jobFrom({ handler, parent, submit }: Place, parentOptions?: JobOptions) {
  const { client, pass } = createTestNode({
    handlers: [{ ...leaf, ...handler }, { name: "parent", run: parent ?? leaf.run }],
  });
  await (parent ? client.submit("parent", null, parentOptions) : submit?.(client));
  await pass("1s");
  if (await client.matching({ name: "leaf" }).count() === 0) await pass("1h");
  return (await client.jobs({ name: "leaf", order: "oldest" })).jobs[0] ?? assert.fail("no job");
}

Deno.test("every way to a job takes every option", async () => {
  const { queue, ...ofSchedule } = ALL;
  const places: Record<string, Place> = {
    ...waysWith(ALL),
    // Its queue is its handler's, which the key of a worker is checked against.
    "a declared schedule": { handler: { queue, schedule: { ...EVERY, ...ofSchedule } } },
  };
  for (const [name, place] of Object.entries(places)) {
    const job = await jobFrom(place);
    assert.deepEqual(optionsOf(job), ALL, name);
  }
});

Deno.test("an exported job is imported with every option", async () => {
  const [from, to] = [await protocolNode(), await protocolNode()];
  const exported = await from.submit({ ...ALL, delay: "1h" });
  const imported = await to.ask<Job>("POST /job", jobRequestOf({ ...exported }));
  assert.deepEqual(optionsOf(imported), ALL);
});

Deno.test("a handler's options apply on every way to its jobs", async () => {
  const places = { ...waysWith({}), "a declared schedule": { handler: { schedule: EVERY } } };
  for (const [name, place] of Object.entries<Place>(places)) {
    const job = await jobFrom({ ...place, handler: { ...ALL, ...place.handler } });
    // Attempts read these from the handler, so a job need not have them.
    const ofAttempts = { timeout: ALL.timeout, idleTimeout: ALL.idleTimeout, retry: ALL.retry };
    assert.deepEqual({ ...optionsOf(job), ...ofAttempts }, ALL, name);
  }
});

Deno.test("with retry.inherit, every way to a job keeps its handler's other rules", async () => {
  const handler = {
    retry: { attempts: 2, notOn: ["RangeError"] },
    run: () => Promise.reject(new RangeError("declined")),
  };
  for (const [name, place] of Object.entries(waysWith({ retry: { attempts: 9, inherit: true } }))) {
    const { state, attempt, maxAttempts } = await jobFrom({ ...place, handler });
    assert.deepEqual([state, attempt, maxAttempts], ["failed", 1, 9], name);
  }
});

Deno.test("inherited retry rules come from a later worker, and outlast changes and copies", async () => {
  const { ask } = await protocolNode();
  const retryOf = async (id: string) => (await ask<Job>(`GET /job/${id}`)).retry!;
  await ask("POST /job", { id: "a", name: "far", retry: { attempts: 3, inherit: true } });
  await ask("POST /job", { id: "copy", name: "far", retry: await retryOf("a") });
  await ask("POST /job", { id: "changed", name: "far" });
  await ask("PATCH /job/changed", { retry: { max: 5, inherit: true } });
  await ask("PATCH /job/a", { retry: { base: 90 } });
  const retry = { attempts: 7, base: 10, max: 20, notOn: ["Declined"] };
  await ask("POST /work", { worker: { id: "w", handlers: [{ name: "far", retry }] } });
  const wanted = { a: [3, 90, 90], copy: [3, 10, 20], changed: [7, 5, 5] };
  for (const [id, numbers] of Object.entries(wanted)) {
    const { attempts, base, max, notOn } = await retryOf(id);
    assert.deepEqual([attempts, base, max, notOn], [...numbers, ["Declined"]], id);
  }
});

Deno.test("a rule that becomes inherited loses its own value, also if no handler has one", async () => {
  const { ask } = await protocolNode();
  const usual = (await ask<Job>("POST /job", { name: "far" })).retry!.attempts;
  for (const retry of [{ inherit: true }, { attempts: 40, inherit: ["attempts"] }]) {
    const { id } = await ask<Job>("POST /job", { name: "far", retry: { attempts: 50 } });
    assert.equal((await ask<Job>(`PATCH /job/${id}`, { retry })).maxAttempts, usual);
  }
});

Deno.test("the other places have every option, or a reason", async () => {
  const { ask } = await protocolNode();
  const inputFields = async (type: string) => {
    const query = `{ __type(name: "${type}") { inputFields { name defaultValue } } }`;
    const { data } = await ask<
      { data: { __type: { inputFields: { name: string; defaultValue: unknown }[] } } }
    >("POST /graphql", { query });
    // A default would hide the handler's.
    return data.__type.inputFields.filter((one) => one.defaultValue === null).map((one) =>
      one.name
    );
  };
  const namesIn = (...paths: string[]) =>
    paths.flatMap((path) =>
      Deno.readTextFileSync(new URL(`../../${path}`, import.meta.url)).match(
        /(?<=['"])\w+(?=['"])/g,
      ) ?? []
    );
  const inSource = (name: Name) =>
    sources.safeParse({
      s: {
        connection: "c",
        from: "t",
        job: { name: "a", [name]: { ...ALL, collect: { wait: 1 } }[name] },
      },
    })
      .error?.issues.every(({ path }) => path[1] !== "job") ?? true;
  const sql = "runtime/store/postgres/sql";
  const places: Record<string, { has: readonly string[]; lacks?: Record<string, Name[]> }> = {
    "GraphQL": { has: await inputFields("JobInput") },
    "SQL": { has: namesIn(`${sql}/submit_checks.sql`) },
    "Go": { has: namesIn("sdk/go/options.go") },
    "the command line": {
      has: Object.values(JOB_FIELD_OPTIONS).map(({ field }) => field.split(".")[0]!),
      lacks: { "it holds a program's values; `apply` takes it from a file": ["metadata"] },
    },
    "a broker's source": {
      has: NAMES.filter(inSource),
      lacks: {
        "all its jobs have one handler, which declares these": [
          ...["retry", "timeout", "idleTimeout", "expires", "sla", "delivery", "tags"] as const,
          ...["retention", "concurrencyKey", "metadata", "maxPostponements", "collect"] as const,
        ],
      },
    },
  };
  for (const [place, { has, lacks = {} }] of Object.entries(places)) {
    assert.deepEqual(
      NAMES.filter((name) => !has.includes(name)),
      Object.values(lacks).flat(),
      place,
    );
  }
});

Deno.test("a job's own options go before its handler's, three of them field by field", async () => {
  const own = {
    priority: 0,
    delivery: "at-least-once",
    tags: [],
    sla: { startWithin: "1h" },
    retention: { failed: 5_000 },
    metadata: { request: "r-1" },
  } as const;
  const submitted = await jobFrom({ ...waysWith(own)["a submission"], handler: ALL });
  const { retry: _, timeout: _timeout, idleTimeout: _idle, ...stored } = optionsOf(submitted);
  assert.deepEqual({ ...ALL, ...stored }, {
    ...ALL,
    ...own,
    sla: ALL.sla,
    retention: { ...ALL.retention, ...own.retention },
    metadata: { ...ALL.metadata, ...own.metadata },
  });
  assert.notEqual(submitted.sla?.startBy, null);
  for (const way of ["ctx.submit", "ctx.call", "ctx.callEach"]) {
    const child = await jobFrom({ ...waysWith({})[way], handler: ALL }, { metadata: own.metadata });
    assert.deepEqual(child.metadata, submitted.metadata, way);
  }
  const long = (name: string) => ({ metadata: { [name]: "x".repeat(5_000) } });
  await assert.rejects(
    jobFrom({ ...waysWith(long("a"))["a submission"], handler: long("b") }),
    /metadata: must be at most 8192 bytes of JSON, with that of its handler/,
  );
});

Deno.test("a wrong option of a handler or of its schedule is refused when it is loaded", () => {
  const mistakes: [object, RegExp][] = [
    [{ priority: 10 }, /leaf: priority: /],
    [{ expires: "2030-01-01T00:00:00Z" }, /expires: must be a duration, not a time/],
    [{ retention: { complete: 0 } }, /retention\.complete: unknown field/],
    [{ schedule: { ...EVERY, delivery: "once" } }, /schedule\.delivery: /],
  ];
  for (const [fields, message] of mistakes) {
    assert.throws(() => createTestNode({ handlers: [{ ...leaf, ...fields }] }), message);
  }
});

Deno.test("a worker's options hold while it is away, and change with a deploy", async () => {
  const { workerOf, submit, ask, pass } = await protocolNode();
  const options = async () => optionsOf(await ask<Job>(`GET /job/${(await submit()).id}`));
  const old = workerOf("old", { handlers: [{ name: "greet", ...ALL }] });
  await old.work({});
  await pass(100);
  assert.deepEqual({ ...await options(), timeout: ALL.timeout, idleTimeout: ALL.idleTimeout }, ALL);
  await old.beat([], { state: "stopped" });
  await pass(60_000);
  assert.deepEqual({
    ...await options(),
    timeout: ALL.timeout,
    idleTimeout: ALL.idleTimeout,
    retry: ALL.retry,
  }, ALL);
  await workerOf("new", { handlers: [{ name: "greet", priority: 2 }] }).work({});
  const { priority, delivery } = await options();
  assert.deepEqual([priority, delivery], [2, "at-least-once"]);
});

Deno.test("at-most-once holds for jobs from before the handler, unless they chose (job.DD1)", async () => {
  const { workerOf, submit, job, ask, pass } = await protocolNode();
  const early = await submit();
  const own = await submit({ delivery: "at-least-once" });
  const withRetries = await submit({ retry: { attempts: 5 } });
  await ask("PUT /schedule/s", { every: "1h", job: { name: "greet" } });
  await ask("POST /flow", { id: "f", jobs: [{ job: { name: "greet" } }] });
  await ask("POST /schedule/s/trigger");
  await pass(200);
  const worker = workerOf("w", { handlers: [{ name: "greet", delivery: "at-most-once" }] });
  const states: Record<string, string> = {};
  for (let n = 0; n < 5; n++) {
    const attempt = only(await worker.poll());
    await worker.report(attempt, { kind: "failed", error: { name: "Error", message: "no" } });
    states[attempt.jobId] = (await job(attempt.jobId)).state;
  }
  const retried = Object.keys(states).filter((id) => states[id] !== "failed");
  assert.deepEqual(retried.toSorted(), [own.id]);
  assert.equal(states[withRetries.id], "failed");
  assert.deepEqual([states[early.id], states["f/greet"]], ["failed", "failed"]);
});

Deno.test("retries for an at-most-once job are refused, unless it names another delivery", async () => {
  const { workerOf, ask } = await protocolNode();
  const once = { name: "pay", queue: "money", delivery: "at-most-once" };
  await workerOf("w", { handlers: [once, { name: "greet" }], leaseMs: 60_000 }).poll();
  const job = { name: "pay", retry: { attempts: 5 }, delay: "1h" };
  const { delay: _, ...template } = job;
  const cases: [string, object][] = [
    ["POST /job", job],
    ["POST /job", { name: "pay", retry: { base: "5s", inherit: false } }],
    ["POST /job", { ...job, name: "greet", delivery: "at-most-once" }],
    ["POST /flow", { jobs: [{ job: template }] }],
    ["PUT /schedule/s", { ...EVERY, job: template }],
  ];
  for (const [line, body] of cases) {
    await assert.rejects(ask(line, body), /"status":400.*never retried: remove retry/);
  }
  const deliveryOf = async (more: object) =>
    (await ask<Job>("POST /job", { ...job, ...more })).delivery;
  assert.equal(await deliveryOf({ delivery: "at-least-once" }), "at-least-once");
  assert.equal(await deliveryOf({ retry: { base: "5s" } }), "at-most-once");
  assert.equal(await deliveryOf({ retry: { attempts: 1 }, id: "a" }), "at-most-once");
  await assert.rejects(ask("PATCH /job/a", { retry: job.retry }), /never retried/);
});

Deno.test("an at-most-once job can be sent back with the rules that it shows", async () => {
  const { workerOf, ask } = await protocolNode();
  await workerOf("w", { handlers: [{ name: "pay", retry: { attempts: 7 } }] }).poll();
  const once = { name: "pay", delivery: "at-most-once" };
  const { id } = await ask<Job>("POST /job", once);
  const { retry } = await ask<Job>(`GET /job/${id}`);
  assert.equal((await ask<Job>("POST /job", { ...once, retry })).delivery, "at-most-once");
  const job = { ...once, retry: { ...retry, attempts: 5 } };
  await assert.rejects(ask("POST /job", job), /never retried/);
  await assert.rejects(ask("PUT /schedule/s", { every: "1h", job }), /never retried/);
  await assert.rejects(ask("POST /flow", { jobs: [{ job }] }), /never retried/);
  // An export may have the rules of another installation's handler.
  const exported = { ...await ask<Job>(`GET /job/${id}`), ...job, id: "b", state: "pending" };
  await ask("POST /job", jobRequestOf(exported));
  const shown = await ask<{ job: object }>("PUT /schedule/s", { every: "1h", job: once });
  await ask(
    "PUT /schedule/s",
    scheduleRequestOf({ ...shown, job: { ...shown.job, ...job }, id: undefined }),
  );
});

Deno.test("a change of one retry rule leaves a job the other rules of its handler", async () => {
  const { workerOf, ask } = await protocolNode();
  await ask("PUT /queue/default", { paused: true });
  await workerOf("w", { handlers: [{ name: "pay", retry: { attempts: 7, notOn: ["Declined"] } }] })
    .poll();
  const rulesAfter = async (changes: object, own: object = {}) => {
    const { id } = await ask<Job>("POST /job", { name: "pay", ...own });
    await ask(`PATCH /job/${id}`, changes);
    const { retry } = await ask<Job>(`GET /job/${id}`);
    return [retry?.attempts, retry?.notOn];
  };
  assert.deepEqual(await rulesAfter({ retry: { attempts: 9 } }), [9, ["Declined"]]);
  assert.deepEqual(await rulesAfter({ retry: { attempts: 3 } }), [3, ["Declined"]]);
  assert.deepEqual(await rulesAfter({ retry: { jitter: 0 } }), [7, ["Declined"]]);
  assert.deepEqual(await rulesAfter({ priority: 1 }), [7, ["Declined"]]);
  assert.deepEqual(await rulesAfter({ retry: { attempts: 9, inherit: false } }), [9, []]);
  const own = { retry: { attempts: 2, inherit: false } };
  assert.deepEqual(await rulesAfter({ retry: { attempts: 9 } }, own), [9, []]);
});

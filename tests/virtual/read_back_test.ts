/** Every option of a submission can be read back, so that an export and a duplicate keep it. */
import assert from "node:assert/strict";
import { copyOf } from "../../dashboard/editors/job_copy.js";
import { z } from "../../deps.ts";
import { jobRequestSchema, jobShape } from "../../gateway/jobs/job_request.ts";
import type * as api from "../../sdk/typescript/client/api_types.ts";
import { jobRequestOf, scheduleRequestOf } from "../../services/import/exported.ts";
import { type Json, only, protocolNode } from "../support/protocol_node.ts";

/** Why a job doesn't show these options. */
const NOT_SHOWN: Readonly<Record<string, string>> = {
  "delay": "it is spent at submission, and shown as runAt",
  "parentKey": "it is spent at submission, and shown as concurrencyKey",
  "schedule": "it makes a schedule, and no job",
  "unique": "the key stores its rules, and the job only uniqueKey; an import warns of the loss",
  "signal": "it is spent at submission, and goes into the mailbox of the key's job",
  "debounce": "it is spent at submission, where it chooses the job and its time",
  "throttle": "it is spent at submission, where it chooses the job and its time",
};

/** Why a duplicate doesn't have these either. */
const NOT_DUPLICATED: Readonly<Record<string, string>> = {
  "id": "it is taken",
  "runAt": "a duplicate is due now, unless it is given a time",
  "keyInherited": "a duplicate names its key",
  "traceContext": "a duplicate isn't part of the trace of the original",
};

/** No value is a default, except that of the inherited rule. */
const SENT: Json = {
  id: "original",
  name: "far",
  payload: [1],
  queue: "mail",
  priority: 7,
  runAt: "2027-01-01T01:00:00.000Z",
  keepPlace: true,
  keyInherited: true,
  retry: {
    attempts: 1,
    backoff: "fixed",
    base: 4_000,
    factor: 3,
    max: 5_000,
    jitter: 0.2,
    on: ["Busy"],
    notOn: ["Declined"],
    exhausted: "hold",
    inherit: ["jitter"],
  },
  timeout: 61_000,
  idleTimeout: 60_500,
  expires: 62_000,
  sla: { startWithin: 63_000, finishWithin: 64_000, succeedWithin: 65_000, cancelAfter: 66_000 },
  delivery: "at-most-once",
  tags: ["a"],
  retention: { completed: 400_000_000, failed: 500_000_000 },
  concurrencyKey: "acme",
  metadata: { origin: "beat" },
  maxPostponements: 4,
  // The rules of an item are spent on its list, which is copied as a whole.
  collect: false,
  traceContext: { baggage: "tenant=acme" },
};

/** The paths of a schema's options, such as `sla.startWithin`. */
function pathsIn(shape: z.ZodRawShape): string[] {
  return Object.entries(shape).filter(([name]) => !(name in NOT_SHOWN)).flatMap(([name, type]) => {
    const inner = type instanceof z.ZodOptional ? type.unwrap() : type;
    return inner instanceof z.ZodObject
      ? pathsIn(inner.shape).map((path) => `${name}.${path}`)
      : [name];
  });
}

const OF_JOBS = pathsIn(jobRequestSchema.shape);
const OF_TEMPLATES = pathsIn(jobShape);

function assertHas(job: unknown, paths: readonly string[], place: string): void {
  for (const path of paths) {
    const valueIn = (whole: unknown) =>
      path.split(".").reduce((inner, name) => (inner as Json | undefined)?.[name], whole);
    assert.notEqual(valueIn(SENT), undefined, `give ${path} a value in SENT, or a reason`);
    assert.deepEqual(valueIn(job), valueIn(SENT), `${place} lacks ${path}`);
  }
}

Deno.test("a job, its import and its duplicate have every option", async () => {
  const [from, to] = [await protocolNode(), await protocolNode()];
  const job = await from.ask<api.Job>("POST /job", SENT);
  assertHas(job, OF_JOBS, "the job");
  assertHas(await to.ask("POST /job", jobRequestOf({ ...job })), OF_JOBS, "the import");
  const duplicate = await from.ask("POST /job", { ...copyOf(job), delay: "5m" });
  assertHas(duplicate, OF_JOBS.filter((path) => !(path in NOT_DUPLICATED)), "the duplicate");
});

const DEADLINES = OF_JOBS.filter((path) => /^(sla|expires)/.test(path));

Deno.test("after an early run, a duplicate has the durations, and an import the moments", async () => {
  const [from, to] = [await protocolNode(), await protocolNode()];
  await from.ask("POST /job", SENT);
  await from.pass(1_000);
  const job = await from.ask<api.Job>("POST /job/original/run", {});
  assertHas(copyOf(job), DEADLINES, "the duplicate");
  // The original still has most of an hour, although the durations have passed since it became due.
  await to.pass(600_000);
  await to.ask("POST /job", jobRequestOf({ ...job }));
  await to.pass(1_000);
  const moments = (
    { state, expiresAt, sla: { startBy, finishBy, succeedBy, cancelAfter } }: api.Job,
  ) => [
    state,
    expiresAt,
    startBy,
    finishBy,
    succeedBy,
    // This one counts from the import, like that of any job whose time has passed.
    cancelAfter,
  ];
  assert.deepEqual(moments(await to.ask<api.Job>("GET /job/original")), moments(job));
});

Deno.test("an import has the durations when a retry is due after the deadlines", async () => {
  const [from, to] = [await protocolNode(), await protocolNode()];
  const job = await from.ask<api.Job>("POST /job", SENT);
  const retrying = { ...job, state: "retrying", runAt: "2027-01-01T02:00:00.000Z" };
  assertHas(await to.ask("POST /job", jobRequestOf(retrying)), DEADLINES, "the import");
});

Deno.test("the jobs of schedules and flows have every option", async () => {
  const [from, to] = [await protocolNode(), await protocolNode()];
  const job = Object.fromEntries(Object.keys(jobShape).map((name) => [name, SENT[name]]));
  const times = { runAt: SENT["runAt"], expires: "2027-01-02T00:00:00.000Z" };
  const flow = { jobs: [{ job }], callback: { name: "far", ...times } };
  const withCopy = async (id: string, made: Json) => {
    const shown = await from.ask<Json>(`PUT /schedule/${id}`, { every: "1h", ...made });
    return [shown, await to.ask<Json>("POST /schedule", scheduleRequestOf(shown))];
  };
  for (const schedule of await withCopy("a", { job })) {
    assertHas(schedule["job"], OF_TEMPLATES, "a schedule's job");
  }
  for (const schedule of await withCopy("b", { flow })) {
    const { jobs, callback: { runAt, expires } } = schedule["flow"] as typeof flow;
    assertHas(only(jobs).job, OF_TEMPLATES, "a scheduled flow's job");
    assert.deepEqual({ runAt, expires }, times);
  }
  await from.ask("POST /flow", { id: "f", jobs: [{ key: "a", job }] });
  await from.pass(1_000);
  assertHas(await from.job("f/a"), OF_TEMPLATES, "a flow's job");
});

Deno.test("GraphQL's jobs have every option", async () => {
  const { ask } = await protocolNode();
  await ask("POST /job", SENT);
  const fields = OF_JOBS.map((path) => path.split(".")[0]).join(" ");
  const query = `{ job(id: "original") { ${fields} } }`;
  const { data, errors } = await ask<{ data: Json; errors?: Json[] }>("POST /graphql", { query });
  assert.deepEqual(errors, undefined);
  assertHas(data["job"], OF_JOBS, "GraphQL");
});

Deno.test("the job types of Go and Python have every option", async () => {
  const read = (path: string) => Deno.readTextFile(new URL(`../../sdk/${path}`, import.meta.url));
  const [go, python] = [await read("go/job.go"), await read("python/src/orrery/_job.py")];
  for (const path of OF_JOBS) {
    assert.ok(go.includes(`json:"${path.split(".").at(-1)}"`), `Go lacks ${path}`);
    // Python's `submit` takes the trace from the caller's context, so it is only in `raw`.
    if (path === "traceContext") continue;
    assert.ok(python.includes(`"${path.split(".")[0]}"`), `Python lacks ${path}`);
  }
});

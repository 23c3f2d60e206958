/** `complete`, `retry.exhausted`, `onFailure` and `idleTimeout` beside every option of a submission, on jobs and on lists. */
import assert from "node:assert/strict";
import { ITEM_OPTIONS, type ItemOption } from "../../actors/job/collect/option_table.ts";
import type { HandlerContext, JobDefinition, JobFailure } from "../../mod.ts";
import type { Job } from "../../sdk/typescript/client/api_types.ts";
import { type Json, only, protocolNode } from "../support/protocol_node.ts";
import { fatal } from "../support/workflow_node.ts";

const MINUTE_MS = 60_000;
const CONFIG = { queues: { ordered: { perKey: { ordered: true } }, one: { concurrency: 1 } } };
const IN_ORDER = { queue: "ordered", concurrencyKey: "acme" };
const UNIQUE = { key: "u" };

/** The compiler asks for each option here. Their times pass during the test. */
const OPTIONS = {
  "name": [{}],
  "payload": [],
  "queue": [{ queue: "one" }],
  "concurrencyKey": [{ concurrencyKey: "acme" }, IN_ORDER],
  "keyInherited": [{ ...IN_ORDER, keyInherited: true, delay: "10s" }],
  "collect.wait": [],
  "collect.size": [{ collect: { wait: "1d", size: 2 } }],
  "collect.key": [{ collect: { wait: "1s", key: "k" } }],
  "priority": [{ priority: 7 }],
  "retry": [
    { retry: { attempts: 3, base: "1s" } },
    { retry: { attempts: 2, base: "1s", inherit: true, notOn: ["RangeError"] } },
  ],
  "timeout": [{ timeout: "15s" }],
  "idleTimeout": [{ idleTimeout: "3s" }],
  "sla": [
    { sla: { startWithin: "5s", finishWithin: "30s", succeedWithin: "40s" } },
    { sla: { cancelAfter: "2m" } },
  ],
  "delivery": [{ delivery: "at-most-once" }],
  "retention": [{ retention: { completed: "10s", failed: "90s" } }],
  "maxPostponements": [{ maxPostponements: 1 }],
  "tags": [{ tags: ["a"] }],
  "expires": [{ expires: "20s" }],
  "metadata": [{ metadata: { shop: "north" } }],
  "traceContext": [{ traceContext: { traceparent: `00-${"1".repeat(32)}-${"2".repeat(16)}-01` } }],
  "id": [{ id: "own" }],
  "unique": [
    { unique: UNIQUE },
    { unique: { ...UNIQUE, shared: true, onConflict: "queue-one" } },
    { unique: { ...UNIQUE, onConflict: "replace" } },
    { unique: { ...UNIQUE, onConflict: "keep", window: "30s" } },
  ],
  "signal": [{ unique: UNIQUE, signal: { name: "event", body: 1 } }],
  "debounce": [{ debounce: { key: "d", wait: "10s" } }],
  "throttle": [{ throttle: { key: "t", every: "10s" } }],
  "delay": [{ delay: "10s" }],
  "runAt": [{ runAt: "2027-01-01T00:00:30Z" }],
  "keepPlace": [{ delay: "10s", keepPlace: true }],
  "schedule": [{ schedule: { every: "1d", startAt: "2027-01-01T00:00:30Z" } }],
} satisfies Record<ItemOption, readonly Json[]>;

type Fault = (ctx: HandlerContext) => Promise<never>;
const declines: Fault = () => Promise.reject(fatal("declined"));
const hangs: Fault = (ctx) =>
  new Promise((_, reject) => ctx.signal.addEventListener("abort", () => reject(ctx.signal.reason)));

interface Course {
  readonly fault: Fault;
  readonly handler?: Partial<JobDefinition>;
  readonly retry?: Json;
  /** How the job stops, and with which error. */
  readonly stops: `${"held" | "failed"} ${string}`;
}

const HOLD = { exhausted: "hold" } as const;
const IDLE = { idleTimeout: "5s" };

/** The handler always has `onFailure`. */
const COURSES: Record<string, Course> = {
  "fails": { fault: declines, stops: "failed Declined" },
  "is held by its own rule": { fault: declines, retry: HOLD, stops: "held Declined" },
  "is held by its handler's rule": {
    fault: declines,
    handler: { retry: HOLD },
    stops: "held Declined",
  },
  "idles and fails": { fault: hangs, handler: IDLE, stops: "failed TimeoutError" },
  "idles and is held": { fault: hangs, handler: IDLE, retry: HOLD, stops: "held TimeoutError" },
};

async function shop(options: Json, course: Partial<Course> = {}, isList = false) {
  const state = { fault: course.fault };
  const [done, told, keys] = [[] as unknown[], [] as JobFailure[], new Set<string>()];
  const node = await protocolNode(CONFIG, [{
    name: "greet",
    onFailure: "notify",
    ...course.handler,
    async run(ctx: HandlerContext, payload: unknown) {
      if (options["signal"]) await ctx.waitFor("event");
      if ([payload].flat().includes("a")) keys.add(ctx.idempotencyKey);
      if ([payload].flat().includes("a")) await state.fault?.(ctx);
      done.push(payload);
    },
  }, { name: "notify", run: (_: unknown, failure: JobFailure) => void told.push(failure) }]);
  const retry = (options["retry"] ?? course.retry) && { ...options["retry"]!, ...course.retry };
  const request = { ...isList && { collect: { wait: "1s" } }, ...options, retry };
  const jobs = async () =>
    (await node.ask<{ jobs: Job[] }>("GET /jobs?name=greet&order=oldest")).jobs;
  return {
    ...{ ...node, state, done, told, keys, jobs },
    payloadOf: (...items: string[]) => isList ? items : items[0],
    /** One job, or one list of these items. */
    async submit(items: readonly string[], more: Json = {}) {
      for (const payload of isList ? items : items.slice(0, 1)) {
        await node.submit({ ...request, ...more, payload });
      }
    },
  };
}

/** Each request, as a job and as items, as far as its options allow these. */
function* requests(): Generator<{ title: string; options: Json; isList: boolean }> {
  for (const [option, variants] of Object.entries<readonly Json[]>(OPTIONS)) {
    for (const options of variants) {
      const title = JSON.stringify(options);
      if (!options["collect"]) yield { title: `a job with ${title}`, options, isList: false };
      const isRefused = ITEM_OPTIONS[option as ItemOption].kind === "refused" ||
        title.includes("cancelAfter");
      if (!isRefused) yield { title: `a list with ${title}`, options, isList: true };
    }
  }
}

/** What a second submission needs to be another job. */
const SECOND = { id: undefined, runAt: undefined, schedule: undefined };

for (const [title, course] of Object.entries(COURSES)) {
  for (const repair of ["retry", "complete"]) {
    Deno.test(`beside every option, a job that ${title} goes on after a ${repair}`, async () => {
      for (const { title, options, isList } of requests()) {
        const { ask, pass, submit, jobs, payloadOf, state, done, told, keys } = await shop(
          options,
          course,
          isList,
        );
        await submit(["a", "b"]);
        await pass(MINUTE_MS);
        const [{ id, heldSince, error, ...stopped }] = await jobs() as [Job];
        assert.equal(`${heldSince ? "held" : stopped.state} ${error?.name}`, course.stops, title);
        const failures = heldSince ? [] : [[id, payloadOf("a", "b")]];

        state.fault = undefined;
        const path = `/job/${encodeURIComponent(id)}`;
        await ask(`POST ${path}/${repair}`, repair === "complete" ? { result: 7 } : {});
        await pass(5_000);
        const ended = await ask<Job>(`GET ${path}`);
        const result = repair === "complete" ? 7 : null;
        assert.deepEqual([ended.state, ended.result], ["completed", result], title);

        await submit(["c", "d"], SECOND);
        await pass(2 * MINUTE_MS);
        const first = repair === "retry" ? [payloadOf("a", "b")] : [];
        assert.deepEqual(done, [...first, payloadOf("c", "d")], title);
        assert.deepEqual(told.map(({ id, payload }) => [id, payload]), failures, title);
        assert.equal(keys.size, 1, title);
      }
    });
  }
}

Deno.test("beside every option, a job is completed before its start, unless it is an open list", async () => {
  for (const { title, options, isList } of requests()) {
    const { ask, send, until, pass, submit, jobs, payloadOf, done, told } = await shop(
      options,
      {},
      isList,
    );
    await ask("POST /handlers/pause", { name: "greet" });
    await submit(["a", "b"]);
    await pass(options["schedule"] ? MINUTE_MS : 15_000);
    const [{ id }] = await jobs() as [Job];
    const { status } = await until(
      send(`POST /job/${encodeURIComponent(id)}/complete`, { result: 7 }),
    );
    const isOpen = isList && !title.includes("size");
    assert.equal(status, isOpen ? 409 : 200, title);
    await ask("POST /handlers/resume", { name: "greet" });
    await pass(MINUTE_MS);
    await submit(["c", "d"], SECOND);
    await pass(2 * MINUTE_MS);
    // The signal that the first job hasn't read gives the key's next job a successor.
    const first = isOpen ? [["a", "b"]] : options["signal"] ? ["c"] : [];
    assert.deepEqual([done, told], [[...first, payloadOf("c", "d")], []], title);
  }
});

Deno.test("a held list takes no further items, and holds up only its ordered key", async () => {
  for (const { title, options, isList } of requests()) {
    if (!isList) continue;
    const { ask, pass, submit, jobs, done } = await shop(options, {
      fault: declines,
      retry: HOLD,
    }, true);
    await submit(["a", "b"]);
    await pass(MINUTE_MS);
    await submit(["c", "d"]);
    await pass(MINUTE_MS);
    const [{ id, payload }] = await jobs() as [Job];
    assert.deepEqual(
      [payload, done],
      [["a", "b"], options === IN_ORDER ? [] : [["c", "d"]]],
      title,
    );
    await ask(`POST /job/${encodeURIComponent(id)}/complete`, { result: 7 });
    await pass(MINUTE_MS);
    assert.deepEqual(done, [["c", "d"]], title);
  }
});

for (const exhausted of ["fail", "hold"]) {
  Deno.test(`a list that lacks a required key loses no item, with exhausted: ${exhausted}`, async () => {
    const { ask, pass, submit, workerOf } = await protocolNode();
    const item = { collect: { wait: "10s" }, retry: { exhausted }, retention: { failed: "1s" } };
    const { id } = await submit({ ...item, payload: "a" });
    await submit({ ...item, payload: "b" });
    const greet = { name: "greet", collect: { wait: "1s", requireKey: true }, onFailure: "notify" };
    const worker = workerOf("one", { handlers: [greet], leaseMs: 5 * MINUTE_MS });
    assert.deepEqual(await worker.poll(1, 20_000), []);
    await pass(MINUTE_MS);
    const { jobs } = await ask<{ jobs: Job[] }>("GET /jobs");
    const { name, heldSince, payload } = only(jobs);
    if (exhausted === "fail") {
      return assert.deepEqual([name, (payload as JobFailure).payload], ["notify", ["a", "b"]]);
    }
    assert.deepEqual([name, heldSince !== null, payload], ["greet", true, ["a", "b"]]);
    await ask(`POST /job/${id}/retry`);
    assert.deepEqual(await worker.poll(), []);
    assert.equal((await ask<Job>(`POST /job/${id}/complete`, { result: 7 })).state, "completed");
  });
}

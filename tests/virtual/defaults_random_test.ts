/**
 * Seeded programs have the same histories with each table of `defaults` as with its options spelled out.
 *
 * The options are written here by hand, on each handler, queue and job where they can be, so this also keeps the tables frozen.
 * The options that need a deploy, an outage or an alert's channel are left to new_project_test.ts.
 */
import assert from "node:assert/strict";
import { isDeepStrictEqual } from "node:util";
import type { HandlerContext, JobDefinition } from "../../mod.ts";
import { DEFAULTS_NAMES, type DefaultsName } from "../../runtime/defaults.ts";
import { fc } from "../../runtime/testing/fast_check.ts";
import { createTestNode } from "../../testing.ts";
import { LONG } from "../support/test_length.ts";

const OF_0_8 = [
  "strict",
  "timeout",
  "perKey.inherit",
  "retry.inherit",
  "freshIdempotencyKeys",
  "strictSignalKeys",
] as const;
const OF_0_9 = [
  ...OF_0_8,
  "stepsRestartTimeout",
  "progressResetsPostponements",
  "inherit.ordered",
] as const;
type Option = typeof OF_0_9[number];
const TABLES: Readonly<Record<DefaultsName, readonly Option[]>> = {
  "0.8": OF_0_8,
  "0.9": OF_0_9,
  "0.10": [...OF_0_8, "stepsRestartTimeout"],
};
const QUEUES = ["default", "configured", "changed", "unknown"] as const;

const unsetOr = <const Value>(...values: Value[]) =>
  fc.constantFrom(undefined, undefined, ...values);
const retries = unsetOr<{ attempts: number; jitter: 0; inherit?: boolean }>(
  { attempts: 1, jitter: 0 },
  { attempts: 3, jitter: 0 },
  { attempts: 4, jitter: 0 },
  { attempts: 3, jitter: 0, inherit: false },
);
const actions = fc.record({
  kind: fc.constantFrom(
    "step",
    "loop",
    "sleep",
    "call",
    "each",
    "submit",
    "wait",
    "hang",
    "throw",
    "slow",
    "refused",
    "ordered",
    "stopped",
  ),
  queue: fc.constantFrom(...QUEUES),
  retry: retries,
  fails: fc.boolean(),
});
const programs = fc.record({
  strict: unsetOr(true, false),
  timeout: unsetOr("1m", "none"),
  inherit: unsetOr(true, false),
  via: fc.constantFrom("job", "job", "flow", "schedule"),
  job: fc.record({ retry: retries, timeout: unsetOr("20m") }),
  signalKey: unsetOr("k"),
  actions: fc.array(actions, { minLength: 1, maxLength: 4 }),
});
type Program = typeof programs extends fc.Arbitrary<infer Value> ? Value : never;

/** Leaves out what is undefined. */
const given = (value: object) => JSON.parse(JSON.stringify(value));

async function historyOf(program: Program, spelled: readonly Option[] | DefaultsName) {
  const isNamed = typeof spelled === "string";
  const spell = <Value>(option: Option, value: Value) =>
    !isNamed && spelled.includes(option) ? value : undefined;
  const retryOf = (retry: object | undefined) =>
    retry && { inherit: spell("retry.inherit", true), ...retry };
  const attempts: string[] = [];
  const keys = new Set<string>();

  async function act(ctx: HandlerContext, action: Program["actions"][number], name: string) {
    const { kind, queue, retry, fails } = action;
    const options = given({ queue, retry: retryOf(retry) });
    if (kind === "step") await ctx.step(name, () => 1);
    if (kind === "loop") { for (const item of [1, 2]) await ctx.step(name, () => item); }
    if (kind === "sleep") await ctx.sleep("11m", { name });
    if (kind === "call") await ctx.call("child", fails, { ...options, name });
    if (kind === "each") await ctx.callEach("child", [fails, false], { ...options, name });
    if (kind === "submit") await ctx.submit("child", fails, options);
    if (kind === "wait") await ctx.waitFor("go", { name, key: "k", timeout: "5m" });
    if (kind === "hang") await new Promise((end) => ctx.signal.addEventListener("abort", end));
    for (const key of kind === "slow" ? [1, 2] : []) {
      const hang = () =>
        ctx.step(`${name} hangs`, () => new Promise(() => {}), { key, timeout: "6m" });
      await ctx.step(name, () => hang().catch(() => null), { key });
    }
    for (const key of kind === "refused" ? [1, 2, 3] : []) {
      let isNew = false;
      await ctx.step(name, () => isNew = true, { key });
      if (isNew) ctx.postpone("1m");
    }
    for (const delay of kind === "ordered" ? ["30m", "1m"] : []) {
      await ctx.submit("child", false, { queue: "ordered", delay });
    }
    if (kind === "stopped") {
      await ctx.step(name, async () => {
        await ctx.emit("half");
        const stop = new Promise((end) => ctx.signal.addEventListener("abort", end));
        await Promise.all([stop, node.client.job(ctx.jobId).cancel()]);
      });
    }
    if (kind === "throw") throw fails ? new RangeError("for good") : new Error("for now");
  }
  const handler = (name: string, run: JobDefinition["run"]): JobDefinition => ({
    ...given({
      name,
      retry: { attempts: 2, base: "1m", jitter: 0, notOn: ["RangeError"] },
      strict: program.strict ?? spell("strict", true),
      timeout: program.timeout,
      maxPostponements: 2,
    }),
    run(ctx, payload) {
      const minute = node.now.toISOString().slice(0, 16);
      attempts.push([minute, name, ctx.attempt, ctx.maxAttempts, ctx.concurrencyKey].join(" "));
      keys.add(ctx.idempotencyKey);
      return run(ctx, payload);
    },
  });
  const inherit = spell("perKey.inherit", true);
  const node = createTestNode({
    ...(isNamed && { defaults: spelled }),
    // Many of these handlers hang, and none waits for anything real.
    patienceMs: 5,
    handlers: [
      handler("child", (_ctx, fails) => fails && Promise.reject(new RangeError("for good"))),
      handler("main", async (ctx) => {
        for (const [at, action] of program.actions.entries()) await act(ctx, action, `n${at}`);
      }),
    ],
    config: {
      handlers: {
        timeout: spell("timeout", "10m"),
        stepsRestartTimeout: spell("stepsRestartTimeout", true),
      },
      inherit: { ordered: spell("inherit.ordered", false) },
      jobs: {
        progressResetsPostponements: spell("progressResetsPostponements", true),
        freshIdempotencyKeys: spell("freshIdempotencyKeys", true),
        strictSignalKeys: spell("strictSignalKeys", true),
      },
      queues: {
        ...(inherit && Object.fromEntries(QUEUES.map((name) => [name, { perKey: { inherit } }]))),
        ordered: { perKey: { ordered: true, inherit } },
        configured: { perKey: { concurrency: 5, inherit: program.inherit ?? inherit } },
      },
    },
  });
  const { client } = node;
  await client.queues.put("changed", { concurrency: 5 });
  const options = given({ ...program.job, retry: retryOf(program.job.retry), concurrencyKey: "a" });
  const job = { name: "main", ...options };
  if (program.via === "flow") await client.flows.submit({ jobs: [{ key: "only", job }] });
  if (program.via === "schedule") await client.schedules.put("s", { cron: "1 0 * * *", job });
  if (program.via === "job") {
    const handle = await client.submit("main", null, { ...options, delay: "1m" });
    await handle.signal("go", null, given({ key: program.signalKey }));
  }
  for (const _ of [1, 2]) {
    await client.submit("child", false, { id: "reused", retention: { completed: 0 } });
    await node.pass("2h");
  }
  const jobs: string[] = [];
  for (const { id } of (await client.jobs({ limit: 100 })).jobs) {
    const { name, queue, state, concurrencyKey, error, result } = await client.job(id).get();
    const chunks = state === "cancelled" ? await client.job(id).emitted() : [];
    jobs.push(JSON.stringify([name, queue, state, concurrencyKey, error?.name, result, chunks]));
  }
  return { attempts: attempts.sort(), jobs: jobs.sort(), keys: keys.size };
}

/** A short run stops once each option has mattered. */
const PROGRAMS = await fc.sample(programs, { numRuns: 300 });

for (const name of DEFAULTS_NAMES) {
  Deno.test(`the defaults ${name} give the same histories as their options spelled out`, async () => {
    const options = TABLES[name];
    const unnoticed = new Set(options);
    for (const program of PROGRAMS) {
      const history = await historyOf(program, name);
      assert.deepEqual({ program, history }, {
        program,
        history: await historyOf(program, options),
      });
      for (const option of unnoticed) {
        const without = await historyOf(program, options.filter((one) => one !== option));
        if (!isDeepStrictEqual(history, without)) unnoticed.delete(option);
      }
      if (!LONG && unnoticed.size === 0) break;
    }
    assert.deepEqual([...unnoticed], [], "no program would notice the loss of these options");
  });
}

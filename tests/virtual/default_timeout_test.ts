/** The default timeout beside steps: `stepsRestartTimeout`, and steps whose own timeout is longer. */
import assert from "node:assert/strict";
import type { JobDefinition } from "../../mod.ts";
import type { Job } from "../../sdk/typescript/client/api_types.ts";
import { only, protocolNode } from "../support/protocol_node.ts";
import { virtualNode } from "../support/virtual_node.ts";

const MINUTE_MS = 60_000;

interface Terms {
  readonly config?: Record<string, unknown>;
  readonly handler?: Partial<JobDefinition>;
  readonly job?: object;
  readonly step?: { readonly timeout: string };
}

/** Runs a job whose steps take these minutes. */
async function run(
  minutes: readonly number[],
  { config = { defaults: "0.10" }, handler, job, step }: Terms,
) {
  let done = 0;
  const long: JobDefinition = {
    name: "long",
    retry: { attempts: 1 },
    ...handler,
    async run(ctx) {
      for (const [key, count] of minutes.entries()) {
        const work = () => new Promise<void>((end) => world.clock.after(count * MINUTE_MS, end));
        await ctx.step("work", work, { key, ...step });
        done++;
      }
    },
  };
  const { ask, world } = virtualNode("2030-01-01T00:00:00Z", config, { handlers: [long] });
  await ask("POST /job", { id: "a", name: "long", ...job });
  while (world.clock.monotonicMs() < 30 * MINUTE_MS) await world.clock.tick();
  const { state, error } = await ask<Job>("GET /job/a");
  return {
    state,
    done,
    message: error?.message,
    log: JSON.stringify(await ask("GET /job/a/logs")),
  };
}

Deno.test("a stored step restarts the default timeout, but not that of a handler or a job", async () => {
  const ends = async (terms: Terms, minutes = [6, 6, 6]) => {
    const { state, done } = await run(minutes, terms);
    return [state, done];
  };
  assert.deepEqual(await ends({}), ["completed", 3]);
  assert.deepEqual(await ends({}, [6, 6, 11]), ["failed", 2]);
  assert.deepEqual(await ends({ handler: { timeout: "10m" } }), ["failed", 1]);
  assert.deepEqual(await ends({ job: { timeout: "10m" } }), ["failed", 1]);
  const whole = await run([6, 6, 6], { config: { handlers: { timeout: "10m" } } });
  assert.match(whole.message!, /the default `timeout`.*With `stepsRestartTimeout`/);
});

Deno.test("an attempt that outlasts the default timeout is told that only steps restart it", async () => {
  const { message } = await run([11], {});
  assert.match(
    message!,
    /a longer one.*each part of the work a step.*a checkpoint or a cursor doesn't/,
  );
});

Deno.test("the job's log says once that a step's timeout exceeds its attempt's", async () => {
  const warnings = async (terms: Terms) => (await run([1, 1], terms)).log.match(/ends it sooner/g);
  assert.equal((await warnings({ step: { timeout: "30m" } }))?.length, 1);
  assert.equal(await warnings({ step: { timeout: "10m" } }), null);
  assert.equal(await warnings({ step: { timeout: "30m" }, handler: { timeout: "none" } }), null);
});

Deno.test("a checkpoint doesn't restart the default timeout", async () => {
  const run: JobDefinition["run"] = async (ctx) => {
    for (const page of [1, 2, 3]) {
      await new Promise<void>((end) => world.clock.after(4 * MINUTE_MS, end));
      await ctx.checkpoint(page);
    }
  };
  const handlers = [{ name: "pages", retry: { attempts: 1 }, run }];
  const { ask, world } = virtualNode("2030-01-01T00:00:00Z", { defaults: "0.10" }, { handlers });
  await ask("POST /job", { id: "a", name: "pages" });
  while (world.clock.monotonicMs() < 13 * MINUTE_MS) await world.clock.tick();
  assert.match((await ask<Job>("GET /job/a")).error!.message, /the default `timeout`/);
});

Deno.test("a node counts a timeout anew from a step's result only for a worker that does so itself", async () => {
  const cases = [
    ["orrery-go/0.10.0 timeout/steps", undefined, true],
    ["orrery-go/0.10.0 timeout/steps", "1m", false],
    ["orrery-go/0.10.0", undefined, false],
  ] as const;
  for (const [sdk, timeout, restarts] of cases) {
    const { workerOf, submit, pass } = await protocolNode();
    await submit({ timeout });
    const worker = workerOf("w", {
      sdk,
      leaseMs: 600_000,
      handlers: [{ name: "greet", timeout: "1m" }],
    });
    const attempt = only(await worker.poll());
    assert.equal("mayRestartTimeout" in attempt, restarts);
    const stops = async () => (await worker.beat([attempt])).length;
    await pass(45_000);
    const verdicts = await worker.report(attempt, {
      kind: "step",
      name: "one",
      turn: 1,
      result: "1",
    });
    assert.deepEqual(verdicts, [{ verdict: "ok" }]);
    await pass(45_000);
    assert.equal(await stops(), restarts ? 0 : 1);
    await pass(45_000);
    assert.equal(await stops(), 1);
  }
});

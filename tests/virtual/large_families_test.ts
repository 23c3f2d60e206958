/** Jobs that create far more jobs than one commit carries, or than their head lists. */
import assert from "node:assert/strict";
import { FAILURE_JOBS_KEPT_MAX } from "../../actors/job/state.ts";
import { SUBMITTED_ACTORS_MAX } from "../../actors/job/submitting/submission.ts";
import type { HandlerContext } from "../../mod.ts";
import { CARRIED_INSERTS_MAX } from "../../runtime/limits.ts";
import { commandNode } from "../support/command_node.ts";
import { fatal } from "../support/workflow_node.ts";

const range = (length: number) => Array.from({ length }, (_, at) => at);
const declined = () => Promise.reject(fatal("declined"));

Deno.test("a purge finds the jobs of onFailure after ten times as many failures as are listed", async () => {
  const { client, pass, count } = commandNode({
    charge: { onFailure: "notify", run: declined },
    notify() {},
  });
  const job = await client.submit("charge", null);
  const failures = 10 * FAILURE_JOBS_KEPT_MAX;
  await pass("1s");
  for (const _ of range(failures - 1)) await job.retry().then(() => pass("1s"));
  assert.equal(await count({ name: "notify", state: "completed" }), failures);
  await job.purge({ descendants: true });
  assert.equal(await count(), 0);
});

Deno.test("a circle of 50 handlers with onFailure has each once, and a purge finds them all", async () => {
  const name = (at: number) => `handler-${at % 50}`;
  const { client, pass, count } = commandNode(Object.fromEntries(
    range(50).map((at) => [name(at), { onFailure: name(at + 1), run: declined }]),
  ));
  const job = await client.submit(name(0), null);
  await pass("1m");
  assert.deepEqual([await count({ state: "failed" }), await count()], [50, 50]);
  await job.purge({ descendants: true });
  assert.equal(await count(), 0);
});

const delayedOf = (at: number) => ({ queue: "line", concurrencyKey: `k${at}`, delay: "1s" });
/** Each such job brings the most records with it: a place in an ordered key, and deadlines. */
const heavyOf = (at: number) => ({
  ...delayedOf(at),
  expires: "1d",
  sla: { startWithin: "1d", cancelAfter: "2d" },
});
const MANY = range(10 * CARRIED_INSERTS_MAX);
const submits =
  (count: number, options: typeof heavyOf | typeof delayedOf) => (ctx: HandlerContext) =>
    range(count).forEach((at) => ctx.submit("leaf", at, options(at)));
const calls = (count: number) => (ctx: HandlerContext) =>
  Promise.all(range(count).map((at) => ctx.call("leaf", at, { ...heavyOf(at), key: at })));

const CASES: Record<string, [(ctx: HandlerContext) => unknown, number | RegExp]> = {
  "the most submitted jobs": [submits(SUBMITTED_ACTORS_MAX, delayedOf), SUBMITTED_ACTORS_MAX],
  "too many submitted jobs": [submits(MANY.length, heavyOf), /at most 96 jobs/],
  "900 calls": [calls(900), 900],
  "too many calls": [calls(MANY.length), /1000 steps and waits at most/],
  "a wide fan-out": [
    (ctx) => ctx.callEach("leaf", MANY, { ...heavyOf(0), concurrency: 1_000 }),
    MANY.length,
  ],
};

for (const [what, [main, expected]] of Object.entries(CASES)) {
  Deno.test(`a job with ${what} creates them all, or says why not`, async () => {
    const { client, pass, count } = commandNode({ main, leaf() {} });
    await client.queues.put("line", { perKey: { ordered: true } });
    const job = await client.submit("main", null);
    await pass("1h");
    const { state, error } = await job.get();
    if (expected instanceof RegExp) return assert.match(error!.message, expected);
    assert.deepEqual([state, await count({ name: "leaf", state: "completed" })], [
      "completed",
      expected,
    ]);
  });
}

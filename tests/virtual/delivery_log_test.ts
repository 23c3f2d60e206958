/** `at-most-once` beside `retry`, for a job that a handler submits. */
import assert from "node:assert/strict";
import type { HandlerContext, JobDefinition } from "../../mod.ts";
import { makeWorld } from "../../node/test_node/test_node.ts";
import { TimeKeeper } from "../../node/test_node/time_keeper.ts";
import { createClient } from "../../sdk/typescript/client.ts";

const ONCE = { delivery: "at-most-once" } as const;
const RETRY = { retry: { attempts: 3 } };
const NOT_RETRIED = "the job is not retried";

/** The log of a failing job that another handler has submitted, or the refusal of that, each cut at its first comma. */
async function logOf(declared: object, options: object): Promise<string[]> {
  const handlers: JobDefinition<never>[] = [
    { name: "order", run: (ctx: HandlerContext) => ctx.submit("pay", null, options) },
    { name: "pay", ...declared, run: () => Promise.reject(new Error("declined")) },
  ];
  const world = makeWorld({ handlers, config: {}, startMs: Date.parse("2027-01-10T12:00:00Z") });
  const time = new TimeKeeper(world, { patienceMs: 20_000 });
  const client = createClient({
    url: "http://localhost",
    fetch: (input, init) => time.fetch(new Request(input, init)),
  });
  await client.submit("order", null);
  await time.pass("10m");
  const { jobs: [failed] } = await client.jobs({ state: "failed" });
  if (failed!.name === "order") return [failed!.error!.message.split(",")[0]!];
  const { lines } = await client.job(failed!.id).logs();
  return lines.map(({ text }) => text.slice(25).split(",")[0]!);
}

Deno.test("ctx.submit refuses retries for an at-most-once job", async () => {
  assert.match(`${await logOf(ONCE, RETRY)}`, /retry: pay is at-most-once$/);
  assert.match(`${await logOf({}, { ...ONCE, ...RETRY })}`, /retry: this job is at-most-once$/);
});

Deno.test("a handler that declares both says why there is no retry", async () => {
  assert.deepEqual(await logOf({ ...ONCE, ...RETRY }, {}), [NOT_RETRIED]);
});

Deno.test("a job that overrides its handler on purpose, or not at all, logs nothing", async () => {
  assert.deepEqual(await logOf(ONCE, { ...RETRY, delivery: "at-least-once" }), []);
  assert.deepEqual(await logOf(RETRY, ONCE), []);
  assert.deepEqual(await logOf(ONCE, {}), []);
  assert.deepEqual(await logOf({}, RETRY), []);
});

/** Which progress lets a job pass its `maxPostponements`, or hides that it keeps renewing a cooldown. */
import assert from "node:assert/strict";
import type { HandlerContext } from "../../mod.ts";
import { commandNode } from "../support/command_node.ts";

const RESETS = { jobs: { progressResetsPostponements: true } };
const PASSED = /postponed 4 times.*maxPostponements \(3\).*turn that option off.*in steps/;

function assertLines(lines: readonly string[], expected: readonly RegExp[]): void {
  assert.equal(lines.length, expected.length, lines.join("\n"));
  expected.forEach((pattern, at) => assert.match(lines[at]!, pattern));
}

/** A job that is always refused, with `count` as its way to number the refusals. */
async function refused(
  config: Record<string, unknown>,
  count: (ctx: HandlerContext, refusal: number) => Promise<unknown>,
  options: { readonly pause?: "queue"; readonly jobs?: number; readonly limit?: null } = {},
) {
  const { pause, jobs = 1, limit = 3 } = options;
  const refusals = new Map<string, number>();
  const { client, pass, log } = commandNode({
    async main(ctx) {
      refusals.set(ctx.jobId, (refusals.get(ctx.jobId) ?? 0) + 1);
      await count(ctx, refusals.get(ctx.jobId)!);
      ctx.postpone("10s", { pause });
    },
  }, config);
  for (let at = 0; at < jobs; at++) {
    await client.submit("main", null, {
      id: `job-${at}`,
      ...(limit && { maxPostponements: limit }),
    });
  }
  await pass("65s");
  const { state, error } = await client.job("job-0").get();
  return { state, message: error?.message ?? "", lines: await log("job-0") };
}

const inCheckpoint = (ctx: HandlerContext, refusal: number) => ctx.checkpoint(refusal);

async function inSteps(ctx: HandlerContext, refusal: number): Promise<void> {
  for (let key = 1; key <= refusal; key++) await ctx.step("note", () => null, { key });
}

Deno.test("a job that counts its refusals fails at its limit", async () => {
  for (const count of [inCheckpoint, inSteps]) {
    const { state, message, lines } = await refused({}, count);
    assert.equal(state, "failed");
    assertLines(lines, []);
    assert.match(message, /maxPostponements \(3\).*raise the limit/);
    assert.equal(message.includes("progressResetsPostponements"), count === inSteps);
  }
});

Deno.test("a checkpoint hides no job that keeps renewing a cooldown", async () => {
  for (const jobs of [1, 2]) {
    const options = { pause: "queue", jobs, limit: null } as const;
    const { lines } = await refused({}, inCheckpoint, options);
    assertLines(lines, [/asked for 4 cooldowns.*checkpoint/]);
  }
  const { state, lines } = await refused({}, inCheckpoint, { pause: "queue" });
  assert.equal(state, "failed");
  assertLines(lines, []);
});

Deno.test("an import that stores several pages between its cooldowns gets no warning", async () => {
  const inPages = async (ctx: HandlerContext, refusal: number) => {
    for (const page of [1, 2, 3]) await ctx.checkpoint(3 * refusal + page);
  };
  const unlimited = await refused({}, inPages, { pause: "queue", limit: null });
  assert.deepEqual([unlimited.state, unlimited.lines], ["scheduled", []]);
  const advised = await refused(RESETS, inPages, { pause: "queue" });
  assert.deepEqual([advised.state, advised.lines], ["scheduled", []]);
});

Deno.test("checkpoints around a call that is always refused don't hide its cooldowns", async () => {
  const around = async (ctx: HandlerContext, refusal: number) => {
    for (const phase of ["calling", "refused", "refused"]) await ctx.checkpoint([phase, refusal]);
  };
  const { lines } = await refused({}, around, { pause: "queue", limit: null });
  assertLines(lines, [/asked for 4 cooldowns/]);
});

Deno.test("nodes that say what progress means for postponements warn only of checkpoints", async () => {
  const saying = (value: boolean) => ({ jobs: { progressResetsPostponements: value } });
  const outcomeOf = async (value: boolean, count: typeof inSteps) => {
    const { state, lines } = await refused(saying(value), count, { pause: "queue" });
    return [state, lines.length];
  };
  assert.deepEqual(await outcomeOf(true, inSteps), ["scheduled", 0]);
  assert.deepEqual(await outcomeOf(true, inCheckpoint), ["scheduled", 2]);
  assert.deepEqual(await outcomeOf(false, inSteps), ["failed", 0]);
  assert.deepEqual(await outcomeOf(false, inCheckpoint), ["failed", 0]);
});

Deno.test("the node's log says once for each handler that its jobs pass their limit", async () => {
  const logged: string[] = [];
  const { client, pass } = commandNode(
    {
      async refused(ctx) {
        await inCheckpoint(ctx, Number(ctx.lastCheckpoint ?? 0) + 1);
        ctx.postpone("10s");
      },
    },
    RESETS,
    {
      log(level, message, fields) {
        if (level === "warn") logged.push(`${fields?.event} ${fields?.["handler"]} ${message}`);
      },
    },
  );
  for (const _ of [1, 2, 3]) await client.submit("refused", null, { maxPostponements: 3 });
  await pass("65s");
  assertLines(logged, [RegExp(`^job.limit-passed refused .*${PASSED.source}`)]);
});

/** Which progress hides that a job keeps renewing a cooldown. */
import assert from "node:assert/strict";
import type { HandlerContext } from "../../mod.ts";
import { commandNode } from "../support/command_node.ts";

function assertLines(lines: readonly string[], expected: readonly RegExp[]): void {
  assert.equal(lines.length, expected.length, lines.join("\n"));
  expected.forEach((pattern, at) => assert.match(lines[at]!, pattern));
}

/** A job that is always refused, with `count` as its way to number the refusals. */
async function refused(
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
  });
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
    const { state, message, lines } = await refused(count);
    assert.equal(state, "failed");
    assertLines(lines, []);
    assert.match(message, /maxPostponements \(3\).*raise the limit.*inside steps/);
  }
});

Deno.test("a checkpoint hides no job that keeps renewing a cooldown", async () => {
  for (const jobs of [1, 2]) {
    const options = { pause: "queue", jobs, limit: null } as const;
    const { lines } = await refused(inCheckpoint, options);
    assertLines(lines, [/asked for 4 cooldowns.*checkpoint/]);
  }
  const { state, lines } = await refused(inCheckpoint, { pause: "queue" });
  assert.equal(state, "failed");
  assertLines(lines, []);
});

Deno.test("an import that stores several pages between its cooldowns gets no warning", async () => {
  const inPages = async (ctx: HandlerContext, refusal: number) => {
    for (const page of [1, 2, 3]) await ctx.checkpoint(3 * refusal + page);
  };
  const unlimited = await refused(inPages, { pause: "queue", limit: null });
  assert.deepEqual([unlimited.state, unlimited.lines], ["scheduled", []]);
});

Deno.test("checkpoints around a call that is always refused don't hide its cooldowns", async () => {
  const around = async (ctx: HandlerContext, refusal: number) => {
    for (const phase of ["calling", "refused", "refused"]) await ctx.checkpoint([phase, refusal]);
  };
  const { lines } = await refused(around, { pause: "queue", limit: null });
  assertLines(lines, [/asked for 4 cooldowns/]);
});

Deno.test("jobs that count their refusals in steps don't vouch for each other (job.PP2)", async () => {
  assert.equal((await refused(inSteps, { pause: "queue", jobs: 2 })).state, "failed");
});

/** What a rerun says of the steps and waits that stay, although they ran beside discarded ones. */
import assert from "node:assert/strict";
import type { HandlerContext } from "../../mod.ts";
import { rerunNode } from "../support/rerun_node.ts";

type Timed = (name: string, ms: number) => Promise<unknown>;

/** Of a rerun from `tax`, which are those of its dry run. */
async function warningsOf(
  run: (ctx: HandlerContext, timed: Timed) => Promise<unknown>,
  signal?: string,
) {
  const { start, pass, client } = rerunNode({}, ({ after }) => ({
    async main(ctx) {
      await run(ctx, (name, ms) => ctx.step(name, () => after(ms)));
      await ctx.sleep("1h");
    },
    quote: (ctx) => ctx.sleep("5s"),
  }));
  const job = await start();
  await pass("1m");
  if (signal !== undefined) await job.signal(signal, null);
  await job.result();
  const filter = { ids: [job.id], fromStep: "tax", dryRun: true };
  const [dry] = await Array.fromAsync(client.matching(filter).progress("retry"));
  const { warnings = [] } = await job.retry({ fromStep: "tax" });
  assert.deepEqual(dry!.warnings ?? [], warnings);
  return warnings.join("\n");
}

Deno.test("a rerun warns of a step, a child or a signal that has lost a race, and would now win", async () => {
  const rivals: Parameters<typeof warningsOf>[0][] = [
    (_, timed) => timed("quote", 500),
    (ctx) => ctx.call("quote"),
    // The library can't see that this wait has lost, so it has taken its signal.
    async (ctx) => await ctx.waitFor("quote"),
  ];
  for (const rival of rivals) {
    assert.match(
      await warningsOf(
        (ctx, timed) => Promise.race([timed("tax", 100), rival(ctx, timed)]),
        "quote",
      ),
      /now come first: "quote"\. If one has lost a race/,
    );
    assert.doesNotMatch(
      await warningsOf(
        (ctx, timed) => Promise.all([timed("tax", 100), rival(ctx, timed)]),
        "quote",
      ),
      /race/,
    );
  }
});

Deno.test("a rerun doesn't warn of a race's winner, or of a signal that hasn't come", async () => {
  const warnings = await warningsOf(
    (ctx, timed) => Promise.race([timed("tax", 500), timed("quote", 100), ctx.waitFor("stop")]),
    "other",
  );
  assert.equal(warnings, "");
});

Deno.test("a rerun names a step that may have awaited a discarded one inside its function", async () => {
  const warnings = await warningsOf((ctx, timed) => {
    const tax = timed("tax", 500);
    return Promise.all([timed("charge", 100), ctx.step("total", async () => [await tax])]);
  });
  assert.match(warnings, /keep their results.*: "total"\. If one awaits/);
});

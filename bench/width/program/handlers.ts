/**
 * The handlers of the rows. Each workflow returns a count of what it has done.
 *
 * @module
 */
import type { HandlerContext, JobDefinition } from "../../../mod.ts";

export const LOG_LINE = "imported the next part of the file";
export const STEP_BYTES = 4_096;
/** Short, but it suspends the job. */
const SLEEP_MS = 20;
/** The signals of an actor's turn. */
const TURN = 50;

/** Adds up what `one` gives for each key, in turn. */
async function inTurn(count: number, one: (key: number) => Promise<number>): Promise<number> {
  let sum = 0;
  for (let key = 0; key < count; key++) sum += await one(key);
  return sum;
}

async function atOnce(count: number, one: (key: number) => Promise<number>): Promise<number> {
  const all = await Promise.all(Array.from({ length: count }, (_, key) => one(key)));
  return all.reduce((sum, value) => sum + value, 0);
}

const step = (ctx: HandlerContext, key: number) => ctx.step("step", () => 1, { key });
const nap = (ctx: HandlerContext) => ctx.sleep(SLEEP_MS).then(() => 1);

const RUNS = {
  "work": () => 1,
  "return": (_, payload: unknown) => payload,
  "throw"() {
    throw new Error("failed on purpose");
  },
  "log"(ctx, lines: number) {
    for (let at = 0; at < lines; at++) ctx.log(LOG_LINE);
  },
  "progress": (ctx, n: number) => inTurn(n, (at) => ctx.progress(100 * at / n).then(() => 1)),
  "checkpoints": (ctx, n: number) => inTurn(n, (at) => ctx.checkpoint(at).then(() => 1)),
  "chunks": (ctx, n: number) =>
    ctx.step("answer", () => inTurn(n, () => ctx.emit(LOG_LINE).then(() => 1))),
  "steps": (ctx, n: number) => inTurn(n, (key) => step(ctx, key)),
  "parallel-steps": (ctx, n: number) => atOnce(n, (key) => step(ctx, key)),
  "sleeps": (ctx, n: number) => inTurn(n, (key) => step(ctx, key).then(() => nap(ctx))),
  "children": (ctx, n: number) => inTurn(n, (key) => ctx.call<number>("work", key)),
  "parallel-children": (ctx, n: number) => atOnce(n, (key) => ctx.call<number>("work", key)),
  async "fan-out"(ctx, length: number) {
    const children = await ctx.callEach<number>("work", Array.from({ length }, (_, at) => at));
    return await ctx.step("count", async () => {
      let completed = 0;
      for await (const { state } of children) if (state === "completed") completed++;
      return completed;
    });
  },
  async "history"(ctx, { steps, sleeps }: { steps: number; sleeps: number }) {
    const text = (key: number) => `${key} `.padEnd(STEP_BYTES, LOG_LINE);
    const bytes = await inTurn(
      steps,
      async (key) => (await ctx.step("step", () => text(key), { key })).length,
    );
    await ctx.waitFor("go");
    return [bytes, await inTurn(sleeps, () => nap(ctx))];
  },
  "mailbox": (ctx, n: number) => inTurn(n, () => ctx.waitFor<number>("change")),
  /** Ends when it has saved `left` signals. */
  async "actor"(ctx, left: number) {
    await inTurn(Math.min(left, TURN), (key) => ctx.waitFor("change").then(() => step(ctx, key)));
    if (left > TURN) return ctx.continueAsNew(left - TURN);
  },
} satisfies Record<string, JobDefinition<never>["run"]>;

export const HANDLERS: JobDefinition<never>[] = Object.entries(RUNS)
  .map(([name, run]) => ({ name, strict: true, run }));

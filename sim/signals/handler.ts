/**
 * Handler: runs the program of a signal plan with the real `ctx`, and tells the checker of each signal that it gets.
 * @module
 */
import { defineJob, type HandlerContext, type JobDefinition } from "../../handler/define.ts";
import { delay } from "../../runtime/async.ts";
import type { Clock } from "../../runtime/clock.ts";
import type { Reception } from "./checker.ts";
import { type Deadlines, NEVER_AWAITED, type Program } from "./plan.ts";

export interface HandlerOptions {
  readonly name: string;
  /** That of the process, so that the handler pauses and dies with it. */
  readonly clock: Clock;
  readonly deadlines: Deadlines;
  readonly fails: (share: number) => boolean;
  readonly onSignal: (signal: string, reception: Reception) => void;
}

export function defineReceiver(options: HandlerOptions): JobDefinition<never> {
  const { name, clock, deadlines, fails, onSignal } = options;
  return defineJob({
    name,
    ...deadlines,
    run: async (ctx, program: Program) => {
      const work = (step: string, ms: number) =>
        ctx.step(step, async () => {
          await delay(ms, { clock });
          if (fails(program.failShare)) throw new Error("the step fails as planned");
        });
      if (program.leavesWait) void ctx.waitFor("add", { name: NEVER_AWAITED });
      for (let turn = 1; turn <= program.signalsMax; turn++) {
        const signal = await nextSignal(ctx, program, {
          options: program.hasKeys ? { key: turn, keylessSignals: true } : {},
          idle: (ms) => work(`idle ${turn}`, ms),
        });
        if (typeof signal !== "string") break;
        onSignal(signal, { job: ctx.jobId, wait: `${ctx.idempotencyKey} ${turn}` });
        if (program.stepMs > 0) await work(`handle ${turn}`, program.stepMs);
      }
      if (program.lastStepMs > 0) await work("last", program.lastStepMs);
      if (program.continuations === 0) return;
      await ctx.continueAsNew({ ...program, continuations: program.continuations - 1 });
    },
  });
}

/** Resolves with no text if none comes. */
function nextSignal(
  ctx: HandlerContext,
  { signal = "add", idleBy, idleMs }: Program,
  { options, idle }: {
    readonly options: { readonly key?: number; readonly keylessSignals?: boolean };
    readonly idle: (ms: number) => Promise<unknown>;
  },
): Promise<unknown> {
  if (idleBy === "timeout") return ctx.waitFor(signal, { ...options, timeout: idleMs });
  return Promise.race([
    ctx.waitFor(signal, options),
    idleBy === "sleep" ? ctx.sleep(idleMs) : idle(idleMs),
  ]);
}

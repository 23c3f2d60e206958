/**
 * Handler: runs the program of a tenant plan with the real `ctx`, and tells when it is at work.
 * @module
 */
import { defineJob, type JobDefinition } from "../../handler/define.ts";
import { delay } from "../../runtime/async.ts";
import type { Clock } from "../../runtime/clock.ts";
import type { Program } from "./plan.ts";

/** A handler that is killed can't tell its end, so it tells this often that it still works, ms. */
const SIGN_MS = 200;

export interface HandlerOptions {
  readonly name: string;
  /** That of the process, so that the handler pauses and dies with it. */
  readonly clock: Clock;
  /** The handler of this job begins some work. The result is called as long as that lasts. */
  readonly onWork: (jobId: string, process: Clock) => () => void;
}

export function defineWorker({ name, clock, onWork }: HandlerOptions): JobDefinition<never> {
  return defineJob({
    name,
    run: async (ctx, { workMs, children }: Program) => {
      const work = async () => {
        const lasts = onWork(ctx.jobId, clock);
        for (let leftMs = workMs; leftMs > 0; leftMs -= SIGN_MS) {
          await delay(Math.min(leftMs, SIGN_MS), { clock, signal: ctx.signal });
          lasts();
        }
      };
      if (children.length === 0) return await work();
      await ctx.step("before", work);
      await Promise.all(
        children.map(({ name, payload, queue }, at) =>
          ctx.call(name, payload, { queue, name: `child ${at}` })
        ),
      );
      await ctx.step("after", work);
    },
  });
}

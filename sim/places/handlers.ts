/**
 * Handlers of places: they run the programs of a plan.
 * @module
 */
import { type AnyJob, defineJob, type HandlerContext } from "../../handler/define.ts";
import type { Action, Child, Program, Work } from "./plan.ts";

export const HANDLER = "program";

/** The iterations of an endless loop, which outlast a run. */
const TURNS_MAX = 400;
const RETRY = { attempts: 3, backoff: "fixed", base: "700ms" } as const;
/** Through a shorter backoff, the job would keep its slot. */
const STEP_RETRY = { ...RETRY, base: "7s" } as const;

interface Payload extends Pick<Work, "key"> {
  readonly job: Child;
}

export interface Surroundings {
  pass(ms: number): Promise<void>;
  signalLater(jobId: string, ms: number): void;
  pauses(jobId: string): void;
}

/** The options of a job, in a submission or a call. */
export function optionsOf({ job: { queue, program }, key }: Payload) {
  const retry = program.find((one) => one.kind === "fail")?.retry ?? RETRY;
  return { queue, retry, ...(key !== undefined && { concurrencyKey: key }) };
}

export function handlerIn({ pass, signalLater, pauses }: Surroundings): AnyJob {
  const failed = new Set<string>();
  const failOnce = (jobId: string, name: string): void => {
    if (failed.has(`${jobId} ${name}`)) return;
    failed.add(`${jobId} ${name}`);
    pauses(jobId);
    throw new Error("as planned");
  };

  async function act(ctx: HandlerContext, own: Payload, action: Action, name: string) {
    const of = (job: Child): Payload => ({ ...own, job });
    switch (action.kind) {
      case "work":
        return await ctx.step(name, () => pass(action.ms));
      case "sleep":
        await ctx.step(name, () => pauses(ctx.jobId));
        return await ctx.sleep(action.ms, { name: `${name}-sleep` });
      case "signal":
        await ctx.step(name, () => {
          pauses(ctx.jobId);
          signalLater(ctx.jobId, action.ms);
        });
        return await ctx.waitFor("go", { name: `${name}-go` });
      case "fail-once":
        return failOnce(ctx.jobId, name);
      case "fail":
        if (ctx.attempt === action.retry.attempts) return;
        pauses(ctx.jobId);
        throw new Error("as planned");
      case "fail-step-once":
        return await ctx.step(name, () => failOnce(ctx.jobId, name), { retry: STEP_RETRY });
      case "undoable": {
        const payload = of({ queue: "a", program: [{ kind: "work", ms: 300 }] });
        const undo = { name: HANDLER, payload: () => payload, ...optionsOf(payload) };
        return await ctx.step(name, () => null, { undo });
      }
      case "give-up":
        throw Object.assign(new Error("as planned"), { retryable: false });
      case "call":
        return await Promise.all(
          action.children.map(of).map((payload, at) =>
            ctx.call(HANDLER, payload, { ...optionsOf(payload), name: `${name}-${at}` })
          ),
        );
      case "each": {
        const payload = of(action.child);
        const options = { ...optionsOf(payload), name, concurrency: action.width };
        return await ctx.callEach(HANDLER, Array(action.items).fill(payload), options);
      }
      case "loop":
        for (let turn = 0; turn < TURNS_MAX; turn++) await run(ctx, own, action.body, `t${turn}`);
        return;
      case "continue":
        return ctx.continueAsNew(own);
    }
  }

  async function run(ctx: HandlerContext, own: Payload, program: Program, prefix: string) {
    for (const [at, action] of program.entries()) await act(ctx, own, action, `${prefix}-${at}`);
  }

  return defineJob<Payload>({
    name: HANDLER,
    run: (ctx, own) => run(ctx, own, own.job.program, "n"),
  });
}

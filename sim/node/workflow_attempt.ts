/**
 * One attempt of a workflow, with the real `ctx` on virtual time: replays and suspensions are part of what is simulated.
 * @module
 */
import type { AttemptOrder, AttemptOutcome } from "../../actors/job/attempt/attempt.ts";
import { attemptOf, createContext } from "../../handler/attempt/context.ts";
import { failureOf } from "../../handler/attempt/failure.ts";
import type { HandlerContext } from "../../handler/define.ts";
import type { ReportsWithSubmit } from "../../handler/inline_runner.ts";
import { delay } from "../../runtime/async.ts";
import type { Clock } from "../../runtime/clock.ts";
import { LEAVER } from "../plans/winding_down.ts";
import type { Observe } from "../record/events.ts";
import { type Host, runWorkflow, type WorkflowPayload } from "../workflows/interpreter.ts";
import { leave } from "./leaver.ts";

export interface WorkflowAttempt {
  readonly clock: Clock;
  readonly reports: ReportsWithSubmit;
  readonly observe: Observe;
  readonly signal: AbortSignal;
  /** False once the attempt has ended, or its process has died. */
  readonly isLive: () => boolean;
  readonly end: (outcome: AttemptOutcome) => void;
  /** The handler; absent: the job's name and payload tell. */
  readonly run?: ((ctx: HandlerContext) => Promise<unknown>) | undefined;
}

export async function runWorkflowAttempt(
  order: AttemptOrder,
  { clock, reports, observe, signal, isLive, end: endAttempt, run }: WorkflowAttempt,
): Promise<void> {
  const { key } = order;
  let fate: AttemptOutcome | undefined;
  const durable = <Kept>(keep: () => Promise<Kept>): Promise<Kept> =>
    isLive() ? keep() : Promise.reject(new Error("the attempt is over"));
  const end = (outcome: AttemptOutcome): void => {
    attemptOf(ctx).close();
    endAttempt(outcome);
  };
  const ctx = createContext({ ...order, ...key }, {
    signal: () => signal,
    now: () => clock.wallMs(),
    after: (ms, run) => clock.after(ms, run).cancel,
    nextTurn: (run) => void clock.after(0, run),
    sink: {
      progress: () => {},
      news: (news) => isLive() && reports.news(key, news),
      log: (line) => isLive() && reports.log(key, [line]),
      step: (...step) => durable(() => reports.step(key, ...step)),
      checkpoint: (...checkpoint) => durable(() => reports.checkpoint(key, ...checkpoint)),
      submit: (call) => durable(() => reports.submit(key, call)),
      wait: (request) => durable(() => reports.wait(key, request)),
      postpone: (outcome) => fate = outcome,
      end,
    },
  });
  const host: Host = {
    work: (ms) => delay(ms, { clock }),
    observe: (observation) => isLive() && observe({ kind: "observed", key, observation }),
  };
  try {
    const payload = JSON.parse(order.payload);
    const result = JSON.stringify(
      run
        ? await run(ctx)
        : order.name === LEAVER
        ? await leave(ctx, payload) ?? null
        : await runWorkflow(ctx, (payload as WorkflowPayload).workflow, host),
    );
    const outcome = await attemptOf(ctx).returned(result, () => result);
    end(fate ?? outcome);
  } catch (error) {
    const outcome = await attemptOf(ctx).threw(error, failureOf(error, { nowMs: clock.wallMs() }));
    end(fate ?? outcome);
  }
}

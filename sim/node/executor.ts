/**
 * SimExecutor: runs attempts by their scripts in virtual time, and keeps the port's promises.
 *
 * Intuition: the real executor has tests of its own; here the executor is part of the environment, so it must be
 * correct (executor.E1, executor.E2) and report everything to the observers first, even if its node never learns of it.
 * @module
 */
import type {
  AttemptKey,
  AttemptOrder,
  AttemptOutcome,
  AttemptReports,
  OrderedStopReason,
} from "../../actors/job/attempt/attempt.ts";
import type { Executor } from "../../dispatch/executor.ts";
import { Submissions } from "../../executor/submissions/submissions.ts";
import { RETENTION_DEFAULT } from "../../actors/job/spec.ts";
import type { ReportsWithSubmit } from "../../handler/inline_runner.ts";
import { readSubmission } from "../../node/executor/handler_submission.ts";
import type { Clock, Timer } from "../../runtime/clock.ts";
import { Fault } from "../../runtime/fault.ts";
import { ORDERED_GATHERER } from "../plans/planned_item.ts";
import { LEAVER } from "../plans/winding_down.ts";
import { WORKFLOW_HANDLER } from "../plans/workflows.ts";
import type { Observe } from "../record/events.ts";
import type { Random } from "../world/random.ts";
import { gatherInOrder } from "./ordered_gatherer.ts";
import type { ProcessLife } from "./process_life.ts";
import { GRACE_MS, HEALED_SCRIPT, type Script, scriptOf } from "./scripts.ts";
import { runWorkflowAttempt, type WorkflowAttempt } from "./workflow_attempt.ts";

export interface SimExecutorOptions {
  readonly boot: string;
  readonly clock: Clock;
  readonly life: ProcessLife;
  readonly reports: AttemptReports;
  readonly observe: Observe;
  readonly random: Random;
  readonly knows: (name: string) => boolean;
  readonly healed: () => boolean;
  /** The program's own handlers, which run unchanged. */
  readonly own?: ReadonlyMap<string, (ctx: unknown, payload: unknown) => Promise<unknown>>;
}

const readCall = readSubmission({
  retention: RETENTION_DEFAULT,
  retryOf: () => undefined,
});

interface Live {
  readonly order: AttemptOrder;
  begun: boolean;
  timer: Timer | undefined;
  aborted: boolean;
  /** Only workflows have a signal. */
  controller?: AbortController;
}

export class SimExecutor implements Executor {
  readonly #options: SimExecutorOptions;
  readonly #live = new Map<string, Live>();
  readonly #submissions = new Submissions(readCall);
  readonly #reports: ReportsWithSubmit;

  constructor(options: SimExecutorOptions) {
    const { reports, boot, life, observe } = options;
    this.#options = options;
    this.#reports = this.#submissions.wrap({
      progress: (key, percent) => reports.progress(key, percent),
      news: (key, news) => reports.news(key, news),
      log: (key, lines) => reports.log(key, lines),
      step: (...step) => reports.step(...step),
      checkpoint: (key, value) => reports.checkpoint(key, value),
      wait: (key, request) => reports.wait(key, request),
      ended: (key, outcome) => {
        observe({ kind: "ended", boot, key: keyOf(key), outcome });
        if (life.cross()) reports.ended(key, outcome);
      },
    });
  }

  /** Attempts whose handler was called and has not ended: on another node they would survive this one. */
  begun(): AttemptOrder[] {
    return [...this.#live.values()].filter(({ begun }) => begun).map(({ order }) => order);
  }

  run(order: AttemptOrder): void {
    const { boot, life, observe, knows, clock } = this.#options;
    if (!life.cross()) return;
    observe({ kind: "ordered", boot, order });
    const live: Live = { order, begun: false, timer: undefined, aborted: false };
    this.#live.set(order.key.token, live);
    if (knows(order.name)) this.#awaitTime(live);
    else live.timer = clock.after(0, () => this.#end(live, { kind: "unknown-handler" }));
  }

  abort(token: string, reason: OrderedStopReason): void {
    const live = this.#live.get(token);
    if (!this.#options.life.cross() || !live || live.aborted) return;
    live.aborted = true;
    live.controller?.abort();
    live.timer?.cancel();
    const { order, begun } = live;
    const deafMs = begun ? Math.min(this.#scriptOf(order).deafMs, GRACE_MS) : 0;
    const error = { name: "Drained", message: "the node stops" };
    const outcome: AttemptOutcome = reason !== "drain"
      ? { kind: "cancelled" }
      : { kind: "interrupted", error, ...(begun ? {} : { begun: false }) };
    live.timer = this.#options.clock.after(deafMs, () => this.#end(live, outcome));
  }

  handlers() {
    return [];
  }

  knows(name: string): boolean {
    return this.#options.knows(name);
  }

  status() {
    return { handlers: [], problems: [], loading: [] };
  }

  reload() {
    return Promise.resolve(this.status());
  }

  close(): Promise<void> {
    return Promise.resolve();
  }

  /** The handler is not called before its time, even if the wall clock changes meanwhile (executor.E2). */
  #awaitTime(live: Live): void {
    const { clock } = this.#options;
    const waitMs = live.order.notBeforeMs - clock.wallMs();
    if (waitMs <= 0) return this.#begin(live);
    live.timer = clock.after(waitMs, () => this.#awaitTime(live));
  }

  #begin(live: Live): void {
    const { boot, clock, observe } = this.#options;
    const { order } = live;
    live.begun = true;
    observe({ kind: "begun", boot, key: order.key });
    this.#submissions.begin(order, null);
    const own = this.#options.own?.get(order.name);
    if (own) return void this.#runOwn(live, own);
    if (order.name === WORKFLOW_HANDLER || order.name === LEAVER) return this.#runWorkflow(live);
    if (order.key.jobId === ORDERED_GATHERER) {
      const random = this.#options.random.fork(ORDERED_GATHERER);
      return this.#runWorkflow(live, (ctx) => gatherInOrder(ctx, random));
    }
    const script = this.#scriptOf(order);
    const { timeoutMs } = order;
    if (timeoutMs !== null && script.forMs > timeoutMs) {
      const error = { name: "TimeoutError", message: "as scripted" };
      const untilMs = timeoutMs + Math.min(script.deafMs, GRACE_MS);
      live.timer = clock.after(untilMs, () => this.#end(live, { kind: "timeout", error }));
      return;
    }
    live.timer = clock.after(script.forMs, () => {
      if (script.talks) this.#reports.log(order.key, [`${order.key.token} line 3`]);
      this.#end(live, script.outcome);
    });
    for (const { payload = null, ...request } of script.submits) {
      const texts = { request: JSON.stringify(request), payload: JSON.stringify(payload) };
      void this.#reports.submit(order.key, { kind: "submit", ...texts });
    }
    if (script.talks) void this.#talk(order);
  }

  #runWorkflow(live: Live, run?: WorkflowAttempt["run"]): void {
    const { clock, life, observe } = this.#options;
    const { signal } = live.controller = new AbortController();
    const isLive = () => !life.dead && this.#live.has(live.order.key.token);
    const end = (outcome: AttemptOutcome) => {
      // After an abort, its timer ends the attempt, unless the handler returns first.
      if (isLive() && (!live.aborted || outcome.kind === "ok")) this.#end(live, outcome);
    };
    const reports = this.#reports;
    void runWorkflowAttempt(live.order, { clock, reports, observe, signal, isLive, end, run });
  }

  async #runOwn(
    live: Live,
    run: (ctx: unknown, payload: unknown) => Promise<unknown>,
  ): Promise<void> {
    try {
      const result = JSON.stringify(await run(null, JSON.parse(live.order.payload)));
      this.#end(live, { kind: "ok", result });
    } catch (error) {
      if (!(error instanceof Fault)) throw error;
      const { name, message, retryable } = error;
      this.#end(live, { kind: "error", error: { name, message }, retryable });
    }
  }

  #scriptOf(order: AttemptOrder): Script {
    const { healed, random } = this.#options;
    return healed() ? HEALED_SCRIPT : scriptOf(order, random.fork(order.key.token));
  }

  /** Sends the reports of a talkative handler, and records only those that were confirmed. */
  async #talk({ key }: AttemptOrder): Promise<void> {
    const { reports, observe } = this.#options;
    reports.log(key, [`${key.token} line 1`]);
    reports.log(key, [`${key.token} line 2`]);
    reports.progress(key, 30);
    try {
      await reports.step(key, `step-${key.attempt}`, `"${key.token}"`);
      observe({ kind: "kept", key, what: { step: `step-${key.attempt}` } });
      const value = `{"by":"${key.token}"}`;
      await reports.checkpoint(key, value);
      observe({ kind: "kept", key, what: { checkpoint: value } });
    } catch {
      // A refused report promised nothing.
    }
  }

  #end(live: Live, outcome: AttemptOutcome): void {
    const { key } = live.order;
    if (this.#live.delete(key.token)) this.#reports.ended(key, outcome);
  }
}

function keyOf({ jobId, attempt, token }: AttemptKey): AttemptKey {
  return { jobId, attempt, token };
}

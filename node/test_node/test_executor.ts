/**
 * TestExecutor: runs handlers in the process of their tests, so that mocks, break points and coverage work.
 *
 * What a job sees is the same as on a node; permissions are not enforced.
 * @module
 */
import type { Executor, HandlerInfo, HandlersStatus } from "../../dispatch/executor.ts";
import { Submissions } from "../../executor/submissions/submissions.ts";
import { scheduleAsJson } from "../../handler/attempt/json.ts";
import { MiddlewareChain } from "../../handler/attempt/middleware_chain.ts";
import { withList } from "../../handler/attempt/list.ts";
import { checkedRun } from "../../handler/attempt/payload_schema.ts";
import { echo, fail, noop } from "../../executor/builtin/simple.ts";
import { describe, type Description } from "../../handler/description.ts";
import type { AnyJob, HandlerRetry, RetryWithClasses, Unwind } from "../../handler/define.ts";
import type { Middleware } from "../../handler/middleware.ts";
import { stoppedBefore } from "../../handler/attempt/outcomes.ts";
import {
  type InlineRun,
  InlineRunner,
  type ReportsWithSubmit,
} from "../../handler/inline_runner.ts";
import { lateCallText } from "../../handler/waits/late_calls.ts";
import type {
  AttemptKey,
  AttemptOrder,
  AttemptOutcome,
  AttemptReports,
  OrderedStopReason,
} from "../../actors/job/attempt/attempt.ts";
import type { WaitReport } from "../../actors/job/attempt/waits.ts";
import { withEnds } from "../../executor/reports.ts";
import type { ReadSubmission } from "../../actors/job/submitting/submit_call.ts";
import { declarationProblems } from "../../gateway/schedules/declared_schedule.ts";
import type { Clock, Timer } from "../../runtime/clock.ts";
import { isStepTimeout, isTimeout, withPatienceAdvice } from "./clock_advice.ts";
import type { HandlerDefaults } from "../../runtime/defaults.ts";
import { limitsOf, type TimeLimits } from "../../actors/job/attempt/time_limits.ts";

interface TestHandler extends
  TimeLimits,
  Pick<
    Description,
    "graceMs" | "retry" | "queue" | "options" | "schedule"
  > {
  readonly run: InlineRun;
  /** Absent for built-in handlers, which no worker runs. */
  readonly middleware?: readonly Middleware[];
  readonly bigint?: boolean | undefined;
  readonly unwind?: Unwind | undefined;
  /** `retry` as it was given. */
  readonly rules?: RetryWithClasses | undefined;
}

const PLAIN = { timeoutMs: null, graceMs: null, retry: null } as const;
const BUILT_IN: Readonly<Record<string, InlineRun>> = { noop, echo, fail };

export interface TestExecutorOptions {
  readonly clock: Clock;
  readonly handlers: readonly AnyJob[];
  readonly middleware: readonly Middleware[];
  /** Those of the configuration. */
  readonly defaults: HandlerDefaults;
  /** The program's own handlers, which are in no list. */
  readonly own: ReadonlyMap<string, InlineRun>;
  readonly readSubmission: ReadSubmission;
  /** An attempt is about to begin. */
  readonly began: (order: AttemptOrder) => void;
  /** Gets the time until which a job waits. */
  readonly onTime: ((atMs: number) => void) | undefined;
  /** An attempt of this job, or one of its steps, has timed out. */
  readonly onTimeout: ((job: { readonly id: string; readonly name: string }) => void) | undefined;
}

/** See the module's header. */
export class TestExecutor implements Executor {
  /** How often a running handler has got the outcome of a wait. */
  wakings = 0;
  readonly #clock: Clock;
  readonly #handlers = new Map<string, TestHandler>();
  readonly #own: TestExecutorOptions["own"];
  readonly #reports: ReportsWithSubmit;
  readonly #submissions: Submissions;
  readonly #began: TestExecutorOptions["began"];
  readonly #inline: InlineRunner;
  readonly #endless = new Set<string>();
  /** The retry rules of running attempts' handlers, for jobs that were made without them. */
  readonly #retries = new WeakMap<AttemptKey, HandlerRetry>();
  readonly #defaults: HandlerDefaults;
  readonly #waiting = new Map<string, { readonly order: AttemptOrder; readonly timer: Timer }>();

  constructor(
    {
      clock,
      handlers,
      middleware,
      defaults,
      own,
      readSubmission,
      began,
      onTime,
      onTimeout,
    }: TestExecutorOptions,
    reports: AttemptReports,
  ) {
    const names = new WeakMap<AttemptKey, string>();
    const timedOut = (key: AttemptKey) => onTimeout?.({ id: key.jobId, name: names.get(key)! });
    this.#began = (order) => {
      names.set(order.key, order.name);
      onTime?.(order.scheduledForMs);
      began(order);
    };
    this.#clock = clock;
    this.#own = own;
    this.#defaults = defaults;
    for (const [name, run] of Object.entries(BUILT_IN)) this.#handlers.set(name, { run, ...PLAIN });
    for (const definition of handlers) this.#add(definition, middleware);
    this.#submissions = new Submissions(readSubmission);
    const noteTimes = ({ begin }: WaitReport) => {
      for (const wait of begin) if ("untilMs" in wait && wait.untilMs) onTime?.(wait.untilMs);
    };
    this.#reports = this.#submissions.wrap(withEnds(reports, (key, ended) => {
      const outcome = withPatienceAdvice(ended);
      if (outcome.kind === "interrupted" && outcome.waits) noteTimes(outcome.waits);
      if (isTimeout(outcome)) timedOut(key);
      this.#endless.delete(key.token);
      const retry = this.#retries.get(key);
      const hasFailed = outcome.kind === "error" || outcome.kind === "timeout";
      reports.ended(key, hasFailed && retry !== undefined ? { ...outcome, retry } : outcome);
    }));
    const wait: AttemptReports["wait"] = async (key, request) => {
      if (request.kind === "wait") noteTimes(request);
      const answer = await this.#reports.wait(key, request);
      if (answer.ended?.length) this.wakings++;
      return answer;
    };
    const step: AttemptReports["step"] = (key, ...kept) => {
      const [, , , effects] = kept;
      if (isStepTimeout(effects?.error)) timedOut(key);
      return this.#reports.step(key, ...kept);
    };
    this.#inline = new InlineRunner({
      reports: { ...this.#reports, wait, step },
      clock,
      onLateCall: (call) => console.warn(`orrery: ${lateCallText(call)}`),
    });
  }

  /** Attempts whose handlers were called and have not ended. */
  get running(): number {
    return this.#inline.load;
  }

  /** Those of them without a time-out. */
  get endless(): number {
    return this.#endless.size;
  }

  run(order: AttemptOrder): void {
    const { token } = order.key;
    const delayMs = order.notBeforeMs - this.#clock.wallMs();
    const timer = this.#clock.after(delayMs, () => {
      this.#waiting.delete(token);
      this.#begin(order);
    });
    this.#waiting.set(token, { order, timer });
  }

  abort(token: string, reason: OrderedStopReason): void {
    const waiting = this.#waiting.get(token);
    if (waiting === undefined) return queueMicrotask(() => this.#inline.abort(token, reason));
    waiting.timer.cancel();
    this.#waiting.delete(token);
    this.#endSoon(waiting.order, stoppedBefore(reason));
  }

  handlers(): readonly HandlerInfo[] {
    return Array.from(
      this.#handlers,
      ([name, { timeoutMs, idleTimeoutMs, retry, queue, options, schedule }]) => ({
        name,
        timeoutMs,
        idleTimeoutMs,
        kind: "module",
        isolation: "inline",
        file: null,
        ...(retry !== null && { retry }),
        ...(queue !== undefined && { queue }),
        ...(options !== undefined && { options }),
        ...(schedule !== undefined && { schedule }),
      }),
    );
  }

  knows(name: string): boolean {
    return this.#handlers.has(name) || this.#own.has(name);
  }

  status(): HandlersStatus {
    return { handlers: this.handlers(), problems: [], loading: [] };
  }

  reload(): Promise<HandlersStatus> {
    return Promise.resolve(this.status());
  }

  close(): Promise<void> {
    this.#inline.close();
    return Promise.resolve();
  }

  #add(
    definition: AnyJob,
    middleware: readonly Middleware[],
  ): void {
    const { run, bigint, ...fields } = definition;
    const described = describe({
      exportType: typeof definition,
      runType: typeof run,
      fields: { ...fields, ...(bigint !== undefined && { bigint }) },
    }, this.#defaults);
    if (described.kind === "problems") {
      throw new TypeError(`${definition.name}: ${described.problems.join("; ")}`);
    }
    const { schedule, ...rest } = described.description;
    const description = { ...rest, ...(schedule && { schedule: scheduleAsJson(schedule) }) };
    const { name } = description;
    const problems = declarationProblems(description);
    if (problems.length > 0) throw new TypeError(`${name}: ${problems.join("; ")}`);
    if (this.#handlers.has(name)) throw new TypeError(`two handlers are called ${name}`);
    this.#handlers.set(name, {
      ...description,
      bigint,
      unwind: definition.unwind,
      rules: definition.retry,
      run: checkedRun(definition),
      ...(middleware.length > 0 && { middleware }),
    });
  }

  #begin(order: AttemptOrder): void {
    const own = this.#own.get(order.name);
    const handler: TestHandler | undefined = own
      ? { run: own, ...PLAIN, bigint: false }
      : this.#handlers.get(order.name);
    if (handler === undefined) return this.#reports.ended(order.key, { kind: "unknown-handler" });
    this.#submissions.begin(order, null);
    this.#began(order);
    if (handler.retry !== null) this.#retries.set(order.key, handler.retry);
    const limits = limitsOf(order, handler);
    if ((limits.timeoutMs ?? limits.idleTimeoutMs) === undefined) {
      this.#endless.add(order.key.token);
    }
    const { run, middleware } = handler;
    const chain = middleware &&
      new MiddlewareChain(middleware, (ctx, payload) => run(ctx, payload, order.payload));
    this.#inline.start(withList(order, this.#handlers.get(order.name)?.options), {
      run: chain === undefined ? run : (ctx, payload) => chain.run(ctx, payload),
      // An error of middleware after the attempt's end is an unhandled rejection, which fails the test.
      ended: (outcome) => void chain?.end(outcome),
      bigint: handler.bigint,
      unwind: handler.unwind,
      retry: handler.rules,
      limits,
      ...(handler.graceMs !== null && { graceMs: handler.graceMs }),
    });
  }

  #endSoon({ key }: AttemptOrder, outcome: AttemptOutcome): void {
    queueMicrotask(() => this.#reports.ended(key, outcome));
  }
}

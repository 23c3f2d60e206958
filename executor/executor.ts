/**
 * Executor: the node's implementation of the port: waits for due times and passes each attempt to the code that runs
 * it.
 *
 * Intuition: three ways to run: inline (built-ins and trusted files), in a sandbox (every other file), and not
 * at all (no handler of that name). Until its time an attempt is only a timer, so an abort before it
 * costs nothing and nothing was called (executor.E2).
 *
 * Invariants: executor.E1–executor.E4 of dispatch/executor.ts; here: executor.X1. A token is in exactly one of `waiting`, `due`, the
 * inline runner and the pool.
 * executor.X2. Reports are never made from within `run` or `abort`, so that callers need not be re-entrant.
 * @module
 */
import { withList } from "../handler/attempt/list.ts";
import type { Executor, HandlerInfo, HandlersStatus, Sandboxes } from "../dispatch/executor.ts";
import { ChurnMap } from "../runtime/memory/churn_map.ts";
import type { Timer } from "../runtime/clock.ts";
import { Submissions } from "./submissions/submissions.ts";
import { builtins } from "./builtin/builtins.ts";
import { ProcessReaper } from "./builtin/process_reaper.ts";
import { neverBegan, stoppedBefore } from "../handler/attempt/outcomes.ts";
import { type InlineRun, InlineRunner } from "../handler/inline_runner.ts";
import { logLateCall } from "./handler_log.ts";
import { Loader } from "./loader.ts";
import { inlineFetches } from "./modules/inline_modules.ts";
import type { ExecutorEnv, ExecutorOptions, ReplaceableHandler } from "./options.ts";
import { maxAttemptsOf, rulesInForce } from "../actors/job/retry_policy.ts";
import type { HandlerRetry } from "../handler/define.ts";
import type { PlacedOrder } from "./pool/events.ts";
import type { Pool } from "./pool/pool.ts";
import { Pools } from "./pool/pools.ts";
import { withEnds } from "./reports.ts";
import { Fetches, withSilenceAdvice } from "./silent_fetches.ts";
import type {
  AttemptKey,
  AttemptOrder,
  AttemptOutcome,
  AttemptReports,
  OrderedStopReason,
} from "../actors/job/attempt/attempt.ts";
import { limitsOf } from "../actors/job/attempt/time_limits.ts";

/** Attempts that an executor holds; the owner's slots are fewer. Beyond it an order ends as `interrupted`. */
const ATTEMPTS_MAX = 8_192;

/** Creates an executor with the built-in handlers; `reload` adds those of the folder. */
export function createExecutor(
  options: ExecutorOptions,
  reports: AttemptReports,
  env: ExecutorEnv,
): Executor {
  return new NodeExecutor(options, { reports, env });
}

function builtinInfo(name: string): HandlerInfo {
  return { name, kind: "builtin", isolation: "inline", timeoutMs: null, file: null };
}

/** An attempt before its time. */
interface WaitingOrder {
  readonly order: AttemptOrder;
  readonly timer: Timer;
}

class NodeExecutor implements Executor {
  readonly #options: ExecutorOptions;
  readonly #reports: AttemptReports;
  readonly #env: ExecutorEnv;
  readonly #builtins: ReadonlyMap<string, InlineRun>;
  readonly #programHandlers: ReadonlyMap<string, InlineRun>;
  readonly #builtinInfos: readonly HandlerInfo[];
  readonly #inline: InlineRunner;
  readonly #pool: Pools;
  readonly #reaper: ProcessReaper;
  readonly #submissions: Submissions;
  readonly #waiting = new ChurnMap<string, WaitingOrder>();
  /** Orders that are due, and are dispatched together when their caller has returned (executor.X2). */
  readonly #due: AttemptOrder[] = [];
  readonly #loader: Loader;
  /** Retry rules of the handlers of running attempts, if they have any. */
  readonly #retries = new WeakMap<AttemptKey, HandlerRetry>();
  /** Of inline attempts of the handlers folder. */
  readonly #fetches = new WeakMap<AttemptKey, Fetches>();
  #closed = false;

  constructor(
    options: ExecutorOptions,
    { reports, env }: { reports: AttemptReports; env: ExecutorEnv },
  ) {
    this.#options = options;
    this.#submissions = new Submissions(env.readSubmission, (name) => this.#replaceable(name));
    const heard = {
      ...this.#submissions.wrap(this.#withRules(reports)),
      ...(env.submit && { submit: env.submit }),
    };
    this.#reports = heard;
    this.#env = env;
    this.#programHandlers = options.own ?? new Map();
    this.#reaper = new ProcessReaper({ clock: env.clock });
    this.#builtins = builtins(options, { clock: env.clock, reaper: this.#reaper });
    this.#builtinInfos = Array.from(this.#builtins.keys(), builtinInfo);
    this.#inline = new InlineRunner({
      reports: heard,
      clock: env.clock,
      spans: env.spans,
      onLateCall: (call) => logLateCall(env.log, call),
    });
    const { sandboxes, dedicatedSandboxes, heapMiB } = options;
    const pool = new Pools({
      reports: heard,
      clock: env.clock,
      log: env.log,
      vacancy: () => env.vacancy?.(),
      secrets: Object.values(options.secrets ?? {}).map(({ source }) => source),
      sandboxes,
      dedicatedSandboxes,
      heapMiB,
    });
    this.#pool = pool;
    this.#loader = new Loader({ options, env, pool, builtin: [...this.#builtins.keys()] });
  }

  readonly sandboxes: Sandboxes = {
    claim: (job) => {
      const handler = this.#loader.placement.get(job.name);
      return handler === undefined || this.#pool.of(handler).claim(job, handler);
    },
    expect: ({ name, exclusive }, { several }) => {
      const handler = this.#loader.placement.get(name);
      if (handler) this.#pool.of(handler).expect(handler, { exclusive, several });
    },
    recall: (job) => this.#poolOf(job.name)?.recall(job),
    release: (jobId) => this.#pool.release(jobId),
    shortageOf: (need) => this.#poolOf(need.name)?.shortageOf(need) ?? null,
  };

  run(order: AttemptOrder): void {
    const held = this.#waiting.size + this.#due.length + this.#inline.load + this.#pool.load;
    if (this.#closed) return this.#endSoon(order, neverBegan("the node is stopping"));
    if (this.#options.sandboxes === 0 && !this.#programHandlers.has(order.name)) {
      return this.#endSoon(order, neverBegan("the node runs no jobs"));
    }
    if (held >= ATTEMPTS_MAX) return this.#endSoon(order, neverBegan("the executor is full"));
    if (!this.knows(order.name)) return this.#endSoon(order, { kind: "unknown-handler" });
    this.#await(order);
  }

  abort(token: string, reason: OrderedStopReason): void {
    const order = this.#withdraw(token);
    if (order) return this.#endSoon(order, stoppedBefore(reason));
    queueMicrotask(() => { // (executor.X2)
      if (!this.#inline.abort(token, reason)) this.#pool.abort(token, reason);
    });
  }

  handlers(): readonly HandlerInfo[] {
    return [
      ...this.#builtinInfos,
      ...[...this.#options.replaceable ?? []].filter(([name]) => this.#replaceable(name))
        .map(([name, { retry }]) => ({ ...builtinInfo(name), retry })),
      ...Array.from(this.#loader.modules.values(), (module) => module.info),
    ];
  }

  knows(name: string): boolean {
    return this.#builtins.has(name) || this.#programHandlers.has(name) ||
      this.#loader.modules.has(name) || this.#replaceable(name) !== undefined;
  }

  status(): HandlersStatus {
    const { problems, loading } = this.#loader;
    return { handlers: this.handlers(), problems, loading };
  }

  async reload(): Promise<HandlersStatus> {
    await this.#loader.reload();
    return this.status();
  }

  async close(): Promise<void> {
    // First those that have not begun, so that none begins while the others end.
    this.#closed = true;
    for (const { order, timer } of this.#waiting.values()) {
      timer.cancel();
      this.#due.push(order);
    }
    this.#waiting.clear();
    for (const { key } of this.#due.splice(0)) {
      this.#reports.ended(key, neverBegan("the node is stopping"));
    }
    this.#inline.close();
    await Promise.all([this.#loader.close(), this.#pool.close()]);
    // Last: interrupted programs may have left others behind.
    await this.#reaper.close();
  }

  /**
   * Waits for the due time of `order`; the wall clock is read again when the timer fires, because it may be early
   * (executor.E2).
   */
  #await(order: AttemptOrder): void {
    const { clock } = this.#env;
    const { token } = order.key;
    const delayMs = order.notBeforeMs - clock.wallMs();
    if (delayMs > 0) {
      const timer = clock.after(delayMs, () => {
        this.#waiting.delete(token);
        this.#await(order);
      });
      this.#waiting.set(token, { order, timer });
    } else if (this.#due.push(order) === 1) queueMicrotask(() => this.#dispatchDue());
  }

  /** Takes back an order that has not been dispatched. */
  #withdraw(token: string): AttemptOrder | undefined {
    const waiting = this.#waiting.get(token);
    if (waiting) {
      waiting.timer.cancel();
      this.#waiting.delete(token);
      return waiting.order;
    }
    const at = this.#due.findIndex(({ key }) => key.token === token);
    return at < 0 ? undefined : this.#due.splice(at, 1)[0];
  }

  /** The built-in handler `name`, unless a file has that name. Jobs of a broken file wait for its repair. */
  #replaceable(name: string): ReplaceableHandler | undefined {
    const handler = this.#options.replaceable?.get(name);
    if (handler === undefined || this.#loader.modules.has(name)) return undefined;
    const { problems, loading } = this.#loader;
    const isNamed = (file: string) => file.split("/").at(-1)?.split(".")[0] === name;
    const isTaken = loading.some(isNamed) || problems.some(({ names }) => names.includes(name));
    return isTaken ? undefined : handler;
  }

  /** The pool of the handler `name`; undefined when it does not run in sandboxes. */
  #poolOf(name: string): Pool | undefined {
    const handler = this.#loader.placement.get(name);
    return handler && this.#pool.of(handler);
  }

  #dispatchDue(): void {
    const sandboxed: PlacedOrder[] = [];
    for (const order of this.#due.splice(0)) this.#dispatch(order, sandboxed);
    this.#pool.run(sandboxed);
  }

  /** Starts a due attempt with the code that is loaded now, or adds it to `sandboxed` if it needs a sandbox. */
  #dispatch(order: AttemptOrder, sandboxed: PlacedOrder[]): void {
    const { name } = order;
    const { modules, placement, inline: trusted } = this.#loader;
    const replaceable = this.#replaceable(name);
    const own = this.#builtins.get(name) ?? this.#programHandlers.get(name) ?? replaceable?.run;
    // The program's own handlers parse the payload's text where its digits matter.
    const inline = own
      ? { run: own, bigint: false, unwind: undefined, retry: undefined }
      : trusted.get(name);
    const handler = placement.get(name);
    const info = modules.get(name)?.info;
    const { graceMs, retry: declared = replaceable?.retry } = info ?? {};
    const retry = info ? rulesInForce(order, declared) : declared;
    if (inline || handler) {
      this.#submissions.begin(order, inline ? null : handler?.permissions ?? null);
      this.#env.began?.(order);
    }
    if (retry !== undefined) this.#retries.set(order.key, retry);
    const ruled = withList(
      retry === undefined ? order : { ...order, maxAttempts: maxAttemptsOf(order, retry) },
      info?.options,
    );
    if (inline) {
      const { run, bigint, unwind } = inline;
      this.#inline.start(ruled, {
        run,
        bigint,
        unwind,
        retry: inline.retry,
        around: own ? undefined : this.#watchingFetches(order.key),
        graceMs,
        limits: limitsOf(order, info),
      });
    } else if (handler) sandboxed.push({ order: ruled, handler });
    else this.#reports.ended(order.key, { kind: "unknown-handler" });
  }

  #watchingFetches(key: AttemptKey): (begin: () => void) => void {
    const fetches = new Fetches(() => this.#env.clock.monotonicMs());
    this.#fetches.set(key, fetches);
    return (begin) => inlineFetches.run(fetches, begin);
  }

  /** Wraps `reports`, and adds the handler's retry rules to failures: the job's owner may not have the handler. */
  #withRules(reports: AttemptReports): AttemptReports {
    return withEnds(reports, (key, ended) => {
      const outcome = this.#fetches.get(key)?.hasSilent ? withSilenceAdvice(ended) : ended;
      const retry = this.#retries.get(key);
      const failed = outcome.kind === "error" || outcome.kind === "timeout";
      reports.ended(key, failed && retry !== undefined ? { ...outcome, retry } : outcome);
    });
  }

  /** Ends an attempt that never ran. */
  #endSoon(order: AttemptOrder, outcome: AttemptOutcome): void {
    queueMicrotask(() => this.#reports.ended(order.key, outcome)); // (executor.X2)
  }
}

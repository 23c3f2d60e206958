/**
 * Harness: a real executor over a folder of handlers, with outcomes as promises, for the tests in this folder.
 * @module
 */
import { untimed } from "../../executor/testing/untimed.ts";
import { fileURLToPath } from "node:url";
import type { Executor, HandlerProblem, HandlersStatus } from "../../dispatch/executor.ts";
import { orderOf } from "../../executor/testing/orders.ts";
import { createExecutor } from "../../executor/executor.ts";
import type { ExecutorOptions } from "../../executor/options.ts";
import type {
  AttemptKey,
  AttemptOrder,
  AttemptOutcome,
  AttemptReports,
} from "../../actors/job/attempt/attempt.ts";
import type { Clock } from "../../runtime/clock.ts";
import { systemClock } from "../../runtime/system/system_clock.ts";
import { eventually, HANGS_AFTER_MS } from "./eventually.ts";
import { findProcesses } from "./processes.ts";

/** The handlers that the tests use. */
export const HANDLERS_DIR = fileURLToPath(new URL("../handlers/executor", import.meta.url));

/** An executor under test and what it reported. */
export interface Harness {
  readonly executor: Executor;
  readonly problems: readonly HandlerProblem[];
  readonly steps: { jobId: string; name: string; result: string }[];
  readonly checkpoints: string[];
  readonly logs: string[];
  /** What the hosts printed, as the node's log gets it. */
  readonly printed: string[];
  /** The file, the hook and the error of each failure of a hook. */
  readonly failedHooks: string[];
  readonly progress: number[];
  /** Outcomes for tokens that had ended or were never ordered: must stay empty (executor.E1). */
  readonly strays: string[];
  /** Orders an attempt of `name` and resolves with its outcome. */
  run(name: string, payload: unknown, order?: Partial<AttemptOrder>): Promise<AttemptOutcome>;
  /** The same for `good` and `hostile`, but resolves as soon as the handler says that it has begun. */
  begin(name: string, payload: object, order?: Partial<AttemptOrder>): Promise<Begun>;
}

/** An attempt whose handler has begun. */
export interface Begun {
  readonly token: string;
  readonly outcome: Promise<AttemptOutcome>;
}

/** Resolves when slow handler files are in use, too. */
export async function allLoaded(executor: Executor): Promise<HandlersStatus> {
  return await eventually(async () => {
    const status = await executor.reload();
    return status.loading.length === 0 ? status : undefined;
  }, { what: "the last handler file", everyMs: 200 });
}

/** Runs `body` with a fresh executor, and closes it whatever happens. */
export async function withExecutor(
  { clock = systemClock, ...options }: Partial<ExecutorOptions> & { readonly clock?: Clock },
  body: (harness: Harness) => Promise<void>,
): Promise<void> {
  const waiting = new Map<string, (outcome: AttemptOutcome) => void>();
  const beginning = new Map<string, () => void>();
  const seen = {
    steps: [] as Harness["steps"],
    checkpoints: [] as string[],
    logs: [] as string[],
    printed: [] as string[],
    failedHooks: [] as string[],
    progress: [] as number[],
    strays: [] as string[],
  };
  const reports: AttemptReports = {
    news: () => {},
    progress: (_key, percent) => seen.progress.push(percent),
    log(key, lines) {
      seen.logs.push(...lines);
      beginning.get(key.token)?.();
    },
    step(key, name, result) {
      seen.steps.push({ jobId: key.jobId, name, result });
      return Promise.resolve();
    },
    wait: () => Promise.resolve({}),
    checkpoint(_key, value) {
      seen.checkpoints.push(value);
      return Promise.resolve();
    },
    ended(key: AttemptKey, outcome) {
      const resolve = waiting.get(key.token);
      if (!resolve) seen.strays.push(key.token);
      waiting.delete(key.token);
      resolve?.(untimed(outcome));
    },
  };
  const executor = createExecutor(
    {
      handlersDir: HANDLERS_DIR,
      permissionsCap: null,
      inlineAllowed: [],
      sandboxes: 1,
      dedicatedSandboxes: 32,
      heapMiB: 192,
      commandAllow: [],
      httpAllowPrivate: false,
      node: "test",
      boot: "b1",
      ...options,
    },
    reports,
    {
      clock,
      log: (_level, message, { event, file, hook, problem }) => {
        if (event === "handlers.hook-failed") seen.failedHooks.push(`${file} ${hook} ${problem}`);
        if (event === "handlers.output") seen.printed.push(message);
      },
    },
  );
  let sequence = 0;
  const run: Harness["run"] = (name, payload, order = {}) => {
    const token = order.key?.token ?? `token-${++sequence}`;
    const key = { jobId: `job-${sequence}`, attempt: 1, token };
    const sent = { key, name, payload: JSON.stringify(payload), timeoutMs: HANGS_AFTER_MS };
    return new Promise((resolve) => {
      // Like a job, it starts again when it was sent back because its sandbox was not up yet.
      const start = () => {
        waiting.set(token, (outcome) => "noWorker" in outcome ? start() : resolve(outcome));
        executor.run(orderOf({ ...sent, ...order }));
      };
      start();
    });
  };
  const begin: Harness["begin"] = async (name, payload, order = {}) => {
    const token = `begun-${++sequence}`;
    const announced = new Promise<void>((resolve) => beginning.set(token, resolve));
    const key = { jobId: token, attempt: 1, token };
    const outcome = run(name, { ...payload, announce: true }, { ...order, key });
    const early = await Promise.race([announced, outcome]);
    if (early) throw new Error(`${name} ended before it began: ${JSON.stringify(early)}`);
    return { token, outcome };
  };
  try {
    const { problems } = await allLoaded(executor);
    await body({ executor, problems, ...seen, run, begin });
  } finally {
    await executor.close();
  }
}

/** Registers a test that runs `steps` one after another on one executor; each sees only its own reports. False skips one. */
export function executorSuite(
  name: string,
  steps: Readonly<Record<string, false | ((harness: Harness) => Promise<void>)>>,
): void {
  Deno.test(name, (test) =>
    withExecutor({}, async (harness) => {
      for (const [step, run] of Object.entries(steps)) {
        await test.step({ name: step, ignore: !run, fn: () => run ? run(harness) : undefined });
        for (const kind of ["steps", "checkpoints", "logs", "progress"] as const) {
          harness[kind].length = 0;
        }
      }
    }));
}

/** The process ids of this process's executor-hosts. */
export function hostPids(): Promise<number[]> {
  return findProcesses(({ parent, command }) =>
    parent === Deno.pid && command.includes("executor/host/main.ts")
  );
}

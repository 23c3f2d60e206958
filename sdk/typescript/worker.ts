/**
 * Worker: runs jobs inside your own application, in Node.js 26 or later, Deno and Bun.
 *
 *     const worker = createWorker({ url, key, handlers: [sendInvoice], concurrency: 50 });
 *     await worker.start();
 *     process.once("SIGTERM", () => worker.stop());
 *
 * Handlers and their `ctx` are those of the handlers folder: both use the code in handler/attempt/.
 * @module
 */
import { checkArguments, checkMethods, VALUE } from "../../runtime/arguments.ts";
import { Events } from "./worker/events.ts";
import type { GivenOptions, Worker } from "./worker/options.ts";
import { replay } from "./worker/replay.ts";
import { type Capacity, Session } from "./worker/session.ts";
import { checkConcurrency, settingsOf, stopTimeoutMs } from "./worker/settings.ts";

export * from "../../mod.ts";
export type { Middleware } from "../../handler/middleware.ts";
export type { ReplayOptions, ReplayReport } from "./trial/report.ts";
export type {
  StopOptions,
  Worker,
  WorkerEvents,
  WorkerLogger,
  WorkerOptions,
} from "./worker/options.ts";

/** Creates a worker; it opens no connection before `start()`. Throws a `TypeError` if an option or a handler is invalid. */
export function createWorker<Use extends unknown = "call">(
  options: GivenOptions<Use>,
): Worker {
  checkArguments("createWorker", [VALUE], [...arguments]);
  const settings = settingsOf(options);
  const events = new Events(settings);
  let current: { readonly session: Session; readonly started: Promise<void> } | undefined;
  let stopped: Promise<unknown> = Promise.resolve();
  let capacity: Capacity = { concurrency: settings.concurrency, isPaused: false };
  const change = (changes: Partial<Capacity>) => {
    capacity = { ...capacity, ...changes };
    current?.session.setCapacity(capacity);
  };
  const worker: Worker = {
    get concurrency() {
      return capacity.concurrency;
    },
    get isPaused() {
      return capacity.isPaused;
    },
    pause: () => change({ isPaused: true }),
    resume: () => change({ isPaused: false }),
    setConcurrency(concurrency) {
      checkConcurrency(concurrency, "worker.setConcurrency");
      change({ concurrency });
    },
    on(event, listener) {
      events.on(event, listener);
      return worker;
    },
    off(event, listener) {
      events.off(event, listener);
      return worker;
    },
    replay: (options = {}) => replay(settings, options),
    start() {
      if (current !== undefined) return current.started;
      const session = new Session(settings, events, capacity);
      const started = stopped.then(() => session.start());
      current = { session, started };
      started.catch(() => current?.session === session && (current = undefined));
      return started;
    },
    async stop({ timeout } = {}) {
      const timeoutMs = stopTimeoutMs(timeout);
      if (current !== undefined) {
        const { session, started } = current;
        current = undefined;
        session.stopPolling();
        stopped = started.then(() => session.stop(timeoutMs), () => {});
      }
      await stopped;
    },
  };
  checkMethods(worker, { title: "worker" }, {
    on: [VALUE, VALUE],
    off: [VALUE, VALUE],
    start: [],
    stop: [{ timeout: true }],
    pause: [],
    resume: [],
    setConcurrency: [VALUE],
    replay: [{ timeout: true }],
  });
  return worker;
}

/**
 * StrayRejections: keeps a promise that one job forgot from ending the process, and with it all other jobs.
 *
 * Intuition: an unhandled rejection is reported in the async context of its promise, which tells whose it is. But a
 * listener switches off the default for all of them, so one that is no job's is thrown again if nobody else listens.
 *
 * Invariant: worker.SR1. A rejection outside of jobs has the effect that it would have without a worker. But Bun often
 * reports no context, so there any rejection may be a job's once a job has begun, and none ends the process.
 * @module
 */
import { AsyncLocalStorage } from "node:async_hooks";
import process from "node:process";
import { stackText } from "../../../handler/attempt/error_report.ts";
import { comesFromEnd } from "../../../handler/steps/ended.ts";
import type { Settings } from "./settings.ts";

/** Gets the unhandled rejections of one attempt. */
export type OnStray = (reason: unknown) => void;

interface Watch {
  readonly owners: AsyncLocalStorage<OnStray>;
  readonly listener: (reason: unknown) => void;
  workers: number;
  hasRunJobs?: boolean;
  /** Gets the rejections of which Bun doesn't tell whose they are. */
  onUnknown?: OnStray;
}

const UNKNOWN = "a rejected promise was left unhandled. Bun doesn't tell whether a job left it, " +
  "so the process goes on";

/** One for the process, which may have this module twice: as an ES module and as CommonJS. */
const WATCH = Symbol.for("orrery.strayRejections");

function watch(): Watch {
  const holder = globalThis as { [WATCH]?: Watch };
  return holder[WATCH] ??= { owners: new AsyncLocalStorage(), listener, workers: 0 };
}

function listener(reason: unknown): void {
  // Only Bun passes these on to listeners (handler.EH1).
  if (comesFromEnd(reason)) return;
  const { owners, hasRunJobs, onUnknown } = watch();
  const onStray = owners.getStore() ?? ("Bun" in globalThis && hasRunJobs ? onUnknown : undefined);
  if (onStray !== undefined) onStray(reason);
  else if (process.listenerCount("unhandledRejection") === 1) throw reason; // (worker.SR1)
}

/** Listens until the returned function is called, unless the application has chosen a mode with Node's flag. */
export function watchRejections(log: Settings["log"]): () => void {
  const flags = "Deno" in globalThis ? "" : `${process.execArgv} ${process.env["NODE_OPTIONS"]}`;
  if (/--unhandled-rejections[= ,](?!throw)/.test(flags)) return () => {};
  const shared = watch();
  shared.onUnknown = (reason) => log("error", `${UNKNOWN}\n${stackText(reason)}`);
  if (shared.workers++ === 0) process.on("unhandledRejection", shared.listener);
  return () => {
    if (--shared.workers === 0) process.off("unhandledRejection", shared.listener);
  };
}

/** Calls `run`; `onStray` gets the unhandled rejections of all that it begins. */
export function owningRejections(onStray: OnStray, run: () => void): void {
  const shared = watch();
  shared.hasRunJobs = true;
  shared.owners.run(onStray, run);
}

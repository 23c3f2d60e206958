/**
 * WorkerDefaults: what a worker's `sdk` tells a node of its default timeout. The worker applies that itself.
 * @module
 */
import {
  DEFAULTS_OPTIONS,
  type HandlerDefaults,
  STEPS_RESTART_MARK,
} from "../../runtime/defaults.ts";
import { parseDuration } from "../../runtime/duration.ts";
import type { WorkerInfo } from "./protocol.ts";

type Worker = Pick<WorkerInfo, "sdk">;

/** Tells whether the worker lets the result of a step restart its default timeout. */
export function restartsTimeouts({ sdk }: Worker): boolean {
  return sdk?.includes(STEPS_RESTART_MARK) ?? false;
}

/** Returns undefined for a worker without the option `defaults`. */
export function handlerDefaultsOf(worker: Worker): HandlerDefaults | undefined {
  if (!/^\S+ defaults\//.test(worker.sdk ?? "")) return undefined;
  const timeoutMs = parseDuration(DEFAULTS_OPTIONS.timeout)!;
  return { timeoutMs, stepsRestartTimeout: restartsTimeouts(worker) };
}

/**
 * HandlerLog: writes what goes wrong in a handler's code outside of attempts into the node's log.
 * @module
 */
import { fileURLToPath } from "node:url";
import { type LateCall, lateCallText } from "../handler/waits/late_calls.ts";
import type { HookFailure } from "./pool/protocol.ts";
import type { LogLine } from "./options.ts";

export function logHookFailure(log: LogLine, { url, hook, error }: HookFailure): void {
  log("error", "a hook of a handler file failed", {
    event: "handlers.hook-failed",
    file: fileURLToPath(url),
    hook,
    // The stack of a timeout only shows a timer.
    problem: error.name !== "HookTimeout" && error.stack || `${error.name}: ${error.message}`,
  });
}

export function logLateCall(log: LogLine, call: LateCall): void {
  const { handler, jobId: job } = call;
  log("warn", lateCallText(call), { event: "handlers.late-call", handler, job });
}

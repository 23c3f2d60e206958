/**
 * Suspension: the outcomes of an attempt whose handler can only wait.
 * @module
 */
import type { AttemptOutcome } from "./attempt.ts";
import type { ErrorReport } from "./error.ts";
import type { WaitAnswer, WaitReport } from "./waits.ts";

/** The error by which an interrupted attempt is known as one that was suspended. */
export const WAITING: ErrorReport = { name: "Waiting", message: "the handler is waiting" };

/** The end of an attempt whose handler can only wait. */
export function suspension(waits: WaitReport): AttemptOutcome {
  return { kind: "interrupted", error: WAITING, waits };
}

/** The name of the error of a wait that is not accepted. */
export const WAIT_REFUSED = "WaitRefusedError";

/** The end of an attempt whose waits were refused. */
export function refusedWaits(
  { message, retryable }: NonNullable<WaitAnswer["refusal"]>,
): AttemptOutcome & { readonly kind: "error" } {
  return { kind: "error", error: { name: WAIT_REFUSED, message }, retryable };
}

/**
 * The errors that a handler gets from waits and from replays.
 * @module
 */
import type { ErrorReport } from "../../actors/job/attempt/error.ts";
import { WAIT_REFUSED } from "../../actors/job/attempt/suspension.ts";
import { withNumbers } from "../attempt/error_numbers.ts";
import { Error, Object } from "../attempt/primordials.ts";

/** A wait that can't be begun. It fails the attempt even if the handler catches it, and is not retried. */
export class WaitRefusedError extends Error {
  override readonly name = WAIT_REFUSED;
  readonly retryable = false;
}

/** The error of a child, from its report. A retry would only get the same one again. */
export function storedError(report: ErrorReport): Error {
  return Object.assign(errorOf(report), { retryable: false });
}

export function errorOf(
  { name, message, stack, code, details, cause, errors }: ErrorReport,
): Error {
  const error = new Error(message, cause && { cause: errorOf(cause) });
  return Object.assign(error, withNumbers(details), {
    name,
    stack: stack ?? `${name}: ${message}`,
    ...(code !== undefined && { code }),
    ...(errors !== undefined && { errors: errors.map(errorOf) }),
  });
}

/**
 * The error of an attempt or a step, as it is reported and stored.
 * @module
 */
import { shorten } from "../../../runtime/cut.ts";

/** An error for users: bounded, without secrets of the node. */
export interface ErrorReport {
  readonly name: string;
  readonly message: string;
  readonly stack?: string;
  /** The codes of systems and libraries: `ECONNREFUSED`, `23505`, 1062. */
  readonly code?: string | number;
  /** Further fields of the error: `status`, `errno`, `constraint`, `stderr`. */
  readonly details?: Readonly<Record<string, string | number | boolean>>;
  /** What led to it. */
  readonly cause?: ErrorReport;
  /** The gathered errors of an `AggregateError`. */
  readonly errors?: readonly ErrorReport[];
  /** Further names that retry rules match: its base classes. A step's error keeps them, a job's doesn't. */
  readonly bases?: readonly string[];
}

/** The name of the error that holds a job. If an operator may accept the change, `details.change` names it. */
export const REPLAY_MISMATCH = "ReplayMismatchError";
/** What a line of a job's log begins with if a result of its replay rests on a guess. */
export const REPLAY_WARNING = "ReplayWarning: ";
/** Longest error message or stack; the rest is cut. */
export const ERROR_CHARS_MAX = 8_192;
/** Names of base classes in one error; the rest is dropped. */
export const ERROR_BASES_MAX = 32;

/** Longest error message kept in a job's history, characters: the head stays small; the last error is kept whole. */
export const HISTORY_ERROR_CHARS_MAX = 500;

/** The error without its stack and with a shortened message; with its causes as far as there is room. */
export function briefError(
  { name, message, code, cause }: ErrorReport,
  charsMax = HISTORY_ERROR_CHARS_MAX,
): ErrorReport {
  const room = charsMax - message.length;
  return {
    name,
    message: shorten(message, charsMax),
    ...(code !== undefined && { code }),
    ...(cause !== undefined && room > 0 && { cause: briefError(cause, room) }),
  };
}

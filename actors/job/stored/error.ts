/**
 * Error of a job or attempt as stored: `[name, message, stack, {code, details, cause, errors}]`, without missing parts.
 * The details of the outermost one are stored apart, as an annotation.
 * @module
 */
import type { ErrorReport } from "../attempt/error.ts";
import { corrupt, Fields } from "./fields.ts";

const WHAT = "an error";
/** c code · d details · u cause · s errors that it gathers */
const KNOWN = new Set("cdus");

/** Writes an error without its details; `decodeError` reads it. */
export function encodeError({ name, message, stack }: ErrorReport): readonly unknown[] {
  return stack === undefined ? [name, message] : [name, message, stack];
}

/** Writes the details of an error; undefined when there are none. */
export function encodeDetails(error: ErrorReport | null): object | undefined {
  if (error === null) return undefined;
  const { code, details, cause, errors } = error;
  const more = { c: code, d: details, u: cause && encodeWhole(cause), s: errors?.map(encodeWhole) };
  return Object.values(more).some((value) => value !== undefined) ? more : undefined;
}

function encodeWhole(error: ErrorReport): readonly unknown[] {
  const details = encodeDetails(error);
  return details ? [error.name, error.message, error.stack ?? null, details] : encodeError(error);
}

/** Reads an error, with the `details` that were stored apart; throws a `corrupt` fault. */
export function decodeError(value: unknown, details?: unknown): ErrorReport {
  const list: readonly unknown[] = Array.isArray(value) ? value : [];
  const [name, message, stack = null, more = details ?? undefined] = list;
  if (typeof name !== "string" || typeof message !== "string" || list.length > 4) {
    throw corrupt(WHAT, "is not [name, message, stack] with what else is known");
  }
  if (stack !== null && typeof stack !== "string") {
    throw corrupt(WHAT, "has a stack that is not a string");
  }
  return {
    name,
    message,
    ...(stack !== null && { stack }),
    ...(more !== undefined && moreOf(more)),
  };
}

function moreOf(value: unknown): Partial<ErrorReport> {
  const fields = new Fields(value, { what: WHAT, known: KNOWN });
  const code = fields.raw("c");
  const details = fields.raw("d");
  const cause = fields.raw("u");
  const errors = fields.list("s").map((error) => decodeError(error));
  return {
    ...(code !== undefined && { code: code as string | number }),
    ...(details !== undefined && { details: details as NonNullable<ErrorReport["details"]> }),
    ...(cause !== undefined && { cause: decodeError(cause) }),
    ...(errors.length > 0 && { errors }),
  };
}

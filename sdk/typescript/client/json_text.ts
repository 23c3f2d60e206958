/**
 * JsonText: values as JSON, by the rules that handlers have, too.
 *
 * Invariant: client.J1. What cannot be sent throws an {@link UnsendableError} that names its place.
 * @module
 */
import { CIRCULAR, pathOf, whyUnfit, writeValue } from "../../../handler/attempt/json_writer.ts";
import { isError, publicFieldsOf, symbolKeyOf } from "../../../handler/attempt/plain_value.ts";
import { UnsendableError } from "./failures.ts";

/** Deeper than this a value is looked at closely: it may hold itself. */
const DEPTH_PLAIN = 20;

/** How many causes of an error are written. */
const CAUSES_MAX = 5;

/** `value`, which is called `name`, as JSON text; nothing becomes `null` (client.J1). */
export function writeJson(value: unknown, name = ""): string {
  return writeJob(value, name).text;
}

/** A job as it is sent. */
export interface WrittenJob {
  readonly text: string;
  /** It holds a BigInt. */
  readonly bigint: boolean;
}

/** As {@link writeJson}, for a job. */
export function writeJob(job: unknown, name = ""): WrittenJob {
  if (isPlain(job, DEPTH_PLAIN)) return { text: JSON.stringify(job) ?? "null", bigint: false };
  let bigint = false;
  const text = writeValue(job, {
    bigint(value) {
      bigint = true;
      return `${value}`;
    },
    errorValue: (error) => ({
      ...publicFieldsOf(error),
      ...summaryOf(error, CAUSES_MAX) as object,
    }),
    unfit(unfit, keys) {
      const place = pathOf(name, keys) || "the request";
      const verb = unfit === CIRCULAR || unfit.thing.startsWith("the key") ? "contains" : "is";
      throw new UnsendableError(`${place} ${verb} ${unfit.thing}, ${whyUnfit(unfit)}`);
    },
  });
  return { text, bigint };
}

/** Handlers write more of an error, by the rules for failures, which would make the client a tenth larger. */
function summaryOf(error: unknown, depth: number): unknown {
  if (typeof error !== "object" || error === null || !isError(error)) return error;
  const { name, message, code, cause, errors } = error as AggregateError & { code?: unknown };
  const nested = (one: unknown) => summaryOf(one, depth - 1);
  return {
    name,
    message,
    code,
    cause: depth > 0 ? nested(cause) : undefined,
    ...(Array.isArray(errors) && { errors: depth > 0 ? errors.map(nested) : undefined }),
  };
}

/** True for nearly all values: `JSON.stringify`, which is much faster, writes them as the rules do. */
function isPlain(value: unknown, depth: number): boolean {
  switch (typeof value) {
    case "number":
      return Number.isFinite(value);
    case "bigint":
    case "function":
    case "symbol":
      return false;
    case "object": {
      if (value === null) return true;
      if (depth === 0 || "toJSON" in value || "stack" in value) return false;
      const isArray = Array.isArray(value);
      if (!isArray && Object.getPrototypeOf(value) !== Object.prototype) return false;
      if (!isArray && symbolKeyOf(value) !== undefined) return false;
      const parts: readonly unknown[] = isArray ? value : Object.values(value);
      for (let at = 0; at < parts.length; at++) {
        if (typeof parts[at] !== "string" && !isPlain(parts[at], depth - 1)) return false;
      }
    }
  }
  return true;
}

/**
 * Json: turns a value that a handler returns or passes to `ctx` into JSON text of bounded size, or refuses it.
 *
 * Not here: the rules, which the client shares (json_writer.ts).
 * @module
 */
import { RESULT_CHARS_MAX } from "../../actors/executor/port.ts";
import { PAYLOAD_BYTES_MAX } from "../../actors/job/spec.ts";
import { CIRCULAR, pathOf, whyUnfit, writeValue } from "./json_writer.ts";
import { JSON } from "./primordials.ts";

/** A value that cannot be kept: not JSON, or too long. Not retried: the same code would return the same. */
export class UnserializableError extends Error {
  override readonly name = "UnserializableError";
  readonly retryable = false;
}

/** `what` names the value in messages ("the result"). */
export interface EncodeOptions {
  readonly charsMax: number;
  readonly what: string;
  /** For values that are only shown: gets what JSON does not keep, which is then written as `null` and not refused. */
  readonly lost?: (line: string) => void;
  /** True: BigInts are written as their digits; otherwise they are refused, because they would be read back as numbers. */
  readonly digits?: boolean;
  /** True: a handler or a step has returned it. */
  readonly isReturned?: boolean;
}

const BIGINT_REFUSED =
  "which would be read back as a number: set `bigint: true` on the handler to keep it";

/**
 * `value` as JSON text of at most `charsMax` characters; undefined becomes `null`. Throws
 * {@link UnserializableError} for anything that would not arrive as it is, or is too long.
 */
export function encodeJson(value: unknown, options: EncodeOptions): string {
  if (value === undefined || value === null) return "null";
  const { charsMax, what, digits, lost, isReturned } = options;
  const named = (thing: string, keys: readonly string[]) =>
    keys.length === 0
      ? `${what} is ${thing}`
      : `${what} contains ${thing} at \`${pathOf("", keys)}\``;
  try {
    return writeValue(value, {
      bound: {
        charsMax,
        exceeded() {
          throw new UnserializableError(`${what} is longer than ${charsMax} characters of JSON`);
        },
      },
      isReturned,
      bigint(keys) {
        if (digits === true) return;
        throw new UnserializableError(`${named("a bigint", keys)}, ${BIGINT_REFUSED}`);
      },
      unfit(unfit, keys) {
        const line = named(unfit.thing, keys);
        if (lost !== undefined && unfit !== CIRCULAR) return lost(line);
        throw new UnserializableError(`${line}, ${whyUnfit(unfit)}`);
      },
    });
  } catch (error) {
    if (error instanceof UnserializableError) throw error;
    throw new UnserializableError(`${what} cannot be written as JSON: ${reasonOf(error)}`);
  }
}

const RESULT = { charsMax: RESULT_CHARS_MAX, what: "the result", digits: true, isReturned: true };

/** What a handler has returned, as by {@link encodeJson}. */
export function encodeResult(value: unknown): string {
  return encodeJson(value, RESULT);
}

/** A handler's `schedule` as the node gets it. Its payload is written, or refused, like any other. */
export function scheduleAsJson<Schedule>(schedule: Schedule): Schedule {
  const options = { charsMax: 2 * PAYLOAD_BYTES_MAX, what: "the handler's schedule" };
  return JSON.parse(encodeJson(schedule, options));
}

/** The beginning of `text`, if possible all of it, whose JSON has at most `charsMax` characters. */
export function fitJson(text: string, charsMax: number): string {
  let fitting = text.slice(0, charsMax);
  for (let json = JSON.stringify(fitting); json.length > charsMax; json = JSON.stringify(fitting)) {
    fitting = fitting.slice(0, Math.floor(fitting.length * charsMax / json.length) - 1);
  }
  return fitting;
}

function reasonOf(error: unknown): string {
  try {
    return error instanceof Error ? error.message.slice(0, 500) : "it throws when it is read";
  } catch {
    return "it throws when it is read";
  }
}

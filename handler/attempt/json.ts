/**
 * Json: turns a value that a handler returns or passes to `ctx` into JSON text of bounded size, or refuses it.
 *
 * Intuition: a value that is passed can be refused before anything has happened. One that is returned comes after the
 * work, so JSON's part of it is stored, and the job's log tells what is missing.
 *
 * Not here: the rules, which the client shares (json_writer.ts).
 * @module
 */
import { firstChars } from "../../runtime/cut.ts";
import { unwatched } from "./class_watch.ts";
import { errorValue } from "./error_report.ts";
import { METHOD, pathOf, whyUnfit, writeValue } from "./json_writer.ts";
import { JSON } from "./primordials.ts";
import { hasStandIn, STAND_IN_RULE } from "../../actors/job/stand_in.ts";
import {
  fitsLimit,
  limitText,
  SMALL_VALUE_BYTES_MAX,
  VALUE_BYTES_MAX,
} from "../../actors/job/value_limit.ts";
import { utf8Bytes } from "../../runtime/json/text.ts";
import {
  type BigIntChoice,
  markedDigits,
  nonFiniteJson,
  parseValue,
} from "../../runtime/json/values.ts";

/** A value that cannot be kept: not JSON, or too long. Not retried: the same code would return the same. */
export class UnserializableError extends Error {
  override readonly name = "UnserializableError";
  readonly retryable = false;
}

/** `what` names the value in messages ("the result"). */
export interface EncodeOptions {
  readonly charsMax: number;
  readonly what: string;
  /** What is said of a longer one, after `what`. */
  readonly tooLong?: () => string;
  /** Gets one line on what JSON does not keep, which is then not refused. Cycles and typed arrays still are. */
  readonly lost?: ((line: string) => void) | undefined;
  /** The value is read back with this choice, and its BigInts must survive that. Absent: they are plain digits. */
  readonly readBack?: { readonly bigint: BigIntChoice } | undefined;
  /** Writes `NaN` and the infinities. By default they are kept exactly with `lost`, and otherwise refused. */
  readonly nonFinite?: ((value: number) => string) | undefined;
  /** True: a handler or a step has returned it. */
  readonly isReturned?: boolean;
}

/** How many places one line names. */
const LOSSES_NAMED_MAX = 5;
const KEPT = {
  null: "which is written as null",
  fields: "of which only public fields are written",
  nothing: "which is left out",
};
const BIGINT_REFUSED = "which would be read back as a rounded number: write it as text";

/**
 * `value` as JSON text of at most `charsMax` characters; undefined becomes `null`. Throws
 * {@link UnserializableError} for anything that would not arrive as it is, is too long, or stands for a hidden value.
 */
export function encodeJson(value: unknown, options: EncodeOptions): string {
  const text = unwatched(() => encodeForLog(value, options));
  if (hasStandIn(text)) throw new UnserializableError(`${options.what} ${STAND_IN_RULE}`);
  return text;
}

/** The same, but a log may show the stand-in for a hidden value. */
export function encodeForLog(value: unknown, options: EncodeOptions): string {
  if (value === undefined || value === null) return "null";
  const { charsMax, what, readBack, lost, isReturned, nonFinite = lost && nonFiniteJson } = options;
  const named = (thing: string, keys: readonly string[]) =>
    keys.length > 0
      ? `${what} contains ${thing} at \`${pathOf("", keys)}\``
      : `${what} ${thing.startsWith("the key") ? "has" : "is"} ${thing}`;
  const losses: string[] = [];
  let unnamed = 0;
  try {
    const text = writeValue(value, {
      bound: {
        charsMax,
        exceeded() {
          const rule = options.tooLong?.() ?? `is longer than ${charsMax} characters of JSON`;
          throw new UnserializableError(`${what} ${rule}`);
        },
      },
      isReturned,
      errorValue,
      nonFinite,
      bigint(value, keys) {
        if (readBack === undefined || readBack.bigint) return `${value}`;
        if (readBack.bigint === undefined) return markedDigits(value);
        throw new UnserializableError(`${named("a bigint", keys)}, ${BIGINT_REFUSED}`);
      },
      unfit(unfit, keys) {
        if (lost === undefined || unfit.kept === undefined) {
          throw new UnserializableError(`${named(unfit.thing, keys)}, ${whyUnfit(unfit)}`);
        }
        if (unfit === METHOD) return;
        if (losses.length === LOSSES_NAMED_MAX) unnamed++;
        else losses.push(`${named(unfit.thing, keys)}, ${KEPT[unfit.kept]}`);
      },
    });
    if (losses.length > 0) lost?.(losses.join("; ") + (unnamed > 0 ? `; and ${unnamed} more` : ""));
    return text;
  } catch (error) {
    if (error instanceof UnserializableError) throw error;
    throw new UnserializableError(`${what} cannot be written as JSON: ${reasonOf(error)}`);
  }
}

/** Who knows the limit of results and payloads, as an attempt's order has it. */
export interface ValueLimit {
  readonly valueBytesMax?: number | undefined;
}

/** A value that is too large is written up to this length, so that its refusal can tell its size. */
const MEASURED_CHARS_MAX = 2 * VALUE_BYTES_MAX;

/** A result or a payload, as by {@link encodeJson}. */
export function encodeValue(
  value: unknown,
  { valueBytesMax }: ValueLimit,
  { what, readBack, nonFinite, isReturned = false, lost }: Omit<
    EncodeOptions,
    "charsMax" | "tooLong"
  >,
): string {
  if (value === undefined || value === null) return "null";
  const tooLong = (size: number | string = `more than ${MEASURED_CHARS_MAX}`) =>
    `is longer than ${limitText(valueBytesMax)}: it has ${size}`;
  const charsMax = MEASURED_CHARS_MAX;
  const text = encodeJson(value, {
    charsMax,
    what,
    tooLong,
    readBack,
    nonFinite,
    isReturned,
    lost,
  });
  if (fitsLimit(text, valueBytesMax)) return text;
  throw new UnserializableError(`${what} ${tooLong(utf8Bytes(text))}`);
}

/** What a handler has returned. */
export function encodeResult(
  value: unknown,
  limit: ValueLimit,
  lost: (line: string) => void,
): string {
  return encodeValue(value, limit, { what: "the result", isReturned: true, lost });
}

/** The option `lost` for a call that an earlier attempt has made, perhaps under version 0.3.0, which refused less. */
export function lostIfRepeated(isRepeated: boolean): EncodeOptions["lost"] {
  return isRepeated ? () => {} : undefined;
}

/** A handler's `schedule` as the node gets it. Its payload is written like any other, but can't have long integers. */
export function scheduleAsJson<Schedule>(schedule: Schedule): Schedule {
  const options = { charsMax: 2 * SMALL_VALUE_BYTES_MAX, what: "the handler's schedule" };
  const read = parseValue(encodeJson(schedule, options));
  return JSON.parse(encodeJson(read, { ...options, readBack: { bigint: false } }));
}

/** The beginning of `text`, if possible all of it, whose JSON has at most `charsMax` characters. */
export function fitJson(text: string, charsMax: number): string {
  let fitting = firstChars(text, charsMax);
  for (let json = JSON.stringify(fitting); json.length > charsMax; json = JSON.stringify(fitting)) {
    fitting = firstChars(fitting, fitting.length * charsMax / json.length - 1);
  }
  return fitting;
}

function reasonOf(error: unknown): string {
  try {
    return error instanceof Error ? firstChars(error.message, 500) : "it throws when it is read";
  } catch {
    return "it throws when it is read";
  }
}

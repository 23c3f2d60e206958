/**
 * ReportedError: the error of a remote worker's attempt, cut to the bounds that errors of local handlers have.
 * @module
 */
import {
  ERROR_BASES_MAX,
  ERROR_CHARS_MAX,
  type ErrorReport,
} from "../../actors/job/attempt/error.ts";
import { z } from "../../deps.ts";
import { firstChars, shortenWithLength } from "../../runtime/cut.ts";
import { redact } from "../../runtime/telemetry/redact.ts";

const NAME_CHARS_MAX = 200;
/** Characters of a text among the details, or of a nested error. */
const TEXT_CHARS_MAX = 2_000;
const DETAILS_MAX = 20;
const GATHERED_MAX = 5;
/** The nested errors of one report are part of a job's head, which is written at every change. */
const NESTED_MAX = { depth: 5, errors: 20, chars: 8_192 } as const;

const texts = {
  name: z.string().min(1),
  message: z.string(),
  stack: z.string().optional(),
  code: z.union([z.string(), z.number()], "must be text or a number").optional(),
  details: z.record(z.string(), z.union([z.string(), z.number(), z.boolean()])).optional(),
  bases: z.array(z.string()).optional(),
};

interface SentError extends z.output<z.ZodObject<typeof texts>> {
  readonly cause?: SentError | undefined;
  readonly errors?: readonly SentError[] | undefined;
}

export const errorSchema: z.ZodType<SentError> = z.strictObject({
  ...texts,
  get cause() {
    return errorSchema.optional();
  },
  get errors() {
    return z.array(errorSchema).optional();
  },
}).meta({ id: "WorkerError" });

export function boundedError(sent: SentError): ErrorReport {
  const room = { errors: NESTED_MAX.errors as number, chars: NESTED_MAX.chars as number };
  const bounded = (error: SentError, depth: number): ErrorReport => {
    const own = textsOf(
      error,
      depth === 0 ? ERROR_CHARS_MAX : Math.min(room.chars, TEXT_CHARS_MAX),
    );
    if (depth > 0) room.chars -= JSON.stringify(own).length;
    const nested = (one: SentError | undefined): ErrorReport[] =>
      one !== undefined && depth < NESTED_MAX.depth && room.chars > 0 && room.errors-- > 0
        ? [bounded(one, depth + 1)]
        : [];
    const [cause] = nested(error.cause);
    const errors = error.errors?.slice(0, GATHERED_MAX).flatMap(nested) ?? [];
    return { ...own, ...(cause && { cause }), ...(errors.length > 0 && { errors }) };
  };
  const bases = sent.bases?.slice(0, ERROR_BASES_MAX).map((name) =>
    firstChars(name, NAME_CHARS_MAX)
  );
  return { ...bounded(sent, 0), ...(bases?.length && { bases }) };
}

function textsOf(
  { name, message, stack, code, details }: SentError,
  charsMax: number,
): ErrorReport {
  const kept = Object.entries(details ?? {}).slice(0, DETAILS_MAX).map(([key, value]) => [
    firstChars(key, NAME_CHARS_MAX),
    typeof value === "string" ? shortenWithLength(value, TEXT_CHARS_MAX) : value,
  ]);
  return {
    name: firstChars(name, NAME_CHARS_MAX),
    message: shortenWithLength(message, charsMax),
    ...(stack !== undefined && { stack: shortenWithLength(stack, charsMax) }),
    ...(code !== undefined &&
      { code: typeof code === "string" ? firstChars(code, NAME_CHARS_MAX) : code }),
    ...(kept.length > 0 &&
      { details: redact(Object.fromEntries(kept)) as NonNullable<ErrorReport["details"]> }),
  };
}

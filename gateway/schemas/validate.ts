/**
 * Validation: checks a value against a schema and tells every problem with its path.
 * @module
 */
import { z } from "../../deps.ts";
import { shorten } from "../../runtime/cut.ts";
import { CHECKED_VALUES_MAX, ECHO_CHARS_MAX, FIELD_ERRORS_MAX } from "../limits.ts";
import { expectedForm } from "./expected_forms.ts";
import type { FieldCode, FieldError } from "./field_errors.ts";
import { unknownField } from "../../actors/job/unknown_fields.ts";

export type { FieldError };

/** A checked value, or all that is wrong with it. */
export type Checked<Value> =
  | { readonly ok: true; readonly value: Value }
  | { readonly ok: false; readonly errors: readonly FieldError[] };

/** What is said where the schema has no words of its own. */
function messages(): z.core.$ZodErrorMap {
  // Only the problems that are told get an example.
  let examplesLeft = FIELD_ERRORS_MAX;
  return (issue) => {
    // A finished issue has lost its schema, so its message carries the known fields to `fieldErrors`.
    if (issue.code === "unrecognized_keys") {
      return Object.keys((issue.inst as z.ZodObject | undefined)?.shape ?? {}).join();
    }
    if (issue.code !== "invalid_type") return undefined;
    if (issue.input === undefined) return "is required";
    const form = examplesLeft-- > 0 ? expectedForm(issue.inst, issue.input) : "";
    return `must be of type ${issue.expected}${form}`;
  };
}

/** With more values than this, a check ends at the first one of a wrong type: each problem takes about a kilobyte. */
const FULLY_CHECKED_VALUES_MAX = 10_000;

export const TOO_MANY_VALUES = refused(
  "",
  `must have at most ${CHECKED_VALUES_MAX} values outside of payloads`,
  "too-large",
);
const UNTOLD = refused("", "is not valid");

/**
 * Checks `value`, whose nesting must be bounded; at most `FIELD_ERRORS_MAX` problems are told. Without `isTold` none
 * is, which saves most of the work.
 */
export function check<Value>(
  schema: z.ZodType<Value>,
  value: unknown,
  isTold = true,
): Checked<Value> {
  const values = valuesIn(value);
  if (values > CHECKED_VALUES_MAX) return TOO_MANY_VALUES;
  // Zod's types don't name `abortEarly`.
  const options = { error: messages(), abortEarly: values > FULLY_CHECKED_VALUES_MAX };
  if (options.abortEarly) return checkLarge(schema, value, options);
  const result = schema.safeParse(value, options);
  if (result.success) return { ok: true, value: result.data };
  return isTold ? told(result.error.issues) : UNTOLD;
}

/** `safeParse` would put every problem into words, and not only those that are told. */
function checkLarge<Value>(
  schema: z.ZodType<Value>,
  value: unknown,
  options: z.core.ParseContextInternal,
): Checked<Value> {
  let result: z.core.ParsePayload;
  try {
    result = schema._zod.run({ value, issues: [] }, { ...options, async: false }) as typeof result;
  } catch (error) {
    // Zod passes all problems as the arguments of one call, which overflows the stack.
    if (!(error instanceof RangeError)) throw error;
    return refused("", "has too many invalid values to list them");
  }
  if (result.issues.length === 0) return { ok: true, value: result.value as Value };
  const first = result.issues.slice(0, FIELD_ERRORS_MAX);
  return told(first.map((issue) => z.util.finalizeIssue(issue, options, z.config())));
}

function told(issues: readonly z.core.$ZodIssue[]): Checked<never> {
  const errors: FieldError[] = [];
  for (const issue of issues) if (errors.push(...fieldErrors(issue)) >= FIELD_ERRORS_MAX) break;
  return { ok: false, errors: errors.slice(0, FIELD_ERRORS_MAX) };
}

/** How many values a schema may look at. None looks into a payload, or into GraphQL's variables. */
function valuesIn(value: unknown): number {
  if (typeof value !== "object" || value === null) return 1;
  let count = 1;
  if (Array.isArray(value)) { for (const item of value) count += valuesIn(item); }
  else {
    for (const name in value) {
      count += name === "payload" || name === "variables"
        ? 1
        : valuesIn((value as Record<string, unknown>)[name]);
    }
  }
  return count;
}

/** A refusal for one field. */
export function refused(
  path: string,
  message: string,
  code?: FieldCode,
): { ok: false; errors: FieldError[] } {
  return { ok: false, errors: [{ path, message, ...given({ code }) }] };
}

/** Cuts user text for use in an error. */
function echo(text: string): string {
  return shorten(text, ECHO_CHARS_MAX + 1);
}

const READ_WITHOUT_VALUES =
  "shows that this was read with the scope observe, so its payload is missing: read it again, " +
  "using a key with the scope read";

function fieldErrors(issue: z.core.$ZodIssue): FieldError[] {
  const at = pathText(issue.path);
  if (issue.code !== "unrecognized_keys") {
    const code: FieldCode | undefined = issue.code === "custom"
      ? issue.params?.["code"]
      : undefined;
    const choices = issue.code === "invalid_value" ? issue.values.map(String) : undefined;
    return [{ path: at, message: issue.message, ...given({ code, choices }) }];
  }
  return issue.keys.slice(0, FIELD_ERRORS_MAX).map((key) => ({
    path: at === "" ? echo(key) : `${at}.${echo(key)}`,
    message: key === "valuesHidden"
      ? READ_WITHOUT_VALUES
      : unknownField(echo(key), issue.message.split(",")),
    code: "unknown-field",
  }));
}

function pathText(path: readonly PropertyKey[]): string {
  let text = "";
  for (const part of path) {
    if (typeof part === "number") text += `[${part}]`;
    else text += text === "" ? echo(String(part)) : `.${echo(String(part))}`;
  }
  return text;
}

/** The fields that have a value. */
export function given<Fields extends object>(
  fields: Fields,
): { [Key in keyof Fields]?: Exclude<Fields[Key], undefined> } {
  const some = Object.entries(fields).filter(([, value]) => value !== undefined);
  return Object.fromEntries(some) as never;
}

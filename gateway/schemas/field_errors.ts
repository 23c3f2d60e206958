/**
 * FieldErrors: what a refusal says about one field, with a code by which programs tell the reasons apart.
 *
 * Libraries of the previous release look for some messages: tests/virtual/field_errors_test.ts pins those.
 * @module
 */
import { z } from "../../deps.ts";

/** Each code with its meaning. Add one only for a reason to which a program reacts in its own way. */
export const FIELD_CODES = {
  "unknown-field": "this node doesn't know the field",
  "too-large": "the value or the request is over a size limit",
  "taken": "the id or key is in use",
  "not-for-items": "an item of a list can't have this option",
  "invalid": "anything else",
} as const;

export type FieldCode = keyof typeof FIELD_CODES;

/** What is wrong with one field. `path` is like `retry.attempts` or `tags[2]`; empty for the whole. */
export interface FieldError {
  readonly path: string;
  readonly message: string;
  /** Absent: `too-large` in a problem of that kind, otherwise `invalid`. A Zod refinement gives it as `params.code`. */
  readonly code?: FieldCode | undefined;
  /** The allowed values, if the field must be one of a few. */
  readonly choices?: readonly string[] | undefined;
  /** The field is right, but the version gate is closed for now. Clients don't get this mark. */
  readonly isTooEarly?: true;
}

const MEANINGS = Object.entries(FIELD_CODES).map(([code, meaning]) => `\`${code}\`: ${meaning}.`);

/** The `errors` of a refusal. */
export const fieldErrorsSchema = z.array(z.strictObject({
  path: z.string(),
  message: z.string(),
  code: z.enum(Object.keys(FIELD_CODES) as FieldCode[]).optional().meta({
    description: MEANINGS.join(" "),
  }),
  choices: z.array(z.string()).optional().meta({
    description:
      "The allowed values, if the field must be one of a few. For a workbook: its sheets.",
  }),
})).optional();

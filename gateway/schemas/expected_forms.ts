/**
 * ExpectedForms: what to write where a request has another value in place of an object or an array.
 *
 * Invariant: gateway.EF1. An example is shown only if the field's own schema accepts it.
 * @module
 */
import { cronTimes } from "../../actors/schedule/recurrence/cron.ts";
import { z } from "../../deps.ts";
import { ECHO_CHARS_MAX } from "../limits.ts";

const JOB = { name: "send-invoice" };

/** Each serves the objects that have its fields. The value that was sent is tried in its fields, in this order. */
const EXAMPLES: readonly Readonly<Record<string, unknown>>[] = [
  JOB,
  { job: JOB },
  { attempts: 3 },
  { every: "1h" },
  { cron: "0 3 * * *" },
  { finishWithin: "10m" },
  { completed: "7d" },
  { wait: "5s", key: "invoice-7" },
  { every: "1m", key: "invoice-7" },
  { key: "invoice-7" },
  { from: "09:00", to: "17:00" },
  { policy: "skip" },
  { gap: "skip" },
  { dates: ["2027-12-25"] },
  { limit: 10, per: "second" },
  { requests: 100 },
  { concurrency: 1 },
  { queue: "mail" },
  { count: 5, window: "10m" },
  { summary: "Holiday" },
];

/** The end of the message for a field with `schema`, such as `, such as {"attempts":3}`; it may be empty. */
export function expectedForm(schema: unknown, sent: unknown): string {
  if (!(schema instanceof z.ZodObject || schema instanceof z.ZodArray)) return "";
  const isShort = typeof sent === "number" ||
    typeof sent === "string" && sent.length <= ECHO_CHARS_MAX;
  const candidates: unknown[] = schema instanceof z.ZodObject
    ? objectsFor(schema, isShort || sent === false ? sent : undefined)
    : [isShort ? [sent] : undefined];
  const example = candidates.find((one) => schema.safeParse(one).success); // (gateway.EF1)
  return example === undefined ? "" : `, such as ${JSON.stringify(example)}`;
}

function objectsFor({ shape }: z.ZodObject, sent: unknown): object[] {
  // Whoever turns retries off must not be shown three attempts.
  if ("attempts" in shape && (sent === false || sent === 0)) return [{ attempts: 1 }];
  const examples = EXAMPLES.filter((one) => Object.keys(one).every((field) => field in shape));
  const withSent = examples.flatMap((one) =>
    Object.keys(one).filter((field) => typeof one[field] === typeof sent && mayHold(field, sent))
      .map((field) => ({ ...one, [field]: sent }))
  );
  return [...withSent, ...examples];
}

/** For the fields whose texts are checked only after their schema. */
function mayHold(field: string, sent: unknown): boolean {
  if (field !== "cron") return field !== "from" && field !== "to";
  try {
    cronTimes(String(sent));
    return true;
  } catch {
    return false;
  }
}

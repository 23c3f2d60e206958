/**
 * UnknownFields: which field of a request was probably meant.
 * @module
 */
import { nearestName } from "../../services/jobs/missing_handler.ts";

/** What other job systems call our fields, in lower case and without separators. */
const OTHER_NAMES: readonly (readonly [theirs: RegExp, ...ours: string[]])[] = [
  [/^(type|kind|task|handler|class|(job|task)(name|type))$/, "name"],
  [/^(data|args|kwargs|arguments|params|input|body)$/, "payload"],
  [/^(max)?(retries|attempts|tries|times)$/, "attempts", "retry.attempts"],
  [/^backoff$/, "retry.backoff"],
  [/^(at|eta|when|(scheduled?|process|start)at)$/, "runAt"],
  [/^(countdown|in|after|startafter|delay(ms|seconds))$/, "delay"],
  [/^(cron|repeat|pattern)$/, "cron", "schedule.cron"],
  [/^(every|interval)$/, "every", "schedule.every"],
  [/^(tz|zone)$/, "timezone"],
  [/^(job|task)id$/, "id"],
];

/** The message for `field` in an object that has the fields `known`. */
export function unknownField(field: string, known: readonly string[]): string {
  const plain = field.toLowerCase().replaceAll(/[_-]/g, "");
  const [, ...ours] = OTHER_NAMES.find(([theirs]) => theirs.test(plain)) ?? [];
  const meant = ours.find((one) => known.includes(one.replace(/\..*/, ""))) ??
    nearestName(field, known);
  return meant === undefined ? "unknown field" : `unknown field; did you mean ${meant}?`;
}

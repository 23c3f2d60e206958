/**
 * ReportedValues: holds the results and payloads in a worker's report to `limits.valueKiB`, before they are parsed, and
 * keeps observers' stand-ins out of its values.
 * @module
 */
import { hasStandIn, STAND_IN_RULE } from "../../actors/job/stand_in.ts";
import { fitsLimit, sizeRule } from "../../actors/job/value_limit.ts";
import { firstChars } from "../../runtime/cut.ts";

type Fields = Readonly<Record<string, unknown>>;

/** The refusal of a report, which may be of any form; undefined: its values fit. */
export function whyValueTooLarge(report: unknown, bytesMax: number): string | undefined {
  const { kind, name, result, payload, call, begin, payloads }: Fields = Object(report);
  const why = (text: unknown) =>
    typeof text === "string" && !fitsLimit(text, bytesMax) ? sizeRule(text, bytesMax) : undefined;
  const ofResult = why(result);
  if (ofResult !== undefined) {
    const step = kind === "step" ? ` of step ${JSON.stringify(firstChars(String(name), 200))}` : "";
    return `the result${step} ${ofResult}`;
  }
  if ((payload ?? call ?? begin ?? payloads) === undefined) return undefined;
  const ofChildren = [call, begin].flat().map((child) => Object(child).payload);
  const ofPayload = [payload, payloads, ofChildren].flat().map(why).find(Boolean);
  return ofPayload && `the payload ${ofPayload}`;
}

/** The refusal of a valid report that would store a stand-in. Other jobs' payloads are checked like any submission's. */
export function whyStandIn(report: Fields): string | undefined {
  const { kind, result, payload, value, status, entries } = report;
  const has = (text: unknown) => typeof text === "string" && hasStandIn(text);
  if (has(result)) return `the result ${STAND_IN_RULE}`;
  if (has(payload)) return `the payload ${STAND_IN_RULE}`;
  if (has(status)) return `the status ${STAND_IN_RULE}`;
  if (has(value)) return `the ${kind} ${STAND_IN_RULE}`;
  const isInChunk = Array.isArray(entries) && entries.some((entry) => has(entry.value));
  return isInChunk ? `the chunk ${STAND_IN_RULE}` : undefined;
}

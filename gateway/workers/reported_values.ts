/**
 * ReportedValues: holds the results and payloads in a worker's report to `limits.valueKiB`, before they are parsed.
 * @module
 */
import { fitsLimit, sizeRule } from "../../actors/job/value_limit.ts";

type Fields = Readonly<Record<string, unknown>>;

/** The refusal of a report, which may be of any form; undefined: its values fit. */
export function whyValueTooLarge(report: unknown, bytesMax: number): string | undefined {
  const { kind, name, result, payload, call, begin, payloads }: Fields = Object(report);
  const why = (text: unknown) =>
    typeof text === "string" && !fitsLimit(text, bytesMax) ? sizeRule(text, bytesMax) : undefined;
  const ofResult = why(result);
  if (ofResult !== undefined) {
    const step = kind === "step" ? ` of step ${JSON.stringify(String(name).slice(0, 200))}` : "";
    return `the result${step} ${ofResult}`;
  }
  if ((payload ?? call ?? begin ?? payloads) === undefined) return undefined;
  const ofChildren = [call, begin].flat().map((child) => Object(child).payload);
  const ofPayload = [payload, payloads, ofChildren].flat().map(why).find(Boolean);
  return ofPayload && `the payload ${ofPayload}`;
}

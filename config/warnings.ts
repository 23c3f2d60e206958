/**
 * Warnings: values that may be meant differently. They are accepted, because nodes may have run with them.
 * @module
 */
import { zoneCaution } from "../actors/schedule/recurrence/zone.ts";
import { RETENTION_UNIT, TIMEOUT_UNIT, unitWarnings } from "../runtime/duration.ts";
import { ruleWarnings } from "./alerts/rule_warnings.ts";
import type { Config } from "./schema.ts";

/** The warnings for `config`, which was parsed from `written`. */
export function warningsOf(
  { alerts }: Pick<Config, "alerts">,
  written: Readonly<Record<string, unknown>>,
): readonly string[] {
  const { completed, failed } = (written["retention"] ?? {}) as Readonly<Record<string, unknown>>;
  const { timeout } = (written["handlers"] ?? {}) as Readonly<Record<string, unknown>>;
  return [
    ...unitWarnings("handlers.timeout", timeout, TIMEOUT_UNIT),
    ...unitWarnings("retention.completed", completed, RETENTION_UNIT),
    ...unitWarnings("retention.failed", failed, RETENTION_UNIT),
    ...alerts.rules.flatMap((rule, at) =>
      ruleWarnings(rule).map((text) => `alerts.rules[${at}].${text}`)
    ),
    ...alerts.rules.flatMap(({ silence }, rule) =>
      silence.flatMap((span, at) => {
        const caution = span.kind === "daily" ? zoneCaution(span.timezone) : null;
        return caution === null
          ? []
          : [`alerts.rules[${rule}].silence[${at}].timezone: ${caution}`];
      })
    ),
  ];
}

/**
 * RuleView: a rule as users see it: in the form in which it is written, with every default filled in.
 * @module
 */
import { ALERT_KINDS } from "../../actors/alert/event.ts";
import type { AlertRule } from "../../actors/alert/rule.ts";
import type { SilentSpan } from "../../actors/alert/silence.ts";
import { WEEKDAYS } from "../../config/alerts/rules.ts";
import { z } from "../../deps.ts";
import { iso } from "../schemas/moment.ts";
import { ms, warnings } from "../schemas/responses.ts";
import { source } from "./channel_request.ts";

const texts = z.array(z.string());

/** A rule. Without `source` and `warnings` it can be sent back as it is. */
export const ruleResponseSchema = z.strictObject({
  name: z.string(),
  source,
  on: z.array(z.enum(ALERT_KINDS)),
  match: z.record(z.string(), texts),
  channels: texts,
  threshold: z.strictObject({
    count: z.int(),
    window: ms,
    depth: z.int().optional(),
    age: ms.optional(),
    rate: z.number(),
    minimum: z.int(),
  }),
  groupBy: texts.optional(),
  group: ms,
  throttle: ms,
  resolveAfter: ms,
  silence: z.array(z.strictObject({
    from: z.string(),
    to: z.string(),
    days: texts.optional(),
    timezone: z.string().optional(),
  })),
  warnings,
}).meta({ id: "AlertRule" });

/** The JSON of a rule, but for its source. */
export function ruleView({ name, on, match, channels, groupBy, ...rule }: AlertRule) {
  const { windowMs, depth, ageMs, ...counts } = rule.threshold;
  return {
    name,
    on,
    match,
    channels,
    threshold: {
      ...counts,
      window: windowMs,
      ...(depth !== null && { depth }),
      ...(ageMs !== null && { age: ageMs }),
    },
    ...(groupBy !== null && { groupBy }),
    group: rule.gatherMs,
    throttle: rule.throttleMs,
    resolveAfter: rule.resolveAfterMs,
    silence: rule.silence.map(spanView),
  };
}

function spanView(span: SilentSpan) {
  if (span.kind === "once") return { from: iso(span.fromMs), to: iso(span.toMs) };
  const time = (minute: number) => iso(minute * 60_000).slice(11, 16);
  const days = WEEKDAYS.filter((_, day) => span.days.includes(day));
  return { from: time(span.fromMinute), to: time(span.toMinute), days, timezone: span.timezone };
}

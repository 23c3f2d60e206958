/**
 * Fugit: rules and durations as sidekiq-cron, sidekiq-scheduler and Solid Queue read them, with the Ruby library Fugit.
 *
 * Not here: the fields of a rule (fugit_fields.ts), and rules in words (fugit_words.ts).
 * @module
 */
import { Unsupported } from "../entry.ts";
import { cronOfFields } from "./fugit_fields.ts";
import { fieldsOfWords } from "./fugit_words.ts";

/** The last word of a rule, if it is an offset or begins with a capital. */
const ZONE = / (?:(?:in|on) )?([A-Z][\w+/-]+|[+-]\d\d:?\d\d)$/;
/** Such words belong to the rule, however they are written. */
const RULE_WORD =
  /^((sun|mon|tue|wed|thu|fri|sat)(\b|l$)|[a-z]*days?\b|[ap]m$|noon|midnight|(second|minute|hour|week|month|year)s?$)/i;
const UNIT_SECONDS: Readonly<Record<string, number>> = {
  s: 1,
  m: 60,
  h: 3_600,
  d: 86_400,
  w: 604_800,
};
const SPAN = /(\d+(?:\.\d+)?) ?((?:second|sec|minute|min|hour|day|week)s?|[smhdw]) ?/gy;

/**
 * A rule as Orrery's cron text, and the zone at its end. Adds to `notes` what may surprise its author. Throws
 * {@link Unsupported}.
 */
export function fugitCron(
  text: string,
  notes: string[] = [],
): { readonly cron: string; readonly zone?: string } {
  const whole = text.trim().replace(/\s+/g, " ");
  const word = ZONE.exec(whole)?.[1];
  const zone = word === undefined || RULE_WORD.test(word) ? undefined : word;
  const rule = zone === undefined ? whole : whole.replace(ZONE, "");
  const fields = /^[a-z]/i.test(rule) ? fieldsOfWords(rule.toLowerCase()) : rule;
  if (fields === undefined) throw new Unsupported(`"${rule}" is not understood: write it as cron`);
  return { cron: cronOfFields(fields, notes), ...(zone !== undefined && { zone }) };
}

/** A duration such as `1h30m` or `5 minutes` in ms; a bare number is seconds. Throws {@link Unsupported}. */
export function fugitMs(text: string): number {
  let seconds = 0;
  const rest = text.trim().replace(/^\d+(\.\d+)?$/, "$&s").replace(SPAN, (_, count, unit) => {
    seconds += Number(count) * UNIT_SECONDS[unit[0]]!;
    return "";
  });
  if (rest === "" && seconds > 0) return Math.round(seconds * 1_000);
  throw new Unsupported(`"${text}" is not a valid duration: use s, m, h, d and w, as in 1h30m`);
}

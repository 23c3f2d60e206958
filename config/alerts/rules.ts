/**
 * AlertRules: the alert rules in `cluster.json`.
 * @module
 */
import { ALERT_KINDS, LABEL_NAMES } from "../../actors/alert/event.ts";
import { z } from "../../deps.ts";
import { parseInstant } from "../../runtime/instant.ts";
import { duration, field, name } from "../values.ts";

const DAY_MS = 86_400_000;

const pattern = z.string().min(1).max(200);
/** One or several: any of them. */
const patterns = z.union([pattern.transform((one) => [one]), z.array(pattern).min(1).max(50)])
  .optional();

const match = z.strictObject({
  queue: patterns,
  name: patterns,
  schedule: patterns,
  node: patterns,
  webhook: patterns,
  connection: patterns,
  tag: patterns,
}).prefault({});

const span = (text: string, maxMs = 30 * DAY_MS) => duration({ minMs: 0, maxMs }).prefault(text);

const threshold = z.strictObject({
  count: field(z.int().min(1).max(1_000).default(1), {
    description: "The number of events within `window` that opens an incident.",
  }),
  window: field(duration({ minMs: 1_000, maxMs: DAY_MS }).prefault("5m"), {
    description: "The period for `count` and `rate`.",
    unit: "duration",
  }),
  depth: field(z.int().min(0).max(1_000_000_000).optional(), {
    description:
      "For `queue.backlog` and `source.backlog`: alert if more due jobs or messages than this " +
      "are waiting. Defaults to 1000 unless `age` is given.",
    unit: "jobs",
  }),
  age: field(duration({ minMs: 1_000, maxMs: 30 * DAY_MS }).optional(), {
    description: "For `queue.backlog`: alert if the oldest job has been due for longer than this.",
    unit: "duration",
  }),
  rate: field(z.number().min(0.001).max(1).default(0.5), {
    description:
      "For `failure-rate`: alert if at least this fraction of the jobs that finished within " +
      "`window` failed.",
  }),
  minimum: field(z.int().min(1).max(1_000_000).default(10), {
    description:
      "For `failure-rate`: alert only if at least this many jobs finished within `window`.",
    unit: "jobs",
  }),
}).prefault({}).transform(({ window, depth, age, ...rest }) => ({
  ...rest,
  windowMs: window,
  depth: depth ?? (age === undefined ? 1_000 : null),
  ageMs: age ?? null,
}));

/** The names of weekdays, by their numbers. */
export const WEEKDAYS = ["sun", "mon", "tue", "wed", "thu", "fri", "sat"] as const;
const CLOCK = /^([01]\d|2[0-3]):([0-5]\d)$/;
const ISO = /^\d{4}-\d\d-\d\dT\d\d:\d\d(:\d\d(\.\d{1,3})?)?(Z|[+-]\d\d:\d\d)$/;

const silence = z.strictObject({
  from: z.string(),
  to: z.string(),
  days: z.array(z.enum(WEEKDAYS)).default([]),
  timezone: z.string().refine(isZone, "must be an IANA zone such as Europe/Berlin").default("UTC"),
}).transform(({ from, to, days, timezone }, context) => {
  const [start, end] = [minuteOf(from), minuteOf(to)];
  if (start !== null && end !== null) {
    const numbers = days.map((day) => WEEKDAYS.indexOf(day));
    return { kind: "daily" as const, days: numbers, fromMinute: start, toMinute: end, timezone };
  }
  const [fromMs, toMs] = [momentOf(from), momentOf(to)];
  if (fromMs !== undefined && toMs !== undefined && fromMs < toMs && days.length === 0) {
    return { kind: "once" as const, fromMs, toMs };
  }
  const message =
    'must be two times of day ("22:00", "06:00"), or two timestamps with a zone, the ' +
    "earlier one first";
  context.addIssue({ code: "custom", path: ["from"], message });
  return z.NEVER;
});

/** One rule; the API takes the same. */
export const rule = z.strictObject({
  name: field(name().optional(), {
    description:
      "The rule's name, by default built from `on` and `channels`. Changing it starts new " +
      "incidents.",
  }),
  on: field(z.array(z.enum(ALERT_KINDS)).min(1), {
    description: "The events that trigger the rule.",
  }),
  match: field(match, {
    description:
      "Only for events that match all the labels given here: `queue`, `name`, `schedule`, " +
      "`node`, `webhook`, `connection` or `tag`. Each is a pattern with `*`, or a list of which " +
      "one pattern must match.",
  }),
  threshold,
  channels: field(z.array(name()).min(1).max(20), {
    description: "Channels to notify.",
    relation: "Names of `alerts.channels`.",
  }),
  groupBy: field(z.array(z.enum(LABEL_NAMES)).max(LABEL_NAMES.length).optional(), {
    description:
      "Events of one kind with the same values of these labels form one incident. The default " +
      "is `queue` and `name` for events of jobs, and otherwise the affected queue, schedule, " +
      "node, webhook or connection.",
  }),
  group: field(span("500ms", DAY_MS), {
    description: "How long to collect events before the first notification.",
    unit: "duration",
  }),
  throttle: field(span("15m"), {
    description:
      "Minimum time between notifications while an incident lasts. The notification of its end " +
      "doesn't wait.",
    unit: "duration",
  }),
  resolveAfter: field(duration({ minMs: 1_000, maxMs: 7 * DAY_MS }).prefault("1h"), {
    description:
      "Close an incident after this time without events. Some kinds, such as `node.lost`, check " +
      "whether their cause remains instead; see docs/reference/alerts.md.",
    unit: "duration",
  }),
  silence: field(z.array(silence).max(50).default([]), {
    description: "Periods without notifications; see docs/reference/alerts.md.",
  }),
}).transform(({ group, throttle, resolveAfter, groupBy, match, ...rest }) => ({
  ...rest,
  match: given(match),
  groupBy: groupBy ?? null,
  gatherMs: group,
  throttleMs: throttle,
  resolveAfterMs: resolveAfter,
}));

/** All rules, each with a name. */
export const rules = z.array(rule).max(200).transform((list) => {
  const taken = new Set(list.flatMap((one) => one.name === undefined ? [] : [one.name]));
  return list.map((one) => {
    if (one.name !== undefined) return { ...one, name: one.name };
    const made = `${one.on.join("+")} to ${one.channels.join("+")}`.slice(0, 150);
    let free = made;
    for (let at = 2; taken.has(free); at++) free = `${made} ${at}`;
    taken.add(free);
    return { ...one, name: free };
  });
});

/** The labels to match. */
function given(asked: z.output<typeof match>): { [Name in keyof typeof asked]?: string[] } {
  return Object.fromEntries(Object.entries(asked).filter(([, value]) => value !== undefined));
}

function isZone(text: string): boolean {
  try {
    return new Intl.DateTimeFormat("en-US", { timeZone: text }) !== null;
  } catch {
    return false;
  }
}

function minuteOf(text: string): number | null {
  const parts = CLOCK.exec(text);
  return parts === null ? null : Number(parts[1]) * 60 + Number(parts[2]);
}

/** The end of a silence; also accepts the year 9999, 24:00 and February 31, which means the month's last day. */
function momentOf(text: string): number | undefined {
  const loosely = ISO.test(text) ? Date.parse(text) : NaN;
  return parseInstant(text) ?? (Number.isNaN(loosely) ? undefined : loosely);
}

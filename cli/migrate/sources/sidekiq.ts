/**
 * Sidekiq: the schedules of a YAML file of sidekiq-cron or sidekiq-scheduler, also within sidekiq.yml.
 *
 * The class is the handler, and `args` the payload.
 * @module
 */
import { InvalidRuleError } from "../../../actors/schedule/recurrence/occurrence.ts";
import type { Document } from "../../../sdk/typescript/client.ts";
import { given } from "../../command.ts";
import { FileError } from "../../../services/import/file_error.ts";
import { timeOf } from "../../../services/import/times.ts";
import { type Entry, entryOf, type JobFields, type SourceOptions, Unsupported } from "../entry.ts";
import { idOf, nameOf } from "../../../sdk/typescript/foreign.ts";
import { attemptsOf, zoneOf } from "../fields.ts";
import { fugitCron, fugitMs } from "./fugit.ts";
import { readRailsYaml, refuseRubyCode, settingsOf } from "./rails_yaml.ts";

/** In the order in which sidekiq-scheduler looks for them. */
const RULES = ["cron", "every", "at", "in", "interval"] as const;
/** Settings that are imported, or make no difference here. */
const KNOWN: readonly string[] = [
  ...RULES,
  ...["name", "namespace", "class", "klass", "queue", "args", "retry", "status", "enabled"],
  ...["rails_env", "description", "active_job", "symbolize_args", "source"],
];
/** Options of rufus-scheduler that are imported; they follow a rule, as in `every: [1h, {times: 3}]`. */
const BOUNDS: readonly string[] = ["first_at", "last_at", "times"];

type Options = SourceOptions & { readonly nowMs: number };

/** The entries of `text`. Rejects with a {@link FileError} when it has none. */
export async function sidekiqEntries(text: string, options: Options): Promise<Entry[]> {
  const documents = await readRailsYaml(text);
  const items = documents.flatMap(itemsOf);
  if (!items.some(([, item]) => ruleOf(item) !== undefined)) {
    throw new FileError("contains no Sidekiq schedule: expected entries with `cron:` or `every:`");
  }
  const ids = new Set<string>();
  return items.map(([name, item]) =>
    entryOf(name, () => {
      const namespace = item["namespace"] === undefined ? "" : `${item["namespace"]}:`;
      const id = options.idPrefix + idOf(namespace + name);
      if (ids.has(id)) throw new Unsupported("has the same name as an earlier entry");
      ids.add(id);
      return convert(item, { from: name, id, options });
    })
  );
}

function ruleOf(item: Document): (typeof RULES)[number] | undefined {
  return RULES.find((rule) => item[rule] != null);
}

/** The schedules by their names, wherever they stand. */
function itemsOf(document: unknown): (readonly [string, Document])[] {
  if (Array.isArray(document)) {
    return document.map(settingsOf).map((item) => [String(item["name"] ?? item["class"]), item]);
  }
  const settings = settingsOf(document);
  for (const key of ["production", "scheduler", "schedule"]) {
    if (settings[key] == null || ruleOf(settingsOf(settings[key])) !== undefined) continue;
    const items = itemsOf(settings[key]);
    if (items.some(([, item]) => ruleOf(item) !== undefined)) return items;
  }
  return Object.entries(settings).map(([name, item]) => [name, settingsOf(item)]);
}

function convert(
  item: Document,
  { from, id, options }: { readonly from: string; readonly id: string; readonly options: Options },
): Entry {
  refuseRubyCode([from, item]);
  const { rails_env: environments, status, enabled } = item;
  if (environments != null && !String(environments).split(/\s*,\s*/).includes("production")) {
    throw new Unsupported("its rails_env is not production");
  }
  const rule = ruleOf(item);
  if (rule === undefined) throw new Unsupported(`has none of ${RULES.join(", ")}`);
  if (rule === "in") {
    throw new Unsupported("`in` counts from Sidekiq's start: submit a job instead");
  }
  const [value, ...more] = [item[rule]].flat();
  const text = typeof value === "string" ? value : JSON.stringify(value ?? null);
  const ruleOptions: Document = Object.assign({}, ...more.map(settingsOf));
  const notes = [
    ...Object.keys(item).filter((key) => !KNOWN.includes(key)),
    ...Object.keys(ruleOptions).filter((key) => !BOUNDS.includes(key)),
  ].map((key) => `${key} is not imported`);
  const job = jobOf({ class: item["klass"] ?? from, ...item }, notes);
  const paused = /^:?disabled$/i.test(String(status)) || enabled === false;
  if (rule === "at") {
    if (paused) throw new Unsupported("is disabled");
    const runAt = momentOf("at", text, options);
    if (Date.parse(runAt) <= options.nowMs) throw new Unsupported("its time has passed");
    return { kind: "job", from, id, notes, group: from, job: { ...job, runAt } };
  }
  if (rule === "interval") notes.push("its interval counts from start to start, without overlap");
  const { cron, zone } = rule === "cron" ? fugitCron(text, notes) : {};
  const timing = {
    ...(cron === undefined ? { every: fugitMs(text) } : { cron, timezone: zoneOf(zone, options) }),
    ...boundsOf(ruleOptions, options),
    overlap: rule === "interval" ? "skip" : "allow",
    misfire: { policy: "fire-once", window: "1m" },
  };
  return { kind: "schedule", from, id, notes, timing, job, paused };
}

function jobOf({ class: name, queue, args, retry }: Document, notes: string[]): JobFields {
  if (typeof name !== "string") throw new Unsupported("its class is not a valid handler name");
  const retries = retry === false ? 0 : retry;
  return {
    name: nameOf(name),
    payload: args ?? null,
    tags: ["import:sidekiq"],
    ...given({
      queue: queue == null ? undefined : nameOf(String(queue).replace(/^:/, "")),
      retry: typeof retries === "number" ? { attempts: attemptsOf(retries + 1, notes) } : undefined,
    }),
  };
}

/** When a schedule begins and ends. */
function boundsOf(ruleOptions: Document, options: Options): Document {
  const { first_at, last_at, times } = ruleOptions;
  const relative = ["last_in", "last"].find((key) => ruleOptions[key] != null);
  if (relative !== undefined) {
    throw new Unsupported(`\`${relative}\` ends it after Sidekiq's start: write a time as last_at`);
  }
  const startAt = first_at == null ? undefined : momentOf("first_at", String(first_at), options);
  const endAt = last_at == null ? undefined : momentOf("last_at", String(last_at), options);
  if (endAt !== undefined && Date.parse(endAt) <= options.nowMs) {
    throw new Unsupported("its last_at has passed");
  }
  return given({ startAt, endAt, count: times ?? undefined });
}

/** Ruby also writes the zone as a word of its own: `2027-02-01 09:00:00 +0100`. */
function momentOf(key: string, text: string, options: Options): string {
  if (!/^\d{4}[-/]/.test(text)) throw new Unsupported(`write \`${key}\` as 2027-02-01 09:00`);
  const [, time = text, timezone = options.timezone] =
    /^(.+) (?![AP]M$)([A-Z][\w+/-]+|[+-]\d\d:?\d\d)$/.exec(text) ?? [];
  try {
    return timeOf(key, time, { timezone, order: "day" });
  } catch (error) {
    const isOfText = error instanceof FileError || error instanceof InvalidRuleError;
    throw isOfText ? new Unsupported(error.message) : error;
  }
}

/**
 * Sidekiq: the schedules of a YAML file of sidekiq-cron or sidekiq-scheduler, also within sidekiq.yml.
 *
 * The class is the handler, and `args` the payload.
 * @module
 */
import type { Document } from "../../../client.ts";
import { given } from "../../command.ts";
import { FileError } from "../../import/file_error.ts";
import { timeOf } from "../../import/times.ts";
import { readYaml } from "../../import/yaml.ts";
import { type Entry, entryOf, type JobFields, type SourceOptions, Unsupported } from "../entry.ts";
import { attemptsOf, idOf, nameOf, zoneOf } from "../fields.ts";
import { fugitCron, fugitMs } from "./fugit.ts";

/** In the order in which sidekiq-scheduler looks for them. */
const RULES = ["cron", "every", "at", "in", "interval"] as const;
/** Settings that are imported, or make no difference here. */
const KNOWN: readonly string[] = [
  ...RULES,
  ...["name", "namespace", "class", "klass", "queue", "args", "retry", "status", "enabled"],
  ...["rails_env", "description", "active_job", "symbolize_args", "source"],
];
const ERB = "has Ruby in it: import what `erb FILE` prints";

type Options = SourceOptions & { readonly nowMs: number };

/** The entries of `text`. Rejects with a {@link FileError} when it has none. */
export async function sidekiqEntries(text: string, options: Options): Promise<Entry[]> {
  if (/^[ \t]*<%/m.test(text)) throw new FileError(ERB);
  // What Ruby would print is unknown, and its code need not be YAML.
  const documents = await readYaml(text.replace(/<%.{0,1000}?%>/g, "<%%>"));
  const items = documents.flatMap(itemsOf);
  if (!items.some(([, item]) => ruleOf(item) !== undefined)) {
    throw new FileError("has no schedule of Sidekiq: names with `cron:` or `every:` below them");
  }
  const ids = new Set<string>();
  return items.map(([name, item]) =>
    entryOf(name, () => {
      const namespace = item["namespace"] === undefined ? "" : `${item["namespace"]}:`;
      const id = options.idPrefix + idOf(namespace + name);
      if (ids.has(id)) throw new Unsupported("has the name of an earlier one");
      ids.add(id);
      return convert(item, { from: name, id, options });
    })
  );
}

/** A mapping, whose keys may be written as Ruby's symbols; anything else is empty. */
function settingsOf(value: unknown): Document {
  const pairs = typeof value === "object" && value !== null ? Object.entries(value) : [];
  return Object.fromEntries(pairs.map(([key, value]) => [key.replace(/^:/, ""), value]));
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
  if (JSON.stringify([from, item]).includes("<%%>")) throw new Unsupported(ERB);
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
  const notes = [item, ...more].flatMap((part) => Object.keys(settingsOf(part)))
    .filter((key) => !KNOWN.includes(key)).map((key) => `${key} is not imported`);
  const job = jobOf({ class: item["klass"] ?? from, ...item }, notes);
  const paused = /^:?disabled$/i.test(String(status)) || enabled === false;
  if (rule === "at") {
    if (paused) throw new Unsupported("is disabled");
    const runAt = momentOf(text, options);
    return { kind: "job", from, id, notes, group: from, job: { ...job, runAt } };
  }
  if (paused) notes.push("is disabled, and imported paused");
  if (rule === "interval") notes.push("its interval counts from start to start, without overlap");
  const { cron, zone } = rule === "cron" ? fugitCron(text) : {};
  const timing = {
    ...(cron === undefined ? { every: fugitMs(text) } : { cron, timezone: zoneOf(zone, options) }),
    overlap: rule === "interval" ? "skip" : "allow",
    misfire: { policy: "fire-once", window: "1m" },
  };
  return { kind: "schedule", from, id, notes, timing, job, paused };
}

function jobOf({ class: name, queue, args, retry }: Document, notes: string[]): JobFields {
  if (typeof name !== "string") throw new Unsupported("its class is no name");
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

function momentOf(text: string, { timezone, nowMs }: Options): string {
  if (!/^\d{4}[-/]/.test(text)) throw new Unsupported("write `at` as 2027-02-01 09:00");
  try {
    const moment = timeOf("at", text, { timezone, order: "day" });
    if (Date.parse(moment) <= nowMs) throw new Unsupported("its time has passed");
    return moment;
  } catch (error) {
    throw error instanceof FileError ? new Unsupported(error.message) : error;
  }
}

/**
 * PgBossEntries: what pg-boss's jobs, schedules and queues become. A queue's name is also its handler's.
 * @module
 */
import { parseAsWritten } from "../../../runtime/json/numbers.ts";
import type { Document } from "../../../sdk/typescript/client.ts";
import { given } from "../../command.ts";
import { type Entry, entryOf, type JobFields, type StoreOptions, Unsupported } from "../entry.ts";
import { idOf, libraryCron, nameOf } from "../../../sdk/typescript/foreign.ts";
import { attemptsOf, instantOf, priorityOf, WEEK_MS } from "../fields.ts";

type Columns<Name extends string, Value> = Readonly<Partial<Record<Name, Value>>>;

/** A row of any table, or a schedule's options. Names are in lower case without `_`, which all versions share. */
export type Row =
  & { readonly name: string; readonly options?: object; readonly group?: { readonly id: string } }
  & Columns<"id" | "data" | "state" | "startafter" | "startedon" | "expirein" | "policy", string>
  & Columns<"singletonkey" | "groupid" | "deadletter" | "event" | "keepuntil", string>
  & Columns<"key" | "kind" | "cron" | "timezone" | "missed", string>
  & Columns<"priority" | "retrylimit" | "retrycount" | "retrydelay" | "retrydelaymax", number>
  & Columns<"expireseconds" | "expireinseconds" | "expireinminutes" | "expireinhours", number>
  & Columns<"retentionseconds" | "retentionminutes" | "retentionhours" | "retentiondays", number>
  & Columns<"retrybackoff" | "blocked" | "blocking" | "oncomplete", boolean>;

interface Context extends StoreOptions {
  readonly levels: ReadonlyMap<string, ReadonlyMap<number, number>>;
  readonly queues: ReadonlyMap<string, Row>;
}

/** Policies under which one job of each `singletonKey` is active at a time. */
const ONE_AT_A_TIME = ["singleton", "stately", "exclusive", "key_strict_fifo"];
/** The API takes no later times. */
const EXPIRY_MS_MAX = Date.UTC(2199, 0);

/** A row from its JSON, without nulls. */
export function rowOf({ fields, data }: { readonly fields: object; readonly data?: unknown }): Row {
  return Object.fromEntries(
    Object.entries({ ...fields, data }).filter(([, value]) => value != null)
      .map(([name, value]) => [name.replaceAll("_", "").toLowerCase(), value]),
  ) as Row;
}

/** What is kept of a queue's policy, and what isn't. */
export function queueEntries({ name: from, policy = "standard" }: Row): Entry[] {
  const settings = { perKey: { concurrency: 1 } };
  const text = policy === "key_strict_fifo"
    ? "jobs with the same key run one at a time, but a failed job doesn't block the others; " +
      "to keep their order through retries, set perKey.ordered on the queue"
    : `the policy ${policy} doesn't reject new jobs in Orrery: submit them with the unique option`;
  return [
    ...(ONE_AT_A_TIME.includes(policy)
      ? [{ kind: "queue", from, id: nameOf(from), settings } as const]
      : []),
    ...(["standard", "singleton"].includes(policy) ? [] : [{ kind: "note", from, text } as const]),
  ];
}

/** What an unfinished job becomes. */
export function jobEntry(row: Row, context: Context): Entry {
  const { name, id, state, startafter = "", startedon = "", retrycount = 0, retrylimit = 0 } = row;
  const from = `${name}/${id}`;
  return entryOf(from, () => {
    if (row.blocked || row.blocking) {
      throw new Unsupported("is part of a flow: let pg-boss finish it, or submit it as a flow");
    }
    // A retry is counted when it starts.
    const made = state === "created" ? 0 : retrycount + 1;
    if (state === "active") {
      if (Date.parse(startedon) + (timeoutMs(row) ?? Infinity) > context.nowMs) {
        throw new Unsupported("is active: import again when it has ended or expired");
      }
      if (made > retrylimit) throw new Unsupported("has expired in its last attempt");
    }
    const expires = expiryOf(row, context);
    const notes: string[] = [];
    const due = Date.parse(startafter) > context.nowMs ? "delayed" : "waiting";
    return {
      kind: "job",
      from,
      notes,
      group: `${name}, ${made > 0 ? "retrying" : due}`,
      id: context.idPrefix + idOf(`${name}:${id}`),
      job: {
        ...fieldsOf(row, { context, made, notes }),
        runAt: instantOf(startafter),
        ...given({ expires }),
      },
    };
  });
}

/** pg-boss discards a job that still waits at its `keep_until`. Throws {@link Unsupported} if this one can't run. */
function expiryOf(
  { keepuntil = "", startafter = "" }: Row,
  { nowMs }: Context,
): string | undefined {
  const untilMs = Date.parse(keepuntil);
  if (untilMs <= Math.max(nowMs, Date.parse(startafter))) {
    throw new Unsupported("is past its retention (keep_until): pg-boss would discard it");
  }
  // It may be `infinity`.
  return untilMs < EXPIRY_MS_MAX ? instantOf(untilMs) : undefined;
}

/** How long the job of a schedule may wait. */
function retentionOf(row: Row): string | undefined {
  const { retentiondays = 0, retentionhours = 0, retentionminutes = 0, retentionseconds } = row;
  const seconds = retentiondays * 86_400 || retentionhours * 3_600 || retentionminutes * 60 ||
    retentionseconds;
  return seconds ? `${seconds}s` : undefined;
}

/** What a schedule becomes; its job has the queue's settings where it has none. */
export function scheduleEntry(row: Row, context: Context): Entry {
  const { name, key, kind, cron = "", timezone = "UTC", data, options = {} } = row;
  const from = key ? `${name}/${key}` : name;
  return entryOf(from, () => {
    const terms = { ...context.queues.get(name), ...rowOf({ fields: options, data }), name };
    const notes = terms.startafter === undefined ? [] : ["startAfter is not imported"];
    return {
      kind: "schedule",
      from,
      notes,
      id: context.idPrefix + idOf(key ? `${name}:${key}` : name),
      timing: {
        ...(kind === "rrule" ? { rrule: cron } : { cron: minuteCron(cron) }),
        timezone,
        overlap: "allow",
        misfire: { policy: "fire-once", ...(terms.missed !== "once" && { window: "1m" }) },
      },
      job: {
        ...fieldsOf(terms, { context, made: 0, notes }),
        ...given({ expires: retentionOf(terms) }),
      },
    };
  });
}

/** pg-boss sends a schedule's job at most once a minute, whatever the seconds say. */
function minuteCron(rule: string): string {
  return libraryCron(rule).split(" ").slice(-5).join(" ");
}

interface JobContext {
  readonly context: Context;
  /** Attempts so far. */
  readonly made: number;
  readonly notes: string[];
}

function fieldsOf(row: Row, { context, made, notes }: JobContext): JobFields {
  const { name, data = "null", priority = 0, policy = "", singletonkey, retrylimit } = row;
  const isSingle = ONE_AT_A_TIME.includes(policy);
  const key = isSingle ? singletonkey ?? "default" : row.groupid ?? row.group?.id;
  if (singletonkey !== undefined && !isSingle) notes.push("its singletonKey is not imported");
  if (row.deadletter !== undefined) notes.push("stays as failed, without a dead letter queue");
  if (row.oncomplete) notes.push("onComplete is not imported: use a webhook or a flow's callback");
  return {
    name: context.name ?? nameOf(name),
    queue: nameOf(name),
    payload: parseAsWritten(data),
    priority: priorityOf(priority, context.levels.get(name) ?? new Map()),
    tags: ["import:pg-boss"],
    ...given({
      timeout: timeoutMs(row),
      concurrencyKey: key === undefined ? undefined : idOf(key),
      retry: retrylimit === undefined
        ? undefined
        : { attempts: attemptsOf(retrylimit + 1 - made, notes), ...backoffOf(row, made) },
    }),
  };
}

/** With backoff, pg-boss waits between one and two times a delay that doubles. */
function backoffOf({ retrybackoff, retrydelay = 0, retrydelaymax }: Row, made: number): Document {
  const max = Math.min((retrybackoff && retrydelaymax || Infinity) * 1_000, WEEK_MS);
  const baseMs = retrybackoff ? Math.max(retrydelay, 1) * 1_500 * 2 ** made : retrydelay * 1_000;
  const base = `${Math.min(baseMs, max)}ms`;
  return retrybackoff
    ? { backoff: "exponential", base, max, jitter: 0.33 }
    : { backoff: "fixed", base, max, jitter: 0 };
}

function timeoutMs(row: Row): number | undefined {
  const { expireinhours = 0, expireinminutes = 0, expireinseconds = 0, expirein = "" } = row;
  const interval = expirein.startsWith("P") ? Temporal.Duration.from(expirein).total("seconds") : 0;
  const seconds = expireinseconds || expireinminutes * 60 || expireinhours * 3_600 || interval ||
    row.expireseconds;
  return seconds ? Math.min(seconds * 1_000, WEEK_MS) : undefined;
}

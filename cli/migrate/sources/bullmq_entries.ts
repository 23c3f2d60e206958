/**
 * BullMqEntries: what BullMQ's jobs, job schedulers, repeatable jobs and queues become.
 *
 * Intuition: whatever repeats has one job waiting for its next time. That job knows the data and options, which
 * repeatable jobs keep nowhere else.
 *
 * Not here: a job's fields with `--keep-ids` (bullmq_kept.ts).
 * @module
 */
import { parseAsWritten } from "../../../runtime/json/numbers.ts";
import { backoffOf, isCustom, rateOf, retryOf } from "../../../sdk/typescript/bullmq/job_fields.ts";
import {
  labelOf as keyLabelOf,
  queueNameOf,
  scheduleIdOf,
  storedIdOf,
} from "../../../sdk/typescript/bullmq/names.ts";
import type { Document } from "../../../sdk/typescript/client.ts";
import { given, givenAny } from "../../command.ts";
import { type Entry, entryOf, type JobFields, type StoreOptions, Unsupported } from "../entry.ts";
import { idOf, libraryCron, nameOf } from "../../../sdk/typescript/foreign.ts";
import { attemptsOf, instantOf, priorityOf, WEEK_MS, zoneOf } from "../fields.ts";
import { attemptsMadeOf, keptFieldsOf, keptTemplateOf } from "./bullmq_kept.ts";

/** A hash of Redis; empty where there is none. */
export type Hash = Readonly<Record<string, string | undefined>>;

/** A job in one of a queue's lists, and when it is due. An active one is `stalled` unless it has a lock. */
export interface Listed {
  readonly id: string;
  readonly state: "waiting" | "delayed" | "stalled" | "waiting-children";
  readonly atMs: number;
}

/** A job scheduler or a repeatable job. */
export interface Repeat {
  readonly id: string;
  readonly nextMs: number;
  readonly hash: Hash;
  readonly next?: { readonly id: string; readonly hash: Hash };
}

interface QueueContext extends StoreOptions {
  readonly queue: string;
  readonly levels: ReadonlyMap<number, number>;
  readonly repeats: ReadonlyMap<string, Repeat>;
}

/** What matters of a job's `opts`. */
interface JobOptions {
  readonly attempts?: number;
  readonly backoff?: number | {
    readonly type: string;
    readonly delay?: number;
    readonly jitter?: number;
  };
  readonly repeat?:
    & Partial<Record<"pattern" | "cron" | "tz", string>>
    & Partial<Record<"every" | "limit" | "count" | "offset", number>>
    & Partial<Record<"startDate" | "endDate", number | string>>
    & { readonly utc?: boolean };
}

/** Higher goes first: jobs without a priority, then 1, 2 and so on. */
export function urgencyOf(priority: string | null | undefined): number {
  return -Number(priority) || 0;
}

/** The settings of a queue, if it has any. */
export function queueEntries(
  { paused, concurrency, max, duration }: Hash,
  context: QueueContext,
): Entry[] {
  const settings = givenAny({
    paused: paused && true,
    concurrency: concurrency && Number(concurrency),
    rate: max && duration && rateOf(Number(max), Number(duration)),
  });
  const [queue, id] = [context.queue, queueOf(context)];
  const notes = paused ? [`is paused here too, until: orrery queue ${id} --resume`] : [];
  return settings === undefined ? [] : [{ kind: "queue", from: queue, id, settings, notes }];
}

/** What a job becomes. Its id has its time of creation, because BullMQ gives the id of a removed job again. */
export function jobEntry(
  { id, state, atMs, hash, isRunning }: Listed & {
    readonly hash: Hash;
    readonly isRunning: boolean;
  },
  context: QueueContext,
): Entry {
  const { queue, idPrefix, repeats, keepIds, nowMs } = context;
  const from = `${queue}/${id}`;
  return entryOf(from, () => {
    if (hash["timestamp"] === undefined) throw new Unsupported("is listed, but was removed");
    if (isRunning) throw new Unsupported("is running: import again when its worker has stopped");
    if (state === "waiting-children" || hash["parentKey"] !== undefined) {
      throw new Unsupported("is part of a flow: let BullMQ finish it, or submit it as a flow");
    }
    const notes = hash["deid"] === undefined || keepIds
      ? []
      : ["its deduplication id is not imported"];
    const fields = keepIds
      ? keptFieldsOf(hash, { queue: queueOf(context), nowMs, notes })
      : fieldsOf(hash, { context, notes });
    const repeat = repeats.get(hash["rjk"] ?? "");
    const isFire = repeat?.next?.id === id && laterFires(hash) > 0;
    return {
      kind: "job",
      from,
      notes,
      group: `${queue}, ${state}`,
      id: keepIds
        ? storedIdOf(queueOf(context), id)
        : idPrefix + idOf(`${nameOf(queue)}:${id}:${hash["timestamp"]}`),
      job: { ...fields, runAt: instantOf(atMs) },
      ...(isFire && { fire: { scheduleId: scheduleId(repeat, context), atMs: dueMs(repeat) } }),
    };
  });
}

/** The schedule of a repeat; none where its next job is its last. */
export function repeatEntry(repeat: Repeat, context: QueueContext): Entry {
  const from = `${context.queue}/${labelOf(repeat)}`;
  return entryOf(from, () => {
    if (repeat.next === undefined) {
      throw new Unsupported("has no next job: it has ended, or BullMQ no longer repeats it");
    }
    const { hash } = repeat.next;
    if (laterFires(hash) <= 0) return { kind: "note", from, text: "only its last job is left" };
    const notes: string[] = [];
    const template = { ...hash, data: repeat.hash["data"] ?? hash["data"] };
    const job = context.keepIds
      ? keptTemplateOf(template, { queue: queueOf(context), notes })
      : fieldsOf(template, { context, notes });
    const timing = timingOf(repeat, context);
    return { kind: "schedule", from, id: scheduleId(repeat, context), timing, job, notes };
  });
}

function queueOf({ queue, prefix, keepIds }: QueueContext): string {
  return keepIds ? queueNameOf(queue, prefix) : nameOf(queue);
}

function labelOf({ id, hash }: Repeat): string {
  return keyLabelOf(id, hash["name"] ?? id);
}

function scheduleId(repeat: Repeat, context: QueueContext): string {
  const { idPrefix, queue, keepIds } = context;
  if (keepIds) return scheduleIdOf(queueOf(context), labelOf(repeat));
  return idPrefix + idOf(`${nameOf(queue)}:${labelOf(repeat)}`);
}

function optionsOf(hash: Hash | undefined): JobOptions {
  return JSON.parse(hash?.["opts"] ?? "{}") ?? {};
}

/** How many follow this job of a repeat. */
function laterFires(hash: Hash | undefined): number {
  const { limit, count = 1 } = optionsOf(hash).repeat ?? {};
  return (limit ?? Infinity) - count;
}

/** The time of a job scheduler, which counts its iterations in `ic`, includes its offset; a repeatable job's doesn't. */
function dueMs({ nextMs, hash, next }: Repeat): number {
  return nextMs + (hash["ic"] === undefined ? optionsOf(next?.hash).repeat?.offset ?? 0 : 0);
}

function timingOf(repeat: Repeat, context: QueueContext): Document {
  const { cron, pattern = cron, every, tz, utc, endDate } = optionsOf(repeat.next?.hash).repeat ??
    {};
  const count = laterFires(repeat.next?.hash) + (dueMs(repeat) > context.nowMs ? 1 : 0);
  return given({
    ...(pattern
      ? { cron: libraryCron(pattern), timezone: zoneOf(utc ? "UTC" : tz, context) }
      : { every: Number(every) }),
    startAt: instantOf(dueMs(repeat)),
    endAt: endDate ? instantOf(endDate) : undefined,
    count: Number.isFinite(count) ? count : undefined,
    overlap: context.keepIds ? "queue-one" : "allow",
  });
}

function fieldsOf(
  hash: Hash,
  { context, notes }: { readonly context: QueueContext; readonly notes: string[] },
): JobFields {
  const own = nameOf(hash["name"] || context.queue);
  return {
    name: context.name ?? own,
    queue: nameOf(context.queue),
    payload: parseAsWritten(hash["data"] ?? "{}"),
    priority: priorityOf(urgencyOf(hash["priority"]), context.levels),
    retry: retryLeft(hash, notes),
    tags: ["import:bullmq", ...(context.name === undefined ? [] : [own])],
  };
}

function retryLeft(hash: Hash, notes: string[]): Document {
  const opts = optionsOf(hash);
  const attemptsMade = attemptsMadeOf(hash);
  const attempts = attemptsOf((opts.attempts ?? 1) - attemptsMade, notes);
  const backoff = backoffOf(opts.backoff);
  if (attempts > 1 && backoff && isCustom(backoff)) {
    notes.push(
      `the backoff "${backoff.type}" is custom worker code: the handler's retry policy applies instead`,
    );
    return { attempts };
  }
  return { ...retryOf({ opts, attemptsMade }, WEEK_MS) };
}

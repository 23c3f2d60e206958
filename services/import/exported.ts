/**
 * Exported: what the API tells of jobs and schedules, as the requests that make them again.
 *
 * Intuition: people keep what `list --json` and `schedule get --json` print, and give it to another installation. What the
 * API adds is left out. A job that has begun is no request: it would do its work twice.
 * @module
 */
import { flowRetentionOf } from "../../actors/flow/spec.ts";
import type { Document } from "../../sdk/typescript/client.ts";
import type * as api from "../../sdk/typescript/client/api_types.ts";

/** What the API adds to a schedule that was asked for. The compiler asks for each such field. */
const SCHEDULE_STATE_FIELDS: Readonly<
  Record<Exclude<keyof api.Schedule, keyof api.ScheduleRequest | "valuesHidden">, true>
> = {
  state: true,
  pauseNote: true,
  createdAt: true,
  fired: true,
  last: true,
  waiting: true,
  nextAt: true,
  version: true,
  failures: true,
  declaredBy: true,
  orphaned: true,
  problems: true,
  warnings: true,
};

/**
 * How each field of a request comes from an exported job. The compiler asks for each field of the schema, and allows
 * "copied" only for one that jobs show under its name.
 */
const REQUEST_FIELDS: {
  readonly [Name in keyof api.JobRequest]-?:
    | (Name extends keyof api.Job ? "copied" : never)
    | "converted"
    | "not shown";
} = {
  id: "copied",
  name: "copied",
  payload: "copied",
  queue: "copied",
  priority: "copied",
  runAt: "copied",
  keepPlace: "copied",
  keyInherited: "copied",
  parentKey: "not shown",
  traceContext: "copied",
  retry: "copied",
  delivery: "copied",
  tags: "copied",
  concurrencyKey: "copied",
  metadata: "copied",
  maxPostponements: "copied",
  collect: "converted",
  timeout: "converted",
  idleTimeout: "converted",
  retention: "converted",
  expires: "converted",
  sla: "converted",
  delay: "not shown",
  // A job shows its unique key, but not the window and the rules that belong to it.
  unique: "not shown",
  signal: "not shown",
  debounce: "not shown",
  throttle: "not shown",
  schedule: "not shown",
};
const COPIED = Object.entries(REQUEST_FIELDS).flatMap(([name, how]) =>
  how === "copied" ? name : []
);

const WAITS = ["scheduled", "pending", "retrying"];

/** The items of a page of the API, or `value` alone. */
export function itemsOfPage(value: unknown, items: "jobs" | "schedules"): readonly unknown[] {
  const listed = (value as Document | null)?.[items];
  return Array.isArray(listed) ? listed : [value];
}

/** Many jobs are made at once, and schedules one by one. */
const SCHEDULE =
  "contains a schedule: use `orrery apply` for a file of schedules, or `orrery schedule create`";

/** Said of what a key with the scope `observe` has exported. */
export const WITHOUT_VALUES =
  "was exported without its payload: export it again, using a key with the scope read";

/** The request that makes an exported job again, or why there is none; any other job is one itself. */
export function jobRequestOf(job: Document): Document | string {
  const { state, createdAt, maxAttempts, runAt, expiresAt, sla } = job;
  if (job["valuesHidden"]) return WITHOUT_VALUES;
  if (createdAt === undefined || maxAttempts === undefined) {
    return job["schedule"] === undefined ? job : SCHEDULE;
  }
  if (!WAITS.includes(String(state))) return `is ${state}: only waiting jobs can be imported`;
  // Only a payload can be null; in an option, null means that the job has none.
  const copied = COPIED.filter((name) => name === "payload" || job[name] != null);
  const isList = (job["collected"] ?? job["collect"]) !== undefined &&
    Array.isArray(job["payload"]);
  return {
    ...withoutIdleRetry(Object.fromEntries(copied.map((name) => [name, job[name]]))),
    ...withUnits(job),
    // Its payload is a list already, and must not become an item of another.
    ...(isList && { collect: false }),
    ...(expiresAt !== null && { expires: expiryOf(job) }),
    sla: spansOf(sla as Document, Date.parse(String(runAt))),
  };
}

/** What an exported job has, and its request lacks. */
export interface Losses {
  /** It is an export, and no request. */
  readonly isExported: boolean;
  /** It has run before, so its request repeats work. */
  readonly hasStarted: boolean;
  readonly warnings: readonly string[];
}

/** What is lost when `job` is made again; nothing if it is a request itself. */
export function lossesOf({ createdAt, startedAt, flowId, uniqueKey, signals }: Document): Losses {
  return {
    isExported: createdAt !== undefined,
    hasStarted: startedAt != null,
    warnings: [
      ...flowId == null ? [] : [
        `the job is imported without its flow ${flowId}: it waits for no parents, gets none of ` +
        "their results, and starts no other job; submit the flow again instead",
      ],
      ...uniqueKey == null ? [] : [
        "the job is imported without its unique, debounce or throttle key, so another job with " +
        "that key runs as well",
      ],
      ...(signals as api.Job["signals"])?.unread
        ? ["the job is imported without the unread signals of its unique key: send them again"]
        : [],
    ],
  };
}

/** The fields of a schedule that were asked for. */
export function requestFields(schedule: Document): [string, unknown][] {
  return Object.entries(schedule).filter(([name]) => !Object.hasOwn(SCHEDULE_STATE_FIELDS, name));
}

/** The request that makes an exported schedule again; any other is one itself. */
export function scheduleRequestOf(schedule: Document): Document {
  if (schedule["createdAt"] === undefined) return schedule;
  const { job, flow } = schedule as { readonly job?: Document; readonly flow?: FlowDocument };
  return {
    ...Object.fromEntries(requestFields(schedule)),
    ...(job !== undefined && { job: jobWithUnits(job) }),
    ...(flow !== undefined && {
      flow: {
        ...flow,
        jobs: flow.jobs.map((node) => ({ ...node, job: jobOfFlow(node.job) })),
        ...(flow.callback !== undefined && { callback: jobOfFlow(flow.callback) }),
      },
    }),
  };
}

interface FlowDocument extends Document {
  readonly jobs: readonly { readonly job: Document }[];
  readonly callback?: Document;
}

function jobWithUnits({ timeout, ...job }: Document): Document {
  return withoutIdleRetry({ ...job, ...withUnits({ ...job, timeout }) });
}

/** Exports of 0.10.0 show the retention that was asked for, also where a flow keeps its jobs longer. */
function jobOfFlow(job: Document): Document {
  const kept = Object.entries(job["retention"] as Record<string, number>)
    .map(([end, ms]) => [end, flowRetentionOf(ms)]);
  return jobWithUnits({ ...job, retention: Object.fromEntries(kept) });
}

/** An at-most-once job shows retry rules that it never uses, and a request for them is refused (job.DD1). */
function withoutIdleRetry(job: Document): Document {
  const { retry, ...others } = job;
  const isIdle = job["delivery"] === "at-most-once" && (retry as Document)?.["attempts"] !== 1;
  return isIdle ? others : job;
}

/** The API tells spans in milliseconds, and warns of short ones that have no unit. */
function withUnits({ timeout, idleTimeout, retention }: Document): Document {
  const kept = Object.entries(retention as Document).map(([name, ms]) => [name, `${ms}ms`]);
  return {
    retention: Object.fromEntries(kept),
    ...(timeout != null && { timeout: `${timeout}ms` }),
    ...(idleTimeout !== undefined && { idleTimeout: `${idleTimeout}ms` }),
  };
}

/** The option `expires`. A job that became due early keeps its moment, or it would expire before the original. */
function expiryOf({ runAt, expires, expiresAt }: Document): unknown {
  const leftMs = Date.parse(String(expiresAt)) - Date.parse(String(runAt));
  return typeof expires === "number" && expires >= leftMs ? `${expires}ms` : expiresAt;
}

/** The fields of the option `sla`, and those in which a job shows their moments. */
const SLA_MOMENTS = {
  startWithin: "startBy",
  finishWithin: "finishBy",
  succeedWithin: "succeedBy",
};

/** The option `sla`, with no deadline before the original's. Nodes before 0.10.0 show only the moments. */
function spansOf(sla: Document, fromMs: number): Document {
  const spans = Object.fromEntries(
    Object.entries(SLA_MOMENTS).flatMap(([span, name]) => {
      const moment = sla[name];
      if (typeof moment !== "string" && sla[span] === undefined) return [];
      const leftMs = Date.parse(String(moment)) - fromMs || 0;
      return [[span, `${Math.max(Number(sla[span] ?? 0), leftMs)}ms`]];
    }),
  );
  // The copy gets its whole time in any case.
  const { cancelAfter } = sla;
  return cancelAfter === undefined ? spans : { ...spans, cancelAfter: `${cancelAfter}ms` };
}

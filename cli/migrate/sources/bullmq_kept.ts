/**
 * BullMqKept: the fields of BullMQ's jobs with `--keep-ids`: as `orrery/bullmq` would have written them.
 * @module
 */
import { parseAsWritten } from "../../../runtime/json/numbers.ts";
import { templateOf, uniqueKeyOf } from "../../../sdk/typescript/bullmq/job_fields.ts";
import type { JobsOptions } from "../../../sdk/typescript/bullmq/options.ts";
import type { JobFields } from "../entry.ts";
import { attemptsOf } from "../fields.ts";

type Hash = Readonly<Record<string, string | undefined>>;

interface Target {
  /** Its name in Orrery. */
  readonly queue: string;
  readonly notes: string[];
}

/** A job. One whose id BullMQ has generated gets the import's retention, because no program adds that id again. */
export function keptFieldsOf(hash: Hash, target: Target & { readonly nowMs: number }): JobFields {
  const timestamp = Number(hash["timestamp"]);
  const opts = { ...optionsOf(hash), timestamp };
  const attemptsMade = attemptsMadeOf(hash);
  const { retention, ...fields } = fieldsOf(hash, { opts, attemptsMade, ...target });
  const { id, ttl } = opts.deduplication ?? {};
  const leftMs = ttl ? timestamp + ttl - target.nowMs : undefined;
  const window = leftMs === undefined ? undefined : `${leftMs}ms`;
  const holdsKey = id !== undefined && (leftMs === undefined || leftMs > 0);
  return {
    ...fields,
    ...(opts.jobId && !opts.repeat && { retention }),
    ...(holdsKey && { unique: { key: uniqueKeyOf(target.queue, id), onConflict: "keep", window } }),
  };
}

/** The job of a schedule, from the repeat's next job. */
export function keptTemplateOf(hash: Hash, target: Target): JobFields {
  const { jobId: _id, delay: _delay, timestamp: _time, prevMillis: _due, repeat, ...opts } =
    optionsOf(hash);
  return fieldsOf(hash, { opts: { ...opts, repeat: { ...repeat, count: undefined } }, ...target });
}

export function attemptsMadeOf(hash: Hash): number {
  return Number(hash["atm"] ?? hash["attemptsMade"] ?? 0);
}

function fieldsOf(
  hash: Hash,
  { queue, notes, opts, attemptsMade = 0 }: Target & {
    readonly opts: JobsOptions;
    readonly attemptsMade?: number;
  },
): JobFields {
  attemptsOf((opts.attempts ?? 1) - attemptsMade, notes);
  if (opts.priority! > 9) notes.push("has a priority above 9, and gets the lowest");
  const fields = templateOf(queue, { name: hash["name"] ?? "", opts, attemptsMade });
  const tags = ["import:bullmq", ...fields.tags ?? []];
  return { ...fields, tags, payload: parseAsWritten(hash["data"] ?? "{}") };
}

/** Redis has some options under short names, and those that can change as fields of their own. */
function optionsOf(hash: Hash): JobsOptions {
  const { de, kl, ...opts } = JSON.parse(hash["opts"] ?? "{}") ?? {};
  const priority = Number(hash["priority"]) || undefined;
  return { ...opts, deduplication: de, keepLogs: kl, priority, repeatJobKey: hash["rjk"] };
}

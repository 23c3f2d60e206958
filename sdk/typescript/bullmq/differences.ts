/**
 * Differences: all that is approximated, which warns once in a process, and all that is refused, which throws.
 * docs/reference/migrating-bullmq.md has the same table.
 * @module
 */
import process from "node:process";

/** By code: what a program uses, and what happens instead. */
export const APPROXIMATED = {
  "queue-name": [
    "a queue's name with a dot, or a name or `prefix` with characters such as braces and spaces",
    "`{mail}` and `mail` are one queue, as are `a b` and `a-b`, or `a.b` and `b` with the prefix `a`. A process that uses both throws; make sure that different processes don't",
  ],
  "database": [
    "`client`, a database of Redis other than 0 in `connection`",
    "Your Redis holds no jobs, only your own keys, and its databases don't keep queues of the same name apart. Use a `prefix` for that",
  ],
  "event-order": [
    "the events `completed` and `failed` of a `Worker`",
    "The worker may start its next job before it emits them. Do in the processor what the next job relies on. A `concurrency` that a listener sets may apply one job sooner",
  ],
  "bulk": [
    "`addBulk` with a job that the node refuses",
    "The call rejects, but the other jobs are added. Give them a `jobId` if you repeat the call",
  ],
  "parents": [
    "flows and `parent`",
    "A parent moves on a moment after its child, and joins the end of its queue. It may complete although it has open children, and keeps its `delay` when one fails it. A failed child outlasts its `age` until another child fails. A job's `parent` shows the one that it was added with; a second one is no error, and waits too",
  ],
  "lost-answer": [
    "calls while a node dies",
    "A job whose answer is lost is sent again, unless it is `at-most-once`. It may lose its place, and runs twice if it had ended meanwhile, and was removed or had only a deduplication id. `retry`, `promote` and other changes may reject",
  ],
  "missed-events": [
    "`QueueEvents` while a node dies or restarts, `lastEventId`",
    "Events aren't stored. If some may be missing, `error` is emitted: read the jobs that you wait for, as `waitUntilFinished` does. An event id of Redis is an error. Nodes before 0.7.0 may lose the result of a job that is removed at its end",
  ],
  "keep-by-worker": [
    "a `count` in `removeOnComplete` or `removeOnFail`, and these options on a `Worker`",
    "Workers delete the surplus a few seconds later, and may leave a fifth more. With a `count` and no `age`, the node's retention applies too",
  ],
  "priority": [
    "a `priority` above 9",
    "It runs like 9, up to 2,097,152. Use 1 to 9 to keep the order",
  ],
  "attempts": [
    "more than 100 `attempts`, a custom backoff of more than 7 days",
    "They are cut to these limits",
  ],
  "deduplication": [
    "`deduplication`",
    "Jobs that are added a moment later may run first. `keepLastIfActive` adds the next job at once, and holds it back. `removeDeduplicationKey` may report success after the `ttl`. A job that is to be removed at its end stays for one `ttl`, unless a worker removes it, which frees its id. Nodes before 0.7.0 replace any job that hasn't started, let the new one follow any other, and can't extend or free an id",
  ],
  "retry": [
    "`retry` of a job with a `priority` or `deduplication`, `retryJobs`",
    "The job keeps its priority, and takes its deduplication id back. While another job has that id, it stays as it is, and `retry` rejects. `retryJobs` gives completed jobs the data from before their processor's `updateData`",
  ],
  "scheduler": [
    "job schedulers and `repeat`",
    "The next run is no job until it is due. A run's `timestamp` is when it became a job, and it has no `opts.delay` or `opts.repeat.count`. One that is already due may outlast an upsert, with its old name and options. On nodes before 0.7.0, and from an import until its upsert, a run waits for the end of the one before",
  ],
  "limiter": [
    "`limiter`, `setGlobalRateLimit`, `rateLimit`",
    "They apply to all workers, and a `limiter` stays in the queue's settings. Its window slides, is scaled to between 1 s and a day, and is all that `getRateLimitTtl` knows of it; `removeRateLimitKey` doesn't reset it. `rateLimit` lasts a day at most; without the scope `admin` it needs a `RateLimitError`, and on nodes before 0.7.0 holds only that worker",
  ],
  "short-delay": [
    "`moveToDelayed` by less than 1 s, `moveToWait`, `RateLimitError`",
    "The job is delayed for at least 1 s, from the end of its processor, and loses its place",
  ],
  "stalls": [
    "`maxStalledCount` above 2, `maxStartedAttempts` above 20, `stalledInterval`, `skipStalledCheck`, `skipLockRenewal`, `lockRenewTime`",
    "A job stalls when its worker is silent for `lockDuration` (1 s to 1 h). One that has killed four workers fails without a worker's event, as does a scheduler's run. The other options are neither checked nor used. `maxStartedAttempts` sees only the last 20 delays and stalls",
  ],
  "force": [
    "`worker.close(true)`, `obliterate`, `drain`",
    "Running jobs are told to stop, and have 5 s for it. Those of a closed worker then stall, without waiting for their lock. Without the scope `admin`, a removal's jobs may start until it ends, and keep their ids for other processes",
  ],
  "tuning": [
    "`drainDelay`, `runRetryDelay`, `maximumRateLimitDelay`, `blockingTimeout`, `streams`, `maxLenEvents` of `getMeta`, `trimEvents`, `telemetry`",
    "They have no effect, but `telemetry` covers adding and processing jobs",
  ],
  "metrics": [
    "`getMetrics`, `exportPrometheusMetrics`",
    "Counts cover a week, and before the last hour they are averages. The export has no totals: scrape the nodes for those",
  ],
  "silent-events": [
    "the events `lockRenewalFailed`, `locksRenewed` and a new job's `waiting-children`; of `QueueEvents` also `cleaned`, `debounced`, `deduplicated`, `duplicated`, `paused` and `resumed`",
    "The first three are never emitted. The others tell only of calls in the same process, and not of a job that replaces or follows another",
  ],
  "drained": [
    "the event `drained` of a `Worker`",
    "It comes when the worker has had no job for 250 ms",
  ],
  "waiting": [
    "the event `waiting` of `QueueEvents`",
    "A delayed job that becomes due may get it late, or get only `active`",
  ],
  "progress": [
    "the event `progress` of `QueueEvents`",
    "Progress is stored shortly after `updateProgress` resolves, and values in quick succession are skipped",
  ],
  "logs": [
    "`getJobLogs`, `keepLogs`",
    "A log has the latest 1,000 lines, including Orrery's own. They are stored shortly after `log` resolves, which counts only those of its attempt",
  ],
  "counts": [
    "counts of finished jobs; counts and lists while jobs wait for a retry, or are delayed in a paused queue",
    "A job that isn't kept is counted for some seconds longer. A retry without a backoff, and a job that has become due, may be among the delayed jobs until it starts",
  ],
  "stacktrace": [
    "`stacktrace` of a job that was retried, a long `failedReason`",
    "Only the latest error has its stack, and up to 8,192 characters. The others have their name and the start of their message",
  ],
  "long-list": [
    "a range of more than 1,000 jobs in one state",
    "It is taken in the order of creation, not by priority or by the time of the start or end",
  ],
  "plain-import": [
    "jobs that were imported without `--keep-ids`",
    "They run, but with new ids, changed names, and only their `attempts` as options",
  ],
} as const;

/** By code: what a program uses, and what it can use instead. */
export const REFUSED = {
  "redis": [
    "commands of `client` without a Redis in `connection`, `getVersion`, `getQueueEvents`",
    "Orrery's store is not open to programs. Use the queue's methods, or a Redis of your own",
  ],
  "flows": [
    "a flow of more than 2,000 jobs, more than 1,000 calls that add children to one job, `deduplication` in a flow",
    "Let the parent add many children with `addBulk` and `parent`, and deduplicate by `jobId`",
  ],
  "lifo": ["`lifo`", "Give the other jobs a `priority`, so that this one runs before them"],
  "sandbox": [
    "a file as the processor",
    "Import the function and pass it, or move the file to a node's handlers folder",
  ],
  "outside": [
    "`moveTo…` outside the job's processor or `getNextJob`; both on one worker; `clearLogs`",
    "Only its processor moves a running job. Send it a signal with `orrery/client`",
  ],
  "size": [
    "more than 64 Ki characters in a processor's `updateData`, or 1,024 in `updateProgress`",
    "Store the value elsewhere and pass its id, or use `job.ctx.step`",
  ],
  "active": [
    "`clean` of active jobs, `changePriority` of a job that runs or has ended",
    "Wait for the job's end, or cancel it with `orrery cancel`",
  ],
  "reset-attempts": [
    "`resetAttemptsMade`, `resetAttemptsStarted`",
    "Remove the job, and add it again",
  ],
  "repeat": [
    "`every` below 1 s, a rate below one job a day, `repeatStrategy`, `repeatKeyHashAlgorithm`",
    "Use a `pattern` or a longer `every`, or let each job add the next with a `delay`",
  ],
} as const;

/** The program has used something of BullMQ that Orrery can't do. The message names the alternative. */
export class NotSupportedError extends Error {
  override readonly name: string = "NotSupportedError";

  constructor(readonly code: keyof typeof REFUSED, used: string) {
    super(`orrery/bullmq does not support ${used}. ${REFUSED[code][1]}.`);
  }
}

const warned = new Set<string>();

export function warnOnce(code: keyof typeof APPROXIMATED): void {
  if (warned.has(code)) return;
  warned.add(code);
  const [used, effect] = APPROXIMATED[code];
  process.emitWarning(`orrery/bullmq approximates ${used}. ${effect}.`, "OrreryWarning", code);
}

/** Warns if `options` has one of `names`. */
export function warnOfOptions<Options>(
  options: Options,
  code: keyof typeof APPROXIMATED,
  names: readonly (keyof Options)[],
): void {
  if (names.some((name) => options[name] !== undefined)) warnOnce(code);
}

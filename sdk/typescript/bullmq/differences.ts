/**
 * Differences: all that is approximated, which warns once in a process, and all that is refused, which throws.
 * docs/reference/migrating-bullmq.md has the same table.
 * @module
 */
import process from "node:process";

/** By code: what a program uses, and what happens instead. */
export const APPROXIMATED = {
  "queue-name": [
    "queue names with dots; names or a `prefix` with characters like braces or spaces",
    "`{mail}` and `mail` are one queue, as are `a b` and `a-b`, or `a.b` and `b` with prefix `a`. Using both throws, but only within one process",
  ],
  "database": [
    "`client`, a Redis database other than 0",
    "Your Redis holds no jobs, and its databases don't separate queues. Use a `prefix`",
  ],
  "event-order": [
    "a worker's events `completed` and `failed`",
    "The next job may start before them: do in the processor what it relies on. A `concurrency` set in a listener may apply one job sooner",
  ],
  "bulk": [
    "`addBulk` with a refused job",
    "It rejects, but adds the others. Use `jobId` to repeat it safely",
  ],
  "parents": [
    "flows and `parent`",
    "A parent goes to the back of its queue a moment after its last child. It keeps its `delay` when a child fails it, and may complete before children that another process adds while it runs. A failed child outlasts its `age` until another fails. `job.parent` stays as added; a second parent is accepted, and waits too",
  ],
  "lost-answer": [
    "calls while a node dies",
    "An unanswered job is resent, unless `at-most-once`. It may lose its place, and runs twice if it ended meanwhile and was removed or had only a deduplication id. Changes like `retry` may reject",
  ],
  "missed-events": [
    "`QueueEvents` while a node dies or restarts, `lastEventId`",
    "Events aren't stored. Possible gaps emit `error`: read your jobs then, as `waitUntilFinished` does, which may resolve even for a removed job. Redis event ids are errors. Nodes before 0.7.0 may lose a removed job's result",
  ],
  "keep-by-worker": [
    "`removeOnComplete` and `removeOnFail` with a `count`, or on a `Worker`",
    "The surplus is deleted seconds later; a fifth more may stay. With a `count` and no `age`, the node's retention applies too",
  ],
  "priority": [
    "a `priority` from 10 to 2,097,152",
    "It runs like 9. Use 1 to 9 to keep the order",
  ],
  "attempts": [
    "over 100 `attempts`, a custom backoff over 7 days",
    "They are cut to these limits",
  ],
  "deduplication": [
    "`deduplication`",
    "Jobs added a moment later may run first. `keepLastIfActive` adds and returns the next job, but holds it back. `removeDeduplicationKey` may report success after the `ttl`. Removal at a job's end waits one `ttl`; removal by a worker frees its id. Nodes before 0.7.0 replace any unstarted job, queue behind any other, and can't extend or free ids",
  ],
  "retry": [
    "`retry` with `priority` or `deduplication`, `retryJobs`",
    "The job keeps its priority, and retakes its deduplication id. If that is taken, it isn't retried, and `retry` rejects. Completed jobs lose earlier resets of attempts, and with `retryJobs` their processor's `updateData`",
  ],
  "scheduler": [
    "job schedulers and `repeat`",
    "A run gets its events and final `timestamp`, and can be awaited, only when due or promoted. It lacks `opts.delay` and `opts.repeat.count`, and once due may keep its name and options through an upsert. On nodes before 0.7.0, and between import and upsert, runs never overlap",
  ],
  "next-run": [
    "changing a scheduler's next run",
    "Until it is due, its data, delay, priority, progress and log stay as they are. Use `promote` or `upsertJobScheduler`",
  ],
  "limiter": [
    "`limiter`, `setGlobalRateLimit`, `rateLimit`",
    "They apply to all workers. A `limiter` stays in the queue's settings. Its window slides, is scaled to between a second and a day, is all that `getRateLimitTtl` knows, and survives `removeRateLimitKey`. `rateLimit` lasts a day at most, needs the scope `admin` or a `RateLimitError`, and on nodes before 0.7.0 holds only that worker",
  ],
  "short-delay": [
    "`moveToDelayed` under a second, `moveToWait`, `RateLimitError`",
    "The job loses its place, and waits at least a second after its processor ends",
  ],
  "stalls": [
    "`maxStalledCount` above 2, `maxStartedAttempts` above 20, `stalledInterval`, `skipStalledCheck`, `skipLockRenewal`, `lockRenewTime`",
    "A job stalls when its worker is silent for `lockDuration` (1 s to 1 h). After killing four workers it fails without a worker's event, even if it is a scheduler's run. `maxStartedAttempts` sees only the last 20 delays and stalls. The other options are ignored, even if invalid",
  ],
  "force": [
    "`worker.close(true)`, `obliterate`, `drain`",
    "Running jobs get 5 s to stop; those of a closed worker then stall immediately. Without the scope `admin`, a removal's jobs may start until it ends, and keep their ids for other processes",
  ],
  "tuning": [
    "`drainDelay`, `runRetryDelay`, `maximumRateLimitDelay`, `blockingTimeout`, `streams`, `maxLenEvents`, `trimEvents`, `telemetry`",
    "They are ignored, but `telemetry` covers adding and processing",
  ],
  "metrics": [
    "`getMetrics`, `exportPrometheusMetrics`",
    "Counts cover a week, and are averages before the last hour. The export lacks totals: scrape the nodes",
  ],
  "silent-events": [
    "the events `lockRenewalFailed`, `locksRenewed` and a new job's `waiting-children`; of `QueueEvents` also `cleaned`, `debounced`, `deduplicated`, `duplicated`, `paused` and `resumed`",
    "The first three never come. The others cover only this process's calls, and no job that replaces or follows another",
  ],
  "drained": [
    "a worker's event `drained`",
    "It comes after 250 ms without a job",
  ],
  "waiting": [
    "the event `waiting` of `QueueEvents`",
    "A delayed job may get it late or never",
  ],
  "progress": [
    "the event `progress` of `QueueEvents`",
    "Progress is stored shortly after `updateProgress` resolves, and rapid updates are skipped",
  ],
  "logs": [
    "`getJobLogs`, `keepLogs`, `clearLogs`",
    "Logs keep 1,000 lines, including Orrery's own. Cleared lines stay on the dashboard. A processor's `log` resolves before storing, and counts only its attempt's lines",
  ],
  "counts": [
    "counts and lists of finished, retrying or delayed jobs",
    "A count may include jobs removed seconds ago, if it is then above 20. Retries without backoff, and due jobs, may appear delayed until they start",
  ],
  "stacktrace": [
    "`stacktrace` after retries, a long `failedReason`",
    "Only the latest error keeps its stack, and 8,192 characters. Earlier messages are shortened",
  ],
  "long-list": [
    "a range from over 1,000 jobs of one state",
    "It is ordered by creation, not by priority, start or end",
  ],
  "plain-import": [
    "jobs imported without `--keep-ids`",
    "They have new ids, changed names, and no options but `attempts`",
  ],
} as const;

/** By code: what a program uses, and what it can use instead. */
export const REFUSED = {
  "redis": [
    "`client` commands without a Redis in `connection`, `getQueueEvents`",
    "Use the queue's methods, or your own Redis",
  ],
  "flows": [
    "flows with over 2,000 jobs or `deduplication`, over 1,000 calls adding children to one job",
    "Add children with `addBulk` and `parent`, and deduplicate by `jobId`",
  ],
  "lifo": [
    "`lifo`",
    "Give the other jobs a `priority`, so that this one runs first",
  ],
  "outside": [
    "`moveTo…` outside the job's processor or `getNextJob`; both on one worker",
    "Send the processor a signal with `orrery/client`",
  ],
  "size": [
    "over 64 Ki characters in a processor's `updateData`, or 1,024 in `updateProgress`",
    "Store the value elsewhere, or use `job.ctx.step`",
  ],
  "active": [
    "`clean` of active jobs, `changePriority` of active or finished ones",
    "Wait for the job's end, or use `orrery cancel`",
  ],
  "reset-attempts": [
    "`resetAttemptsMade` or `resetAttemptsStarted` after completion or `job.ctx.checkpoint`",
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

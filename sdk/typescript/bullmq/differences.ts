/**
 * Differences: all that is approximated, which warns once in a process, and all that is refused, which throws.
 * docs/migrating/reference/bullmq.md has the same table.
 * @module
 */
import process from "node:process";

/** By code: what a program uses, and what happens instead. */
export const APPROXIMATED = {
  "queue-name": [
    "queue names with dots; names or a `prefix` with characters like braces or spaces",
    "`{mail}` and `mail` are the same queue, and so are `a b` and `a-b`. The queue `a.b` is the same as `b` with the prefix `a`. A process that uses both names throws, but two processes share the queue without an error",
  ],
  "event-order": [
    "a worker's events `completed` and `failed`",
    "The next job may start before the listeners are called, so do in the processor whatever the next job relies on. If a listener sets `concurrency`, the new value may apply one job sooner than in BullMQ",
  ],
  "bulk": [
    "`addBulk` with a refused job",
    "The call rejects, but adds the other jobs. Give each job a `jobId`, so that you can repeat the call safely",
  ],
  "parents": [
    "flows and `parent`",
    "A parent goes to the back of its queue a moment after its last child ends. When a child makes its parent fail, the parent's `delay` still applies. If another process adds children to a running parent, the parent may complete before them. A failed child that blocks its parent is kept beyond the `age` of `removeOnFail`, until another job fails. If you add a child again with a second parent, both parents wait for it. `job.parent` stays as it was when the job was added",
  ],
  "lost-answer": [
    "calls while a node dies",
    "If `add` gets no answer, it sends the job again, unless the job is `at-most-once`. The job may lose its place in the queue. It runs twice if its first copy has already ended, and either was removed or had a deduplication id but no `jobId`. Calls that change a job, such as `retry`, may reject",
  ],
  "missed-events": [
    "`QueueEvents` while a node dies or restarts, `lastEventId`",
    "Events aren't stored. When `QueueEvents` may have missed some, it emits `error`, and you should read your jobs again. `waitUntilFinished` reads its job and needs no events; it may resolve even for a removed job. A `lastEventId` from Redis causes an error",
  ],
  "keep-by-worker": [
    "`removeOnComplete` and `removeOnFail` with a `count`, or on a `Worker`",
    "Workers delete the surplus jobs some seconds later, and may leave a fifth more than the `count`: up to 120 jobs for a `count` of 100. If a job's option has a `count` and no `age`, the node also deletes the job when its default retention ends",
  ],
  "attempts": [
    "over 100 `attempts`, a custom backoff over 7 days",
    "A job gets at most 100 attempts, and a custom backoff lasts at most 7 days",
  ],
  "deduplication": [
    "`deduplication`",
    "A job that is added a moment later may overtake a job with this option. With `keepLastIfActive`, an `add` during a running job creates and returns the next job, which waits until the running job ends; its `delay` counts from the `add`. `removeDeduplicationKey` may report success although the `ttl` has passed. A job that should be removed when it ends is kept for one more `ttl`. When a worker deletes a finished job, as for a `count`, its deduplication id is freed",
  ],
  "retry": [
    "`retry` with `priority` or `deduplication`, `retryJobs`",
    "A retried job keeps its priority, and takes its deduplication id again. If another job holds that id, the job isn't retried, and `retry` rejects. Retrying a completed job undoes any earlier `resetAttemptsMade` or `resetAttemptsStarted`. With `retryJobs`, a completed job also loses the data that its processor set with `updateData`",
  ],
  "scheduler": [
    "job schedulers and `repeat`",
    "Until a scheduler's run is due or promoted, it has no events, and its `timestamp` isn't final. The final one is a moment before the run's time, not the start of the previous run. A run lacks `opts.repeat.count`. A run that is already due may keep its old name and options after an upsert. The runs of an imported scheduler never overlap until you upsert it",
  ],
  "only-run": [
    "a scheduler whose only run is due at once",
    "The scheduler isn't stored, so each upsert adds a run at once, without waiting for `every`. To run a job only once, use `add` with a `jobId`",
  ],
  "next-run": [
    "changing a scheduler's next run",
    "Until the run is due, changes to its data, delay, priority, progress and log are ignored. Use `promote` or `upsertJobScheduler`",
  ],
  "limiter": [
    "`limiter`, `setGlobalRateLimit`, `rateLimit`",
    "Each limit applies to all workers of the queue. A `limiter` stays in the queue's settings after its worker closes. Its window slides, and is scaled to between a second and a day: 5 jobs in 100 ms become 50 in a second. `rateLimit` starts a cooldown of at most a day, if the API key has the scope `admin` or a processor then throws a `RateLimitError`. `getRateLimitTtl` returns the rest of a cooldown, or else the whole `duration` of a limit that is used up. `removeRateLimitKey` ends a cooldown, but doesn't reset a limit's window",
  ],
  "short-delay": [
    "`moveToDelayed` under a second, `moveToWait`, `RateLimitError`",
    "The job loses its place in the queue, and waits at least a second after its processor ends",
  ],
  "stalls": [
    "`maxStalledCount` above 2, `maxStartedAttempts` above 20, `stalledInterval`, `skipStalledCheck`, `skipLockRenewal`, `lockRenewTime`",
    "A job stalls when its worker is silent for `lockDuration`, which is kept between 1 s and 1 h. Even if `maxStalledCount` allows more, the node fails a job that has killed four workers, or about six if they also ran other jobs. This includes a scheduler's runs, and no worker emits `failed` for such a job. `maxStartedAttempts` counts at most the last 20 starts that ended in a delay or a stall. The other four options are ignored, even if they are invalid",
  ],
  "force": [
    "`worker.close(true)`, `obliterate`, `drain`",
    "A forced `close` or `obliterate` gives running jobs 5 s to stop. The jobs of a closed worker then stall immediately. While a call removes jobs without the scope `admin`, workers may still start those jobs, and other processes find their ids still taken",
  ],
  "tuning": [
    "`drainDelay`, `runRetryDelay`, `maximumRateLimitDelay`, `blockingTimeout`, `streams`, `maxLenEvents`, `trimEvents`, `telemetry`",
    "All but `telemetry` are ignored, and `telemetry` traces only the adding and processing of jobs",
  ],
  "metrics": [
    "`getMetrics`, `exportPrometheusMetrics`",
    "`getMetrics` covers the last week, and its counts for minutes before the last hour are averages. `exportPrometheusMetrics` lacks BullMQ's totals, so scrape the nodes' metrics instead",
  ],
  "silent-events": [
    "the events `lockRenewalFailed`, `locksRenewed` and a new job's `waiting-children`; of `QueueEvents` also `cleaned`, `debounced`, `deduplicated`, `duplicated`, `paused` and `resumed`",
    "The first three events are never emitted. The others are emitted only for calls in the same process, and not for a job that `replace` or `keepLastIfActive` adds",
  ],
  "drained": [
    "a worker's event `drained`",
    "The worker emits the event after 250 ms without a job",
  ],
  "waiting": [
    "the event `waiting` of `QueueEvents`",
    "For a delayed job, the event may come late or never",
  ],
  "progress": [
    "the event `progress` of `QueueEvents`",
    "Progress is stored shortly after `updateProgress` resolves, and rapid updates are skipped",
  ],
  "logs": [
    "`getJobLogs`, `keepLogs`, `clearLogs`",
    "A job's log keeps 1,000 lines, including Orrery's own. Cleared lines stay on the dashboard. In a processor, `job.log` resolves before the line is stored, and the count that it returns covers only this attempt's lines",
  ],
  "counts": [
    "counts and lists of finished, retrying or delayed jobs",
    "A count of more than 20 finished jobs may include jobs that were removed seconds ago. A job that is due, or is retried without a backoff, may appear as delayed until it starts. A list of several types may miss a job that goes back to an earlier state during the call, as for a retry",
  ],
  "stacktrace": [
    "`stacktrace` after retries, a long `failedReason`",
    "Only a job's latest error keeps its stack. Its message and its stack are each cut at 8,192 characters, and the messages of earlier errors are cut shorter",
  ],
  "long-list": [
    "listing a part of the jobs in a state that has over 1,000",
    "The jobs are ordered by when they were created, not by priority or by when they started or ended",
  ],
  "old-keys": [
    "reads of BullMQ's keys through your `connection`, while Redis still has the queue",
    "They show what BullMQ has left in Redis, not Orrery's jobs. When you no longer need BullMQ's keys, delete them, and restart your processes",
  ],
  "plain-import": [
    "jobs imported without `--keep-ids`",
    "These jobs have new ids, may have changed names, and show no options except `attempts`",
  ],
} as const;

/** By code: what a program uses, and what it can use instead. */
export const REFUSED = {
  "redis": [
    "`client` commands without a Redis in `connection`, `getQueueEvents`",
    "Use the queue's methods, or a client for your own Redis",
  ],
  "keys": [
    "commands on BullMQ's own keys through `client` or your `connection`, except `EXISTS` of a job, `GET` of its lock, and `ZRANGE` of all schedulers or delayed jobs; a `SCAN` or `KEYS` that would find such keys",
    "Use the queue's methods, such as `getJob`, `getJobs`, `getJobCounts`, `getJobSchedulers` and `obliterate`. To search your own keys, give a pattern that matches only them",
  ],
  "database": [
    "a Redis database other than 0, if the queue with the plain name is in use and `ORRERY_BULLMQ_MAIN_DB` isn't set",
    "In all processes, set `ORRERY_BULLMQ_MAIN_DB` to the database that has used this queue so far, or from which you have imported it",
  ],
  "priority": [
    "a `priority` for which none of the queue's nine levels is free between its neighbours",
    "In all processes that add jobs, list up to nine priorities, as in `ORRERY_BULLMQ_PRIORITIES=10,20,30`. Any other priority then runs like the next larger one in the list, or like the last",
  ],
  "flows": [
    "a flow with over 2,000 jobs or with `deduplication`; over 1,000 calls that add children to one job",
    "Add children with `addBulk` and `parent`, and deduplicate by `jobId`",
  ],
  "lifo": [
    "`lifo`",
    "Give the other jobs a `priority`, so that this one runs first",
  ],
  "outside": [
    "`moveTo…` outside the job's processor, unless the job came from `getNextJob`; `getNextJob` and a running processor on the same worker",
    "Let the processor move its own job, and tell it when with a signal from `orrery/client`. Use a separate worker for `getNextJob`",
  ],
  "size": [
    "over 64 Ki characters in a processor's `updateData`, or 1,024 in `updateProgress`",
    "Store the value elsewhere, or use `job.ctx.step`",
  ],
  "active": [
    "`clean` of active jobs, `changePriority` of active or finished ones",
    "Wait until an active job ends, or stop it with `orrery cancel`",
  ],
  "reset-attempts": [
    "`resetAttemptsMade` or `resetAttemptsStarted` for a job that has completed, or has used `job.ctx.checkpoint`",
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

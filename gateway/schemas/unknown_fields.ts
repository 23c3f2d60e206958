/**
 * UnknownFields: which field of a request was probably meant.
 * @module
 */
import { refusalOfPriority } from "../../actors/queue/weight.ts";
import { nearestName } from "../../services/jobs/missing_handler.ts";

/** What other job systems call our fields, in lower case and without separators. */
const OTHER_NAMES: readonly (readonly [theirs: RegExp, ...ours: string[]])[] = [
  [/^(name|type|kind|task|handler|class|(job|task)(name|type))$/, "name", "job.name"],
  [/^(payload|data|args|kwargs|arguments|params|input|body)$/, "payload", "job.payload"],
  [/^(max)?(retries|attempts|tries|times)$|^retry(count|limit)$/, "attempts", "retry.attempts"],
  [/^(limit|count|max)$/, "attempts", "count", "limit"],
  [/^retrypolicy$/, "retry"],
  [/^(retry)?backoff$/, "retry.backoff"],
  [/^(type|strategy)$/, "backoff"],
  [/^(delay|interval)$/, "base", "wait"],
  [/^(default)?retrydelay$/, "retry.base"],
  [/^maxdelay$/, "max"],
  [/^(at|eta|when|(scheduled?|process|start|perform)at)$/, "runAt"],
  [/^(countdown|(run|perform)?in|after|startafter|delay(ms|seconds))$/, "delay"],
  [/^(cron|crontab|repeat|pattern|schedule)$/, "cron", "schedule.cron"],
  [/^(every|interval)$/, "every", "schedule.every"],
  [/^(tz|zone|timezone)$/, "timezone", "schedule.timezone"],
  [/^(job|task)id$/, "id"],
  [/^(queue|queuename|routingkey)$/, "queue", "job.queue"],
  [/^(soft)?timelimit$/, "timeout"],
  [/^ttl$/, "expires", "window"],
  [/^removeoncomplete$/, "retention.completed"],
  [/^removeonfail$/, "retention.failed"],
  [/^(deduplication|(unique|dedupe?|singleton)key)$/, "unique.key"],
  [/^uniquefor$/, "unique.window"],
  [/^id$/, "key"],
  [/^(headers|meta)$/, "metadata"],
  [/^(limiter|ratelimit)$/, "rate"],
  [/^(duration|period)$/, "per", "for"],
  [/^(page|offset|skip)$/, "cursor"],
  [/^step$/, "fromStep"],
  [/^events$/, "states"],
];

/** What other job systems have in a job, and we elsewhere. */
const NOT_OF_JOBS: readonly (readonly [theirs: RegExp, advice: string])[] = [
  [/^(opts|options)$/, "options such as delay and retry stand beside name"],
  [/^(concurrency|limiter|rate|ratelimit)$/, "set a queue's limits with PUT /queue/{name}"],
  [/^weight$/, "give the job a priority, or its queue a weight with PUT /queue/{name}"],
  [/^(parent|children|dependson|link|chain)$/, "use jobs[].dependsOn of POST /flow"],
  [/^idempotencykey$/, "send it as the header Idempotency-Key"],
];

/** The message for `field` in an object that has the fields `known`. */
export function unknownField(field: string, known: readonly string[]): string {
  const plain = field.toLowerCase().replaceAll(/[_-]/g, "");
  const isJob = known.includes("name") && known.includes("payload");
  const elsewhere = isJob && NOT_OF_JOBS.find(([theirs]) => theirs.test(plain));
  if (elsewhere) return `unknown field; ${elsewhere[1]}`;
  const ofQueue = known.includes("perKey") && refusalOfPriority(field);
  if (ofQueue) return ofQueue;
  const ours = OTHER_NAMES.filter(([theirs]) => theirs.test(plain)).flatMap(([, ...names]) =>
    names
  );
  const meant = ours.find((one) => known.includes(one.replace(/\..*/, ""))) ??
    nearestName(field, known);
  return meant === undefined ? "unknown field" : `unknown field; did you mean ${meant}?`;
}

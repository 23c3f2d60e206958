/**
 * UnknownFields: which field of a request or a handler was probably meant.
 *
 * Python's decorators answer from the same tables: run `deno task docs` after a change.
 * @module
 */
import { nearestName } from "../../runtime/nearest_name.ts";
import { refusalOfPriority } from "../queue/weight.ts";

/** What to do instead of the fields that match, in lower case and without separators. */
type Advice = readonly [theirs: RegExp, advice: string];

/** These leave out the first run, so their number is one less than ours. */
const RETRIES = /^(max|maximum)?retries$|^retry(count|limit)$/;

/** What other job systems call our fields, in lower case and without separators. */
const OTHER_NAMES: readonly (readonly [theirs: RegExp, ...ours: string[]])[] = [
  [/^(handler|fn|func|function|process|processor|execute|perform)$/, "run"],
  [/^(name|type|kind|task|handler|class|(job|task)(name|type))$/, "name", "job.name"],
  [/^(payload|data|args|kwargs|arguments|params|input|body)$/, "payload", "job.payload"],
  [RETRIES, "attempts", "retry.attempts"],
  [/^(max|maximum)?(attempts|tries|times)$/, "attempts", "retry.attempts"],
  [/^(limit|count|max)$/, "attempts", "count", "limit"],
  [/^retry(policy|kwargs)$/, "retry"],
  [/^(retry)?backoff$/, "retry.backoff"],
  [/^(type|strategy)$/, "backoff"],
  [/^(delay|interval)$/, "base", "wait"],
  [/^(default)?retrydelay$/, "retry.base"],
  [/^initialinterval$/, "base", "retry.base"],
  [/^backoffcoefficient$/, "factor", "retry.factor"],
  [/^(maxdelay|maximuminterval|retrybackoffmax)$/, "max", "retry.max"],
  [/^retryjitter$/, "retry.jitter"],
  [/^autoretryfor$/, "on", "retry.on"],
  [/^(dontautoretryfor|nonretryableerrortypes)$/, "notOn", "retry.notOn"],
  [/^(at|eta|when|(scheduled?|process|start|perform)at)$/, "runAt"],
  [/^(countdown|(run|perform)?in|after|startafter|delay(ms|seconds))$/, "delay"],
  [/^(cron|crontab|cronschedule|repeat|pattern|schedule)$/, "cron", "schedule.cron"],
  [/^(every|interval)$/, "every", "schedule.every"],
  [/^(tz|zone|timezone)$/, "timezone", "schedule.timezone"],
  [/^(job|task)id$/, "id"],
  [/^(queue|queuename|taskqueue|routingkey|exchange)$/, "queue", "job.queue"],
  [/^((soft)?timelimit|starttoclosetimeout)$/, "timeout"],
  [/^(heartbeat|inactivity|progress)timeout$/, "idleTimeout"],
  [/^(scheduletoclose|(workflow)?(execution|run))timeout$/, "sla.cancelAfter"],
  [/^scheduletostarttimeout$/, "expires"],
  [/^ttl$/, "expires", "window"],
  [/^(ignoreresult|resultexpires)$/, "retention.completed"],
  [/^batchevents$/, "collect"],
  [/^searchattributes$/, "tags"],
  [/^removeoncomplete$/, "retention.completed"],
  [/^removeonfail$/, "retention.failed"],
  [/^(deduplication|(unique|dedupe?|singleton)key)$/, "unique.key"],
  [/^uniquefor$/, "unique.window"],
  [/^id$/, "key"],
  [/^(headers|meta|memo)$/, "metadata"],
  [/^(limiter|ratelimit)$/, "rate"],
  [/^(duration|period)$/, "per", "for"],
  [/^(page|offset|skip)$/, "cursor"],
  [/^step$/, "fromStep"],
  [/^events$/, "states"],
];

/** BullMQ's options that neither a job nor a handler has. */
const OF_BULLMQ: readonly Advice[] = [
  [
    /^maxstalledcount$/,
    "remove it: a job whose worker dies runs again without using up an attempt, and fails only if " +
    'that keeps happening. To fail it the first time, set delivery to "at-most-once"',
  ],
  [
    /^lifo$/,
    "there is no such order: give urgent jobs a higher priority, " +
    "or let a new job replace the waiting one with the option unique",
  ],
  [
    /^keeplogs$/,
    "remove it: a job's log keeps up to 1,000 lines, and is deleted with the job after its retention",
  ],
  [
    /^failparentonfailure$/,
    "remove it: by default, a failed job fails its flow, and a child that a handler calls " +
    "fails that call",
  ],
];

/** What other job systems have in a job, and we elsewhere. */
const NOT_OF_JOBS: readonly Advice[] = [
  [/^(opts|options)$/, "options such as delay and retry stand beside name"],
  [/^(concurrency|limiter|rate|ratelimit)$/, "set a queue's limits with PUT /queue/{name}"],
  [/^weight$/, "give the job a priority, or its queue a weight with PUT /queue/{name}"],
  [/^onfailure$/, "it is an option of the job's handler"],
  [/^(parent|children|dependson|link|chain)$/, "use jobs[].dependsOn of POST /flow"],
  [
    /^idempotencykey$/,
    "send it as the header Idempotency-Key. In submitMany or POST /jobs, give a job an id instead; " +
    "submit an item by itself",
  ],
  ...OF_BULLMQ,
];

/** What other job systems have in a handler, and we elsewhere or with another meaning. It suits every language. */
const NOT_OF_HANDLERS: readonly Advice[] = [
  [/^(fn)?id$/, "did you mean name?"],
  [/^(opts|options|defaultjoboptions)$/, "options such as retry and priority stand beside name"],
  [
    /^concurrency$/,
    "give the handler a queue, and limit that with `orrery queue NAME --concurrency 5`, " +
    "or each tenant with `--key-concurrency 5`",
  ],
  [
    /^(limiter|rate|ratelimit)$/,
    "give the handler a queue, and limit that with `orrery queue NAME --rate 10/second`, " +
    "or each tenant with `--key-rate 10/second`",
  ],
  [
    /^throttle$/,
    "to slow jobs down, limit their queue with `orrery queue NAME --rate 10/second`; " +
    "to merge them, submit them with the option throttle",
  ],
  [/^debounce$/, "submit its jobs with the option debounce"],
  [
    /^(unique|singleton|idempotency|deduplication)$/,
    "submit its jobs with the option unique, or with an id",
  ],
  [/^(job|task|workflow)id$/, "submit its jobs with the option id"],
  [
    /^(workflow)?id(reuse|conflict)policy$/,
    "submit its jobs with the option unique, which says when a key is free again, " +
    "and what happens while it is taken",
  ],
  [/^(delay|startdelay|countdown|eta|runat)$/, "submit its jobs with the option delay or runAt"],
  [
    /^(triggers?|event)$/,
    "submit its jobs by the handler's name, or run them periodically with schedule.cron",
  ],
  [/^timeouts$/, "use expires for a job's start, and sla.cancelAfter for its end"],
  [
    /^(onfailure|onfailed|onerror|linkerror)$/,
    "to run code after a failure, name another handler in onFailure; " +
    "to clean up, give steps the option undo",
  ],
  [/^oncancel(led|lation)?$/, "to clean up after a cancellation, give steps the option undo"],
  [/^cancel(on)?$/, "submit its jobs with an id or with tags, and cancel them by these"],
  [/^(middleware|interceptors)$/, "give the worker the option middleware"],
  [/^connection$/, "give the worker the option url"],
  [
    /^(lockduration|stalledinterval)$/,
    "workers send heartbeats by themselves, and their option lease says how long these may be missing",
  ],
  [
    /^(ackslate|rejectonworkerlost)$/,
    'remove it: a job whose worker dies runs again, unless delivery is "at-most-once"',
  ],
  [/^bind$/, "remove it: a handler always gets its context as the first argument"],
  ...OF_BULLMQ,
];

/** For an object that has the fields `known`. The first that matches applies. */
export function adviceFor(known: readonly string[]): readonly Advice[] {
  const hasName = known.includes("name");
  return [
    ...hasName && known.includes("payload") ? NOT_OF_JOBS : [],
    ...hasName && known.includes("grace") ? NOT_OF_HANDLERS : [],
    ...OTHER_NAMES.flatMap(([theirs, ...ours]): Advice[] => {
      const meant = ours.find((one) => known.includes(one.split(".")[0]!));
      const note = theirs === RETRIES ? " It counts the first run too" : "";
      return meant === undefined ? [] : [[theirs, `did you mean ${meant}?${note}`]];
    }),
  ];
}

/** What to do instead of `field`, in an object that has the fields `known`; undefined: nothing is like it. */
export function insteadOf(field: string, known: readonly string[]): string | undefined {
  const plain = field.toLowerCase().replaceAll(/[_-]/g, "");
  const advice = adviceFor(known).find(([theirs]) => theirs.test(plain));
  if (advice !== undefined) return advice[1];
  const meant = nearestName(field, known);
  return meant && `did you mean ${meant}?`;
}

/** The message for `field` in an object of a request that has the fields `known`. */
export function unknownField(field: string, known: readonly string[]): string {
  const ofQueue = known.includes("perKey") && refusalOfPriority(field);
  if (ofQueue) return ofQueue;
  const advice = insteadOf(field, known);
  return advice === undefined ? "unknown field" : `unknown field; ${advice}`;
}

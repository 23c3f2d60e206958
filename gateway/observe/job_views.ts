/**
 * What observers get of jobs, their steps and their failures.
 *
 * Beside the values themselves, these stay hidden: unique keys and the keys of lists, which programs make
 * of payloads; sizes; a failure's location, which is a part of a stack; and notes and warnings, which may quote values.
 * @module
 */
import { shownErrorName } from "./error_names.ts";
import { MESSAGE, RESULT, VALUE, VALUE_IF_SET } from "./stand_ins.ts";
import { EACH, type Fields, MARKED, plain, type RouteViews } from "./view.ts";

/** An error: its class, and those of its causes. */
export const ERROR: Fields = {
  name: shownErrorName,
  message: MESSAGE,
  get cause() {
    return ERROR;
  },
  get errors() {
    return ERROR;
  },
};

/** The tags that Python's library makes of Celery's stamps and of Django's periodic tasks. A guess could be checked. */
export const HASHED_TAG = /^(?:stamp:[\da-f]{32}$|beat:[\da-f]{12}(?::|$))/;

const RETRY = plain("attempts backoff base factor max jitter on notOn exhausted inherit");

const SLA_TERMS = plain("startWithin finishWithin succeedWithin cancelAfter");

/** What a job has in common with the jobs that a schedule will create. No request may have its mark. */
export const JOB_TERMS: Fields = {
  [MARKED]: true,
  payload: VALUE,
  ...plain("name queue priority concurrencyKey delivery timeout idleTimeout expires"),
  tags: new RegExp(`^(?!${HASHED_TAG.source})`),
  ...plain("maxPostponements collect"),
  retry: RETRY,
  retention: plain("completed failed"),
  sla: SLA_TERMS,
};

const WAIT: Fields = {
  ...plain("kind name turn until signal childId startedAt"),
  children: plain("idPrefix total active completed failed skipped"),
};

const JOB: Fields = {
  ...JOB_TERMS,
  // An import of a version before 0.10.0 drops the job's mark, but sends this one, and so is refused.
  retry: { ...RETRY, [MARKED]: true },
  ...plain("id state failure retryingGroup progress run version shard node worker traceId"),
  ...plain("createdAt expiresAt firstStartedAt startedAt finishedAt heldSince hasWaited"),
  ...plain("firstRunStartedAt runAt keepPlace keyInherited attempt latestAttempt maxAttempts"),
  ...plain("recoveredAttempts"),
  handled: plain("by detail"),
  ...plain("scheduleId flowId submittedBy submitted submitter changedBy cancelledBy completedBy"),
  result: RESULT,
  status: VALUE_IF_SET,
  checkpoint: VALUE_IF_SET,
  error: ERROR,
  attempts: { ...plain("number node worker startedAt finishedAt outcome"), error: ERROR },
  sla: { ...SLA_TERMS, ...plain("startBy finishBy succeedBy cancelAt breached") },
  collected: plain("count size open"),
  signals: plain("unread interrupted predecessor successor"),
  upfront: plain("flows waiting early"),
  // The node makes `detail` of names, ids and settings.
  waiting: plain("reason detail blockedBy"),
  waitingFor: WAIT,
  undos: plain("name turn state jobId"),
};

const FAILURE_GROUP: Fields = {
  [MARKED]: true,
  ...plain("id queue name count firstAt lastAt jobId dismissed held retrying"),
  ...plain("workerCount tenantCount tenantSample"),
  error: ERROR,
  workers: plain("id count"),
  tenants: plain("concurrencyKey count"),
  silence: plain("until"),
};

const BY_STATE: Fields = { [EACH]: true };

const FILTERS = "state name queue tag concurrencyKey scheduleId flowId failure waitingFor worker " +
  "level finishedFrom finishedTo from to queued";

export const JOB_VIEWS: RouteViews = {
  getJob: { answer: JOB },
  listJobs: {
    query: `${FILTERS} idPrefix idCount tookAtLeast order limit cursor before`,
    answer: { jobs: JOB, ...plain("cursor previous") },
  },
  countJobs: {
    query: "queue waitingFor",
    // Its warning only names parameters of the request.
    answer: { states: BY_STATE, queues: { [EACH]: BY_STATE }, ...plain("total") },
  },
  countMatchingJobs: {
    query: `${FILTERS} id ids asOf by cursor`,
    answer: {
      ...plain("total waiting at cursor"),
      states: BY_STATE,
      waits: plain("waitingFor count"),
      priorities: plain("priority count"),
      keys: { ...plain("queue concurrencyKey"), states: BY_STATE },
    },
  },
  getJobSteps: {
    query: "after",
    answer: { [MARKED]: true, steps: { name: true, result: VALUE }, next: true },
  },
  getJobTimeline: {
    answer: {
      [MARKED]: true,
      ...plain("run continuedAt"),
      entries: { ...WAIT, ...plain("try state endedAt"), result: RESULT, error: ERROR },
      signals: { ...plain("name key receivedAt"), body: VALUE },
      rerun: plain("step turn at"),
    },
  },
  listFailures: {
    query: "queue dismissed retrying limit",
    answer: { failures: FAILURE_GROUP, unlisted: true, pastDeadline: true },
  },
  getFailure: { answer: FAILURE_GROUP },
};

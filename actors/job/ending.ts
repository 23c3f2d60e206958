/**
 * Ending: the effect of an attempt's end on its job.
 *
 * Intuition: only the attempt that holds the current token can end, and it ends once (promise promise.P2). Failures are
 * caused by the user's code and count as attempts; losses and interruptions are caused by the system and do not. A loss
 * may still be caused by the code (it kills its host), so losses have a bound of their own, unless other attempts
 * may have been the cause. Then the job is repeated apart from those (suspicion.ts).
 *
 *     end \ job         at-least-once                    at-most-once       being cancelled
 *     ok                completed                        completed          completed: it won
 *     continues         pending, as its next run         the same           cancelled
 *     error, timeout    retrying, or failed (backoff.ts) failed             cancelled
 *     replay mismatch   retrying, held (failure/hold.ts) the same           cancelled
 *     lost              pending; failed beyond the bound failed             cancelled
 *     interrupted       pending                          failed, if begun   cancelled
 *     postponed, waits  scheduled                        scheduled          cancelled
 *     postponed too often  failed (postponements.ts)     failed             cancelled
 *     unknown-handler   pending, in its handler's lane   the same           cancelled
 *
 * A job that would fail may be held instead (failure/exhaustion.ts).
 *
 * Invariants: job.J7. An end under another token than the current one changes nothing (promise.P2).
 * job.J8. An at-most-once job whose handler may have been called is never run again, unless that handler says so
 * itself: by waiting, postponing, or reporting a mismatch.
 * @module
 */
import type { ReducerContext } from "../../runtime/actor/behaviour.ts";
import { invariant, unreachable } from "../../runtime/fault.ts";
import type { ActorId } from "../../runtime/ids.ts";
import { pushed } from "../../runtime/memory/short_lists.ts";
import type { Mutable } from "../../runtime/mutable.ts";
import type { AttemptKey, AttemptOutcome, TakenSignal } from "./attempt/attempt.ts";
import { briefError, type ErrorReport } from "./attempt/error.ts";
import { firstStartOf } from "./first_start.ts";
import { refusedWaits, WAITING } from "./attempt/suspension.ts";
import { afterAttempt } from "./attempt/step_starts.ts";
import { doubtAfterRerun, submittedAfterRerun } from "./submitting/after_rerun.ts";
import { draftsOfSubmissions } from "./submitting/submission_drafts.ts";
import type { WaitReport } from "./attempt/waits.ts";
import { withoutReplacedCalls } from "./waits/failed_calls.ts";
import { NO_WAITS } from "./waits/state.ts";
import { whyNoRoomFor, withSignalsReturned } from "./waits/signals.ts";
import { holdForSignal } from "./waits/passed_over.ts";
import { backoffErrorOf } from "./waits/step_backoff.ts";
import type { IsOrdered } from "../order/turns.ts";
import { suspend, toRerun, whyNoSuspension } from "./waits/waiting.ts";
import { decideRetry } from "./backoff.ts";
import { withHandlerRules } from "./retry_policy.ts";
import { type Collects, withContinuedList } from "./collect/list.ts";
import { withBody } from "./commands/respec.ts";
import { nextRun, nextSpec } from "./continuing.ts";
import type { BeginTrace } from "./job_trace.ts";
import { encodeSpec } from "./codec.ts";
import { idleRetryLine, type RunsAtMostOnce } from "./declared_delivery.ts";
import { cancelLate, DEADLINE_ERROR_NAME, isPastCancelTime } from "./deadlines/cancel_after.ts";
import { cancelAtMs } from "./deadlines/cancel_time.ts";
import { expiryOf, isExpired, outlivedExpiryLine } from "./deadlines/expiry.ts";
import { type DeclaresHold, failOrHold, type LastEnd } from "./failure/exhaustion.ts";
import { hasHold, holdOf, isExhausted, isHeldTry, isMismatch, released } from "./failure/hold.ts";
import type { JobEffect, JobMessage, JobReply } from "./messages.ts";
import {
  afterProgress,
  cooldownLine,
  type DeclaredMaxPostponements,
  hasPassed,
  type LastPassed,
  raisedCounts,
  tooManyPostponements,
  withPassage,
} from "./postponements.ts";
import { afterReturns, returnsLine } from "./returns.ts";
import { afterRecovery, withSetback } from "./setbacks.ts";
import { orderOf, withoutInput } from "./start.ts";
import { afterLoss, isConvicted, unsuspected } from "./suspicion.ts";
import { AWAITS_UPGRADE, postponedReport, resumesAtMs } from "./attempt/postponement.ts";
import {
  DONE,
  type JobPatch,
  type JobStep,
  refused,
  transitionTo,
  unchanged,
  withInserts,
  withLogLine,
} from "./step.ts";
import {
  type AttemptEnd,
  type AttemptRecord,
  ATTEMPTS_KEPT_MAX,
  type JobState,
  LOG_STREAM,
  LOST_ATTEMPTS_MAX,
  type RunningAttempt,
} from "./state.ts";
import { patchOfNews } from "./status.ts";
import { withoutUsedResults } from "./waits/given_results.ts";

/** The name of a time-out in the policy's lists, and for users. */
const TIMEOUT_ERROR_NAME = "TimeoutError";
/** Those lists also know it by a name that the time-outs of sockets and requests don't have. */
const TIMEOUT_BASES = ["AttemptTimeoutError"];

const LOST_ERROR_NAME = "AttemptLost";
const INTERRUPTED_ERROR_NAME = "AttemptInterrupted";
/** The common part of every end. */
const OVER: JobPatch = { running: null };
/** Due as before (promise promise.P4): it keeps its place, before all jobs that became due since. */
const AGAIN: JobPatch = { ...OVER, state: "pending" };

type End<Kind extends AttemptOutcome["kind"]> = Extract<AttemptOutcome, { kind: Kind }>;

/** What an end needs of its node. */
export interface EndTerms {
  /** Begins the trace of a job's next run; undefined: tracing is off. */
  readonly beginTrace: BeginTrace | undefined;
  /** For jobs that were accepted before their handler declared a limit. */
  readonly maxPostponementsOf: DeclaredMaxPostponements;
  readonly lastPassed: LastPassed;
  readonly runsAtMostOnce: RunsAtMostOnce;
  readonly declaresHold: DeclaresHold;
  readonly collects: Collects;
  readonly isOrdered: IsOrdered;
  /** Tells whether a replay's mismatch fails its job instead of holding it, as on test nodes. */
  readonly failsOnMismatch: boolean;
}

/** A job whose attempt has just ended. */
interface Ending {
  readonly terms: EndTerms;
  readonly id: ActorId;
  readonly job: JobState;
  readonly running: RunningAttempt;
  /** The time of the end: never before the start, whatever the clock did. */
  readonly nowMs: number;
  readonly runMs?: number | undefined;
  readonly chance: number;
  /** The attempt has ended with a mismatch that holds the job. */
  readonly holds?: boolean;
  /** The ids of the steps in which the attempt has ended. */
  readonly steps?: readonly string[] | undefined;
}

/** `ended`: the attempt `token` ended with `outcome` (job.J7). */
export function ended(
  job: JobState,
  message: Omit<Extract<JobMessage, { outcome: AttemptOutcome }>, "kind">,
  context: ReducerContext,
  terms: EndTerms,
): JobStep {
  const running = job.running;
  if (running === null || running.token !== message.token) return unchanged(job);
  const nowMs = Math.max(context.nowMs, running.startedAtMs);
  const { outcome } = message;
  if (outcome.kind === "cancelled" && isPastCancelTime(job, context.nowMs)) {
    // The attempt's own timer was faster than the job's deadline actor.
    return ended(cancelLate(job, context).state, message, context, terms);
  }
  const doubt = outcome.kind === "ok" && doubtAfterRerun(job, outcome.submissions);
  if (doubt) {
    const mismatch = { kind: "error", error: doubt, retryable: false } as const;
    return ended(job, { ...message, outcome: mismatch }, context, terms);
  }
  const holds = outcome.kind === "error" && isMismatch(outcome.error) &&
    !terms.failsOnMismatch;
  const cleared = job.suspicion && hasRunToItsEnd(outcome) ? unsuspected(job) : job;
  const isPastHold = hasHold(job) && !holds && outcome.kind !== "unknown-handler" &&
    hasRunToItsEnd(outcome);
  const past = isPastHold ? released(cleared) : cleared;
  const judged = message.news === undefined
    ? past
    : { ...past, ...patchOfNews(past, message.news) };
  const { id, chance } = context;
  const runMs = "runMs" in outcome ? outcome.runMs : undefined;
  const moved = message.hasProgressed ? withoutUsedResults(judged, running.startedAtMs) : judged;
  const recovered = afterRecovery(withoutReplacedCalls(moved, message), message.succeededSteps);
  const step = conclude({
    id,
    job: afterProgress({ id, job: recovered }, message, terms.lastPassed),
    running,
    nowMs,
    runMs,
    chance,
    terms,
    holds,
    steps: message.unfinishedSteps,
  }, outcome);
  const decided = withLogLine(step, outlivedExpiryLine(job, step.state, nowMs));
  const concluded = hasPassed(job, message) ? withPassage(decided) : decided;
  if (running.worker === undefined && message.log === undefined) return concluded;
  const { state, effects, carries } = concluded;
  const reply = running.worker ? replyToWorker(state) : concluded.reply ?? DONE;
  if (message.log === undefined) {
    return carries === undefined ? { state, reply, effects } : { state, reply, effects, carries };
  }
  const { stream = LOG_STREAM, texts = [] } = carries?.lines ?? {};
  invariant(stream === LOG_STREAM, "a commit has lines for one journal");
  const lines = { stream, texts: [...message.log, ...texts] };
  return { state, reply, effects, carries: carries ? { ...carries, lines } : { lines } };
}

/** Tells whether the handler has shown that it leaves its process alive. */
function hasRunToItsEnd(outcome: AttemptOutcome): boolean {
  if (outcome.kind !== "interrupted") return outcome.kind !== "lost";
  return outcome.waits !== undefined || outcome.postponedToMs !== undefined;
}

/** A worker logs an end, and tells its application, by what the job has become. */
function replyToWorker(job: JobState): JobReply {
  const { state, error } = job;
  if (error === null || state !== "retrying" && state !== "failed") return { kind: "done", state };
  const held = isExhausted(job) && { held: true as const };
  return { kind: "done", state, error: { name: error.name, message: error.message }, ...held };
}

/**
 * `adopted`: a new owner found the job running. An attempt on a live instance goes on, if it ever began there, which
 * its dispatcher knows (dispatch.X4). Any other is lost, or, if its start is still in the future, interrupted: it was
 * armed and probably never ran (but the clock may have been set back), so it stays in the history, with the steps that
 * it stored. A remote worker's attempt outlives its node, and is taken over.
 */
export function adopted(
  job: JobState,
  context: ReducerContext,
  terms: EndTerms,
): JobStep {
  const running = job.running;
  if (running === null) return unchanged(job);
  const key = { jobId: context.id, attempt: running.number, token: running.token };
  const { boot, worker, startedAtMs } = running;
  if (boot === context.boot || context.isAlive(boot)) {
    const confirm: JobEffect = { kind: "confirm", boot, key, ...(worker && { worker }) };
    return { ...unchanged(job), effects: [confirm, ...abortOf(job, running, key)] };
  }
  if (worker !== undefined) {
    // The worker has the fence already.
    const order = withoutInput(
      orderOf(job, running, { id: context.id, fence: 0, beginByMs: undefined }),
    );
    return { ...unchanged(job), effects: [{ kind: "take-over", order, worker, startedAtMs }] };
  }
  const step = givenUp(job, running, context, terms);
  // Its node may only be paused, or cut off from the store (dispatch.X7).
  return { ...step, effects: [...step.effects, { kind: "abort", boot, key, reason: "lost" }] };
}

/**
 * `supervise`: stores the node that has taken over a worker's attempt. Only the job's owner may, because only it is
 * certain to be adopted from when it ends, too.
 */
export function supervise(
  job: JobState,
  { token, node: by }: Extract<JobMessage, { kind: "supervise" }>,
  context: ReducerContext,
): JobStep {
  if (job.running?.token !== token) return refused(job, "the attempt is over");
  const running = { ...job.running, node: by.node, boot: by.boot };
  const effects = abortOf(job, running, { jobId: context.id, attempt: running.number, token });
  if (job.running.boot === by.boot) return { ...unchanged(job), effects };
  if (by.boot !== context.boot || context.isAlive(job.running.boot)) {
    return refused(job, "another node supervises the attempt");
  }
  // Nothing has changed for users, so there is no event.
  return { ...unchanged({ ...job, running }), effects };
}

/** Ends an attempt whose node seems to be gone. */
function givenUp(
  job: JobState,
  running: RunningAttempt,
  context: ReducerContext,
  terms: EndTerms,
): JobStep {
  const { id, nowMs, chance } = context;
  const ending = { id, job, running, nowMs, chance, terms };
  const error = {
    name: LOST_ERROR_NAME,
    message: `node ${running.node} went down or was excluded while running the attempt`,
  };
  // Clocks of two nodes may differ by more than the arming span, so for at-most-once jobs this is no proof (job.J8).
  if (context.nowMs < running.startedAtMs && job.spec.delivery === "at-least-once") {
    return conclude(ending, { kind: "interrupted", error });
  }
  return conclude(
    { ...ending, nowMs: Math.max(context.nowMs, running.startedAtMs) },
    { kind: "lost", error },
  );
}

/** A committed abort may have been lost together with the start. */
function abortOf(job: JobState, running: RunningAttempt, key: AttemptKey): JobEffect[] {
  const { boot, cancelling, worker } = running;
  if (!cancelling) return [];
  const reason = job.error?.name === DEADLINE_ERROR_NAME ? "deadline" : "cancelled";
  return [{ kind: "abort", boot, key, reason, ...(worker && { worker }) }];
}

/** No step of an attempt that has ended is shown as running. */
function withStepsEnded(ending: Ending, { kind }: AttemptOutcome): Ending {
  const { job, nowMs } = ending;
  if (job.begun === undefined) return ending;
  const begun = afterAttempt(job.begun, { nowMs, isComplete: kind === "ok" });
  return { ...ending, job: { ...job, begun } };
}

/** Any other end than a return ends their row. */
function withoutReturns(ending: Ending, outcome: AttemptOutcome): Ending {
  if (ending.job.returns === undefined) return ending;
  if (outcome.kind === "interrupted" && outcome.begun === false) return ending;
  const { returns: _, ...job } = ending.job;
  return { ...ending, job };
}

function conclude(given: Ending, outcome: AttemptOutcome): JobStep {
  const ending = withoutReturns(withStepsEnded(given, outcome), outcome);
  if (outcome.kind === "ok") {
    const { continues } = outcome;
    return continues ? continued(ending, outcome, continues.unread) : completed(ending, outcome);
  }
  if (ending.running.cancelling) return cancelled(ending, outcome);
  switch (outcome.kind) {
    case "cancelled": {
      const atMs = cancelAtMs(ending.job);
      return atMs === null ? cancelled(ending, outcome) : stoppedEarly(ending, atMs);
    }
    case "error":
      return ending.holds ? held(ending, outcome) : attemptFailed(ending, "error", outcome);
    case "timeout":
      return timedOut(ending, outcome);
    case "lost":
      return lost(ending, outcome);
    case "interrupted":
      return interrupted(ending, outcome);
    case "unknown-handler":
      return sentBack(ending, { waiting: "handler" });
    default:
      return unreachable(outcome);
  }
}

function completed(ending: Ending, outcome: End<"ok">): JobStep {
  const { job, nowMs } = ending;
  if (outcome.unread !== undefined && job.waits !== undefined) {
    const { unread, ...read } = outcome;
    const message = whyNoRoomFor(unread, job.waits, "complete");
    if (message !== null) {
      return attemptFailed(ending, "error", refusedWaits({ message, retryable: false }));
    }
    const waits = { ...job.waits, ...withSignalsReturned(job.waits, unread, nowMs) };
    return completed({ ...ending, job: { ...job, waits } }, read);
  }
  return submitting(ending, outcome, {
    running: null,
    ...recorded(ending, "ok"),
    counted: job.counted + 1,
    state: "completed",
    finishedAtMs: nowMs,
    result: outcome.result,
    error: null,
  });
}

function continued(ending: Ending, outcome: End<"ok">, unread: readonly TakenSignal[]): JobStep {
  const { id: jobId, job, terms: { beginTrace, collects } } = ending;
  // A retry gets the unread signals from their waits again, so they stay out of the mailbox.
  if (ending.running.cancelling) return cancelled(ending, { kind: "cancelled" });
  const message = whyNoRoomFor(unread, job.waits ?? NO_WAITS, "continue as new");
  if (message !== null) {
    return attemptFailed(ending, "error", refusedWaits({ message, retryable: false }));
  }
  const last = recorded(ending, "interrupted").attempts.at(-1)!;
  const next = nextSpec(job.spec, { jobId, payload: outcome.result, beginTrace });
  const spec = withContinuedList(next, collects);
  const patch = { ...OVER, ...laneAfter(ending), ...nextRun(job, { last, unread }) };
  return withBody(submitting({ ...ending, job: { ...job, spec } }, outcome, patch));
}

/** The step to `patch`, with the jobs that the attempt has submitted. */
function submitting(ending: Ending, { submissions = [] }: End<"ok">, patch: JobPatch): JobStep {
  const { id, job, nowMs } = ending;
  if (submissions.length === 0) {
    return transitionTo(job, job.submitted ? { ...patch, submitted: [] } : patch, ending);
  }
  const fromStep = job.waits?.fromStep;
  const rerun = fromStep && submittedAfterRerun(submissions, fromStep);
  const hasTraits = !rerun && submissions.some(({ traits }) => traits !== undefined);
  const step = transitionTo(job, {
    ...(rerun && { waits: { ...job.waits!, fromStep: rerun.fromStep } }),
    ...patch,
    submitted: rerun?.ids ?? submissions.map(({ id }) => id),
    ...((hasTraits || job.submittedTraits) && {
      submittedTraits: hasTraits ? submissions.map(({ traits }) => traits ?? null) : undefined,
    }),
  }, ending);
  const drafts = draftsOfSubmissions(rerun?.added ?? submissions, {
    parent: { id, spec: job.spec },
    nowMs,
  });
  const texts = rerun?.lines.map((line) => `${new Date(nowMs).toISOString()} ${line}`) ?? [];
  const logged = texts.length === 0
    ? step
    : { ...step, carries: { lines: { stream: LOG_STREAM, texts } } };
  return withInserts(logged, drafts); // (continuation.SB1)
}

function cancelled(ending: Ending, outcome: Exclude<AttemptOutcome, { kind: "ok" }>): JobStep {
  const { job, nowMs } = ending;
  const patch: JobPatch = { ...OVER, state: "cancelled", finishedAtMs: nowMs };
  switch (outcome.kind) {
    case "unknown-handler":
      return transitionTo(job, { ...patch, ...neverBegan(ending) }, ending);
    case "lost":
    case "interrupted":
      return transitionTo(
        job,
        { ...patch, ...recorded(ending, outcome.kind, outcome.error) },
        ending,
      );
    case "error":
    case "timeout":
      return transitionTo(
        job,
        { ...patch, ...counted(ending, outcome.kind, outcome.error) },
        ending,
      );
    case "cancelled":
      return transitionTo(job, { ...patch, ...counted(ending, "cancelled") }, ending);
    default:
      return unreachable(outcome);
  }
}

/** The attempt's own timer was ahead of this node's clock, so the job waits for its time `atMs` (job.CA1, job.J8). */
function stoppedEarly(ending: Ending, atMs: number): JobStep {
  const error = {
    name: INTERRUPTED_ERROR_NAME,
    message: "the attempt was stopped for the job's sla.cancelAfter by a clock that is ahead",
  };
  if (ending.job.spec.delivery === "at-most-once") {
    return interrupted(ending, { kind: "interrupted", error });
  }
  return transitionTo(ending.job, {
    ...OVER,
    ...recorded(ending, "interrupted", error),
    ...laneAfter(ending),
    state: "scheduled",
    runAtMs: atMs + 1,
  }, ending);
}

function timedOut(ending: Ending, outcome: End<"timeout">): JobStep {
  const error = { ...outcome.error, name: TIMEOUT_ERROR_NAME, bases: TIMEOUT_BASES };
  return attemptFailed(ending, "timeout", { ...outcome, error, retryable: true });
}

function attemptFailed(
  ending: Ending,
  how: "error" | "timeout",
  { error: { bases, ...error }, retry, ...judged }: Omit<End<"error">, "kind">,
): JobStep {
  const { nowMs } = ending;
  const past = { ...counted(ending, how, error), ...withRerun(ending, judged) };
  const job = withHandlerRules(ending.job, retry);
  const spentBefore = job.maxAttempts - job.spec.retry.attempts;
  const failures = job.counted + 1 - spentBefore;
  const verdict = decideRetry(
    job.spec.retry,
    { ...judged, errorName: error.name, bases, failures },
    ending.chance,
  );
  const last = { ...ending, thrown: { names: [error.name, ...bases ?? []], rules: retry } };
  if (job.spec.delivery === "at-most-once") {
    const step = failed(last, past, error);
    if (verdict.kind === "give-up") return step;
    return withLogLine(step, idleRetryLine(job, { ...ending, handlerAttempts: retry?.attempts }));
  }
  const next = verdict.kind === "give-up" ? failed({ ...last, job }, past, error) : transitionTo(
    job,
    {
      ...OVER,
      ...past,
      ...laneAfter(ending),
      ...withSetback(job, "failure", ending.steps),
      state: "retrying",
      runAtMs: nowMs + verdict.delayMs,
      error,
    },
    ending,
  );
  const isUnlisted = verdict.kind === "give-up" && verdict.why === "not-listed";
  const step = how === "timeout" && isUnlisted && failures < job.spec.retry.attempts
    ? withLogLine(next, unlistedTimeoutLine(nowMs))
    : next;
  if (job === ending.job) return step;
  return { ...step, carries: { ...step.carries, body: encodeSpec(job) } };
}

function unlistedTimeoutLine(nowMs: number): string {
  return `${new Date(nowMs).toISOString()} the attempt timed out, and is not retried, because ` +
    `the retry rule "on" doesn't list timeouts. To retry them, add ${TIMEOUT_ERROR_NAME} to that list`;
}

/** (job.J26) Only the latest such try stays in the history, and losses between tries don't add up. */
function held(ending: Ending, { error: { bases: _, ...error } }: End<"error">): JobStep {
  const { job } = ending;
  const attempts = job.attempts.filter((one) => !isHeldTry(one));
  const past = recorded({ ...ending, job: { ...job, attempts } }, "interrupted", error);
  return transitionTo(job, {
    ...OVER,
    ...past,
    ...laneAfter(ending),
    ...holdOf(job, ending),
    lost: 0,
    error,
  }, ending);
}

function lost(ending: Ending, outcome: End<"lost">): JobStep {
  const { job } = ending;
  const losses = outcome.shared ? job.lost : job.lost + 1;
  const past = { ...recorded(ending, "lost", outcome.error), lost: losses };
  if (job.spec.delivery === "at-most-once") {
    return failed(ending, past, {
      name: LOST_ERROR_NAME,
      message: `${outcome.error.message}; the job is at-most-once, so it is not run again`,
    });
  }
  const { ran, shared } = outcome;
  if (!shared && (losses > LOST_ATTEMPTS_MAX || isConvicted(job, losses))) {
    const why = ran === undefined
      ? `its worker or node died ${losses} times while running it`
      : "the job probably ends its worker's process, for example by a crash, an exit or using up " +
        `its memory: a worker died ${losses} times while it ran no other job`;
    return failed({ ...ending, job: unsuspected(job) }, past, {
      name: LOST_ERROR_NAME,
      message: `${why}; last error: ${outcome.error.message}`,
    });
  }
  const suspect = ran && { suspicion: afterLoss(job.suspicion, ran) };
  const setback = !shared && withSetback(job, "loss", ending.steps);
  const patch = { ...AGAIN, ...past, ...suspect, ...setback, ...laneAfter(ending) };
  return transitionTo(job, { ...patch, error: outcome.error }, ending);
}

function interrupted(ending: Ending, outcome: End<"interrupted">): JobStep {
  const { job } = ending;
  if (outcome.begun === false) return returned(ending, outcome);
  if (outcome.waits !== undefined) {
    return suspended(ending, outcome.waits, outcome.storedSteps);
  }
  if (outcome.postponedToMs !== undefined) {
    return postponed(ending, outcome.postponedToMs, outcome);
  }
  const past = recorded(ending, "interrupted", outcome.error);
  if (job.spec.delivery === "at-most-once") {
    return failed(ending, past, {
      name: INTERRUPTED_ERROR_NAME,
      message:
        `${outcome.error.message}; the job is at-most-once and may have started, so it is not ` +
        "run again",
    });
  }
  return transitionTo(job, { ...AGAIN, ...past, ...laneAfter(ending) }, ending);
}

/** Its handler, or its node, postponed the job: this uses no attempt, unless it passes the job's limit. */
function postponed(
  ending: Ending,
  askedMs: number,
  outcome: End<"interrupted">,
): JobStep {
  const { job, nowMs } = ending;
  const limit = job.spec.maxPostponements ?? ending.terms.maxPostponementsOf(job.spec);
  const counts = raisedCounts(job, outcome, { limit, steps: ending.steps });
  if (limit !== undefined && (counts.postponements ?? 0) > limit) {
    const error = tooManyPostponements(limit, ending.steps !== undefined);
    return failed(
      ending,
      { ...counted(ending, "error", error), ...withRerun(ending, outcome) },
      error,
    );
  }
  // It starts over from an earlier checkpoint, and needs no pause. Dropping the note makes that happen only once.
  const isGoingBack = job.waits?.checkpointFinal && job.checkpointNote !== undefined;
  const runAtMs = isGoingBack ? Math.max(askedMs, nowMs) : resumesAtMs(askedMs, nowMs);
  const error = postponedReport(runAtMs);
  const past = recorded(ending, "interrupted", error);
  const step = transitionTo(ending.job, {
    ...OVER,
    ...past,
    ...counts,
    ...laneAfter(ending),
    ...withRerun(ending, outcome),
    ...(isGoingBack && { checkpointNote: undefined }),
    state: "scheduled",
    runAtMs,
  }, ending);
  return withLogLine(step, cooldownLine(job.spec, counts, nowMs));
}

/** Its handler can only wait. Nothing is counted, and losses before this progress no longer are. */
function suspended(ending: Ending, report: WaitReport, steps: number | undefined): JobStep {
  const { id, job, nowMs, terms } = ending;
  const { isOrdered } = terms;
  const message = whyNoSuspension(job, report, { steps: steps ?? 0, isOrdered });
  if (message !== null) {
    return attemptFailed(ending, "error", refusedWaits({ message, retryable: false }));
  }
  const { patch, carries } = suspend(job, report, { id, nowMs, steps, terms });
  const past = recorded(ending, "interrupted", WAITING);
  const error = backoffErrorOf(patch.waits!);
  const mayHold = patch.state === "scheduled" && error === null && !terms.failsOnMismatch;
  const hold = mayHold && holdForSignal(patch.waits!, ending);
  const step = transitionTo(
    job,
    { ...OVER, ...past, ...laneAfter(ending), ...patch, lost: 0, error, ...hold },
    ending,
  );
  return carries === undefined ? step : { ...step, carries };
}

function returned(ending: Ending, { error, noWorker, isSurplus }: End<"interrupted">): JobStep {
  const { job, nowMs } = ending;
  const waiting = noWorker ? "handler" : null;
  if (isSurplus) return sentBack(ending, { waiting });
  const returns = (job.returns ?? 0) + 1;
  const step = sentBack(ending, { waiting, ...afterReturns(returns, nowMs) });
  return withLogLine(step, returnsLine(returns, error.message, nowMs));
}

/**
 * Its handler was never called. For lack of a handler or a sandbox it waits in its handler's lane. Its expiry may have
 * passed meanwhile, and is not announced again.
 */
function sentBack(ending: Ending, wait: JobPatch): JobStep {
  const { job, nowMs } = ending;
  const patch: JobPatch = { ...AGAIN, ...neverBegan(ending), ...wait, ...laneAfter(ending) };
  const expiry = isExpired({ ...job, ...patch }, nowMs) && expiryOf(job, nowMs);
  return transitionTo(job, { ...patch, ...expiry }, ending);
}

function failed(ending: Ending & LastEnd, past: JobPatch, error: ErrorReport): JobStep {
  return failOrHold(ending.job, { ...OVER, ...past, error }, ending);
}

/** A remote worker's job waits in its handler's lane again, where it needs no slot of the node. */
function laneAfter({ running }: Ending): JobPatch {
  return running.worker === undefined ? {} : { waiting: "handler" };
}

function withRerun(
  { job }: Ending,
  { rerun, hasOldLibrary }: Pick<End<"error">, "rerun" | "hasOldLibrary">,
): JobPatch {
  return rerun === undefined ? {} : { waits: toRerun(job.waits ?? NO_WAITS, rerun, hasOldLibrary) };
}

/** Reverts the start: neither counted nor recorded. */
function neverBegan({ job }: Ending): JobPatch {
  return { startedAtMs: job.attempts.at(-1)?.startedAtMs ?? null };
}

/** Records the attempt in the history, and counts it against the budget. */
function counted(ending: Ending, outcome: AttemptEnd, error?: ErrorReport): JobPatch {
  return { ...recorded(ending, outcome, error), counted: ending.job.counted + 1 };
}

/** Records the attempt in the history only: it is repeated under the same number. */
function recorded(
  ending: Ending,
  outcome: AttemptEnd,
  error?: ErrorReport,
): Pick<JobState, "attempts" | "firstStartedAtMs"> {
  const { job, running, nowMs } = ending;
  const record: Mutable<AttemptRecord> = {
    number: running.number,
    node: running.node,
    startedAtMs: running.startedAtMs,
    finishedAtMs: Math.max(nowMs, running.startedAtMs),
    outcome,
    error: error === undefined ? null : briefError(error),
  };
  if (running.worker !== undefined) record.worker = running.worker.id;
  // A suspended attempt goes on after its wait, or after the upgrade, so it has one record in the end.
  const last = job.attempts.at(-1);
  const wasSuspended = last?.outcome === "interrupted" &&
    (last.error?.name === WAITING.name || last.error?.code === AWAITS_UPGRADE);
  const earlier = wasSuspended ? job.attempts.slice(0, -1) : job.attempts;
  const attempts = pushed(earlier.slice(1 - ATTEMPTS_KEPT_MAX), record);
  // Most jobs succeed at once, and their only record tells their start.
  if (outcome === "ok" && last === undefined && job.waits === undefined) return { attempts };
  const firstStartedAtMs = firstStartOf(job);
  return firstStartedAtMs === null ? { attempts } : { attempts, firstStartedAtMs };
}

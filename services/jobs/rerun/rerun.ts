/**
 * Rerun: reads what a job needs to run again from a step, and asks it to. A dry run only reads.
 *
 * Invariant: rerun.R1. A job remembers its reruns, in the same commit. A request for many jobs, or with an id, leaves
 * alone those that have had it, so it can be repeated.
 * Not here: the job's own part (actors/job/commands/rerun.ts).
 * @module
 */
import { isMarker, waitId } from "../../../actors/job/attempt/waits.ts";
import { decodeJob, JOB_KIND } from "../../../actors/job/codec.ts";
import { earlyRerun, type EarlyRetryTerms } from "../../../actors/job/commands/early_retry.ts";
import {
  callsHoldingJob,
  deferredEndOf,
  isExhausted,
  whyUndosWait,
} from "../../../actors/job/failure/hold.ts";
import type { AwaitedParents, FollowUp, JobMessage } from "../../../actors/job/messages.ts";
import { isOwn, ownJob } from "../../../actors/job/ownership.ts";
import type { JobState } from "../../../actors/job/state.ts";
import { readKeptCalls } from "../../../actors/job/waits/kept_keys_driver.ts";
import { attachedChildrenOf } from "../../../actors/job/waits/outbox.ts";
import { causesOf } from "../../../actors/job/waits/failed_calls.ts";
import { isUndoing, type JobWaits, NO_WAITS } from "../../../actors/job/waits/state.ts";
import { whyUndoInDoubt } from "../../../actors/job/waits/undo.ts";
import type { ActorId } from "../../../runtime/ids.ts";
import type { ActorSystem } from "../../../runtime/system/actor_system.ts";
import { ifReadable } from "../../../runtime/unreadable.ts";
import { checkPeriod } from "../bulk/step_period.ts";
import { logInJob } from "../job_log.ts";
import { readEach } from "../read_each.ts";
import type { CommandOutcome, RequestedBy, RerunWish, Unmet } from "../requests.ts";
import { isJobId } from "../submit/job_ids.ts";
import { retakeUniqueKey } from "../unique_retry.ts";
import { type Cut, cutOf } from "./cut.ts";
import { readEarlierJobs } from "./earlier_jobs.ts";
import { type Effect, effectsOf } from "./effects.ts";
import { entriesOf, type Entry, follows } from "./entries.ts";
import { type PlannedRepair, readFailedFanOuts, readRepair, repairableOf } from "./failed_items.ts";
import { failuresOf } from "./failures.ts";
import { Journal, type Outline, pagesOf } from "./journal.ts";
import type { SharedKeyDeps } from "../submit/shared_key.ts";
import { Obstacle, TemporaryObstacle } from "./obstacle.ts";
import { readPastUndos } from "./past_undos.ts";
import { isNeeded, type Plan, planOf, tooLarge, WAITS_BYTES_MAX } from "./plan.ts";
import { renewedTimersOf } from "./timers.ts";
import { warningsOf } from "./warnings.ts";

/** How often a job is read that keeps changing, as the parent of a busy fan-out does. */
const TRIES_MAX = 5;

/** Reruns of one bulk request that are under way: each has a history in memory. */
export const RERUNS_IN_FLIGHT_MAX = 16;

type Reader = Pick<ActorSystem, "journal" | "readAll">;

interface Subject {
  readonly id: ActorId;
  readonly job: JobState;
}

interface Forecast {
  readonly plan: Plan;
  readonly effects: readonly Effect[];
  /** Of all fan-outs that it repairs. */
  readonly workflowItems: PlannedRepair["workflowItems"];
  readonly warnings: readonly string[];
}

export interface RerunDeps extends SharedKeyDeps, EarlyRetryTerms {
  readonly system: ActorSystem;
  readonly ask: (message: JobMessage) => Promise<CommandOutcome>;
}

/** Rejects with `Fault`. */
export async function rerunJob(
  deps: RerunDeps,
  id: string,
  { fromStep: wish, atMs, parents, awaits, flowDelayMs, followUp, ...asked }: RequestedBy & {
    readonly fromStep: RerunWish;
    readonly atMs: number | undefined;
    readonly parents?: string;
    readonly awaits?: AwaitedParents;
    readonly flowDelayMs?: number;
    readonly followUp?: FollowUp | undefined;
  },
): Promise<CommandOutcome> {
  const { system, clock } = deps;
  for (let tries = 1; tries <= TRIES_MAX; tries++) {
    const snapshot = isJobId(id) ? await system.read(id) : undefined;
    if (snapshot?.kind !== JOB_KIND) return { kind: "missing" };
    const job = ifReadable(() => decodeJob(snapshot));
    if (job === undefined) return { kind: "unreadable-record", actor: id };
    if (!isOwn(job, asked.onBehalfOf ?? {})) return { kind: "missing" };
    const { version: ifVersion } = snapshot;
    const read = await readRerun(system, { id: snapshot.id, job }, { wish, nowMs: clock.wallMs() });
    if ("kind" in read) {
      // The journal of a job that has changed meanwhile may not fit it.
      if ((await system.read(snapshot.id))?.version === ifVersion) return read;
      continue;
    }
    const early = earlyRerun(job, read.plan.waits, deps);
    if (early !== undefined) return early;
    const outcome = await apply(deps, { id: snapshot.id, job }, {
      ...read.plan,
      ifVersion,
      atMs,
      parents,
      awaits,
      flowDelayMs,
      followUp,
      asked,
    });
    if (outcome.kind === "done") {
      await logRerun(deps, id, wish);
      const warnings = [...read.warnings, ...outcome.warnings ?? []];
      return warnings.length === 0 ? outcome : { ...outcome, warnings };
    }
    if (outcome.kind !== "refused" || !outcome.isOutdated) return outcome;
  }
  return { kind: "busy" };
}

/** Sends the job its new history. Only the last page changes what it does (job.R1). */
async function apply(
  deps: RerunDeps,
  subject: Subject,
  { lines, ifVersion, asked, ...change }: Plan & {
    ifVersion: number;
    atMs: number | undefined;
    parents: string | undefined;
    awaits: AwaitedParents | undefined;
    flowDelayMs: number | undefined;
    followUp: FollowUp | undefined;
    asked: RequestedBy;
  },
): Promise<CommandOutcome> {
  const journal = new Journal(deps.system, subject);
  const pages = pagesOf(lines);
  for (let at = 0;; at++) {
    const isLast = at === pages.length - 1;
    let texts: string[];
    try {
      texts = await journal.texts(pages[at]!);
    } catch (error) {
      if (!(error instanceof Obstacle)) throw error;
      // Its lines could be read a moment ago, so another run has replaced the journal.
      return { kind: "refused", state: subject.job.state, why: error.message, isOutdated: true };
    }
    if (at === 0 || isLast) {
      // A completed job takes its key back too, as for a retry from the start.
      const cleared = await retakeUniqueKey(deps, subject.id, { ...asked, fromStart: true });
      if ("kind" in cleared) return cleared;
    }
    const page = {
      ifVersion: ifVersion + at,
      lines: texts,
      ...(at > 0 && { isLaterPage: true } as const),
    };
    const outcome = await deps.ask(
      isLast ? { kind: "rerun", ...page, ...change, ...asked } : { kind: "copy-history", ...page },
    );
    if (isLast || outcome.kind !== "done") return outcome;
  }
}

/** What a rerun would make of the job, or why it can't have one. Rejects with `Fault`. */
export async function readRerun(
  system: Reader,
  subject: Subject,
  { wish, nowMs }: { readonly wish: RerunWish; readonly nowMs: number },
): Promise<Forecast | Unmet> {
  const { id, job } = subject;
  const { step, turn, onlyFailed } = wish;
  try {
    checkEarlierReruns(job, wish);
    const journal = new Journal(system, subject);
    const outline = await journal.outlines();
    checkPeriod(job, outline, wish);
    checkNotRunning(job);
    const entries = entriesOf(job, outline);
    const repairsKept = job.state === "failed" && job.waits?.undos !== undefined &&
      causesOf(job).length === 0;
    const failed = await readFailedFanOuts(journal, onlyFailed || repairsKept ? outline : []);
    const failures = onlyFailed ? failuresOf(job, outline).keys() : [];
    let cut = cutOf(job, entries, { ...wish, failed: [...failed.keys(), ...failures] });
    checkUndos(job);
    if (job.finishedAtMs === null) await checkChildren(system, job.waits ?? NO_WAITS, cut);
    const lines = await withNeeded(journal, outline, cut);
    const hasDroppedUndos = job.state === "completed" && job.waits?.fromStep === undefined;
    const undos = hasDroppedUndos
      ? await readPastUndos(system, { id, job, lines })
      : job.waits?.undos ?? [];
    const earlierJobs = await readEarlierJobs(system, subject);
    const renewed = renewedTimersOf({ job, lines, cut }, nowMs);
    const repairs = new Map<string, PlannedRepair>();
    for (const { id } of onlyFailed ? repairableOf(entries, cut, wish) : []) {
      repairs.set(id, await readRepair(system, { ...subject, nowMs }, failed.get(id)!));
    }
    // No rerun can begin at a fan-out that ran beside an undone step, so this one repairs it as a plain retry would.
    for (const { id } of repairsKept ? lastFanOutsOf(entries, cut, failed) : []) {
      const repair = await readRepair(system, { ...subject, nowMs }, failed.get(id)!);
      if (repair.items.has("recreated-item")) continue;
      repairs.set(id, repair);
      cut = { ...cut, kept: cut.kept.difference(new Set([id])) };
    }
    const keptCalls = await readKeptCalls(
      {
        journal: (query) => system.journal(query),
        job: async (child) => ownJob((await system.readAll([child]))[0], {}),
      },
      { job, lines },
      (wait) => !cut.kept.has(wait),
    );
    const history = {
      job,
      wish,
      lines,
      entries,
      undos,
      earlierJobs,
      cut,
      keptCalls,
      renewed,
      repairs,
    };
    const plan = planOf(history, { step, turn, id: wish.id, onlyFailed, atMs: nowMs });
    return {
      plan,
      effects: effectsOf(id, history),
      workflowItems: [...repairs.values()].flatMap(({ workflowItems }) => workflowItems),
      warnings: warningsOf(history, plan),
    };
  } catch (error) {
    if (error instanceof Obstacle) return error.refusal(job.state);
    throw error;
  }
}

/** The fan-outs with failed items that stay, and after whose end the job has begun nothing. */
function lastFanOutsOf(
  entries: readonly Entry[],
  { kept }: Cut,
  failed: ReadonlyMap<string, unknown>,
): Entry[] {
  const own = entries.filter(({ name }) => !isMarker(name));
  return own.filter((last) =>
    failed.has(last.id) && kept.has(last.id) && !own.some((one) => follows(one, last))
  );
}

function checkEarlierReruns(
  job: JobState,
  { step, turn, id, isOneOfMany, period, onlyFailed }: RerunWish,
): void {
  const earlier = job.waits?.reruns?.findLast((one) =>
    one.step === step && one.turn === turn && one.onlyFailed === onlyFailed &&
    (id === undefined ? isOneOfMany && one.atMs >= (period?.beforeMs ?? 0) : one.id === id)
  );
  if (earlier !== undefined) { // (rerun.R1)
    const why = `the job was already rerun from the step "${step}"`;
    const when = new Date(earlier.atMs).toISOString();
    throw new Obstacle(
      why,
      `${why} at ${when}: to do it again, give a new rerunId`,
      "alreadyRerun",
    );
  }
}

function checkNotRunning(job: JobState): void {
  if (job.running !== null) {
    throw new TemporaryObstacle("the job is running: repeat this when it waits or has ended");
  }
}

function checkUndos(job: JobState): void {
  if (isUndoing(job)) {
    throw new TemporaryObstacle(
      whyUndosWait(job) ?? "its steps are being undone: repeat this when that has ended",
    );
  }
  const doubt = whyUndoInDoubt(job.waits?.undos ?? []);
  if (doubt !== null) throw new Obstacle("an undo has failed: first retry that undo's job", doubt);
}

/** The unfinished children after the step are cancelled, which must undo nothing and lose no undo (job.R2). */
async function checkChildren(system: Reader, waits: JobWaits, cut?: Cut): Promise<void> {
  const open = waits.open.filter((wait) => !cut?.kept.has(waitId(wait)));
  const call = open.find(({ undo }) => undo !== undefined);
  if (call !== undefined) throw await undoableChild(system, call.child!);
  for await (const stored of readEach(system, attachedChildrenOf({ ...waits, open }))) {
    const child = ownJob(stored, {});
    if (child === undefined || child.finishedAtMs !== null) continue;
    if (child.waits?.undos !== undefined) throw await undoableChild(system, stored.id);
    if (child.running !== null) {
      throw busyChild(stored.id, "is running: repeat this when it waits or has ended");
    }
    await checkChildren(system, child.waits ?? NO_WAITS);
  }
}

function busyChild(child: ActorId, why: string): Obstacle {
  return new TemporaryObstacle(
    `a child job would be cancelled, but ${why}`,
    `the child job ${child} would be cancelled, but ${why}`,
  );
}

/** Waiting for its end is of no use if that takes a person's decision. */
async function undoableChild(system: Reader, child: ActorId): Promise<Obstacle> {
  const held = await firstHeld(system, [child]);
  if (held === undefined) {
    return busyChild(child, "has something to undo: repeat this when it has ended");
  }
  const text = (which: string, whom: string) =>
    `${which} would be cancelled, but has something to undo, and ${whom} is held: ` +
    "first retry, complete or cancel it";
  return new Obstacle(
    text("a child job", "it or a job below it"),
    text(`the child job ${child}`, `the job ${held}`),
  );
}

/** Among these jobs and those below them, one that is held instead of failed. */
async function firstHeld(system: Reader, ids: Iterable<ActorId>): Promise<ActorId | undefined> {
  for await (const stored of readEach(system, [...ids])) {
    const job = ownJob(stored, {});
    if (job?.finishedAtMs !== null) continue;
    if (isExhausted(job) && deferredEndOf(job) === undefined) return stored.id;
    const held = callsHoldingJob(job.waits) &&
      await firstHeld(system, attachedChildrenOf(job.waits));
    if (held) return held;
  }
}

/** The lines with the results that a plan needs. */
async function withNeeded(
  journal: Journal,
  outline: readonly Outline[],
  cut: Cut,
): Promise<Outline[]> {
  const lines: Outline[] = [];
  let chars = 0;
  for (const empty of outline) {
    const line = isNeeded(empty, cut) ? await journal.filled(empty) : empty;
    if ("wait" in line && (chars += line.wait.result?.length ?? 0) > WAITS_BYTES_MAX) {
      throw tooLarge();
    }
    lines.push(line);
  }
  return lines;
}

/** A commit has lines for one journal only, so this line follows it. The timeline shows the rerun even if it is lost. */
function logRerun(
  deps: RerunDeps,
  id: string,
  { step, turn, onlyFailed }: RerunWish,
): Promise<void> {
  const line = "the job is rerun from the step " +
    JSON.stringify(step) + (turn > 1 ? ` #${turn}` : "") +
    (onlyFailed ? ", for its failed items" : "");
  return logInJob(deps, id, line);
}

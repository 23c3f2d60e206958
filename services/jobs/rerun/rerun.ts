/**
 * Rerun: reads what a job needs to run again from a step, and asks it to. A dry run only reads.
 *
 * Invariant: rerun.R1. A job remembers its reruns, in the same commit. A request for many jobs, or with an id, leaves
 * alone those that have had it, so it can be repeated.
 * Not here: the job's own part (actors/job/commands/rerun.ts).
 * @module
 */
import { readJournal } from "../../../actors/job/attempt/journal_driver.ts";
import {
  decodeLine,
  type HistoryLine,
  stepStream,
  withoutValues,
} from "../../../actors/job/attempt/step_journal.ts";
import { waitId } from "../../../actors/job/attempt/waits.ts";
import { decodeJob, JOB_KIND } from "../../../actors/job/codec.ts";
import type { JobMessage } from "../../../actors/job/messages.ts";
import { isOwn, ownJob } from "../../../actors/job/ownership.ts";
import { type JobState, LOG_STREAM } from "../../../actors/job/state.ts";
import { attachedChildrenOf } from "../../../actors/job/waits/outbox.ts";
import { isUndoing, type JobWaits, NO_WAITS } from "../../../actors/job/waits/state.ts";
import { whyUndoInDoubt } from "../../../actors/job/waits/undo.ts";
import { inOrder } from "../../../dispatch/history.ts";
import { type ActorId, actorId } from "../../../runtime/ids.ts";
import { utf8Bytes } from "../../../runtime/json/text.ts";
import type { ActorSystem } from "../../../runtime/system/actor_system.ts";
import { ifReadable } from "../../../runtime/unreadable.ts";
import { checkPeriod } from "../bulk/step_period.ts";
import { readEach } from "../read_each.ts";
import type { CommandOutcome, RequestedBy, RerunWish, Unmet } from "../requests.ts";
import { isJobId } from "../submit/job_ids.ts";
import { retakeUniqueKey, type UniqueRetryDeps } from "../unique_retry.ts";
import { type Cut, cutOf } from "./cut.ts";
import { type Effect, effectsOf } from "./effects.ts";
import { Obstacle, TemporaryObstacle } from "./obstacle.ts";
import { readPastUndos } from "./past_undos.ts";
import { isNeeded, KEPT_BYTES_MAX, type Plan, planOf, tooLarge } from "./plan.ts";

/** How often a job is read that keeps changing, as the parent of a busy fan-out does. */
const TRIES_MAX = 5;

/** Reruns of one bulk request that are under way: each has a history in memory. */
export const RERUNS_IN_FLIGHT_MAX = 16;

type Reader = Pick<ActorSystem, "journal" | "readAll">;

interface Subject {
  readonly id: ActorId;
  readonly job: JobState;
}

export interface RerunDeps extends UniqueRetryDeps {
  readonly system: ActorSystem;
  readonly ask: (message: JobMessage) => Promise<CommandOutcome>;
}

/** Rejects with `Fault`. */
export async function rerunJob(
  deps: RerunDeps,
  id: string,
  { fromStep: wish, atMs, ...asked }: RequestedBy & {
    readonly fromStep: RerunWish;
    readonly atMs: number | undefined;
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
    // A completed job takes its key back too, as for a retry from the start.
    const cleared = await retakeUniqueKey(deps, id, { ...asked, fromStart: true });
    if ("kind" in cleared) return cleared;
    const outcome = await deps.ask({ kind: "rerun", ifVersion, atMs, ...read.plan, ...asked });
    if (outcome.kind === "done") await logRerun(deps, id, wish);
    if (outcome.kind !== "refused" || !outcome.isOutdated) return outcome;
  }
  return { kind: "busy" };
}

/** What a rerun would make of the job, or why it can't have one. Rejects with `Fault`. */
export async function readRerun(
  system: Reader,
  subject: Subject,
  { wish, nowMs }: { readonly wish: RerunWish; readonly nowMs: number },
): Promise<{ readonly plan: Plan; readonly effects: readonly Effect[] } | Unmet> {
  const { id, job } = subject;
  const { step, turn } = wish;
  try {
    checkEarlierReruns(job, wish);
    const outline = await readLines(system, subject, () => false);
    checkPeriod(job, outline, wish);
    checkNotRunning(job);
    const cut = cutOf(job, outline, { name: step, turn });
    checkUndos(job);
    if (job.finishedAtMs === null) await checkChildren(system, job.waits ?? NO_WAITS, cut);
    const lines = await readLines(system, subject, (line) => isNeeded(line, cut));
    const hasDroppedUndos = job.state === "completed" && job.waits?.fromStep === undefined;
    const undos = hasDroppedUndos
      ? await readPastUndos(system, { id, job, lines })
      : job.waits?.undos ?? [];
    const history = { job, lines, undos, cut };
    const plan = planOf(history, { step, turn, id: wish.id, atMs: nowMs });
    return { plan, effects: effectsOf(id, history) };
  } catch (error) {
    if (error instanceof Obstacle) return error.refusal(job.state);
    throw error;
  }
}

function checkEarlierReruns(
  job: JobState,
  { step, turn, id, isOneOfMany, period }: RerunWish,
): void {
  const earlier = job.waits?.reruns?.findLast((one) =>
    one.step === step && one.turn === turn &&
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
    throw new TemporaryObstacle("its steps are being undone: repeat this when that has ended");
  }
  const doubt = whyUndoInDoubt(job.waits?.undos ?? []);
  if (doubt !== null) throw new Obstacle("an undo has failed: first retry that undo's job", doubt);
}

/** The unfinished children after the step are cancelled, which must undo nothing and lose no undo (job.R2). */
async function checkChildren(system: Reader, waits: JobWaits, cut?: Cut): Promise<void> {
  const open = waits.open.filter((wait) => !cut?.kept.has(waitId(wait)));
  const obstacle = (child: string, why: string) =>
    new TemporaryObstacle(
      `a child job would be cancelled, but ${why}`,
      `the child job ${child} would be cancelled, but ${why}`,
    );
  const undoable = "has something to undo: repeat this when it has ended";
  const call = open.find(({ undo }) => undo !== undefined);
  if (call !== undefined) throw obstacle(call.child!, undoable);
  for await (const stored of readEach(system, attachedChildrenOf({ ...waits, open }))) {
    const child = ownJob(stored, {});
    if (child === undefined || child.finishedAtMs !== null) continue;
    if (child.waits?.undos !== undefined) throw obstacle(stored.id, undoable);
    if (child.running !== null) {
      throw obstacle(stored.id, "is running: repeat this when it waits or has ended");
    }
    await checkChildren(system, child.waits ?? NO_WAITS);
  }
}

/** The history in the order of its delivery, with the results that are wanted, and with all calls of `ctx.submit`. */
async function readLines(
  system: Reader,
  { id, job }: Subject,
  isWanted: (line: HistoryLine) => boolean,
): Promise<readonly HistoryLine[]> {
  const lines: HistoryLine[] = [];
  let bytes = 0;
  for await (const { n, text } of readJournal(system, { id, stream: stepStream(job.run) })) {
    const line = ifReadable(() => decodeLine(text));
    if (line === undefined || n !== lines.length + 1) {
      throw new Obstacle(
        "a part of the job's history is lost or unreadable: retry it from the start",
      );
    }
    if (!isWanted(line)) lines.push(outlineOf(line));
    else if ((bytes += utf8Bytes(text)) > KEPT_BYTES_MAX) throw tooLarge();
    else lines.push(line);
  }
  return inOrder(lines);
}

function outlineOf(line: HistoryLine): HistoryLine {
  if ("wait" in line) return withoutValues(line);
  const [name, , turn, effects] = line.step;
  return { ...line, step: [name, "", turn, effects] };
}

/** A commit has lines for one journal only, so this line follows it. The timeline shows the rerun even if it is lost. */
async function logRerun(
  { system, clock }: RerunDeps,
  id: string,
  { step, turn }: RerunWish,
): Promise<void> {
  const line = `${new Date(clock.wallMs()).toISOString()} the job is rerun from the step ` +
    JSON.stringify(step) + (turn > 1 ? ` #${turn}` : "");
  await system.append({ id: actorId(id), stream: LOG_STREAM, lines: [line] }).catch(() => {});
}

/**
 * Judge: compares the real run of a program with the reference's.
 *
 * Both must have the same ending, and the same actions and sleeps, in the same order wherever the program fixes one.
 * Each exception from that is a function or constant here. A job that is cancelled or held must have done a beginning of
 * that. verdict.ts decides what the differences mean.
 * @module
 */
import { isDeepStrictEqual } from "node:util";
import type { AttemptView, JobView } from "../../support/client.ts";
import { laneBeside, mayKeepChildError, type Place } from "./places.ts";
import { cleanUpOf, has, type Program, statementsOf } from "./program.ts";
import type { Payload } from "./questions.ts";
import { isMismatch, type Job, type Outcome } from "./real_run.ts";
import {
  blamedBy,
  type Ending,
  type Event,
  faultOf,
  idOf,
  isOfSecondRun,
  isSleep,
  isUndo,
  undoOf,
} from "./world.ts";

export interface Runs {
  readonly program: Program;
  readonly real: Outcome;
  /** The job, its children and the jobs that it has submitted. */
  readonly family: readonly JobView[];
  /** The text of each `ReplayWarning` in their logs. */
  readonly warnings: readonly string[];
  readonly reference: {
    readonly ending: Ending;
    readonly events: readonly Event[];
    readonly submitted: readonly Payload[];
  };
}

/** The answer to a retry by hand that would pass over work which came after an undone step. */
const RETRY_REFUSAL = /a retry would build on an undone step|may belong to a step that was undone/;
/** What the job's log says if a retry by hand leaves a child failed. */
const KEPT_CHILD = /is not retried, because the handler has dealt with its error/;
/** The node's clock and this one are read at different moments. */
const CLOCK_SLACK_MS = 2;

/** Each begins with its kind and a colon. */
export function differencesOf(all: Runs): string[] {
  const events = all.real.events.filter((event) => !isVoid(event, all));
  const runs = { ...all, real: { ...all.real, events }, reference: referenceOf(all) };
  const checks = [
    limiters,
    patches,
    endings,
    retries,
    omissions,
    extras,
    repetitions,
    submissions,
    disorders,
    undos,
    replays,
  ];
  return checks.flatMap((check) => check(runs));
}

/** What the job was told about a retry. */
export function retryAdviceOf({ refusal = "", log }: Outcome): string | undefined {
  return (RETRY_REFUSAL.exec(refusal) ?? KEPT_CHILD.exec(log))?.[0];
}

/** The message with which the job or a child was held, even if it went on later. */
export function mismatchOf({ family, real: { ending, rolledBackFor } }: Runs): string | undefined {
  if ("heldBy" in ending) return ending.heldBy;
  return rolledBackFor ??
    family.flatMap(({ attempts }) => attempts).find(isMismatch)?.error?.message;
}

/** Only the sleeps of a last run are known, and a job that was cut short may have had fewer runs. */
function referenceOf({ program, real, reference }: Runs): Runs["reference"] {
  if (!isCutShort(real) || real.hasContinued || !has(program.body, "continue")) return reference;
  return { ...reference, events: reference.events.filter((one) => !isSleep(one)) };
}

function isCutShort({ ending }: Outcome): boolean {
  return "heldBy" in ending || "isCancelled" in ending;
}

function endings(runs: Runs): string[] {
  const { real: { ending, refusal, log }, reference } = runs;
  if (runs.real.isEndless) return ["endless: the job postpones itself without getting further"];
  if ("isStuck" in ending) return ["stuck: the job waits for what will never come"];
  if ("value" in ending) {
    return isDeepStrictEqual(ending, reference.ending) ? [] : ["wrong result: see below"];
  }
  if (!("error" in ending)) return [];
  const cause = causeOf(ending.error, runs);
  if (cause === undefined) return [`unexpected error: ${ending.error}`];
  if (refusal !== undefined && !RETRY_REFUSAL.test(refusal)) return [`retry refused: ${refusal}`];
  const isExplained = refusal !== undefined ||
    KEPT_CHILD.test(log) && mayKeepChildError(cause.place);
  if (faultOf(cause)?.times !== Infinity && !isExplained) {
    return [`never retried: ${cause.id}, even by hand`];
  }
  const isSame = "error" in reference.ending &&
    (blamedBy(reference.ending.error) === cause.id || isLeftBehind(cause, runs));
  return isSame ? [] : [`wrong error: ${ending.error}`];
}

/** A job that fails with attempts left must have a reason in its program. If that isn't the error's own, it must say so. */
function retries(runs: Runs): string[] {
  return runs.real.failures.flatMap(({ error, attempt, maxAttempts }: Job) => {
    const cause = causeOf(error!.message, runs);
    if (!cause || attempt >= maxAttempts) return [];
    if (error!.message.includes("not retried") && mayBeBuiltOn(cause.place)) return [];
    const { statement, child, isInRetriedStep } = cause.place;
    const isFinal = child !== undefined || faultOf(cause)?.isPermanent || "attempts" in statement ||
      isInRetriedStep;
    return isFinal ? [] : [`not retried: ${cause.id} failed the job in attempt ${attempt}`];
  });
}

/** Work may follow its error that a library must take for a reaction. That of another item is none. */
function mayBeBuiltOn({ guards, lanes }: Place): boolean {
  return guards.some((one) => cleanUpOf(one).length > 0) ||
    lanes.some(({ of }) => of.op !== "all" || !of.isOverItems);
}

function limiters({ real }: Runs): string[] {
  return real.hasBlocked ? ["blocked limiter: a branch never gave its permit back"] : [];
}

function omissions(runs: Runs): string[] {
  return skippedBy(runs).map((one) => `skipped ${isSleep(one) ? "sleep" : "action"}: ${one.id}`);
}

function skippedBy(runs: Runs): Event[] {
  const { real } = runs;
  const found = byId(real.events);
  return [...byId(dueOf(runs))].flatMap(([id, wanted]) => {
    const event = wanted[0]!;
    // The program itself skips the rest of a round if it is killed after its checkpoint.
    const excused = event.place.isAfterCheckpoint ? lossesOf(runs).length : 0;
    const least = (isSleep(event) ? wanted.length : 1) - excused;
    const isMissing = (found.get(id)?.length ?? 0) < least;
    return isMissing && !isLeftBehind(event, runs) ? [event] : [];
  });
}

/** The events of the reference that the job must have had. If it was cut short: those before one of its actions. */
function dueOf(runs: Runs): readonly Event[] {
  const { real: { events }, reference } = runs;
  if (!isCutShort(runs.real)) return reference.events;
  const done = byId(events.filter((one) => !isSleep(one) && !isUndo(one) && !isCleanUp(one, runs)));
  return reference.events.filter((event, at) =>
    reference.events.slice(at + 1).some((later) => done.has(later.id) && isOrdered(event, later))
  );
}

function extras(runs: Runs): string[] {
  const { real, reference } = runs;
  const wanted = byId(reference.events);
  return real.events
    .filter((event) => !isSleep(event) && !isUndo(event) && !wanted.has(event.id))
    .filter((event) => !isLeftBehind(event, runs) && !isCleanUp(event, runs))
    .filter((event) => !isReplaced(event, real))
    .map(({ id }) => `extra action: ${id}`);
}

/** It has only failed, on the way from the edit on that the job has left. */
function isReplaced(event: Event, { ways }: Outcome): boolean {
  return event.hasFailed && !!event.place.isBeyondEdit &&
    ways.some(({ isNew, events }) => isNew !== ways.at(-1)!.isNew && events.includes(event));
}

/**
 * Counts the effects. An action that has succeeded may run again only if it could not be stored. A postponement is no
 * such reason.
 */
function repetitions(runs: Runs): string[] {
  return [...byId(runs.real.events)].flatMap(([id, tries]) => {
    const effects = tries.filter((one) => !isSleep(one) && !one.hasFailed);
    if (!effects.slice(0, -1).some((one) => isSureToBeStored(one, runs))) return [];
    return `repeated ${
      isBare(effects[0]!) ? "action" : "step"
    }: ${id} took effect ${effects.length} times`;
  });
}

/** Its attempt was neither lost nor cancelled. If it is no step, nothing beside it has failed before its checkpoint. */
function isSureToBeStored(event: Event, runs: Runs): boolean {
  const isCancelled = runs.family.flatMap(({ attempts }) => attempts)
    .some((one) => one.outcome === "cancelled" && isDuring(event, one));
  return !isCancelled && !mayBeLost(event, runs) &&
    !(isBare(event) && isInterrupted(event, runs.real.events));
}

function isBare({ place: { statement } }: Event): boolean {
  return statement.op === "step" && statement.isBare === true;
}

function submissions({ program, real, family, reference }: Runs): string[] {
  if (!("value" in real.ending)) return [];
  const functions = statementsOf(program.body).flatMap((one) =>
    one.op === "submit" ? `${program.name}_${one.name}` : []
  );
  const idsOf = (payloads: readonly Payload[]) =>
    payloads.filter(({ run }) => functions.includes(run)).map(({ run, at }) => idOf(run, at));
  const [found, wanted] = [
    idsOf(family.map(({ payload }) => payload as Payload)),
    idsOf(reference.submitted),
  ];
  return [
    ...wanted.filter((id) => !found.includes(id)).map((id) => `dropped job: ${id}`),
    ...found.filter((id, at) => !wanted.includes(id) || found.indexOf(id) < at).map((id) =>
      `extra job: ${id}`
    ),
  ];
}

function disorders(runs: Runs): string[] {
  const spans = runs.reference.events.flatMap((event) => {
    const tries = orderedTriesOf(event, runs);
    if (tries.length === 0) return [];
    // An action that never succeeds may be tried again at any later time.
    const done = tries.filter(({ hasFailed }) => !hasFailed);
    // Work outside of steps is repeated after a loss, and so is a step before it whose error wasn't stored yet.
    const first = done.find((one) => one === done.at(-1) || !isBare(one) || !mayBeLost(one, runs));
    const [from, to] = [first ?? tries.at(-1)!, done.at(-1) ?? tries[0]!];
    // A retry after an undo may be cancelled before it tries that action again.
    const isDue = done.length === 0 && runs.real.undone.size > 0 && isCutShort(runs.real);
    const fromMs = isDue ? Infinity : from.atMs;
    return [{ event, fromMs, toMs: to.atMs - (isSleep(event) ? CLOCK_SLACK_MS : 0) }];
  });
  return spans.flatMap((later, at) => {
    const earlier = spans.slice(0, at)
      .find(({ event, toMs }) => toMs > later.fromMs && isOrdered(event, later.event));
    return earlier ? [`wrong order: ${later.event.id} came before ${earlier.event.id}`] : [];
  });
}

/** The real tries of an event of the reference, if they must keep their place in its order. */
function orderedTriesOf(event: Event, runs: Runs): readonly Event[] {
  const { real, reference } = runs;
  const tries = real.events.filter(({ id }) => id === event.id);
  if (isLeftBehind(event, runs) || tries.some((one) => isCleanUp(one, runs))) {
    return [];
  }
  if (!isSleep(event)) return tries;
  // The rounds of a sleep are known only by their order. A retry after an undo doesn't repeat them.
  const rounds = reference.events.filter(({ id }) => id === event.id);
  const isKnown = rounds.length === tries.length && real.undone.size === 0;
  return isKnown ? [tries[rounds.indexOf(event)]!] : [];
}

/** This holds even for the steps that an error has left behind. */
function undos(runs: Runs): string[] {
  const { events, ending } = runs.real;
  const ids = byId(events);
  return events.flatMap((event, at) => {
    const { id, hasFailed } = event;
    if (hasFailed || isUndo(event) || !hasUndo(event, runs)) return [];
    const isUndone = ids.get(undoOf(id))?.some((undo) => events.indexOf(undo) > at) ?? false;
    if (!("error" in ending || "isCancelled" in ending)) {
      return isUndone ? [`undone without a failure: ${id}`] : [];
    }
    const isOfLastRun = isOfSecondRun(event) || !runs.real.hasContinued;
    return isUndone || !isOfLastRun || mayBeLost(event, runs) ? [] : [`not undone: ${id}`];
  });
}

/** A call has its undo once its child has completed. */
function hasUndo({ id, place: { statement, child } }: Event, { program, family }: Runs): boolean {
  if (child?.op !== "call" || !child.hasUndo) return statement.op === "step" && !!statement.hasUndo;
  return family.some(({ result }) => isDeepStrictEqual(result, [`${program.name}.${id}`]));
}

/**
 * `patched` is true if the old code never came to it. Once work beyond it is stored, the job stays on the way that led
 * there. The answer doesn't count if that call has held the job.
 */
function patches(runs: Runs): string[] {
  const { program, real } = runs;
  const isAsked = program.body.some((one) => one.op === "edit" && one.isPatched);
  if (!isAsked || program.flaw === "patched after a checkpoint" && isCutShort(real)) return [];
  const isProgress = (one: Event) =>
    one.place.isBeyondEdit && !one.hasFailed && real.events.includes(one) &&
    isSureToBeStored(one, runs);
  return real.ways.flatMap(({ isEdited, isNew }, at) => {
    const earlier = real.ways.slice(0, at);
    if (!isEdited) return [];
    if (!isNew && earlier.every((one) => one.isEdited)) {
      return "not patched: the old code never came to the edit";
    }
    const taken = earlier.findLast(({ events }) => events.some(isProgress));
    if (taken === undefined || taken.isNew === isNew) return [];
    const what = earlier.some((one) => one.isNew !== taken.isNew) ? " after a rollback" : "";
    return `patched is ${isNew}${what}: ${
      taken.events.find(isProgress)!.id
    } is stored on the other way`;
  }).slice(0, 1);
}

function replays({ real }: Runs): string[] {
  return [...real.winners].filter(([, winners]) => winners.size > 1)
    .map(([id]) => `another winner in a replay: ${id}`);
}

/** They are in a loop whose order changes, and not known to be in one round of it. */
function areOfTwoItems(one: Event, other: Event): boolean {
  const loop = one.place.unordered;
  return loop !== undefined && loop === other.place.unordered &&
    !loop.items.some((item) => one.id.includes(`/${item}`) && other.id.includes(`/${item}`));
}

function isOrdered(first: Event, second: Event): boolean {
  if (areOfTwoItems(first, second)) return false;
  const [one, other] = [first.place, second.place];
  const areInOneFanOut = one.child?.op === "each" && one.child === other.child;
  return !areInOneFanOut && laneBeside(one, other) === undefined;
}

/**
 * It was undone before a retry by hand, or that retry has repeated it because it was never stored: its attempt was lost,
 * or it was done by an unfinished child which the retry has replaced.
 */
function isVoid(event: Event, runs: Runs): boolean {
  const { events, undone } = runs.real;
  if (undone.has(event)) return true;
  if (undone.size === 0 || event.hasFailed) return false;
  const isLost = !isSleep(event) && !isUndo(event) && mayBeLost(event, runs);
  if (event.place.child === undefined && !isLost) return false;
  const later = events.slice(events.indexOf(event) + 1);
  const again = later.findLastIndex(({ id }) => id === event.id);
  return later.slice(0, Math.max(0, again)).some(isUndo);
}

/** Its worker was killed, or its attempt lost its lease, before anything later was done. */
function mayBeLost(event: Event, runs: Runs): boolean {
  const { real } = runs;
  const { id, asker } = event;
  const next = real.events.slice(real.events.indexOf(event) + 1).find((one) => one.id === id);
  return asker!.wasKilled && next?.asker !== asker ||
    lossesOf(runs).some((one) => isDuring(event, one));
}

function isDuring({ atMs }: Event, { startedAt, finishedAt }: AttemptView): boolean {
  return Date.parse(startedAt) <= atMs && atMs <= Date.parse(finishedAt);
}

/** Code beside it has failed for good, in either run: of two such errors, each run may meet another first. */
function isLeftBehind(event: Event, { real, reference }: Runs): boolean {
  const lastTries = new Map(real.events.map((one) => [one.id, one])).values();
  const blamed = "error" in reference.ending ? blamedBy(reference.ending.error) : undefined;
  const ends = [blamed, "error" in real.ending ? blamedBy(real.ending.error) : undefined];
  const events = [...reference.events, ...lastTries];
  return isInterrupted(event, events) ||
    events.some((one) => ends.includes(one.id) && areOfTwoItems(one, event));
}

/** Code beside it has failed, so its attempt may have ended at any point of it. */
function isInterrupted({ place }: Event, events: readonly Event[]): boolean {
  return events.some((one) => one.hasFailed && laneBeside(one.place, place)?.mayInterrupt);
}

/**
 * It ran in a `catch` or `finally`, for a failure that a retry then tried again. Such a retry is left to a
 * person.
 */
function isCleanUp(event: Event, { real: { events, failures } }: Runs): boolean {
  const { handles } = event.place;
  if (handles === undefined) return false;
  const at = events.indexOf(event);
  const retried = events.slice(0, at).filter(({ id, hasFailed, place }) =>
    hasFailed && place.guards.includes(handles.of) && events.slice(at).some((one) => one.id === id)
  );
  // The job's failure may be due to any of them: another may have had a retry of its own.
  return handles.part !== "fallback" && retried.some((one) => {
    const againMs = events.findLast(({ id }) => id === one.id)!.atMs;
    return failures.map(({ finishedAt }) => Date.parse(finishedAt!))
      .some((atMs) => one.atMs <= atMs + CLOCK_SLACK_MS && atMs <= againMs);
  });
}

/** The attempts that were lost with their worker or their lease. */
function lossesOf({ family }: Runs): AttemptView[] {
  return family.flatMap(({ attempts }) => attempts).filter(({ outcome }) => outcome === "lost");
}

function causeOf(message: string, { real }: Runs): Event | undefined {
  return real.events.find(({ id }) => id === blamedBy(message));
}

function byId(events: readonly Event[]): Map<string, Event[]> {
  return Map.groupBy(events, ({ id }) => id);
}

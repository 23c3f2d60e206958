/**
 * Checker of places: both sides of the rule, in the manual's numbers. A job overtakes another of its queue, key and
 * priority if it became due later, but starts earlier.
 *
 * Invariants: sim.PL1. While a job of a small workflow or flow waits, no job of work that came after it starts in its
 * line. sim.PL2. A job is overtaken only by work that was under way or due before it, by at most 50 starts of each, and
 * never by a plain job's retry or by a run after `continueAsNew`. sim.PL3. Priorities, limits and ordered keys hold.
 * sim.PL4. A backlog's age is the wait of its oldest due job. sim.PL5. The workflows of one list don't all finish last:
 * the first has ended before half of the list's children have started.
 * @module
 */
import type { Failure } from "../run.ts";
import { isSmall, ORDERED_QUEUE, type PlacesPlan, type Work } from "./plan.ts";
import type { Wait } from "./waits.ts";

export const PLACE_CHECKERS = ["started-first", "bounded-lead", "order-as-before", "backlog-age"];

const STARTS_MAX = 50;
const WAIT_MS_MAX = 60_000;
/** Work that came within this time has come together, and a job may need as long to get to its place or to start. */
const SLACK_MS = 100;
/** The precision of a backlog's age. */
const AGE_SLACK_MS = 110;
/** Delayed jobs and retries are counted as due only once their queue is so far behind. */
const BEHIND_MS = 5_000;

interface Story {
  readonly work: Work;
  /** In the order of their due times. */
  readonly waits: readonly Wait[];
  readonly cameMs: number;
}

export function judge(plan: PlacesPlan, all: readonly Wait[]): Failure | null {
  const waits = all.filter(({ dueMs }) => dueMs < Infinity).sort((a, b) => a.dueMs - b.dueMs);
  const stories = plan.works.map((work): Story => {
    const own = waits.filter(({ job }) => job.startsWith(work.id));
    return { work, waits: own, cameMs: own[0]!.dueMs };
  });
  const storyOf = new Map(stories.flatMap((story) => story.waits.map((wait) => [wait, story])));
  return stories.map(losesPriority).find(Boolean) ??
    stories.map((story) => leadsTooFar(story, waits)).find(Boolean) ??
    stories.map((story) => passedOver(story, storyOf)).find(Boolean) ??
    finishesLast(plan, waits) ?? breaksOrder(plan, waits);
}

/** (sim.PL5) */
function finishesLast({ list }: PlacesPlan, waits: readonly Wait[]): Failure | null {
  const [first] = list;
  if (first === undefined) return null;
  const children = waits.filter(({ job }) =>
    list.some(({ id }) => job !== id && job.startsWith(id))
  );
  const last = waits.findLast(({ job }) => job === first.id)!;
  // In another queue, older work can hold up its end while the children of the others run.
  const endMs = last.queue === children[0]?.queue ? last.startMs : last.dueMs;
  const started = children.filter(({ startMs }) => startMs < endMs).length;
  if (started <= children.length / 2) return null;
  const message = `the first of a list ended after ${started} of its ${children.length} children`;
  return { checker: "started-first", job: first.id, message };
}

/** Tells whether `one` has started while `other` could have. */
function passes(one: Wait, other: Wait): boolean {
  return one.lane === other.lane && other.readyMs + SLACK_MS < one.startMs &&
    one.startMs + SLACK_MS < other.startMs;
}

/** Only the first job of each work names a priority, and only small work does. It stays in its queue (sim.PL3). */
function losesPriority({ work, waits }: Story): Failure | null {
  const home = work.jobs[0]!.queue;
  const staysHome = waits.every(({ queue }) => queue === home);
  const wait = waits.find(({ queue, priority }) =>
    queue === home ? staysHome && priority !== work.priority : priority !== 0
  );
  if (wait === undefined) return null;
  const message = `${textOf(wait)} belongs to work with the priority ${work.priority} in ${home}`;
  return { checker: "started-first", job: wait.job, message };
}

/** (sim.PL1) */
function passedOver(story: Story, storyOf: ReadonlyMap<Wait, Story>): Failure | null {
  if (!isSmall(story.work)) return null;
  for (const wait of story.waits) {
    const lapses = story.waits.filter((one) =>
      one.dueMs <= wait.startMs && takesNewPlace(one, story.work)
    );
    const placeMs = Math.max(story.cameMs, ...lapses.map(({ dueMs }) => dueMs));
    for (const [other, { cameMs }] of storyOf) {
      if (other.priority !== wait.priority || cameMs <= placeMs + SLACK_MS) continue;
      if (!passes(other, wait)) continue;
      const message = `its work has had a place since ${placeMs}, but ${textOf(other)}, whose ` +
        `work came at ${cameMs}, went before ${textOf(wait)}`;
      return { checker: "started-first", job: wait.job, message };
    }
  }
  return null;
}

function takesNewPlace(wait: Wait, work: Work): boolean {
  return wait.pausedMs > WAIT_MS_MAX || isPlainRetry(wait, work);
}

/** A job that is no part of other work has no place before its first call, wait or undo. */
function isPlainRetry({ job, isRetry, hasWaited }: Wait, { id, jobs }: Work): boolean {
  return isRetry && job === id && !hasWaited && jobs[0]!.program[0]!.kind !== "undoable";
}

/** (sim.PL2) */
function leadsTooFar({ work, waits: own, cameMs }: Story, waits: readonly Wait[]): Failure | null {
  let [starts, busyToMs, sinceMs] = [0, cameMs, cameMs];
  for (const wait of own) {
    if (wait.dueMs > busyToMs + WAIT_MS_MAX + SLACK_MS) sinceMs = wait.dueMs;
    busyToMs = Math.max(busyToMs, wait.endMs);
    const overtaken = waits.find((other) =>
      other.priority === wait.priority && other.readyMs + SLACK_MS < wait.dueMs &&
      !other.job.startsWith(work.id) && passes(wait, other)
    );
    if (overtaken === undefined) continue;
    const why = overtaken.readyMs + SLACK_MS < sinceMs
      ? `its work has only been under way since ${sinceMs}`
      : isPlainRetry(wait, work)
      ? "it is a plain job's retry"
      : ++starts > (work.shape === "continuing" ? FIRST_RUN_STARTS : STARTS_MAX)
      ? `its work has overtaken others ${starts} times`
      : undefined;
    if (why === undefined) continue;
    const message = `${textOf(wait)} has overtaken ${textOf(overtaken)}, although ${why}`;
    return { checker: "bounded-lead", job: wait.job, message };
  }
  return null;
}

/** Before it continues as new, such a loop has one child and resumes once. */
const FIRST_RUN_STARTS = 2;

/** (sim.PL3) */
function breaksOrder({ queues }: PlacesPlan, waits: readonly Wait[]): Failure | null {
  for (const wait of waits.filter(({ startMs }) => startMs < Infinity)) {
    const { concurrency, perKey } = queues[wait.queue]!;
    const beside = waits.filter(({ queue, startMs, endMs }) =>
      queue === wait.queue && startMs <= wait.startMs && wait.startMs < endMs
    );
    const hasKey = wait.lane.split("/").length > 2;
    const ofKey = hasKey && perKey ? beside.filter(({ lane }) => lane === wait.lane) : [];
    const ahead = waits.find((other) =>
      wait.queue === ORDERED_QUEUE && hasKey
        ? other.lane === wait.lane && parseInt(other.job.slice(1)) < parseInt(wait.job.slice(1)) &&
          other.startMs > wait.startMs
        : other.priority > wait.priority && passes(wait, other)
    );
    if (ahead === undefined && beside.length <= concurrency && ofKey.length <= 1) continue;
    const message = `${textOf(wait)} ${ahead ? `went before ${textOf(ahead)}` : "exceeds a limit"}`;
    return { checker: "order-as-before", job: wait.job, message };
  }
  return null;
}

export interface AgeReading {
  readonly queue: string;
  /** Null: no job is counted as due. */
  readonly ageMs: number | null;
  readonly atMs: number;
}

/** (sim.PL4) */
export function judgeAge(
  waits: readonly Wait[],
  { queue, ageMs, atMs }: AgeReading,
): Failure | null {
  // What starts or becomes due at that very moment may count or not.
  const ageOf = (counts: (startMs: number) => boolean) =>
    Math.max(
      0,
      ...waits.filter((one) => one.queue === queue && counts(one.startMs))
        .map(({ dueMs }) => atMs - dueMs),
    );
  const [least, most] = [ageOf((ms) => ms > atMs + SLACK_MS), ageOf((ms) => ms >= atMs - SLACK_MS)];
  const isTrue = ageMs === null
    ? least < BEHIND_MS
    : ageMs >= least - AGE_SLACK_MS && ageMs <= most + AGE_SLACK_MS;
  if (isTrue) return null;
  const message = `at ${atMs}, the age of the queue ${queue} read ${ageMs} ms, but was ${least}`;
  return { checker: "backlog-age", job: null, message };
}

export function textOf({ job, lane, priority, dueMs, startMs }: Wait): string {
  return `${job} (${lane}, priority ${priority}, due at ${dueMs}, started at ${startMs})`;
}

/**
 * PriorityLevels: gives each of a queue's priorities one of the nine levels that a node has below that of plain jobs.
 *
 * Intuition: BullMQ has two million priorities, and a queue uses a few. A new one gets a level between those of its
 * neighbours, for good, so a process can remember it. Processes agree on the table through jobs that do nothing: a node
 * gives the id of each version to only one submitter. Jobs may wait that got their levels without the table. A new version
 * has their priorities too, and is marked until they are moved: whoever reads the mark moves them before it adds a job.
 *
 * Known limit: 1 to 9 must fit in any order of their first use, so 9 gets the last level, and leaves none for 10. To move
 * it, every process would have to ask before each job, and all waiting jobs and schedules be rewritten at one stroke.
 *
 * Invariant: bullmq.P1. Of two priorities in a queue's table, the smaller has the earlier level.
 * @module
 */
import { readVariable } from "../../../runtime/environment_driver.ts";
import { idOf } from "../foreign.ts";
import { NotSupportedError } from "./differences.ts";
import { assertValues } from "./hidden_values.ts";
import { BULLMQ_PRIORITY_MAX, FOR_EVER_MS, PRIORITY_FIRST, priorityIn } from "./job_fields.ts";
import { storedIdOf } from "./names.ts";
import { moveAll, type Stored, storedIn, type Target } from "./stored_priorities.ts";
import { unless } from "./unless.ts";

const VARIABLE = "ORRERY_BULLMQ_PRIORITIES";
const LEVELS = PRIORITY_FIRST;
/** The priorities up to this one are the commonest, so their own levels are kept for them if possible. */
const COMMON_MAX = 5;
const BEYOND = BULLMQ_PRIORITY_MAX + 1;
const RETENTION = { completed: FOR_EVER_MS, failed: FOR_EVER_MS } as const;
/** The tag of a version that some waiting jobs may not follow yet. */
const MOVING = "moving";

/** Levels by priority. Level 1 runs first. */
type Table = Readonly<Record<number, number>>;

interface Version {
  readonly table: Table;
  readonly isMoving: boolean;
}

/** The fields of a job, whose tags have BullMQ's priority. */
export interface Prioritized {
  readonly priority?: number | undefined;
  readonly tags?: readonly string[] | undefined;
}

const byPlace = new Map<string, PriorityLevels>();

/** `place` names a queue of a node. Throws if the variable is invalid. */
export function levelsOf(place: string): PriorityLevels {
  const text = readVariable(VARIABLE);
  if (text !== "") return new PriorityLevels(boundsIn(text));
  if (!byPlace.has(place)) byPlace.set(place, new PriorityLevels(undefined));
  return byPlace.get(place)!;
}

export class PriorityLevels {
  #table: Table = {};
  /** The end of the latest call that has to wait. */
  #last: Promise<void> | undefined;

  /** `bounds`: the largest priority of each level, if the application has listed them. */
  constructor(private readonly bounds: readonly number[] | undefined) {}

  /** Sets each job's `priority`; undefined if that is done already. Calls end in their order, so no job overtakes another. */
  assign(link: Target, jobs: readonly Prioritized[]): Promise<void> | undefined {
    if (this.#last === undefined && this.#tryToAssign(jobs)) return undefined;
    const turn = Promise.resolve(this.#last).then(async () => {
      while (!this.#tryToAssign(jobs)) await this.#extend(link, jobs);
    });
    const forget = () => void (this.#last === end && (this.#last = undefined));
    const end: Promise<void> = this.#last = turn.then(forget, forget);
    return turn;
  }

  #tryToAssign(jobs: readonly Prioritized[]): boolean {
    for (const job of jobs) {
      const priority = priorityOf(job);
      if (priority === 0) continue;
      const level = this.bounds
        ? this.bounds.findIndex((bound) => priority <= bound) + 1 || this.bounds.length
        : this.#table[priority];
      if (level === undefined) return false;
      Object.assign(job, { priority: PRIORITY_FIRST - level });
    }
    return true;
  }

  /** Reads the table, and stores its next version if it is marked or lacks a priority. Another process may do that first. */
  async #extend(link: Target, jobs: readonly Prioritized[]): Promise<void> {
    const client = link.patientClient;
    const queue = idOf(`${link.queue}.bullmq-priorities`);
    let [last, id]: [Version, string] = [{ table: {}, isMoving: false }, ""];
    for (let version = 1;; version++) {
      id = storedIdOf(queue, String(version));
      const record = await unless(404, client.job(id).get());
      if (record === undefined) break;
      assertValues(record);
      last = { table: record.payload as Table, isMoving: record.tags.includes(MOVING) };
    }
    let next: Version = { table: last.table, isMoving: false };
    if (last.isMoving) await moveAll(link, last.table);
    else {
      this.#table = last.table;
      const priorities = jobs.map(priorityOf);
      if (priorities.every((one) => one === 0 || one in last.table)) return;
      next = await versionWith(link, last.table, priorities);
    }
    const options = { id, queue, retention: RETENTION, tags: next.isMoving ? [MOVING] : [] };
    const isStored = await unless(409, client.submit("noop", next.table, options));
    if (isStored && !next.isMoving) this.#table = next.table;
  }
}

/** Adds these priorities, and those of the jobs that wait. Throws if they don't fit. */
async function versionWith(
  link: Target,
  before: Table,
  added: readonly number[],
): Promise<Version> {
  const priorities = new Set(added);
  const fitted = () => tableWith(before, priorities, link.queue);
  const table = fitted();
  // Up to 9, the table has the levels that jobs get without it.
  if (Object.keys(table).every((one) => Number(one) <= LEVELS)) return { table, isMoving: false };
  const places = new Map<string, Stored>();
  for await (const page of storedIn(link)) {
    for (const one of page) {
      priorities.add(one.priority);
      places.set(`${one.priority} ${one.level}`, one);
    }
    // They can't fit, even if one is 0.
    if (priorities.size > LEVELS + 1) break;
  }
  const all = fitted();
  const isMoving = [...places.values()].some(({ priority, level }) => all[priority] !== level);
  return { table: all, isMoving };
}

function tableWith(before: Table, priorities: ReadonlySet<number>, queue: string): Table {
  const missing = [...priorities].filter((one) => one !== 0 && !(one in before));
  const table = withLevels(before, missing);
  if (table !== undefined) return table;
  const all = ascending([...Object.keys(before).map(Number), ...missing]);
  const list = all.length > 2 * LEVELS ? `${all.length} priorities` : `the priorities ${all}`;
  throw new NotSupportedError("priority", `${list} in the queue ${queue} without a setting`);
}

/** Spreads new priorities evenly over the free levels between their neighbours. Undefined if there are too few. */
export function withLevels(before: Table, added: readonly number[]): Table | undefined {
  const priorities = [...Object.keys(before).map(Number), ...added];
  const isSmall = priorities.every((priority) => priority <= LEVELS);
  const table: Record<number, number> = { ...before, 0: 0, [BEYOND]: LEVELS + 1 };
  const all = ascending([0, ...priorities, BEYOND]);
  for (const [at, priority] of all.entries()) {
    if (priority in table) continue;
    const end = all.findIndex((other, place) => place > at && other in table);
    const [lower, upper] = [all[at - 1]!, all[end]!];
    const [below, above] = [table[lower]!, table[upper]!];
    const step = Math.floor((above - below) / (end - at + 1));
    if (step === 0) return undefined;
    // No more levels stay free on either side than there are priorities.
    const [earliest, latest] = [above - (upper - priority), below + (priority - lower)];
    const spread = Math.min(latest, Math.max(below + step, earliest));
    const isOwnFree = below < priority && priority + end - at <= above;
    const isFirstLarge = lower <= LEVELS && upper === BEYOND && end === at + 1;
    if (isSmall || priority <= COMMON_MAX && isOwnFree) table[priority] = priority;
    else table[priority] = isFirstLarge ? Math.max(spread, COMMON_MAX + 1) : spread;
  }
  return Object.fromEntries(priorities.map((priority) => [priority, table[priority]!]));
}

function priorityOf({ tags }: Prioritized): number {
  return tags === undefined ? 0 : priorityIn(tags);
}

function ascending(numbers: number[]): number[] {
  return numbers.sort((one, other) => one - other);
}

function boundsIn(text: string): number[] {
  const bounds = text.split(",").map(Number);
  const rises = bounds.every((one, at) => Number.isInteger(one) && one > (bounds[at - 1] ?? 0));
  if (rises && bounds.length <= LEVELS) return bounds;
  throw new Error(
    `${VARIABLE} is ${JSON.stringify(text)}: list up to nine priorities in ascending order, ` +
      'as in "10,100,1000", or remove it',
  );
}

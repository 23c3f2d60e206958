/**
 * DeadlockSearch: finds out whether a handler that waits for other jobs keeps them from ending.
 *
 * Intuition: a job is stuck if all that could let it end is stuck: the jobs that its handler awaits, the job that has
 * its key, its parents or children, another run of its schedule, or all attempts that take the room which it needs. A job
 * that is met again counts as stuck for now. Whatever turns out not to be stuck is so for certain, and the search is
 * repeated until it finds no more.
 *
 * Invariant: deadlock.DL1. A wait is refused only if its own job is among those that keep the awaited jobs stuck.
 * Not here: who waits, and the reads (deadlocks_driver.ts).
 * @module
 */
import { blockersOf } from "../../actors/job/blockers.ts";
import type { JobState } from "../../actors/job/state.ts";
import { childrenOf } from "../../actors/job/waits/outbox.ts";
import { awaitedOf } from "../../actors/job/waits/state.ts";
import { undoersOf } from "../../actors/job/waits/winding_down.ts";
import type { ActorId } from "../../runtime/ids.ts";

/** A running attempt whose handler waits for the ends of other jobs. */
export interface Waiter {
  readonly id: ActorId;
  readonly attempt: number;
  readonly awaited: readonly ActorId[];
  /** The names of the rooms in which it has a place. */
  readonly holds: readonly string[];
  /** It may end by itself. It only keeps jobs from its rooms, and whoever needs more of it may go on. */
  readonly mayGiveUp: boolean;
}

/** Places for attempts: the slots of a node or worker, or what a limit allows. */
export interface Room {
  readonly name: string;
  readonly size: number;
  /** For users. */
  readonly title: string;
}

/** What the search asks. Each answer may be given again from memory. */
export interface Scene {
  /** Undefined: it is missing or unreadable. */
  job(id: ActorId): Promise<JobState | undefined>;
  waiters(): Promise<readonly Waiter[]>;
  /** A job starts only with a place in one room of each list. */
  roomsFor(id: ActorId, job: JobState): Promise<readonly (readonly Room[])[]>;
  /** The job that has its ordered or unique key. */
  keyHolderOf(id: ActorId): Promise<ActorId | undefined>;
  /** Its parents in upfront flows. */
  parentsOf(job: JobState): Promise<readonly ActorId[]>;
  /** The jobs of the other runs that its retry waits for. */
  otherRunsOf(job: JobState): Promise<readonly ActorId[]>;
}

/** Undefined: it isn't stuck. `needs`: something that the asking job has, and that it is stuck for. */
type Verdict = { readonly needs?: string | undefined } | undefined;

/** What the jobs that `asker` awaits need of it; undefined: it may go on (deadlock.DL1). */
export async function findDeadlock(asker: Waiter, scene: Scene): Promise<string | undefined> {
  const free = new Set<string>();
  for (;;) {
    const known = free.size;
    const verdict = await new Pass(asker, scene, free).all(asker.awaited, "its own result");
    if (verdict === undefined || free.size === known) return verdict?.needs;
  }
}

class Pass {
  /** By the id of a job, or the name of a room, which has a space. */
  readonly #verdicts = new Map<string, Verdict>();

  constructor(
    private readonly asker: Waiter,
    private readonly scene: Scene,
    private readonly free: Set<string>,
  ) {}

  /** Of all these jobs together. `what`: what is needed of them. */
  all(ids: readonly ActorId[], what: string): Promise<Verdict> {
    return every(ids, (id) => this.#job(id, what));
  }

  async #job(id: ActorId, what: string, isForRoom = false): Promise<Verdict> {
    const waiter = (await this.scene.waiters()).find((one) => one.id === id);
    if (waiter?.mayGiveUp && !isForRoom) return undefined;
    if (id === this.asker.id) return { needs: what };
    return await this.#once(id, async () => {
      const job = await this.scene.job(id);
      if (job === undefined || job.finishedAtMs !== null) return undefined;
      if (job.running === null) return await this.#blocked(id, job) ?? await this.#crowded(id, job);
      const { number, cancelling } = job.running;
      if (waiter?.attempt !== number || cancelling) return undefined;
      return await this.all(waiter.awaited, "its result");
    });
  }

  async #blocked(id: ActorId, job: JobState): Promise<Verdict> {
    const [blocker] = blockersOf(job);
    if (blocker === undefined) return undefined;
    if (blocker === "schedule") {
      return await some(await this.scene.otherRunsOf(job), (one) => this.#jobOfRun(one));
    }
    if (blocker === "parents") {
      return await some(await this.scene.parentsOf(job), (one) => this.#job(one, "its result"));
    }
    if (blocker === "waits") {
      return await every(awaitedOf(job.waits!), (wait) =>
        some(
          childrenOf({ ...job.waits!, open: [wait] }),
          (child) => this.#job(child.id, "its result"),
        ));
    }
    const holder = await this.scene.keyHolderOf(id);
    const key = blocker === "turn" ? "its ordered key" : "its unique key";
    return holder && await this.#job(holder, key);
  }

  /** Its run stays open until it has ended, and its undos have. */
  async #jobOfRun(id: ActorId): Promise<Verdict> {
    const job = await this.scene.job(id);
    const ids = job === undefined ? [] : [id, ...undoersOf(job)];
    return await some(ids, (one) => this.#job(one, "its end, for its schedule's overlap"));
  }

  async #crowded(id: ActorId, job: JobState): Promise<Verdict> {
    const needs = await this.scene.roomsFor(id, job);
    return await some(needs, (rooms) => every(rooms, (room) => this.#room(room)));
  }

  #room({ name, size, title }: Room): Promise<Verdict> {
    return this.#once(name, async () => {
      const holders = (await this.scene.waiters()).filter(({ holds }) => holds.includes(name));
      let [left, needs] = [holders.length, undefined as string | undefined];
      for (const { id, attempt } of holders) {
        if (left < size) break;
        const isThere = (await this.scene.job(id))?.running?.number === attempt;
        const verdict = isThere &&
          await this.#job(id, `its place among ${title}, all taken by handlers that wait`, true);
        if (verdict) needs = id === this.asker.id ? verdict.needs : needs ?? verdict.needs;
        else left--;
      }
      return left > 0 && left >= size ? { needs } : undefined;
    });
  }

  async #once(name: string, judge: () => Promise<Verdict>): Promise<Verdict> {
    if (this.free.has(name)) return undefined;
    if (this.#verdicts.has(name)) return this.#verdicts.get(name);
    this.#verdicts.set(name, {});
    const verdict = await judge();
    if (verdict === undefined) this.free.add(name);
    else this.#verdicts.set(name, verdict);
    return verdict;
  }
}

/** Stuck if there are any, and all are. */
async function every<One>(
  all: readonly One[],
  judge: (one: One) => Promise<Verdict>,
): Promise<Verdict> {
  let found: Verdict;
  for (const one of all) {
    const verdict = await judge(one);
    if (verdict === undefined) return undefined;
    found = { needs: found?.needs ?? verdict.needs };
  }
  return found;
}

/** Stuck if any is. */
async function some<One>(
  all: readonly One[],
  judge: (one: One) => Promise<Verdict>,
): Promise<Verdict> {
  let found: Verdict;
  for (const one of all) {
    found = await judge(one) ?? found;
    if (found?.needs !== undefined) break;
  }
  return found;
}

/**
 * SuspectJobs: finds the job that ends a process, by repeating the jobs that were in it in ever smaller groups.
 *
 * Intuition: a process that dies rarely says which of its jobs was the cause. So none of them is blamed; they are split
 * into two groups, and each group is repeated in a process of its own, all of its jobs at once. The innocent group
 * finishes. The other dies again and is split again, until the cause runs alone. The job that began last is the
 * likeliest cause, so the first split sets it apart; later ones separate handlers, then halves.
 *
 * Invariant: executor.SJ1. After a death, each job is in a smaller group than before, unless it was alone.
 * @module
 */

/** Jobs that are repeated together in one process. */
export interface SuspectGroup {
  readonly id: number;
  /** It has one job, which is therefore the cause if its process dies. */
  readonly alone: boolean;
  /** Its jobs are suspected of using up memory. */
  readonly memory: boolean;
}

/** A job whose attempt was in a process that died. */
export interface Suspect {
  readonly jobId: string;
  /** Its handler. */
  readonly name: string;
}

/** Jobs with a group. A job that goes on at another node leaves its record behind; the oldest are dropped first. */
const RECORDS_MAX = 10_000;

/** The groups of all suspected jobs. */
export class SuspectJobs {
  readonly #groups = new Map<string, SuspectGroup>();
  #nextId = 1;

  /** Undefined: the job is not suspected. */
  groupOf(jobId: string): SuspectGroup | undefined {
    return this.#groups.get(jobId);
  }

  /** One of `suspects`, given in the order of their starts, has ended their process or sandbox (executor.SJ1). */
  split(suspects: readonly Suspect[], { memory }: { readonly memory: boolean }): void {
    const isFirstSplit = suspects.some(({ jobId }) => !this.#groups.has(jobId));
    const parts = isFirstSplit ? [suspects.slice(0, -1), suspects.slice(-1)] : halves(suspects);
    for (const part of parts) {
      const group = { id: this.#nextId++, alone: part.length === 1, memory };
      for (const { jobId } of part) this.#keep(jobId, group);
    }
  }

  /** An attempt of the job has ended by itself. */
  clear(jobId: string): void {
    this.#groups.delete(jobId);
  }

  #keep(jobId: string, group: SuspectGroup): void {
    this.#groups.delete(jobId);
    this.#groups.set(jobId, group);
    if (this.#groups.size <= RECORDS_MAX) return;
    const [oldest] = this.#groups.keys();
    if (oldest !== undefined) this.#groups.delete(oldest);
  }
}

/** Half of the handlers each, or half of the jobs if all have the same handler. */
function halves(suspects: readonly Suspect[]): Suspect[][] {
  const handlers = [...Map.groupBy(suspects, ({ name }) => name).values()];
  const units = handlers.length > 1 ? handlers : suspects.map((one) => [one]);
  const middle = Math.ceil(units.length / 2);
  return [units.slice(0, middle).flat(), units.slice(middle).flat()];
}

/**
 * CallOrder: a process's calls on one queue take effect in their order, even if they aren't awaited.
 *
 * Intuition: Redis runs the commands of a connection one after the other. Here a call may take many requests, so it waits
 * for the earlier calls that it could overtake. Calls that have nothing in common still share requests.
 * @module
 */

/** What a call has in common with others. Keys are such as the ids of jobs. */
export interface Reach {
  /** It waits for the earlier calls that are known by one of these keys. */
  readonly after: readonly string[];
  /** Its own keys. */
  readonly as: readonly string[];
}

/** Keys for kinds of calls: a removal may free any deduplication id, and a cleaning any id at all. */
const [REMOVAL, DEDUPLICATION] = ["removal", "deduplication"];
const [CLEANING, NAMING] = ["cleaning", "naming"];

/** Of finished jobs. It frees ids, and holds up no job without one. */
export const REACH_OF_CLEANING: Reach = { after: [NAMING], as: [CLEANING, REMOVAL] };

export function reachOfJob(id: string | undefined): Reach {
  return { after: [`job ${id}`, DEDUPLICATION, CLEANING], as: [`job ${id}`, REMOVAL] };
}

export function reachOfScheduler(key: string): Reach {
  return { after: [`scheduler ${key}`], as: [`scheduler ${key}`] };
}

/** To promote a scheduler's run changes the scheduler too. */
export function reachOfPromoting(id: string | undefined, schedulerKey: string | undefined): Reach {
  const key = schedulerKey ?? /^repeat:(.+):\d+$/.exec(String(id))?.[1];
  const all = [reachOfJob(id), ...(key === undefined ? [] : [reachOfScheduler(key)])];
  return { after: all.flatMap((one) => one.after), as: all.flatMap((one) => one.as) };
}

export function reachOfAdding(
  jobs: readonly { jobId: string | undefined; deduplicationId: string | undefined }[],
): Reach {
  const ids = jobs.flatMap(({ jobId }) => jobId ? `job ${jobId}` : []);
  const shared = jobs.flatMap(({ deduplicationId: id }) => id ? `deduplication ${id}` : []);
  const keys = [...ids, ...shared];
  if (keys.length === 0) return { after: keys, as: keys };
  if (shared.length === 0) return { after: [...keys, CLEANING], as: [...keys, NAMING] };
  return { after: [...keys, REMOVAL], as: [...keys, NAMING, DEDUPLICATION] };
}

export class CallOrder {
  /** The ends of the calls that are under way; none rejects. */
  readonly #all = new Set<Promise<unknown>>();
  readonly #byKey = new Map<string, Promise<unknown>>();
  #exclusive: Promise<unknown> | undefined;

  /** Resolves when the calls so far have ended, or those that a call of this reach would wait for. */
  async settled(reach?: Reach): Promise<void> {
    await Promise.all(reach ? this.#before(reach) : this.#all);
  }

  wouldWait(reach: Reach): boolean {
    return this.#before(reach).length > 0;
  }

  /** Begins `call` at once if nothing is in its way. It must not wait for another call of this order. */
  run<Result>(reach: Reach, call: () => Promise<Result>): Promise<Result> {
    const { result, end } = this.#begin(this.#before(reach), call);
    for (const key of reach.as) {
      const both = Promise.all([this.#byKey.get(key), end]).then(() => {
        if (this.#byKey.get(key) === both) this.#byKey.delete(key);
      });
      this.#byKey.set(key, both);
    }
    return result;
  }

  /** The same for a call on the whole queue: it follows all earlier ones, and all later ones follow it. */
  runAlone<Result>(call: () => Promise<Result>): Promise<Result> {
    const { result, end } = this.#begin([...this.#all], call);
    this.#exclusive = end;
    return result;
  }

  #before({ after }: Reach): Promise<unknown>[] {
    return [this.#exclusive, ...after.map((key) => this.#byKey.get(key))]
      .filter((end) => end !== undefined);
  }

  #begin<Result>(earlier: readonly Promise<unknown>[], call: () => Promise<Result>) {
    const result = earlier.length === 0 ? call() : Promise.all(earlier).then(call);
    const forget = () => {
      this.#all.delete(end);
      if (this.#exclusive === end) this.#exclusive = undefined;
    };
    const end: Promise<void> = result.then(forget, forget);
    this.#all.add(end);
    // A new promise, so that a rejection which the program ignores is still reported.
    return { result: result.then(), end };
  }
}

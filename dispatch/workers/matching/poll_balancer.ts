/**
 * PollBalancer: chooses the node from which a poll takes: its own, unless another one's jobs would fall behind.
 *
 * Intuition: jobs are spread evenly over the nodes, so each node that has some should start equally many. Its throughput
 * is how many jobs its own polls have lately got, from anywhere. A node above the mean sends its surplus of polls to
 * those below it. With workers everywhere that is almost none; with all at one node, the nodes take turns.
 *
 * Source: the turns are those of smooth weighted round robin.
 * @module
 */
import { invariant } from "../../../runtime/fault.ts";
import type { InstanceId } from "../../../runtime/ids.ts";
import type { PoolFront } from "../../../runtime/wakeups/wake_admission.ts";

/** A job counts half as much after this long, ms. */
const HALF_LIFE_MS = 1_500;
/** Polls that a node can be owed, or be ahead. */
const CREDIT_MAX = 16;

/** A node that has jobs for the poll. */
export interface Source {
  readonly node: InstanceId;
  readonly throughput: number;
  /** False: as many polls as it has asked for are on their way. It gets its turns later. */
  readonly isOpen: boolean;
}

/** One for each fleet on each node. Times are of the monotonic clock. */
export class PollBalancer {
  readonly #credits = new Map<InstanceId, number>();
  #jobs = 0;
  #countedMs = 0;

  constructor(private readonly self: InstanceId) {}

  throughput(nowMs: number): number {
    return this.#jobs * 2 ** ((this.#countedMs - nowMs) / HALF_LIFE_MS);
  }

  /** A poll at this node has got so many jobs. */
  count(jobs: number, nowMs: number): void {
    this.#jobs = this.throughput(nowMs) + jobs;
    this.#countedMs = nowMs;
  }

  /** One of `others`, or this node if it `hasJobs`; undefined: none is open. */
  choose(
    others: readonly Source[],
    { hasJobs, nowMs }: { readonly hasJobs: boolean; readonly nowMs: number },
  ): InstanceId | undefined {
    if (!hasJobs && !others.some(({ isOpen }) => isOpen)) return undefined;
    const credits = this.#credits;
    if (credits.size > 2 * others.length + CREDIT_MAX) credits.clear();
    const own = this.throughput(nowMs) + 1;
    const total = others.reduce((sum, { throughput }) => sum + throughput, own);
    const mean = total / (others.length + (hasJobs ? 1 : 0));
    const deficitOf = ({ throughput }: Source) => Math.max(0, mean - throughput);
    const deficits = others.reduce((sum, one) => sum + deficitOf(one), 0);
    const kept = hasJobs ? Math.min(1, mean / own) : 0;
    let best = hasJobs ? this.self : undefined;
    let most = hasJobs ? this.#credit(this.self, kept) : -Infinity;
    for (const one of others) {
      const credit = this.#credit(one.node, deficits && (1 - kept) * deficitOf(one) / deficits);
      if (one.isOpen && credit > most) [best, most] = [one.node, credit];
    }
    invariant(best !== undefined, "an open source is chosen");
    this.#credit(best, -1);
    return best;
  }

  #credit(node: InstanceId, by: number): number {
    const credit = Math.max(-CREDIT_MAX, Math.min(CREDIT_MAX, (this.#credits.get(node) ?? 0) + by));
    this.#credits.set(node, credit);
    return credit;
  }
}

/**
 * The node that gets the turn of `next`: that with the highest priority in the key that `next` would serve. Priorities
 * order only the jobs of one key, so no other key loses a turn. `fronts` has the next job of each pool.
 */
export function mostUrgent(
  next: InstanceId,
  fronts: readonly { readonly node: InstanceId; readonly front: PoolFront | undefined }[],
): InstanceId {
  const [its, another] = fronts.filter(({ node }) => node === next);
  if (its?.front === undefined || another !== undefined) return next;
  let [best, rank] = [next, its.front.rank];
  for (const { node, front } of fronts) {
    if (front?.key === its.front.key && front.rank > rank) [best, rank] = [node, front.rank];
  }
  return best;
}

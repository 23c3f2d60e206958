/**
 * RecentAttempts: how many attempts of each worker have ended lately, and how many of them have failed.
 *
 * Intuition: an end is counted in the memory of the node that commits it, so once, whichever nodes the worker talks to.
 * A list adds up all nodes. One that restarts takes its successes along with its failures, so the shares stay right.
 * @module
 */
import type { JobEvent } from "../../actors/job/events.ts";
import { hasFailed } from "../../actors/job/failure/group.ts";
import { covers } from "../../actors/queue/namespaces.ts";

/** Minutes that count, including the present one. */
const RECENT_MINUTES = 10;
const MINUTE_MS = 60_000;
/** Pairs of worker and queue in one minute. Further ones count without their queue, so not for keys with namespaces. */
const PAIRS_MAX = 20_000;
/** A failing worker has failed so often, and in such a share: this multiple of the others', or so much above it. */
const FAILING = { failedMin: 5, factor: 3, shareMin: 0.1, lead: 0.4 } as const;

export interface AttemptCounts {
  attempts: number;
  failed: number;
  lastFailed?: { readonly jobId: string; readonly atMs: number };
}

interface Minute {
  pairs: number;
  /** By worker, and then by queue. */
  readonly counts: Map<string, Map<string, AttemptCounts>>;
}

/** One per node. */
export class RecentAttempts {
  readonly #minutes = new Map<number, Minute>();

  changed(events: readonly JobEvent[]): void {
    for (const { id, atMs, before: { running, attempts }, after } of events) {
      if (running?.worker === undefined || after.attempts === attempts) continue;
      const counts = countsIn(this.#minuteOf(atMs), {
        workerId: running.worker.id,
        queue: after.spec.queue,
      });
      counts.attempts++;
      // Many handlers throw when they are cancelled.
      if (running.cancelling || !hasFailed(after.attempts.at(-1))) continue;
      counts.failed++;
      counts.lastFailed = { jobId: id, atMs };
    }
  }

  /** The worker's attempts in the queues of these namespaces. */
  of(
    workerId: string,
    { namespaces, nowMs }: {
      readonly namespaces: readonly string[] | null;
      readonly nowMs: number;
    },
  ): AttemptCounts {
    this.#forget(nowMs);
    const all = [...this.#minutes.values()].flatMap((
      { counts },
    ) => [...counts.get(workerId) ?? []]);
    return sumOf(all.filter(([queue]) => covers(namespaces, queue)).map(([, counts]) => counts));
  }

  #minuteOf(atMs: number): Minute {
    const number = Math.floor(atMs / MINUTE_MS);
    let minute = this.#minutes.get(number);
    if (minute === undefined) {
      this.#forget(atMs);
      this.#minutes.set(number, minute = { pairs: 0, counts: new Map() });
    }
    return minute;
  }

  #forget(nowMs: number): void {
    for (const number of this.#minutes.keys()) {
      if (Math.abs(nowMs / MINUTE_MS - number) >= RECENT_MINUTES) this.#minutes.delete(number);
    }
  }
}

function countsIn(
  minute: Minute,
  { workerId, queue }: { workerId: string; queue: string },
): AttemptCounts {
  let queues = minute.counts.get(workerId);
  if (queues === undefined) minute.counts.set(workerId, queues = new Map());
  const name = minute.pairs < PAIRS_MAX || queues.has(queue) ? queue : "";
  let counts = queues.get(name);
  if (counts === undefined) {
    queues.set(name, counts = { attempts: 0, failed: 0 });
    minute.pairs++;
  }
  return counts;
}

export function sumOf(parts: readonly AttemptCounts[]): AttemptCounts {
  const sum: AttemptCounts = { attempts: 0, failed: 0 };
  for (const { attempts, failed, lastFailed } of parts) {
    sum.attempts += attempts;
    sum.failed += failed;
    if (lastFailed && lastFailed.atMs >= (sum.lastFailed?.atMs ?? 0)) sum.lastFailed = lastFailed;
  }
  return sum;
}

/** Tells whether a worker's attempts fail too often; `all` are those of all workers, including it. */
export function isFailing(own: AttemptCounts, { all }: { readonly all: AttemptCounts }): boolean {
  const { failedMin, factor, shareMin, lead } = FAILING;
  const others = (all.failed - own.failed) / Math.max(1, all.attempts - own.attempts);
  const share = Math.min(others + lead, Math.max(shareMin, factor * others));
  return own.failed >= failedMin && own.failed / own.attempts >= share;
}
